defaults: { request: status, at: status }
conditions and generations:
  vary:
    observedGeneration: 5
    qosClass: BestEffort
    conditions:
      [
        { type: a, status: 'True', observedGeneration: 3 },
        { type: Ready, status: 'False', observedGeneration: 4 },
      ]
  each:
    /spec.hostname: [a]
    /metadata.annotations:
      [{ kubernetes.io/config.mirror: a }, { controller.kubernetes.io/pod-deletion-cost: a }]
conditions of one type:
  set: { conditions: [{ type: a, observedGeneration: 3 }, { type: a, observedGeneration: 4 }] }
  each:
    {
      conditions:
        [[{ type: a }], [{ type: a }, { type: a }], [{ type: a }, { type: a }, { type: a }]],
    }
the nominated node:
  given: { nominatedNodeName: [null, a] }
  each: { nominatedNodeName: [null, b, B] }
# From 1.35 on, a bound Pod cannot be stored with a nominated node.
the nominated node of a bound Pod:
  set: { /spec.nodeName: a }
  each: { nominatedNodeName: [null, b, B] }
addresses:
  cross:
    - podIP: &ips [null, 10.1.0.1, 10.1.0.2]
      podIPs:
        &lists [
          null,
          [{}],
          [{ ip: a }],
          [{ ip: 010.1.0.1 }],
          [&v4 { ip: 10.1.0.1 }],
          [*v4, &v6 { ip: 'fd01::1' }],
          [*v6, *v4],
          [*v4, *v4],
          [*v4, { ip: 10.1.0.2 }],
          [*v4, *v6, { ip: 10.1.0.2 }],
        ]
    - { hostIP: *ips, hostIPs: *lists }
a restart of a terminated container:
  given:
    /spec.restartPolicy: [Always, OnFailure, Never]
    /spec.containers.0.restartPolicy: [null, Always, OnFailure, Never]
    containerStatuses:
      &ended [
        [{ name: web, state: { terminated: { exitCode: 0 } } }],
        [
          { name: b, state: { running: {} } },
          { name: web, state: { terminated: { exitCode: 1 } } },
        ],
      ]
  each: { containerStatuses: &restarted [null, [{ name: web, state: { running: {} } }]] }
a restart by a rule:
  set: { /spec.restartPolicy: Never, /spec.containers.0.restartPolicy: Never }
  given:
    /spec.containers.0.restartPolicyRules:
      [[{ action: Restart }, { action: Restart, exitCodes: { operator: In, values: [9] } }]]
    /spec.containers.0.restartPolicyRules.0.exitCodes:
      [{ operator: In, values: [1] }, { operator: NotIn, values: [1] }, { operator: In }]
    containerStatuses: *ended
  each: { containerStatuses: *restarted }
a restart of an init container:
  server: plain
  set: { /spec.containers.0.name: main, /spec.initContainers: [{ name: web, image: a }] }
  given:
    {
      /spec.restartPolicy: [Always, OnFailure, Never],
      /spec.initContainers.0.restartPolicy: [null, Always],
      initContainerStatuses: *ended,
    }
  each: { initContainerStatuses: *restarted }
a restart of an ephemeral container:
  server: plain
  given: { ephemeralContainerStatuses: *ended }
  each: { ephemeralContainerStatuses: *restarted }
claims:
  set: &claims
    /spec.resourceClaims:
      [{ name: a, resourceClaimTemplateName: a }, { name: b, resourceClaimName: b }]
    /spec.containers.0.resources:
      {
        limits: { example.com/a: '1', example.com/b: '1' },
        claims: [{ name: a }, { name: b, request: c }],
      }
    /spec.initContainers: [{ name: init, image: a, resources: { limits: { example.com/b: '1' } } }]
  vary:
    resourceClaimStatuses: [{ name: a, resourceClaimName: a }, { name: b, resourceClaimName: b }]
    extendedResourceClaimStatus:
      resourceClaimName: a
      requestMappings:
        [
          { containerName: web, resourceName: example.com/a, requestName: a },
          { containerName: init, resourceName: example.com/b, requestName: b },
        ]
the health of resources:
  set: *claims
  vary:
    containerStatuses:
      - {
          name: web,
          allocatedResourcesStatus:
            &health [
              {
                name: example.com/a,
                resources: [{ resourceID: a, health: Healthy }, { resourceID: b, health: Unknown }],
              },
            ],
        }
  each:
    containerStatuses.0.allocatedResourcesStatus.0.name:
      ['claim:a', 'claim:a/c', 'claim:b', 'claim:b/c']
    containerStatuses.0.allocatedResources.cpu: ['0.0001']
    containerStatuses.0.resources.limits.cpu: ['0.0001']
    initContainerStatuses: [[{ name: init, allocatedResourcesStatus: *health }]]
    ephemeralContainerStatuses: [[{ name: a, allocatedResourcesStatus: *health }]]
users:
  given: { /spec.os.name: [linux, windows] }
  oneOf: { containerStatuses.0.user: { linux: { uid: 5, gid: 5, supplementalGroups: [5] } } }
  each:
    {
      initContainerStatuses.0.user.linux.uid: [-1],
      ephemeralContainerStatuses.0.user.linux.uid: [-1],
    }
the columns for containers:
  asTable: true
  set: { /spec.containers.1: { name: b, image: b } }
  cross:
    containerStatuses.0: &states
      - { state: { waiting: {} }, ready: true }
      - {
          state: { waiting: { reason: PodInitializing } },
          lastState: &recent { terminated: { finishedAt: '2000-01-01T00:00:00Z' } },
        }
      - { state: { waiting: { reason: CrashLoopBackOff } }, restartCount: 1, lastState: *recent }
      - { state: { running: {} }, started: true, restartCount: 2 }
      - &ready {
          state: { running: {} },
          started: true,
          ready: true,
          restartCount: 4,
          lastState: { terminated: { finishedAt: '1900-01-01T00:00:00Z' } },
        }
      - {
          state: { terminated: { exitCode: 0, reason: Completed } },
          started: true,
          ready: true,
          restartCount: 8,
        }
      - { state: { terminated: { exitCode: 1 } } }
      - { state: { terminated: { exitCode: 137, signal: 9 } } }
    containerStatuses.1: *states
    conditions: [null, [{ type: Ready, status: 'True' }]]
the columns for init containers:
  asTable: true
  set:
    /spec.initContainers: [{ name: a, image: a, restartPolicy: Always }, { name: b, image: b }]
    containerStatuses: [*ready]
  cross:
    initContainerStatuses.0: *states
    initContainerStatuses.1: *states
    initContainerStatuses.0.name: [a]
    initContainerStatuses.1.name: [b]
    conditions: [null, [{ type: Initialized, status: 'True' }]]
the other columns:
  asTable: true
  set: { /spec.nodeName: a, /spec.readinessGates: [{ conditionType: a }, { conditionType: b }] }
  each: { podIPs: [[*v6, *v4]], nominatedNodeName: [b] }
  cross:
    phase: [Running, Succeeded, Failed]
    reason: [null, Evicted]
    conditions:
      [
        [{ type: a, status: 'True' }, { type: b, status: 'False' }],
        [{ type: PodScheduled, reason: SchedulingGated }],
      ]
the columns of a deleted Pod:
  request: delete
  asTable: true
  set: { /spec.nodeName: a }
  given: { phase: [Running, Failed], reason: [null, NodeLost] }
