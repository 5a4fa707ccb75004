defaults: { kind: ConfigMap, at: '' }
keys:
  each:
    data:
      &keys [
        {},
        { '': YQ== },
        { .: YQ== },
        { ..: YQ== },
        { ..a: YQ== },
        { .A_b-1: YQ== },
        { a/b: YQ== },
        { 'a{253}': YQ== },
        { 'a{254}': YQ== },
      ]
    binaryData: *keys
  cross: { data: [{ a: a }], binaryData: [{ a: YQ== }, { b: YQ== }] }
the size limit:
  set: { data.a: 'a{1048573}' }
  cross:
    - { data.b: [é], binaryData.c: [YQ==, YWE=] }
    - { data.b: [a], binaryData.c: [YWE=, YWFh] }
updates:
  request: update
  given: { immutable: [null, false, true], data: [null, { a: a }], binaryData: [null, { b: YQ== }] }
  each:
    {
      immutable: [null, false, true],
      data: [null, {}, { a: b }],
      binaryData: [null, {}, { b: Yg== }],
      metadata.labels.a: [b],
    }
columns:
  asTable: true
  cross: { data: [null, { a: a, b: b }], binaryData: [null, { c: YQ== }] }
