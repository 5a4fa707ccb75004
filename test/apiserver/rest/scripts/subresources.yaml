crds:
  Pool:
    - subresources:
        status: {}
        scale:
          {
            specReplicasPath: .spec.size.wanted,
            statusReplicasPath: .status.size,
            labelSelectorPath: .status.selector,
          }

scale of a built-in kind:
  given: [0, 2]
  steps:
    - apply replicationcontrollers/a?fieldManager=one:
        spec:
          replicas: $given
          template:
            &template {
              metadata: { labels: { a: a } },
              spec: &spec { containers: [{ name: c, image: i }] },
            }
    - create deployments:
        spec:
          {
            replicas: $given,
            selector: { matchExpressions: [{ key: a, operator: Exists }] },
            template: *template,
          }
    - merge deployments/a/status: { status: { replicas: 4 } }
    - get {replicationcontrollers,deployments}/{a,b}/scale
    - try {put,merge,strategic,apply} deployments/a/scale?fieldManager=two: &scales
        - spec: { replicas: { $each: [-1, 0, 3] } }
        - metadata:
            {
              $each:
                [
                  { name: b },
                  { namespace: b },
                  { uid: b },
                  { resourceVersion: '1' },
                  { labels: { a: '!' } },
                ],
            }
    - try strategic deployments/a/scale: [{ spec: { replicas: a } }, { x: 1 }]
    - try json deployments/a/scale: [[{ op: add, path: /spec/replicas, value: { $each: [1, a] } }]]
    - try {put,merge,apply} deployments/a/scale?{force,fieldValidation=x}: {}
    - try apply deployments/a/scale?fieldManager=two: { kind: Other }
    - put deployments/a/scale?fieldManager=two: { spec: { replicas: 0 } }
    - get deployments/a
    - merge deployments/a/scale?fieldManager=three: { spec: { replicas: 5 } }
    - get deployments/a
    - apply {replicationcontrollers,deployments}/a/scale?fieldManager=two&force:
        { spec: { replicas: 6 } }
    - get {replicationcontrollers,deployments}/a

scale of a custom resource:
  given: [{}, { spec: { size: { wanted: 2, other: 1 } } }]
  steps:
    - create pools: $given
    - merge pools/a/status: { status: { size: 1, selector: a=b } }
    - get pools/a/scale
    - try {put,merge} pools/a/scale: *scales
    - merge pools/a/scale?fieldManager=two: { spec: { replicas: 3 } }
    - get pools/a

binding:
  - create pods:
      - { metadata: { annotations: { a: a } }, spec: *spec }
      - {
          metadata: { name: gated },
          spec: { schedulingGates: [{ name: a }], containers: [{ name: c, image: i }] },
        }
      - { metadata: { name: deleted, finalizers: [a/a] }, spec: *spec }
  - delete pods/deleted
  - merge pods/a/status: { status: { nominatedNodeName: m } }
  - try create {bindings,pods/a/binding}:
      - target: { $each: [{}, { kind: Pod, name: n }, { kind: Node, name: N! }] }
      - { metadata: { name: { $each: [gated, deleted, missing, null] } }, target: { name: n } }
  - create pods/a/binding?dryRun=x: {}
  - create {bindings,pods/a/binding}:
      { metadata: { annotations: { b: b }, labels: { c: c } }, target: { name: n } }
  - get pods/a

