defaults: { at: spec.containers.0 }
names and policies:
  vary:
    /spec.containers:
      - {
          name: a,
          image: a,
          imagePullPolicy: Never,
          terminationMessagePolicy: FallbackToLogsOnError,
          terminationMessagePath: /log,
        }
      - { name: b, image: b }
  each: { name: ['a{63}', 'a{64}'], /spec: [null, {}], /metadata.name: [a.b, 'a{64}', 'a{64}.b'] }
  cross:
    name: [a, '']
    /spec.initContainers:
      [[{ name: a, image: a }], [{ image: a }], [{ name: c, image: ' a' }, { name: c }]]
the pull policy of an image:
  each:
    image:
      [
        ' a',
        'a ',
        'a:latest',
        'a:latest1',
        'a:latest/b',
        'A',
        'a/B',
        'A/b',
        'ab.cd--ef.gh:5000/ij',
        'AB.CD--EF/g',
        'a:b/c',
        'a_b:1/c',
        'a..b/c',
        '-a/b',
        'a-/b',
        '[fd00::1]:50/a',
        '[fd00::1]/a',
        '[g]/a',
        'a__b',
        'a___b',
        'a_bc',
        'a---b',
        'a.b/c/d',
        'a//b',
        'a/',
        '12/34.56',
        'a{63}',
        'a{64}',
        '1{64}',
        'a{65}',
        'g{64}',
        'a{247}',
        'a{248}',
        'a.b/c{255}',
        'a.b/c{256}',
        'a{1100}',
        'a@sha256:1{64}',
        'a:latest@sha256:1{32}a{32}',
        'a:latest@sha256:a{63}',
        'a:latest@sha256:g{64}',
        'a:latest@sha384:1{48}a{48}',
        'a:latest@sha512:1{64}a{64}',
        'a:latest@sha512:a{64}',
      ]
ports:
  given: { /spec.hostNetwork: [false, true] }
  vary:
    ports: &ports
      - { name: a, containerPort: 80, hostPort: 80, protocol: TCP, hostIP: 10.1.0.1 }
      - { name: b, containerPort: 81, hostPort: 81, protocol: UDP, hostIP: 10.1.0.2 }
  each: { ports.0.name: ['a{15}', 'a{16}', '1', a--b] }
ports of an init container:
  at: spec.initContainers.1
  given: { /spec.hostNetwork: [false, true] }
  set: { /spec.initContainers: [{ name: a, image: a, ports: *ports }, { name: b, image: b }] }
  vary: { ports: *ports }
ports in two containers:
  at: spec.containers
  set: { 0.ports: [{ containerPort: 80 }], 1.name: b, 1.image: b, 1.ports: [{ containerPort: 80 }] }
  cross:
    0.ports.0.hostPort: [null, 80]
    0.ports.0.hostIP: [null, 10.1.0.1]
    1.ports.0.hostPort: [null, 80, 81]
    1.ports.0.hostIP: [null, 10.1.0.1, 10.1.0.2]
    1.ports.0.protocol: [TCP, UDP]
environment variables:
  vary:
    env: [{ name: A, value: a }, { name: B, value: b }]
    envFrom: [{ prefix: A, configMapRef: { name: a } }, { secretRef: { name: b } }]
  each: { env.0.name: [a=b, é], envFrom.0.prefix: [a=b], envFrom.1.secretRef.name: ['', A, a-] }
  cross:
    env.1.name: [A]
    env.1.value: [null, $(A), $(A):b, $(B):b]
    env.1.valueFrom: [null, {}, { fieldRef: { fieldPath: metadata.name } }]
sources of a variable:
  at: spec.containers.0.env.0.valueFrom
  set:
    /spec.containers.0.env.0.name: A
    /spec.volumes: [{ name: a }, { name: other, secret: { secretName: a } }]
  oneOf:
    fieldRef: { apiVersion: v1, fieldPath: metadata.name }
    resourceFieldRef: { containerName: web, resource: limits.cpu, divisor: 1m }
    configMapKeyRef: { name: a, key: a }
    secretKeyRef: { name: a, key: a }
    fileKeyRef: { volumeName: a, path: a, key: a, optional: true }
  each:
    fieldRef.fieldPath:
      [
        metadata.labels,
        metadata.uid,
        spec.restartPolicy,
        spec.schedulerName,
        spec.host,
        status.phase,
        status.hostIPs,
        "metadata.labels['a']",
        "metadata.labels['A.b/c']",
        "metadata.labels['']",
        "metadata.annotations['A.b/c']",
        "metadata.annotations['!']",
        "metadata.name['a']",
        "other['a']",
        "['a']",
        "metadata.labels['a'",
        "metadata.labels']",
        "metadata.labels['a']['b']",
      ]
  cross:
    resourceFieldRef.resource:
      [
        requests.cpu,
        limits.memory,
        requests.ephemeral-storage,
        limits.hugepages-2Mi,
        requests.hugepages-1Gi,
        a.limits.hugepages-2Mi,
        limits.cpus,
        limits.memory2,
        limits.ephemeral-storage2,
        other.cpu,
      ]
    resourceFieldRef.divisor: ['1', 1m, 1Ei, '2']
