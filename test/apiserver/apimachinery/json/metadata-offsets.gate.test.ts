import * as fc from 'fast-check';
import {
  metadataSpans,
  skipString,
} from '../../../../apiserver/apimachinery/json/metadata-offsets.ts';
import { partialMetadata } from '../../../../apiserver/http/response/partial-metadata.ts';

const jsonOf = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));
const cut = (json: Buffer, [start, end]: readonly [number, number]): unknown =>
  JSON.parse(json.subarray(start, end).toString());

describe('metadata offsets in serialized JSON', () => {
  it('locates metadata and managedFields among arbitrary other fields', async () => {
    const members = fc.dictionary(fc.string(), fc.jsonValue());
    await fc.assert(
      fc.property(members, members, members, fc.boolean(), (before, inside, after, isManaged) => {
        const metadata = { ...inside, ...(isManaged ? { managedFields: [inside, '"]}'] } : {}) };
        // Remove generated `metadata` keys so that they cannot replace the one under test.
        for (const part of [before, inside, after]) delete part['metadata'];
        const object = { ...before, metadata, ...after };
        const json = jsonOf(object);
        const spans = metadataSpans(json);
        expect(cut(json, spans.metadata)).toEqual(JSON.parse(JSON.stringify(metadata)));
        if (isManaged) {
          expect(spans.managedFields && cut(json, spans.managedFields)).toEqual(
            JSON.parse(JSON.stringify([inside, '"]}'])),
          );
        }
      }),
      { numRuns: 300 },
    );
  });

  it.each([
    [[{ manager: 'a', fieldsV1: { 'f:spec': {} } }]],
    [[{ manager: 'a]},', time: '' }]],
    [[{ manager: ']},"spec' }]],
    [[{ manager: '[' }]],
    [[{ fieldsV1: { list: [] }, time: '' }]],
    [[]],
    [null],
  ])('finds the end of the managedFields %j', (managedFields) => {
    const json = jsonOf({ metadata: { managedFields }, spec: { ports: [] }, status: {} });
    const spans = metadataSpans(json);
    expect(cut(json, spans.managedFields!)).toEqual(managedFields);
    expect(cut(json, spans.metadata)).toEqual({ managedFields });
  });

  it('handles empty metadata', () => {
    const json = jsonOf({ kind: 'Pod', metadata: {}, spec: { metadata: { managedFields: [] } } });
    expect(metadataSpans(json).managedFields).toBeUndefined();
    expect(JSON.parse(Buffer.from(partialMetadata(json, 'v1')).toString())).toEqual({
      kind: 'PartialObjectMetadata',
      apiVersion: 'meta.k8s.io/v1',
      metadata: {},
    });
  });

  it('throws if metadata is missing', () => {
    expect(() => metadataSpans(jsonOf({ kind: 'Pod' }))).toThrow('object without metadata');
    expect(() => metadataSpans(Buffer.from('{"kind":"Po'))).toThrow('object without metadata');
  });
});

it('skipString searches once through a long run of backslashes', () => {
  const json = Buffer.from(JSON.stringify(`${'\\'.repeat(10_000)}"`));
  const indexOf = jest.fn(json.indexOf.bind(json));
  expect(skipString(Object.assign(json, { indexOf }), 0)).toBe(json.length);
  expect(indexOf).toHaveBeenCalledTimes(1);
});

it('skipString finds the end, wherever the escapes are', () => {
  for (let length = 0; length < 140; length++)
    for (const escaped of ['\\', '"', '\\"', '\\\\\\', '""\\']) {
      const text = JSON.stringify(`${'a'.repeat(length)}${escaped}`.repeat(2));
      expect(skipString(Buffer.from(`${text},"a"`), 0)).toBe(text.length);
    }
});
