import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { ApiError } from '../../../../apiserver/apimachinery/api-error.ts';
import { decodeProtobuf } from '../../../../apiserver/schema/protobuf/decode.ts';

// A small writer of the wire format: number and string fields, and messages as lists of fields.
type Value = number | bigint | string | Uint8Array | Field[];
type Field = readonly [number: number, value: Value];

function varint(value: bigint): number[] {
  const rest = BigInt.asUintN(64, value);
  return rest < 0x80n ? [Number(rest)] : [Number(rest & 0x7fn) | 0x80, ...varint(rest >> 7n)];
}

function encode(fields: readonly Field[]): Uint8Array {
  const out: number[] = [];
  for (const [number, value] of fields) {
    if (typeof value === 'number' || typeof value === 'bigint') {
      out.push(...varint(BigInt(number * 8)), ...varint(BigInt(value)));
      continue;
    }
    const bytes = Array.isArray(value) ? encode(value) : Buffer.from(value as string);
    out.push(...varint(BigInt(number * 8 + 2)), ...varint(BigInt(bytes.length)), ...bytes);
  }
  return Uint8Array.from(out);
}

const body = (apiVersion: string, kind: string, fields: readonly Field[]): Uint8Array =>
  Buffer.concat([
    Buffer.from('k8s\0'),
    encode([
      [
        1,
        [
          [1, apiVersion],
          [2, kind],
        ],
      ],
      [2, encode(fields)],
      [3, ''],
      [4, ''],
    ]),
  ]);

const getDecodeError = (bytes: Uint8Array): unknown => {
  try {
    decodeProtobuf(bytes);
  } catch (error) {
    return error;
  }
  return undefined;
};

