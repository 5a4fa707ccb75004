crds:
  Pair:
    - schema:
        {
          openAPIV3Schema:
            { type: object, properties: { a: &int { type: integer }, b: *int, old: *int } },
        }
    - schema: { openAPIV3Schema: { type: object, properties: { a: *int, b: *int, new: *int } } }

types of a configuration:
  - try apply deployments/a?fieldManager=one:
      - spec:
          $each:
            - replicas: { $each: [a, true, [], {}] }
            - paused: { $each: [a, 1, [1, a], { b: null, a: 1 }] }
            - strategy:
                {
                  $each:
                    [
                      1,
                      [],
                      { type: 1 },
                      { type: true },
                      { rollingUpdate: { maxSurge: [] } },
                      { x: 1 },
                    ],
                }
            - selector: { matchExpressions: { $each: [1, {}, [{}, { key: 1 }], [1, 2]] } }
            - template:
                {
                  spec:
                    {
                      containers:
                        [{ $each: [null, 1, {}, { name: a, x: 1 }, { name: a, ports: [1] }] }],
                    },
                }
            - template: { spec: { topologySpreadConstraints: [{}] } }
      - metadata: { finalizers: { $each: [[null], [[]], [{}], [a, a], [1], [true]] } }

identity of a configuration:
  given: [a, other]
  steps:
    - create configmaps: { metadata: { name: $given } }
    - try apply configmaps/a?fieldManager=one:
        - {
            $each:
              [
                '',
                '1',
                '[]',
                { kind: Secret },
                { kind: null },
                { apiVersion: apps/v1 },
                { apiVersion: v2 },
              ],
          }
        - metadata:
            $each:
              [
                null,
                { name: b },
                { namespace: b },
                { uid: b },
                { resourceVersion: '1' },
                { managedFields: { $each: [null, [], [{}]] } },
                { generation: 3, selfLink: a, creationTimestamp: '2020-01-01T00:00:00Z' },
              ]

edited managedFields:
  - create configmaps: { data: { a: a, b: b } }
  - try update configmaps/a?fieldManager=editor:
      data: { c: c }
      metadata:
        managedFields:
          $each:
            - { $each: [null, [], [{}], [{}, {}], [{ manager: a }]] }
            - - operation: { $each: [Apply, Update, Other] }
                apiVersion: { $each: [v1, ''] }
                fieldsType: { $each: [FieldsV1, FieldsV2, null] }
                fieldsV1: { f:data: { f:a: {} } }
            - - manager: m
                operation: Apply
                apiVersion: v1
                subresource: s
                time: '2020-01-01T00:00:00Z'
                fieldsType: FieldsV1
                fieldsV1:
                  $each:
                    - null
                    - f:x:
                        $each:
                          - {
                              $each:
                                [
                                  { f: {} },
                                  { 'f:': {} },
                                  { fxa: {} },
                                  { 'k:1': {} },
                                  { 'i:1x': {} },
                                  { 'i:x1': {} },
                                  { .: {} },
                                ],
                            }
                          - { 'z:a': {}, 'f:a': {}, .: {} }
                          - {
                              'i:010': {},
                              'i:9': {},
                              'i:-1': {},
                              'v:1': {},
                              'k:{"a":1}': {},
                              'f:z': {},
                              .: {},
                            }
                          - {
                              'v:true': {},
                              'v:false': {},
                              'v:"b"': {},
                              'v:"a"': {},
                              'v: 10': {},
                              'v:9': {},
                              'v:[1]': {},
                            }
                          - {
                              'k:{"b":1}': {},
                              'k:{"b":1,"a":1}': {},
                              'k:{"a":1}': {},
                              'k:{"a":"a!"}': {},
                              'k:{"a":"a"}': {},
                            }
  - merge configmaps/a: { metadata: { managedFields: [{}] } }
  - merge configmaps/a: { data: { c: c } }
  - try apply configmaps/a?fieldManager=one: { data: { a: { $each: [a, b] } } }

conflicts:
  - apply resourcequotas/a?fieldManager={z,a%22b}: { metadata: { labels: { a: a, b: b } } }
  - merge resourcequotas/a/status?fieldManager=z: { metadata: { labels: { c: c } } }
  - merge resourcequotas/a?fieldManager=z: { metadata: { labels: { d: d } } }
  - try apply resourcequotas/a?fieldManager=one:
      { metadata: { labels: { $each: [{ c: x }, { a: x, b: x, c: x, d: x }] } } }

last-applied annotation:
  given:
    [
      '',
      '{',
      '1',
      '{"apiVersion":"v2","kind":"ConfigMap","data":{"a":"a"}}',
      '{"apiVersion":"v1","kind":"ConfigMap","data":{"a":"a"},"x":1}',
      '{"apiVersion":"v1","kind":"ConfigMap","data":{"a":"a","b":"old"}}',
    ]
  steps:
    - create configmaps:
        metadata: { annotations: { kubectl.kubernetes.io/last-applied-configuration: $given } }
        data: { a: a, b: b }
    - try apply configmaps/a?fieldManager={kubectl,one}:
        - {
            metadata: { namespace: $namespace },
            data: { $each: [{ a: a }, { a: x }, { a: x, b: x }] },
          }

managers of two versions:
  given: [{ a: 1 }, { a: 1, old: 1 }]
  steps:
    - apply pairs/a?fieldManager=one: $given
    - try {apply,merge} pairs.v2/a?fieldManager={one,two}:
        &changes [{ a: 2 }, { b: 1 }, { new: 1 }, { a: a }]
    - apply pairs.v2/a?fieldManager=two: { b: 2 }
    - try {apply,merge} pairs{,.v2}/a?fieldManager=two: *changes
