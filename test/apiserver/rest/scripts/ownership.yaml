crds:
  Shape:
    - schema:
        openAPIV3Schema:
          type: object
          properties:
            free: { x-kubernetes-preserve-unknown-fields: true, nullable: true }
            set:
              &set {
                type: array,
                nullable: true,
                x-kubernetes-list-type: set,
                items: { x-kubernetes-int-or-string: true },
              }
            map: &map { type: object, nullable: true, additionalProperties: { type: integer } }
            keyed:
              type: array
              nullable: true
              x-kubernetes-list-type: map
              x-kubernetes-list-map-keys: [k, d]
              items:
                type: object
                required: [k]
                properties:
                  {
                    k: { type: integer },
                    d: { type: string, default: x },
                    v: { type: integer },
                    set: *set,
                  }
            struct:
              type: object
              nullable: true
              properties:
                set: *set
                map: *map
                list: { type: array, items: { type: integer } }
                atomic:
                  {
                    type: object,
                    x-kubernetes-map-type: atomic,
                    additionalProperties: { type: integer },
                  }

untyped:
  given: &free [{ free: { $each: [null, 1, [1], {}, { a: 1, b: { c: 1 } }, { b: { d: 1 } }] } }]
  steps:
    - try create shapes: $given
    - apply shapes/a?fieldManager=one: $given
    - try apply shapes/a?fieldManager={one,two,two&force}: *free
    - try merge shapes/a: *free
    - try apply shapes/a?fieldManager=one: {}

set:
  given: &sets [{ set: { $each: [null, [], [a], [b, 10, a, 9], [9, c, b]] } }]
  steps:
    - try create shapes: $given
    - apply shapes/a?fieldManager=one: $given
    - try apply shapes/a?fieldManager={one,two}: *sets
    - try merge shapes/a: *sets
    - try apply shapes/a?fieldManager=one: {}

keyed:
  given: &keyed
    - keyed:
        $each:
          - []
          - [{ k: 9, set: [] }]
          - [{ k: 10, v: 1 }, { k: 9, v: 1, set: [a] }, { k: 9, d: a, v: 1 }]
          - [{ k: 9, d: a, v: 2 }, { k: 9, v: 2 }, { k: 1 }, { k: 10, v: 2 }]
  steps:
    - try create shapes: $given
    - apply shapes/a?fieldManager=one: $given
    - try apply shapes/a?fieldManager={one,two,two&force}: *keyed
    - try merge shapes/a: *keyed
    - apply shapes/a?fieldManager=two: { keyed: [{ k: 9, set: [b] }] }
    - apply shapes/a?fieldManager=one: {}

struct:
  given: &structs
    - struct:
        $each:
          [
            {},
            { set: [] },
            { set: [], list: [] },
            { map: {}, atomic: {} },
            { map: { a: 1 }, set: [a] },
            { map: { b: 1 }, list: [1], atomic: { a: 1 } },
          ]
  steps:
    - try create shapes: $given
    - apply shapes/a?fieldManager=one: $given
    - try apply shapes/a?fieldManager={one,two}: *structs
    - try merge shapes/a: *structs
    - try apply shapes/a?fieldManager=one: {}
    - merge shapes/a: { struct: { map: { c: 1 } } }
    - apply shapes/a?fieldManager=one: {}

duplicate keys:
  given: &templates
    - template:
        spec:
          containers: [{ name: c, image: i }]
          imagePullSecrets:
            $each:
              - []
              - [{ name: a }]
              - [{ name: c }, { name: a }, { name: d }]
              - [{ name: a }, { name: b }, { name: a }, { name: e }]
              - [{ name: a }, { name: c }, { name: a }, { name: a }]
  steps:
    - create podtemplates: $given
    - try {apply,merge} podtemplates/a?fieldManager=one: *templates
    - try apply podtemplates/a?fieldManager=one&force: *templates
