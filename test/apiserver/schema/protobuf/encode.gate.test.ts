// Tests that objects round-trip through the protobuf encoder and decoder.
import { Filler } from '../../../support/objects/filler.ts';
import { builtInResources } from '../../../../apiserver/kinds/built-in-resources.ts';
import {
  equalJson,
  parseJson,
  stringifyJson,
} from '../../../../apiserver/apimachinery/json/json.ts';
import {
  apiVersionOf,
  type GroupVersionKind,
  type JsonObject,
} from '../../../../apiserver/apimachinery/kube-object.ts';
import { bodyOf, encodeObject } from '../../../../apiserver/schema/protobuf/encode.ts';
import { decodeProtobuf } from '../../../../apiserver/schema/protobuf/decode.ts';
import { transcodeObject } from '../../../../apiserver/schema/protobuf/transcode.ts';
import { kinds } from '../../../support/objects/kinds.ts';

function roundTrip(object: JsonObject): JsonObject {
  const encoded = encodeObject(object);
  if (encoded === undefined) throw new Error('no protobuf');
  return decodeProtobuf(bodyOf(encoded));
}

const served = builtInResources(kinds).flatMap(({ group, version, kind, schema, subresources }) => [
  { group, version, kind, schema },
  ...Object.values(subresources)
    .filter(({ verbs }) => verbs[0] !== 'connect')
    .map((subresource) => ({ ...subresource.kind, schema: subresource.schema })),
]);

describe('an object with every field of its schema set', () => {
  it('round-trips through protobuf for every served kind', () => {
    const broken = served.filter(({ group, version, kind, schema }) => {
      const object = {
        // Safe because the schema of a kind describes an object.
        ...(new Filler().fill({ $ref: schema ?? '' }) as JsonObject),
        apiVersion: apiVersionOf(group, version),
        kind,
      };
      return !equalJson(roundTrip(object), object);
    });
    expect(
      broken.map(({ group, version, kind }: GroupVersionKind) => [group, version, kind]),
    ).toEqual([]);
    expect(served.length).toBeGreaterThan(80);
  });
});

