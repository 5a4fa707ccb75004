crds:
  Plain: [{ subresources: {} }]

options:
  - create configmaps: { metadata: { name: { $each: [a, b, c] }, labels: { l: x } } }
  - merge configmaps/b: { metadata: { labels: { l: z } } }
  - try {put,merge,apply} configmaps/a?{force=false,fieldManager=a%20%C3%A9%0A,dryRun=Some,fieldValidation=x}:
      {}
  - create configmaps?{dryRun=,fieldValidation=x,force}: {}
  - get configmaps?resourceVersionMatch={Exact,NotOlderThan,x}{,&continue=x}
  - get configmaps?resourceVersion=0&resourceVersionMatch={Exact,x}
  - get configmaps?{sendInitialEvents=false,limit=x1,limit=1x,limit=9223372036854775808,limit=-1,limit=%2B2,timeoutSeconds=x}
  - get configmaps?watch&{sendInitialEvents,resourceVersionMatch=NotOlderThan,resourceVersionMatch=Exact&sendInitialEvents&continue=x}
  - get configmaps?labelSelector={,l=x,l!=x}&fieldSelector={metadata.name=a,metadata.name!=a,metadata.namespace=x,metadata.namespace!=x,metadata.name=a%2Cmetadata.name=b,metadata.name=a%2Cmetadata.name!=a}
  - get {configmaps,pods,plains}?fieldSelector=x=1
  - try delete configmaps?{labelSelector=l=x,limit=1,limit=-1,fieldSelector=metadata.name=a%2Cmetadata.name=b}
  - try delete configmaps/a?{propagationPolicy=x,propagationPolicy=Orphan&orphanDependents,gracePeriodSeconds=x,dryRun=x}
  - delete configmaps/a:
      - { dryRun: [All], kind: { $each: [DeleteOptions, ''] } }
      - { dryRun: [All], gracePeriodSeconds: null }
      - { dryRun: [x] }
      - preconditions: { $each: [{ uid: x }, { resourceVersion: '1' }] }

metadata:
  - try create {configmaps,plains,leases,roles}: &metadata
      metadata:
        $each:
          - name: { $each: [A, a/b, null] }
          - namespace: { $each: ['', b, $namespace] }
          - finalizers: [a]
          - { selfLink: a, generation: 5, deletionGracePeriodSeconds: 5 }
          - deletionTimestamp: '2020-01-01T00:00:00Z'
          - resourceVersion: { $each: ['0', '1', null] }
          - ownerReferences: [&owner { apiVersion: v1, kind: Pod, name: a, uid: u }, *owner, *owner]
          - ownerReferences: [*owner, { apiVersion: v1, kind: Pod, name: b, uid: u }]
  - try put {leases,configmaps}/a: { metadata: { resourceVersion: { $each: ['', '1'] } } }
  - create {configmaps,plains,leases,roles}: {}
  - try update {configmaps,plains,leases,roles}/a: *metadata
  - merge plains/a:
      [{ spec: 1 }, { spec: 1 }, { status: 1 }, { spec: null }, { metadata: { labels: { a: a } } }]
  - try {merge,update} plains/a: { kind: Other }
  - try strategic plains/a: {}
  - delete {configmaps,plains,leases,roles}/a

propagation:
  given: [[], [a/a], [orphan, a/a], [foregroundDeletion]]
  steps:
    - create plains: { metadata: { finalizers: $given } }
    - create events: { metadata: { finalizers: $given }, involvedObject: { namespace: $namespace } }
    - create replicationcontrollers:
        metadata: { finalizers: $given }
        spec:
          {
            template:
              { metadata: { labels: { a: a } }, spec: { containers: [{ name: c, image: i }] } },
          }
    - &deletions try delete {plains,events,replicationcontrollers}/a?{,orphanDependents,orphanDependents=0,propagationPolicy=Orphan,propagationPolicy=Foreground,propagationPolicy=Background}
    - delete {plains,plains,replicationcontrollers}/a
    - *deletions

grace periods:
  - create pods: { spec: { nodeName: n, containers: [{ name: c, image: i }] } }
  - try delete pods/a?gracePeriodSeconds={-1,0,5}
  - delete pods/a?{gracePeriodSeconds=900,,gracePeriodSeconds=900&orphanDependents,gracePeriodSeconds=901,gracePeriodSeconds=800}
  - try merge pods/a{,/status}:
      {
        metadata:
          {
            $each:
              [{ deletionTimestamp: null }, { deletionGracePeriodSeconds: { $each: [null, 1] } }],
          },
      }

reviews:
  - create {,self,local}subjectaccessreviews?fieldValidation=Ignore:
      - metadata: null
        spec:
          $each:
            - {}
            - { groups: [system:masters], nonResourceAttributes: &path { path: /a, verb: get } }
            - { user: a, nonResourceAttributes: *path, resourceAttributes: { namespace: b } }
  - create subjectaccessreviews:
      metadata: null
      spec:
        user: a
        resourceAttributes:
          fieldSelector: &selector
            $each:
              - {}
              - { rawSelector: a b }
              - { rawSelector: a, requirements: [{ key: '', operator: In }] }
              - {
                  requirements:
                    [{ key: a, operator: Exists }, { key: a, operator: In, values: [a] }],
                }
          labelSelector: *selector
  - create {selfsubjectreviews,tokenreviews}?fieldValidation=x: {}
  - get componentstatuses/missing
