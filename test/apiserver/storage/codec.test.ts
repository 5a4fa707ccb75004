import * as fc from 'fast-check';
import { parseJson } from '../../../apiserver/apimachinery/json/json.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { internJson } from '../../../apiserver/apimachinery/json/interned.ts';
import { Codec } from '../../../apiserver/storage/codec.ts';

const codec = new Codec({
  kind: 'ConfigMap',
  apiVersion: 'v1',
  storedKind: 'ConfigMap',
  storedApiVersion: 'v1',
});
const toUtf8 = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
const object = (): KubeObject => ({
  data: { x: '1' },
  metadata: { labels: { a: 'b' }, uid: 'u', name: 'n', resourceVersion: '3' },
  apiVersion: 'v1',
  kind: 'ConfigMap',
});

describe('the codec', () => {
  it('stores kind, apiVersion and metadata first, without resourceVersion', () => {
    expect(toUtf8(codec.encode(object()))).toBe(
      '{"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"n","uid":"u","labels":{"a":"b"}},"data":{"x":"1"}}',
    );
  });

  it('encodes shared fieldsV1 values like unshared ones', () => {
    const fieldsV1 = { 'f:data': { '.': {}, 'f:x': {} } };
    const owned = object();
    owned.metadata.annotations = { fieldsV1: '{}', other: '"fieldsV1":{}' };
    owned.metadata.managedFields = [{ manager: 'a', fieldsV1, subresource: 'b' }];
    const alone = toUtf8(codec.encode(owned));
    internJson(fieldsV1);
    expect(toUtf8(codec.encode(owned))).toBe(alone);
  });

  it('serves a converted object in a buffer of its own, because the cache retains it', () => {
    const served = codec.toServedBytes(Buffer.from(JSON.stringify(object())), 7);
    expect(JSON.parse(toUtf8(served)).metadata.resourceVersion).toBe('7');
    expect(served.buffer.byteLength).toBe(served.length);
  });

  it('serves the stored bytes with the resourceVersion inserted', () => {
    const served = toUtf8(codec.toServedBytes(codec.encode(object()), 7));
    expect(served).toContain('"metadata":{"resourceVersion":"7","name":"n"');
    expect(JSON.parse(served)).toEqual({
      ...object(),
      metadata: { ...object().metadata, resourceVersion: '7' },
    });
  });

  it('shows a deleted object’s last state at the revision of its deletion', () => {
    const served = codec.toServedBytes(codec.encode(object()), 7);
    expect(toUtf8(codec.withResourceVersion(served, 12345))).toBe(
      toUtf8(served).replace('"7"', '"12345"'),
    );
  });

  it('serves externally written JSON with any field order', () => {
    const foreign = Buffer.from(
      '{ "metadata": {"name":"n"}, "kind":"ConfigMap", "apiVersion":"v1", "data":{"x":"1"} }',
    );
    expect(toUtf8(codec.toServedBytes(foreign, 9))).toBe(
      '{"kind":"ConfigMap","apiVersion":"v1","metadata":{"resourceVersion":"9","name":"n"},"data":{"x":"1"}}',
    );
  });

  it('round-trips arbitrary objects', async () => {
    await fc.assert(
      fc.property(fc.dictionary(fc.string(), fc.jsonValue()), fc.nat(), (data, revision) => {
        const whole = { ...object(), data: data as KubeObject['data'] };
        const stored = codec.encode(whole);
        const expected = parseJson(JSON.stringify(whole)) as KubeObject;
        expected.metadata.resourceVersion = String(revision);
        expect(codec.decode(stored, revision)).toEqual(expected);
        expect(parseJson(toUtf8(codec.toServedBytes(stored, revision)))).toEqual(expected);
      }),
    );
  });

  it('converts between the stored version and the served one', () => {
    const renamed = new Codec({
      kind: 'Thing',
      apiVersion: 'v2',
      storedKind: 'Thing',
      storedApiVersion: 'v1',
      conversion: {
        fromStored: ({ old, ...rest }) => ({ ...rest, new: old }),
        toStored: ({ new: value, ...rest }) => ({ ...rest, old: value }),
      },
    });
    const thing = { kind: 'Thing', apiVersion: 'v2', metadata: { name: 't' }, new: 1 };
    const stored = renamed.encode(thing);
    expect(toUtf8(stored)).toBe(
      '{"kind":"Thing","apiVersion":"v1","metadata":{"name":"t"},"old":1}',
    );
    expect(JSON.parse(toUtf8(renamed.toServedBytes(stored, 5)))).toEqual({
      ...thing,
      metadata: { name: 't', resourceVersion: '5' },
    });
  });
});

it.each([
  ['"metadata":{}}', {}],
  ['"metadata":{"name":"a"}}\n', { name: 'a' }],
])('the codec serves a value that ends in %j as one line of JSON', (end, metadata) => {
  const { kind, apiVersion } = codec.form;
  const served = codec.toServedBytes(
    Buffer.from(`{"kind":"${kind}","apiVersion":"${apiVersion}",${end}`),
    7,
  );
  expect(toUtf8(served)).toBe(
    JSON.stringify({ kind, apiVersion, metadata: { resourceVersion: '7', ...metadata } }),
  );
});

it.each([{}, { fillZeros: () => false }, { pruneAndDefault: () => false }])(
  'the codec does not print a value again that needs no repair: %p',
  (hooks) => {
    const value = toUtf8(codec.encode(object())).replace(/\}$/, ',"number":1.0}');
    expect(
      toUtf8(new Codec({ ...codec.form, ...hooks }).toServedBytes(Buffer.from(value), 7)),
    ).toContain('1.0');
  },
);

it('the codec keeps all managers if the first has shared fields, and one without fields', () => {
  for (const managedFields of [
    [{ fieldsV1: internJson({ 'f:a': {} }) }, { manager: 'b' }],
    [{ manager: 'a' }],
  ])
    expect(JSON.parse(toUtf8(codec.encode({ metadata: { managedFields } }))).metadata).toEqual({
      managedFields,
    });
});
