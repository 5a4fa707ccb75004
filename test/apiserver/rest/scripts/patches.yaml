JSON patch:
  - create configmaps: { metadata: { finalizers: [a/a, a/b, a/c] }, data: { k: v } }
  - try json configmaps/a:
      - - op: { $each: [add, remove, replace, test] }
          value: a/c
          path:
            $each:
              [
                '',
                /,
                data,
                x/data/k,
                /data/k,
                /data/n,
                /data/k/x,
                /none/x,
                /metadata/finalizers/-,
                /metadata/finalizers/0,
                /metadata/finalizers/+2,
                /metadata/finalizers/3,
                /metadata/finalizers/4,
                /metadata/finalizers/-1,
                /metadata/finalizers/-3,
                /metadata/finalizers/-4,
                /metadata/finalizers/-5,
                /metadata/finalizers/1x,
                /metadata/finalizers/x1,
                /metadata/finalizers/x/y,
              ]
      - [{ op: { $each: [move, copy] }, from: /data/k, path: { $each: [/data/n, /none/x, null] } }]
      - [{ op: { $each: [move, copy] }, from: { $each: [/data/n, /none/x, null] }, path: /data/k }]
      - {
          $each:
            [
              null,
              1,
              true,
              {},
              [],
              [null],
              [1],
              [[]],
              [{}],
              [{ op: 1 }],
              [{ path: [] }],
              [{ from: {} }],
            ],
        }
  - try {json,merge,strategic} configmaps/a: ['{', 'null', '1', '"a"', '[]', 'true']
  - try {merge,strategic} configmaps/a?fieldValidation={Ignore,Warn,Strict}:
      ['{"data":{"a":"1","a":"2"}}', { x: 1 }]
  - try {merge,strategic} configmaps/a:
      - { kind: { $each: [Secret, ConfigMap, null] } }
      - { apiVersion: { $each: [v2, v1, null] } }
      - metadata:
          {
            $each:
              [
                { name: b },
                { name: null },
                { namespace: b },
                { namespace: '' },
                { uid: b },
                { resourceVersion: '1' },
              ],
          }
  - try {json,merge,strategic} configmaps/missing: 'null'

strategic merge:
  - create podtemplates:
      metadata: { finalizers: [a/a, a/b, a/c], labels: { a: a, b: b } }
      template:
        spec:
          containers:
            [{ name: a, image: i, args: [a, b] }, { name: b, image: i }, { name: c, image: i }]
  - try strategic podtemplates/a:
      - metadata:
          $each:
            - labels:
                {
                  $patch:
                    { $each: [delete, replace, merge, 1, 1.5, true, null, [a], { b: 1, a: 2 }] },
                  c: c,
                }
            - labels:
                { $retainKeys: { $each: [[], [a], [a, c], a, null] }, c: { $each: [c, null] } }
            - labels: { $setElementOrder/x: [] }
            - annotations: { $each: [{ $patch: delete }, { a: null, b: b }] }
            - $setElementOrder/finalizers:
                &lists { $each: [[], [a/c, a/a], [a/d, a/b, a/a], a, null, {}] }
            - {
                $setElementOrder/finalizers: { $each: [[], [a/c, a/a], [a/d, a/b, a/a]] },
                finalizers: *lists,
              }
            - $deleteFromPrimitiveList/finalizers: *lists
            - finalizers: { $each: [[1], [null], [[a]], [{}], [a/d, a/d], [a/c, a/d, a/a]] }
            - {
                $each:
                  [
                    { $setElementOrder: [] },
                    { $deleteFromPrimitiveList: [] },
                    { $setElementOrder/x: [] },
                    { $setElementOrder/name: [] },
                  ],
              }
      - template:
          spec:
            $each:
              - containers: &items
                  $each:
                    - []
                    - [{ name: d, image: i }]
                    - [{ name: c, image: j }, { name: a, image: j }]
                    - [{ name: d, image: i }, { name: b, $patch: delete }]
                    - [
                        { $patch: { $each: [replace, merge, delete, other] } },
                        { name: d, image: i },
                      ]
                    - [{ name: d, image: i }, { $patch: replace }]
                    - [{ image: j }]
                    - [a]
              - containers: *items
                $setElementOrder/containers:
                  $each:
                    [
                      [{ name: d }],
                      [{ name: c }, { name: d }, { name: a }],
                      [{ name: a }, { name: c }],
                    ]
              - $setElementOrder/containers: { $each: [[a], [{}], [{ name: c }, { name: a }]] }
              - containers: [{ name: a, $deleteFromPrimitiveList/args: [a] }]
              - containers: [{ name: a, args: { $each: [[c], [1], [a, {}]] } }]
              - tolerations: [{ key: a, value: null }, { $patch: delete }]
              - hostname: &values { $each: [a, 1, 1.5, true, [a], { a: a }] }
              - dnsPolicy: *values
              - priority: *values
              - activeDeadlineSeconds: *values
              - hostPID: *values
              - nodeSelector: *values
              - nodeSelector: { a: *values }
              - securityContext: *values
              - tolerations: *values
  - try merge podtemplates/a:
      template:
        { spec: { containers: [{ name: a, image: i, resources: { limits: { cpu: null } } }] } }
  - try {merge,strategic} podtemplates/a: '{"template":{"spec":{"priority":3.0}}}'
  - try json podtemplates/a:
      - '[{"op":"add","path":"/template/spec/priority","value":3.0}]'
      - '[{"op":"add","path":"/template/spec/priority","value":3,"other":3.0}]'
      - '[{"op":"add","path":"/template/spec/containers/1/ports","value":[{"containerPort":3.0}]}]'
      - '[{"op":"add","path":"/template/spec/containers/-","value":{"ports":[{"containerPort":3.0}]}}]'
  - create poddisruptionbudgets: { spec: { selector: { matchLabels: { a: a } } } }
  - try strategic poddisruptionbudgets/a: { spec: { selector: { matchLabels: { b: b } } } }
