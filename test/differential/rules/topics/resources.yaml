requests and limits:
  at: spec.containers.0.resources
  cross:
    - {
        requests.cpu: [null, '0', '1', '2'],
        limits.cpu: [null, '0', '1'],
        requests.memory: [null, '0', 1Gi],
        limits.memory: [null, '0', 1Gi],
      }
    - {
        'requests[example.com/gpu]': [null, '1', '2', '3', 500m],
        'limits[example.com/gpu]': [null, '2'],
      }
    - {
        requests: [null, { cpu: '1' }, { memory: 1Gi }],
        requests.hugepages-2Mi: [null, 2Mi, 4Mi],
        limits.hugepages-2Mi: [null, 3Mi, 4Mi],
      }
  each:
    limits:
      &lists [
        {},
        { cpu: '-1' },
        { cpu: '0.0001' },
        { memory: 100m },
        { ephemeral-storage: 100m },
        { storage: '1' },
        { gpu: '1' },
        { '!': '1' },
        { kubernetes.io/a: '1' },
        { requests.example.com/a: '1' },
        { hugepages-2Mi: 2Mi },
      ]
    requests: *lists
    /spec.overhead: *lists
    /spec.resources.limits: *lists
    /spec.resources.requests: *lists
claims:
  vary:
    resourceClaims: [{ name: b, resourceClaimName: b }, { name: a, resourceClaimTemplateName: a }]
    containers.0.resources.claims: [{ name: a, request: a }, { name: b }]
  each:
    resourceClaims.1.resourceClaimTemplateName: ['', A]
    containers.0.resources.claims:
      [
        [{ name: a }, { name: a }],
        [{ name: a }, { name: a, request: a }],
        [{ name: a, request: a }, { name: a, request: b }],
      ]
    resources: [{}, { claims: [] }, { claims: [{ name: a }] }, { claims: [{ name: c }] }]
  cross: { nodeName: [a], '/metadata.annotations[kubernetes.io/config.mirror]': [a] }
Pod-level resources:
  cross:
    - resources.requests: [null, { cpu: '1' }, { cpu: '2', memory: 1Gi }]
      resources.limits: [null, { cpu: '2' }, { cpu: '2', memory: 1Gi }]
      containers.0.resources:
        [
          null,
          { requests: { cpu: '1' } },
          { limits: { cpu: '2', memory: 1Gi } },
          { limits: { cpu: '3', ephemeral-storage: 1Gi } },
        ]
    - resources: [{}, { requests: { cpu: '1' } }, { limits: { cpu: '1' } }]
      resources.requests.hugepages-2Mi: [null, 4Mi]
      resources.limits.hugepages-2Mi: [null, 4Mi]
      containers.0.resources.limits:
        [null, { cpu: '1', hugepages-2Mi: 2Mi }, { cpu: '1', hugepages-2Mi: 6Mi }]
    - resources.limits: [{ cpu: '1', hugepages-2Mi: 2Mi }]
      containers:
        [
          {
            times: 2,
            item:
              {
                name: 'web#',
                image: a,
                resources: { requests: { cpu: 1m }, limits: { cpu: '1', hugepages-2Mi: 2Mi } },
              },
          },
        ]
    - { os.name: [linux, windows], resources: [{}, { limits: { cpu: '-1' } }] }
the total of containers and sidecars:
  set:
    containers:
      { times: 2, item: { name: 'web#', image: a, resources: { requests: { memory: 1Ki } } } }
    initContainers:
      { times: 3, item: { name: 'init#', image: a, resources: { limits: { memory: '2048' } } } }
    resources.limits.memory: 1Gi
  cross:
    initContainers.0.restartPolicy: [null, Always]
    initContainers.1.restartPolicy: [null, Always]
    initContainers.2.restartPolicy: [null, Always]
    initContainers.1.resources.limits.memory: [null, 8Ki, 2Gi]
the QoS class of several containers:
  set: { initContainers: [{ name: init, image: a }] }
  each: { /status: [{ qosClass: Guaranteed, phase: Running }] }
  cross:
    containers.0.resources:
      &classes [null, { requests: { cpu: '1' } }, { limits: { cpu: '1', memory: 1Gi } }]
    initContainers.0.resources: *classes
a resize:
  request: resize
  given: { initContainers.0.restartPolicy: [null, Always] }
  set: { resourceClaims: [{ name: a, resourceClaimName: a }] }
  vary:
    containers:
      - {
          name: a,
          image: a,
          resources:
            &sized { requests: { cpu: '1', memory: 1Gi }, limits: { cpu: '2', memory: 4Gi } },
        }
      - { name: b, image: b }
    initContainers: [{ name: c, image: c, resources: *sized }]
  each:
    containers.0.resources.limits.ephemeral-storage: [1Gi]
    initContainers.0.resources.limits.ephemeral-storage: [1Gi]
    containers.0.resources.claims: [[{ name: a }]]
    containers.0.resizePolicy: &policies [[{ resourceName: cpu, restartPolicy: RestartContainer }]]
    initContainers.0.resizePolicy: *policies
    resources: [{ limits: { cpu: '8' } }]
    hostname: [a]
a resize to another QoS class:
  request: resize
  given: { containers.0.resources: *classes }
  each: { containers.0.resources: *classes }
Pods that cannot be resized:
  request: resize
  given:
    /spec:
      [{ os: { name: linux } }, { os: { name: windows } }, { resources: { limits: { cpu: '8' } } }]
    nodeName: [a]
    containers: [[{ name: a, image: a, resources: *sized }]]
    /metadata.annotations: [null, { kubernetes.io/config.mirror: a }]
  each: { containers.0.resources.limits.cpu: ['3'] }
the support of a node for a resize:
  request: resize
  set: { containers.0.resources: *sized }
  given:
    /status.containerStatuses.0:
      [
        { name: web, state: { waiting: {} } },
        { name: web, state: { running: {} } },
        { name: web, state: { running: {} }, resources: {} },
      ]
    /status.containerStatuses.1: [null, { name: b, state: { running: {} } }]
  each: { containers.0.resources.limits.cpu: ['3'] }