describe('a protobuf body', () => {
  it('decodes to the equivalent JSON, omitting Go zero values', () => {
    const metadata: Field[] = [
      [1, 'a'],
      [2, ''],
      [3, 'default'],
      [7, 0],
      [8, []],
    ];
    const labels: Field = [
      11,
      [
        [1, 'k'],
        [2, 'v'],
      ],
    ];
    const bytes = body('v1', 'ConfigMap', [
      [1, [...metadata, labels]],
      [
        2,
        [
          [1, 'x'],
          [2, 'y'],
        ],
      ],
      [
        3,
        [
          [1, 'raw'],
          [2, Uint8Array.of(0, 255)],
        ],
      ],
    ]);
    expect(decodeProtobuf(bytes)).toEqual({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'a', namespace: 'default', labels: { k: 'v' } },
      data: { x: 'y' },
      binaryData: { raw: 'AP8=' },
    });
  });

  it('keeps zeros that were set on purpose', () => {
    const deployment = decodeProtobuf(
      body('apps/v1', 'Deployment', [
        [
          2,
          [
            [1, 0],
            [5, 0],
            [7, 0],
          ],
        ],
      ]),
    );
    // replicas is a pointer in Go; minReadySeconds and paused are not.
    expect(deployment['spec']).toEqual({ replicas: 0 });
    const scale = decodeProtobuf(body('autoscaling/v1', 'Scale', [[2, [[1, 0]]]]));
    expect(scale['spec']).toEqual({ replicas: 0 });
  });

  it('uses JSON field names for a CRD schema and keeps zero bounds', () => {
    const schema: Field[] = [
      [3, '#/definitions/x'],
      [13, 0],
      [40, 1],
      [41, 'name'],
      [42, 'map'],
    ];
    const crd = decodeProtobuf(
      body('apiextensions.k8s.io/v1', 'CustomResourceDefinition', [
        [
          2,
          [
            [
              7,
              [
                [1, 'v1'],
                [4, [[1, schema]]],
              ],
            ],
          ],
        ],
      ]),
    );
    expect(crd).toHaveProperty('spec.versions.0.schema.openAPIV3Schema', {
      $ref: '#/definitions/x',
      maxLength: 0,
      'x-kubernetes-int-or-string': true,
      'x-kubernetes-list-map-keys': ['name'],
      'x-kubernetes-list-type': 'map',
    });
  });

  it('inlines embedded structs such as volume sources and probe handlers', () => {
    const volume: Field[] = [
      [1, 'data'],
      [2, [[2, []]]],
    ];
    const probe: Field[] = [
      [
        1,
        [
          [
            2,
            [
              [1, '/ready'],
              [
                2,
                [
                  [1, 1],
                  [2, 0],
                  [3, 'http'],
                ],
              ],
            ],
          ],
        ],
      ],
      [3, 0],
      [4, 5],
    ];
    const container: Field[] = [
      [1, 'c'],
      [11, probe],
      [
        8,
        [
          [
            2,
            [
              [1, 'cpu'],
              [2, [[1, '100m']]],
            ],
          ],
        ],
      ],
    ];
    const pod = decodeProtobuf(
      body('v1', 'Pod', [
        [
          2,
          [
            [1, volume],
            [2, container],
            [4, 0],
          ],
        ],
      ]),
    );
    expect(pod['spec']).toEqual({
      volumes: [{ name: 'data', emptyDir: {} }],
      containers: [
        {
          name: 'c',
          readinessProbe: { httpGet: { path: '/ready', port: 'http' }, periodSeconds: 5 },
          resources: { requests: { cpu: '100m' } },
        },
      ],
      terminationGracePeriodSeconds: 0,
    });
  });

  it('converts times, integers beyond 2^53 and negative integers', () => {
    const seconds = BigInt(Date.parse('2026-03-04T05:06:07Z') / 1000);
    const lease = decodeProtobuf(
      body('coordination.k8s.io/v1', 'Lease', [
        [
          2,
          [
            [2, 0],
            [
              4,
              [
                [1, seconds],
                [2, 8_000],
              ],
            ],
          ],
        ],
      ]),
    );
    expect(lease['spec']).toEqual({
      leaseDurationSeconds: 0,
      renewTime: '2026-03-04T05:06:07.000008Z',
    });
    const pod = decodeProtobuf(
      body('v1', 'Pod', [
        [
          2,
          [
            [25, -5n],
            [5, 9007199254740993n],
          ],
        ],
      ]),
    );
    expect(pod['spec']).toEqual({ priority: -5, activeDeadlineSeconds: 9007199254740993n });
  });

  it('keeps a byte order mark in a string', () => {
    const entry: Field = [
      2,
      [
        [1, 'page.html'],
        [2, '\uFEFF<html>'],
      ],
    ];
    expect(decodeProtobuf(body('v1', 'ConfigMap', [entry]))).toHaveProperty('data', {
      'page.html': '\uFEFF<html>',
    });
  });

  it('may be a policy/v1beta1 Eviction', () => {
    const sent = body('policy/v1beta1', 'Eviction', [[1, [[1, 'web']]]]);
    expect(decodeProtobuf(sent)).toMatchObject({
      apiVersion: 'policy/v1beta1',
      kind: 'Eviction',
      metadata: { name: 'web' },
    });
  });

  it('may be DeleteOptions under the API version of the target resource', () => {
    expect(decodeProtobuf(body('policy/v1', 'DeleteOptions', [[1, 0]]))).toEqual({
      apiVersion: 'policy/v1',
      kind: 'DeleteOptions',
      gracePeriodSeconds: 0,
    });
  });

  it('returns 400 for an unsupported kind, a missing prefix or truncation', () => {
    for (const bytes of [
      body('example.com/v1', 'Widget', []),
      Buffer.from('{"kind":"Pod"}'),
      body('v1', 'Pod', [[1, [[1, 'name']]]]).slice(0, -3),
      body('v1', '__proto__', []),
    ]) {
      expect(getDecodeError(bytes)).toBeInstanceOf(ApiError);
      expect(getDecodeError(bytes)).toMatchObject({ code: 400 });
    }
  });

  it('of arbitrary bytes decodes or returns 400', async () => {
    const kinds = fc.constantFrom('Pod', 'Service', 'ConfigMap', 'Node');
    await fc.assert(
      fc.property(kinds, fc.uint8Array({ maxLength: 200 }), (kind, bytes) => {
        const whole = Buffer.concat([
          Buffer.from('k8s\0'),
          encode([
            [
              1,
              [
                [1, 'v1'],
                [2, kind],
              ],
            ],
            [2, bytes],
          ]),
        ]);
        const failure = getDecodeError(whole);
        if (failure !== undefined) expect(failure).toMatchObject({ code: 400 });
      }),
      { numRuns: 2000 },
    );
  });

  /** Builds a CRD whose schema is nested `depth` times in `not`. */
  function nestedCrd(depth: number): Uint8Array {
    let schema = encode([[5, 'string']]);
    for (let level = 0; level < depth; level++) schema = encode([[28, schema]]);
    const version = encode([[4, [[1, schema]]]]);
    return body('apiextensions.k8s.io/v1', 'CustomResourceDefinition', [[2, [[7, version]]]]);
  }

  // The schema itself is four messages below the CRD.
  it('with 100 nested messages decodes', () => {
    let schema = decodeProtobuf(nestedCrd(96)).spec.versions[0].schema.openAPIV3Schema;
    for (let level = 0; level < 96; level++) schema = schema.not;
    expect(schema).toEqual({ type: 'string' });
  });

  it.each([97, 500])('with a schema nested %i times returns 400', (depth) => {
    expect(getDecodeError(nestedCrd(depth))).toMatchObject({
      code: 400,
      message: expect.stringContaining('nested too deeply'),
    });
  });
});