actions of a probe:
  at: spec.containers.0.livenessProbe
  oneOf:
    exec: { command: [a] }
    httpGet: &http { path: /a, port: 80, scheme: HTTPS, httpHeaders: [{ name: A, value: a }] }
    tcpSocket: { port: http }
    grpc: { port: 80, service: a }
times of probes:
  vary:
    livenessProbe:
      &probe {
        grpc: { port: 80 },
        initialDelaySeconds: 2,
        timeoutSeconds: 2,
        periodSeconds: 2,
        successThreshold: 1,
        failureThreshold: 2,
        terminationGracePeriodSeconds: 2,
      }
    startupProbe: *probe
    readinessProbe: { httpGet: { port: 80 }, successThreshold: 2 }
  each:
    {
      livenessProbe.successThreshold: [2],
      startupProbe.successThreshold: [2],
      readinessProbe.terminationGracePeriodSeconds: [0, 1],
    }
hooks:
  at: spec.containers.0.lifecycle
  oneOf:
    {
      preStop.exec: { command: [a] },
      preStop.sleep: { seconds: 5 },
      preStop.httpGet: { port: 80 },
      postStart.httpGet: *http,
      postStart.tcpSocket: { port: 80 },
    }
  cross:
    {
      preStop.sleep.seconds: [0, 1, 30, 31],
      /spec.terminationGracePeriodSeconds: [null, -1, 0, 31],
    }
init containers and sidecars:
  at: spec.initContainers.0
  set: { name: init, image: a }
  given: { restartPolicy: [null, Always, Never, OnFailure, '', Other] }
  each:
    livenessProbe: [*probe, {}]
    readinessProbe: [*probe]
    startupProbe: [*probe]
    lifecycle: [{}, { preStop: {} }]
    resizePolicy: [[{ resourceName: cpu, restartPolicy: RestartContainer }]]
    restartPolicyRules:
      [[], [{}], &rules [{ action: Restart, exitCodes: { operator: In, values: [1] } }]]
restart rules:
  vary: { restartPolicy: Never, restartPolicyRules: *rules }
  each:
    restartPolicyRules:
      [
        { times: 20, item: &rule { action: Restart, exitCodes: { operator: NotIn } } },
        { times: 21, item: *rule },
      ]
    restartPolicyRules.0.exitCodes.values: [{ times: 255, item: 1 }, { times: 256, item: 1 }]
resize policies:
  given: { /spec.restartPolicy: [Always, Never] }
  vary:
    resizePolicy:
      [
        { resourceName: cpu, restartPolicy: NotRequired },
        { resourceName: memory, restartPolicy: RestartContainer },
      ]
mounts and devices:
  set:
    /spec.volumes:
      - { name: a }
      - { name: b, persistentVolumeClaim: { claimName: b } }
      - { name: c, persistentVolumeClaim: { claimName: c } }
      - {
          name: d,
          ephemeral:
            {
              volumeClaimTemplate:
                {
                  spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } },
                },
            },
        }
  vary:
    volumeMounts:
      [{ name: a, mountPath: /a, subPath: a }, { name: b, mountPath: /b, subPathExpr: b }]
    volumeDevices: [{ name: c, devicePath: /c }, { name: d, devicePath: /d }]
  each:
    volumeDevices.0.name: [a, b]
    volumeDevices: [[{}, {}], [{ name: c, devicePath: .. }, { name: d, devicePath: .. }]]
    volumeMounts: [[{}, {}], [{ name: a, mountPath: /c }, { name: a, mountPath: /e }]]
    volumeMounts.1.subPathExpr: [/a, ..]
    /spec.hostUsers: [true, false]
    /spec.volumes.0.secret: [{}]
  cross:
    - volumeMounts.0.mountPropagation: [null, None, HostToContainer, '']
      volumeMounts.0.recursiveReadOnly: [null, Disabled, Enabled, IfPossible, '']
      volumeMounts.0.readOnly: [null, true]
    - {
        volumeMounts.0.mountPropagation: [Bidirectional],
        securityContext.privileged: [null, false, true],
      }
fields behind a gate that is off:
  server: plain
  each:
    env: [[{ name: A, valueFrom: {} }], [{ name: A, valueFrom: { fileKeyRef: {} } }]]
    restartPolicyRules: [*rules]
    /spec.hostnameOverride: ['!']
