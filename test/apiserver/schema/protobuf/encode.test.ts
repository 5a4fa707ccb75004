// Tests that objects round-trip through the protobuf encoder and decoder.
import { describe, expect, it } from '@jest/globals';
import { builtInResources } from '../../../../apiserver/kinds/built-in-resources.js';
import {
  equalJson,
  parseJson,
  stringifyJson,
} from '../../../../apiserver/apimachinery/json/json.js';
import {
  apiVersionOf,
  type GroupVersionKind,
  type Json,
  type JsonObject,
} from '../../../../apiserver/apimachinery/kube-object.js';
import type { SchemaNode } from '../../../../apiserver/apimachinery/schema-node.js';
import { kubernetesTypes, refName } from '../../../../apiserver/schema/type-registry.js';
import { bodyOf, encodeObject } from '../../../../apiserver/schema/protobuf/encode.js';
import { decodeProtobuf } from '../../../../apiserver/schema/protobuf/decode.js';
import { transcodeObject } from '../../../../apiserver/schema/protobuf/transcode.js';
import { kinds } from '../../../support/objects/kinds.js';

function roundTrip(object: JsonObject): JsonObject {
  const encoded = encodeObject(object);
  if (encoded === undefined) throw new Error('no protobuf');
  return decodeProtobuf(bodyOf(encoded));
}

/** Sample values for types that have custom serialization. */
const values: Readonly<Record<string, readonly Json[]>> = {
  Quantity: ['100m', '0'],
  Time: ['2026-03-04T05:06:07Z', '1970-01-01T00:00:00Z', '1969-12-31T23:59:59Z'],
  MicroTime: ['2026-03-04T05:06:07.000089Z', '2026-03-04T05:06:07.000000Z'],
  IntOrString: [80, 0, 'http', ''],
  RawExtension: [{ apiVersion: 'a/v1', kind: 'B', nothing: null }],
  FieldsV1: [{ 'f:metadata': { 'f:labels': {} } }],
  JSON: [{ a: [1, null] }, false, 0, '', [], 12345678901234567890n],
  JSONSchemaPropsOrArray: [{ type: 'string' }, [{ type: 'string' }, { type: 'integer' }]],
  JSONSchemaPropsOrBool: [{ type: 'string' }, true, false],
  JSONSchemaPropsOrStringArray: [{ type: 'string' }, ['a', 'b']],
};

/** Generates a value with every field of a schema set, varying the values between calls. */
class Filler {
  #count = 0;
  readonly #within: string[] = [];

  fill(node: SchemaNode): Json {
    const name = refName(node);
    if (name === undefined) return this.#plain(node);
    const own = values[name.slice(name.lastIndexOf('.') + 1)];
    this.#count += 1;
    if (own !== undefined) return own[this.#count % own.length] ?? null;
    // Limit recursion, because JSONSchemaProps contains itself.
    if (this.#within.filter((outer) => outer === name).length > 1) return {};
    this.#within.push(name);
    const value = this.#plain(kubernetesTypes.get(name));
    this.#within.pop();
    return value;
  }

  #plain(node: SchemaNode): Json {
    const { type, format, items, properties, additionalProperties } = node;
    this.#count += 1;
    switch (type) {
      case 'boolean':
        return true;
      case 'integer':
        return format === 'int64' ? -9007199254740993n : -this.#count;
      case 'number':
        return this.#count + 0.5;
      case 'array':
        return [this.fill(items ?? {}), this.fill(items ?? {})];
      case 'object': {
        if (typeof additionalProperties === 'object')
          return { b: this.fill(additionalProperties), a: this.fill(additionalProperties) };
        // A nested kind has no kind or apiVersion in protobuf.
        const isKind = node['x-kubernetes-group-version-kind'] !== undefined;
        const members = Object.entries(properties ?? {}).filter(
          ([key]) => !isKind || (key !== 'kind' && key !== 'apiVersion'),
        );
        return Object.fromEntries(members.map(([key, member]) => [key, this.fill(member)]));
      }
      default:
        return format === 'byte' ? 'AP8=' : `tëxt ${this.#count}`;
    }
  }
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
