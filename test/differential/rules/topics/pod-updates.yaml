defaults: { request: update }
containers:
  vary:
    containers: [{ name: a, image: a, args: [a] }, { name: b, image: b }]
    initContainers: [{ name: c, image: c }]
    terminationGracePeriodSeconds: 5
    nodeName: a
  each:
    {
      containers.0.image: [' a'],
      initContainers.0.image: ['a '],
      /status.phase: [Running],
      containers.0.resources.limits.cpu: ['1'],
    }
the deadline:
  given: { activeDeadlineSeconds: [null, 5] }
  cross:
    { activeDeadlineSeconds: [null, -1, 0, 4, 5, 6, 2147483647, 2147483648], hostname: [null, a] }
tolerations:
  vary:
    tolerations:
      - { key: a, operator: Equal, value: b, effect: NoExecute, tolerationSeconds: 5 }
      - { key: c, operator: Exists, effect: NoSchedule }
  each:
    {
      tolerations.1.effect: [null, NoExecute],
      tolerations.1.operator: [Equal],
      tolerations.2: [{ key: d }, { key: '!' }],
    }
gates:
  vary: { schedulingGates: [{ name: a }, { name: b }] }
  each: { schedulingGates: [[{ name: c }, { name: c }]] }
the node selector:
  given: { schedulingGates: &gates [null, [{ name: a }]], nodeSelector: [null, { a: b, c: d }] }
  cross:
    {
      nodeSelector: [null, { a: b }, { a: x, c: d }, { a: b, c: d, e: f }],
      schedulingGates: *gates,
    }
node affinity:
  at: spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution
  given:
    /spec.schedulingGates: *gates
    nodeSelectorTerms: &terms
      - null
      - [{}]
      - [{ matchExpressions: [&a { key: a, operator: In, values: [a] }] }]
      - [{ matchExpressions: [*a, &b { key: b, operator: Exists }] }]
      - [{ matchFields: [&name { key: metadata.name, operator: In, values: [a] }] }]
      - [{ matchExpressions: [*a], matchFields: [*name] }]
      - [{ matchExpressions: [*a] }, { matchExpressions: [*b] }]
  each:
    nodeSelectorTerms: *terms
    /spec.affinity: [null, {}]
    /spec.affinity.podAffinity: [{}]
    /spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution:
      [[{ weight: 1, preference: {} }]]
annotations:
  set: { nodeName: a, imagePullSecrets: [{}] }
  given: &annotations
    /metadata.annotations:
      [
        null,
        { a: b },
        { kubernetes.io/config.mirror: a },
        { kubernetes.io/config.mirror: b },
        { container.apparmor.security.beta.kubernetes.io/web: unconfined },
        { container.apparmor.security.beta.kubernetes.io/web: runtime/default },
      ]
  each: *annotations
ephemeral containers:
  request: ephemeralcontainers
  at: spec.ephemeralContainers.0
  set: { /spec.volumes: [{ name: a }], /spec.initContainers: [{ name: init, image: a }] }
  oneOf:
    {
      /spec.ephemeralContainers:
        [
          { name: a, image: a, targetContainerName: web },
          { name: b, image: b, targetContainerName: init },
        ],
    }
  cross: &ephemeral
    - /spec.ephemeralContainers.0:
        [
          { ports: [{ containerPort: 80 }] },
          { ports: [] },
          { resources: {} },
          { resources: { limits: { cpu: '1' } } },
          { resources: { requests: {} } },
          { resources: { claims: [] } },
          { resizePolicy: [] },
          { restartPolicy: Always },
          { restartPolicyRules: [] },
          { livenessProbe: {} },
          { readinessProbe: {} },
          { startupProbe: {} },
          { lifecycle: {} },
          { targetContainerName: a },
          {
            volumeMounts:
              [{ name: a, mountPath: /a, subPath: a }, { name: a, mountPath: /b, subPathExpr: a }],
          },
        ]
      name: [a]
      image: [a]
    - { name: [web, init, a], image: [a, ' a'] }
ephemeral containers with the default gates:
  request: ephemeralcontainers
  server: plain
  at: spec.ephemeralContainers.0
  cross: *ephemeral
the grace period of a deletion:
  request: delete
  given: { nodeName: [null, a], /status.phase: [Running, Succeeded, Failed] }
  each: { /options.gracePeriodSeconds: [-1, 0, 5, 60] }