// Tests zero values that Go clients set explicitly. The bodies were written by k8s.io/api 0.37.
describe('zero values', () => {
  const decoded = (...lines: readonly string[]): unknown =>
    decodeProtobuf(Buffer.from(lines.join(''), 'base64'));

  type MessageFields = Readonly<Record<string, readonly [number, string, string?]>>;

  describe('explicit zero values in protobuf', () => {
    it('keep maxUnavailable: 0 instead of the default', () => {
      const budget = decoded(
        'azhzAAogCglwb2xpY3kvdjESE1BvZERpc3J1cHRpb25CdWRnZXQSKQoRCgFwEgAaACIAKgAyADgAQgASCBoGCAAQABoA',
        'GgoIABgAIAAoADAAGgAiAA==',
      );
      expect(budget).toHaveProperty('spec', { maxUnavailable: 0 });
    });

    it('keep an IntOrString of 0 or "", and a timestamp at the Unix epoch', () => {
      const deployment = decoded(
        'azhzAAoVCgdhcHBzL3YxEgpEZXBsb3ltZW50EnIKFAoAEgAaACIAKgAyADgAQgQIABAAEkwaMAoQCgASABoAIgAqADIA',
        'OABCABIcGgAyAEIASgBSAFgAYABoAIIBAIoBAJoBAMIBACIUCgASEAoGCAAQABoAEgYIARAAGgAoADgAGgwIABAAGAAg',
        'ACgAOAAaACIA',
      );
      expect(deployment).toMatchObject({
        metadata: { creationTimestamp: '1970-01-01T00:00:00Z' },
        spec: { strategy: { rollingUpdate: { maxUnavailable: 0, maxSurge: '' } } },
      });
    });

    it('keep schema defaults of false, 0 and "", and additionalProperties: false', () => {
      const crd = decoded(
        'azhzAAozChdhcGlleHRlbnNpb25zLms4cy5pby92MRIYQ3VzdG9tUmVzb3VyY2VEZWZpbml0aW9uEqICChAKABIAGgAi',
        'ACoAMgA4AEIAEv8BCgAaCAoAEgAiACoAIgA67AEKAnYxEAAYACLfAQrcAQoAEgAiACoAMgA6AFAAYAB6AJABAOoBLAoB',
        'YRInCgASACIAKgAyADoAQgcKBWZhbHNlUABgAHoAkAEAqAIAuAIAwAIA6gEoCgFiEiMKABIAIgAqADIAOgBCAwoBMFAA',
        'YAB6AJABAKgCALgCAMACAOoBKQoBYxIkCgASACIAKgAyADoAQgQKAiIiUABgAHoAkAEAqAIAuAIAwAIA6gEwCgFkEisK',
        'ABIAIgAqADIAOgBQAGAAegCQAQCiAQQKAiIiogEDCgEwqAIAuAIAwAIA8gECCACoAgC4AgDAAgA4AFAAGgwSCAoAEgAi',
        'ACoAIAAaACIA',
      );
      expect(crd).toHaveProperty('spec.versions.0.schema.openAPIV3Schema', {
        additionalProperties: false,
        properties: {
          a: { default: false },
          b: { default: 0 },
          c: { default: '' },
          d: { enum: ['', 0] },
        },
      });
    });
  });

  describe('the table of protobuf messages', () => {
    const table = JSON.parse(
      readFileSync(new URL('../../../../schemas/protobuf.json', import.meta.url), 'utf8'),
    ) as Readonly<Record<string, MessageFields>>; // Safe because the file is part of this repository.

    it('describes every message that it names', () => {
      const named = Object.values(table).flatMap((rows) =>
        Object.values(rows).map(([, type]) => type),
      );
      const missing = named.filter((type) => type.includes('.') && !Object.hasOwn(table, type));
      expect(missing).toEqual([]);
    });
  });
});

describe('a string that is not UTF-8', () => {
  const bytes = Uint8Array.of(0x6b, 0xe9, 0xff);
  const entry = (field, key, value) => [
    field,
    [
      [1, key],
      [2, value],
    ],
  ];
  function decode(kind, fields) {
    const warnings = [];
    const object = decodeProtobuf(body('v1', kind, fields), {
      warn: (text) => warnings.push(text),
    });
    return { ...object, warnings };
  }

  it("keeps its bytes in a Secret's stringData, which overrides data", () => {
    const fields = [
      entry(2, 'a', 'old'),
      entry(2, 'b', 'b'),
      entry(4, 'a', bytes),
      entry(4, 'c', 'c'),
    ];
    expect(decode('Secret', fields)).toEqual({
      apiVersion: 'v1',
      kind: 'Secret',
      data: { a: 'a+n/', b: 'Yg==', c: 'Yw==' },
      warnings: [],
    });
  });

  it('gets a warning elsewhere, unlike a real U+FFFD', () => {
    expect(decode('ConfigMap', [entry(2, 'a', bytes)]).warnings).toEqual([
      'field "data" is not valid UTF-8; its invalid bytes were replaced with U+FFFD',
    ]);
    expect(decode('ConfigMap', [entry(2, 'a', '\ufffd')])).toMatchObject({
      data: { a: '\ufffd' },
      warnings: [],
    });
  });
});