describe('transcodeObject', () => {
  function expectSameEncoding(text: string): void {
    // Safe because the text is an object, of a kind that has a message.
    const parsed = encodeObject(parseJson(text) as JsonObject)!;
    const direct = transcodeObject(Buffer.from(text))!;
    expect(Buffer.from(bodyOf(direct)).toString('latin1')).toBe(
      Buffer.from(bodyOf(parsed)).toString('latin1'),
    );
  }
  const podWith = (members: string): string => `{"kind":"Pod","apiVersion":"v1",${members}}`;

  it.each(['ë', 'e'])(
    'equals the encoder for every field of every kind, with "%s" in strings',
    (letter) => {
      for (const { group, version, kind, schema } of served) {
        // Safe because the schema of a kind describes an object.
        const fields = new Filler().fill({ $ref: schema ?? '' }) as JsonObject;
        const object = { kind, apiVersion: apiVersionOf(group, version), ...fields };
        expectSameEncoding(stringifyJson(object).replaceAll('ë', letter));
      }
    },
  );

  it.each([
    '"metadata":{"creationTimestamp":null,"labels":{},"finalizers":[],"unknown":{"name":["}"]}}',
    String.raw`"metadata":{"annotations":{"a\"é":"\\\n\u00e9\ud800","b":null,"":""},"name":"\\"}`,
    '"metadata":{"generation":9007199254740993,"deletionGracePeriodSeconds":4294967296}',
    '"metadata":{"managedFields":[{"fieldsV1":{"f:é":{}}},{"fieldsV1":null},null]}',
    '"spec":{"priority":-1,"hostPID":false,"activeDeadlineSeconds":1e3,"nodeName":7,"os":"x"}',
    '"spec":{"containers":{},"nodeSelector":[],"priority":"1","hostIPC":1,"overhead":{"cpu":1}}',
    '"spec":{"volumes":[{"secret":{},"name":"a","emptyDir":{}},{"emptyDir":null},{}]}',
  ])('equals the encoder for %s', (members) => {
    expectSameEncoding(podWith(members));
  });

  it.each([
    '2038-01-19T03:14:08Z',
    '2106-02-07T06:28:15Z',
    '2106-02-07T06:28:16Z',
    '2026-13-04T05:06:07Z',
    '2026-03-04T05:06:07.5Z',
    '2026-03-04T05:06:07+01:00',
    '',
  ])('equals the encoder for the time "%s"', (time) => {
    expectSameEncoding(podWith(`"metadata":{"creationTimestamp":"${time}","name":"a"}`));
  });

  it.each([125, 126, 127, 128, 16_383, 16_384, 60_000])(
    'equals the encoder for a string of %i bytes',
    (length) => {
      expectSameEncoding(podWith(`"spec":{"nodeName":"${'x'.repeat(length)}"},"metadata":{}`));
    },
  );

  it.each([
    ['whitespace', '"spec":{"containers": [{}]}'],
    ['a duplicate field', '"metadata":{"name":"a","uid":"u","name":"b"}'],
    ['an escaped field name', String.raw`"sp\u0065c":{}`],
    ['more than its buffer holds', `"spec":{"nodeName":"${'x'.repeat(300_000)}"}`],
  ])('leaves JSON with %s to the parser', (_, members) => {
    expect(transcodeObject(Buffer.from(podWith(members)))).toBeUndefined();
  });

  it('equals the encoder when the properties differ from those of the object before', () => {
    for (const spec of [
      '"nodeName":"a","hostname":"b"',
      '"nodeName":"a","hostnameOverride":"b"',
      '"nodeName":"a","unknown":1,"hostname":"b"',
      '"nodeName":"a","unknown":1,"subdomain":"b"',
      '"hostname":"b","nodeName":"a"',
    ])
      expectSameEncoding(podWith(`"spec":{${spec}}`));
  });

  it('leaves truncated JSON to the parser', () => {
    const json = Buffer.from(
      podWith('"spec":{"priority":1,"volumes":[{"name":"a"}],"overhead":{"a":"1"}}'),
    );
    for (let end = 0; end < json.length; end++)
      expect(transcodeObject(json.subarray(0, end))).toBeUndefined();
  });
});

describe('an object in protobuf', () => {
  it('keeps zeros, and empty lists and maps are absent', () => {
    const spec = {
      replicas: 0,
      selector: {},
      template: { spec: { volumes: [{ name: 'v', emptyDir: {} }] } },
    };
    const deployment = { apiVersion: 'apps/v1', kind: 'Deployment', spec };
    expect(roundTrip(deployment)).toEqual(deployment);
    const data = { a: '', __proto__: null };
    const config = { apiVersion: 'v1', kind: 'ConfigMap', data, binaryData: {} };
    expect(roundTrip(config)).toEqual({ apiVersion: 'v1', kind: 'ConfigMap', data: { a: '' } });
  });

  it('omits unknown fields', () => {
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a', colour: 'red' }, mood: 1 };
    expect(roundTrip(pod)).toEqual({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' } });
  });

  it('is unavailable for a custom resource', () => {
    expect(encodeObject({ apiVersion: 'example.com/v1', kind: 'Widget' })).toBeUndefined();
  });

  it('has the bytes that Go writes, where every field is set', () => {
    // corev1.ComponentCondition in a ComponentStatus, marshalled by k8s.io/api 0.36.
    const condition = { type: 'Healthy', status: 'True', message: 'ok', error: 'é' };
    const encoded = encodeObject({
      apiVersion: 'v1',
      kind: 'ComponentStatus',
      conditions: [condition],
    });
    expect(Buffer.from(encoded?.message ?? []).toString('latin1')).toBe(
      '\x12\x17\x0a\x07Healthy\x12\x04True\x1a\x02ok"\x02\xc3\xa9',
    );
  });
});
