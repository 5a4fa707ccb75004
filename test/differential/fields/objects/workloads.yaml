# Pods and what makes them: valid, with as many fields as go together. Each field is then left out, emptied and given wrong values.
apiVersion: v1
kind: Pod
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  restartPolicy: Always
  terminationGracePeriodSeconds: 5
  dnsPolicy: ClusterFirst
  nodeSelector:
    a: b
  serviceAccountName: default
  hostname: h
  subdomain: s
  securityContext:
    runAsUser: 1000
    fsGroup: 10
    supplementalGroups:
      - 1
    sysctls:
      - name: kernel.shm_rmid_forced
        value: '1'
    seccompProfile:
      type: RuntimeDefault
  tolerations:
    - key: k
      operator: Equal
      value: v
      effect: NoExecute
      tolerationSeconds: 3
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms: [{ matchExpressions: [{ key: z, operator: In, values: [a] }] }]
      preferredDuringSchedulingIgnoredDuringExecution:
        - { weight: 1, preference: { matchExpressions: [{ key: z, operator: Exists }] } }
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: web } } }
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: zone
      whenUnsatisfiable: DoNotSchedule
      labelSelector:
        matchLabels: { app: web }
  hostAliases:
    - ip: 1.2.3.4
      hostnames:
        - a.b
  dnsConfig:
    nameservers:
      - 1.1.1.1
    searches:
      - a.b
    options:
      - name: ndots
        value: '2'
  readinessGates:
    - conditionType: x.y/z
  imagePullSecrets:
    - name: reg
  volumes:
    - name: e
      emptyDir:
        sizeLimit: 1Gi
        medium: Memory
    - name: c
      configMap:
        name: cm
        defaultMode: 420
        items: [{ key: a, path: b }]
    - name: s
      secret:
        secretName: x
    - name: p
      persistentVolumeClaim:
        claimName: pvc
    - name: h
      hostPath:
        path: /x
        type: Directory
    - name: j
      projected:
        sources:
          [
            { serviceAccountToken: { path: t, expirationSeconds: 3600 } },
            { downwardAPI: { items: [{ path: l, fieldRef: { fieldPath: metadata.labels } }] } },
          ]
  initContainers:
    - name: i
      image: busybox
      command:
        - x
      restartPolicy: Always
  containers:
    - name: c
      image: nginx:1
      imagePullPolicy: Always
      workingDir: /
      ports:
        - { name: http, containerPort: 80, hostPort: 8080, protocol: TCP }
      env:
        - { name: A, value: b }
        - { name: B, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
        - { name: C, valueFrom: { secretKeyRef: { name: s, key: k } } }
        - { name: D, valueFrom: { resourceFieldRef: { resource: limits.cpu, divisor: '1' } } }
      envFrom:
        - { prefix: X, configMapRef: { name: cm } }
      resources:
        requests: { cpu: 100m, memory: 1Mi }
        limits: { cpu: '1', memory: 2Mi }
      volumeMounts:
        - { name: e, mountPath: /e, subPath: q, readOnly: true }
      livenessProbe:
        httpGet: { path: /x, port: 80, scheme: HTTP, httpHeaders: [{ name: A, value: b }] }
        initialDelaySeconds: 1
        periodSeconds: 2
        timeoutSeconds: 1
        successThreshold: 1
        failureThreshold: 3
        terminationGracePeriodSeconds: 3
      readinessProbe:
        tcpSocket: { port: http }
      startupProbe:
        exec: { command: [a] }
      lifecycle:
        preStop: { exec: { command: [a] } }
        postStart: { httpGet: { port: 80 } }
      securityContext:
        runAsNonRoot: true
        privileged: false
        allowPrivilegeEscalation: false
        capabilities: { add: [NET_ADMIN], drop: [ALL] }
        readOnlyRootFilesystem: true
      terminationMessagePolicy: File
      terminationMessagePath: /t
---
apiVersion: v1
kind: ReplicationController
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  replicas: 1
  selector:
    app: web
  template:
    metadata:
      labels:
        app: web
    spec:
      containers:
        - { name: c, image: nginx }
  minReadySeconds: 1
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  replicas: 2
  selector:
    matchLabels:
      app: web
    matchExpressions:
      - key: app
        operator: In
        values: [web]
  template:
    metadata:
      labels:
        app: web
    spec:
      containers:
        - { name: c, image: nginx }
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 25%
      maxUnavailable: 0
  revisionHistoryLimit: 3
  progressDeadlineSeconds: 100
  minReadySeconds: 2
  paused: false
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  replicas: 2
  selector:
    matchLabels:
      app: web
  template:
    metadata:
      labels:
        app: web
    spec:
      containers:
        - { name: c, image: nginx }
  serviceName: s
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      partition: 1
  ordinals:
    start: 1
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Delete
    whenScaled: Retain
  volumeClaimTemplates:
    - metadata:
        name: v
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 1Gi } }
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  selector:
    matchLabels:
      app: web
  template:
    metadata:
      labels:
        app: web
    spec:
      containers:
        - { name: c, image: nginx }
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 1
---
apiVersion: apps/v1
kind: ReplicaSet
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  replicas: 1
  selector:
    matchLabels:
      app: web
  template:
    metadata:
      labels:
        app: web
    spec:
      containers:
        - { name: c, image: nginx }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  parallelism: 1
  completions: 2
  completionMode: Indexed
  backoffLimit: 3
  backoffLimitPerIndex: 1
  maxFailedIndexes: 1
  activeDeadlineSeconds: 10
  ttlSecondsAfterFinished: 3
  suspend: false
  podFailurePolicy:
    rules:
      - action: FailJob
        onExitCodes: { containerName: c, operator: In, values: [1] }
      - action: Ignore
        onPodConditions: [{ type: X, status: 'True' }]
  successPolicy:
    rules:
      - succeededIndexes: 0-1
        succeededCount: 1
  template:
    spec:
      restartPolicy: Never
      containers:
        - { name: c, image: x }
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  schedule: '*/5 * * * *'
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 10
  suspend: true
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    spec:
      template:
        spec: { restartPolicy: Never, containers: [{ name: c, image: x }] }
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  minReplicas: 1
  maxReplicas: 3
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: x
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: { type: Utilization, averageUtilization: 50 }
    - type: Pods
      pods:
        metric: { name: x, selector: { matchLabels: { app: web } } }
        target: { type: AverageValue, averageValue: '1' }
  behavior:
    scaleDown:
      stabilizationWindowSeconds: 3
      selectPolicy: Max
      policies:
        - { type: Pods, value: 1, periodSeconds: 10 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: probe
  labels:
    app: web
  annotations:
    a: b
spec:
  minAvailable: 50%
  selector:
    matchLabels:
      app: web
  unhealthyPodEvictionPolicy: AlwaysAllow