eviction:
  given:
    - { phase: { $each: [Pending, Succeeded, Failed, Running] } }
    - { phase: Running, conditions: [{ type: Ready, status: 'True' }] }
  steps:
    - create pods: { spec: { nodeName: n, containers: [{ name: c, image: i }] } }
    - merge pods/a/status: { status: $given }
    - create poddisruptionbudgets:
        - { spec: { selector: {} } }
        - { metadata: { name: b }, spec: { selector: { matchLabels: { b: b } } } }
    - &evict { try create pods/a/eviction: {} }
    - merge poddisruptionbudgets/a/status: { status: { disruptionsAllowed: 1 } }
    - *evict
    - merge poddisruptionbudgets/a/status:
        { status: { observedGeneration: 1, disruptionsAllowed: 0 } }
    - *evict
    - merge poddisruptionbudgets/a/status: { status: { desiredHealthy: 2, currentHealthy: 2 } }
    - *evict
    - merge poddisruptionbudgets/a/status: { status: { currentHealthy: 1 } }
    - *evict
    - merge poddisruptionbudgets/a: { spec: { unhealthyPodEvictionPolicy: AlwaysAllow } }
    - *evict
    - merge poddisruptionbudgets/a/status:
        {
          status:
            {
              observedGeneration: 2,
              disruptionsAllowed: 2,
              disruptedPods: { z: '2020-01-01T00:00:00Z' },
            },
        }
    - create pods/a/eviction:
        [
          { metadata: { name: b } },
          { deleteOptions: { dryRun: [All] } },
          { deleteOptions: { gracePeriodSeconds: 700 } },
          {},
        ]
    - get {pods,poddisruptionbudgets}/a

token:
  - create {serviceaccounts,secrets}: {}
  - create pods: { spec: *spec }
  - create serviceaccounts/missing/token: {}
  - create serviceaccounts/a/token:
      - metadata:
          { $each: [null, { name: b }, { namespace: b }, { namespace: $namespace }, { uid: b }] }
      - spec:
          { audiences: [x], expirationSeconds: { $each: [599, 600, 3607, 4294967296, 4294967297] } }
      - spec:
          boundObjectRef:
            $each:
              - {
                  apiVersion: v1,
                  kind: { $each: [Pod, Secret, Node, Service] },
                  name: { $each: [a, b, ''] },
                }
              - { apiVersion: { $each: [v1, x/v1] }, kind: Secret, name: a, uid: b }
  - create serviceaccounts/default/token:
      spec:
        boundObjectRef: { apiVersion: v1, kind: Pod, name: a }
        expirationSeconds: { $each: [3600, 3607] }
        audiences: { $each: [[], [x, 'https://kubernetes.default.svc']] }

connections to an unscheduled Pod:
  - create pods:
      spec:
        {
          initContainers: [{ name: i, image: i }],
          containers: [{ name: a, image: i }, { name: b, image: i }],
        }
  - merge pods/a/ephemeralcontainers: { spec: { ephemeralContainers: [{ name: e, image: i }] } }
  - try merge pods/a/ephemeralcontainers:
      {
        spec:
          { ephemeralContainers: { $each: [[], [{ name: e, image: i }, { name: a, image: i }]] } },
      }
  - get pods/a/{log,exec,attach,portforward}?container={,i,a,e,x}
  - get pods/a/log?container=a&{tailLines,limitBytes,sinceSeconds}={-1,0,1,x}
  - get pods/a/log?container=a&{stream=All,sinceTime=x,sinceTime=2020-01-01T00:00:00Z,sinceTime=2020-01-01T00:00:00Z&sinceSeconds=1}
  - try get pods/a/exec
  - get {pods,services}/{a:b:c:d,ftp:a:1,:1}/proxy

metadata through a subresource:
  - create deployments: { spec: { selector: { matchLabels: { a: a } }, template: *template } }
  - create {pools,resourcequotas,namespaces,resourceclaims}: {}
  - create volumeattachments:
      { spec: { attacher: a, nodeName: n, source: { persistentVolumeName: a } } }
  - create pods: { spec: *spec }
  - try {merge,apply} {deployments,pools,resourcequotas,namespaces,resourceclaims,volumeattachments,pods}/a/status?fieldManager=one:
      &metadata
      metadata:
        $each:
          - {
              labels: { b: b },
              annotations: { b: b },
              finalizers: [a/a],
              ownerReferences: [{ apiVersion: v1, kind: Node, name: a, uid: u }],
            }
          - { generateName: g }
          - { uid: u }
          - { deletionGracePeriodSeconds: 1 }
          - { deletionTimestamp: '2020-01-01T00:00:00Z' }
  - try merge pods/a/{resize,ephemeralcontainers}: *metadata
  - try put namespaces/a/finalize: { spec: { finalizers: [a/a] }, status: { phase: Terminating } }
  - try apply resourcequotas/missing/status?fieldManager=one: {}
