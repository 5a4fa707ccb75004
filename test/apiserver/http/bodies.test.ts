import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { load } from 'js-yaml';
import { indentJson } from '../../../apiserver/http/response/json-body.ts';
import { listBody, getListLayout } from '../../../apiserver/http/response/list-body.ts';
import { partialMetadata } from '../../../apiserver/http/response/partial-metadata.ts';
import { warningHeader } from '../../../apiserver/http/response/util.ts';
import { jsonWatchFrame, sharedFrame } from '../../../apiserver/http/response/watch-frames.ts';
import { stringifyYaml } from '../../../apiserver/apimachinery/yaml/writer.ts';
import type { Json } from '../../../apiserver/apimachinery/kube-object.ts';
import { builtInResources } from '../../../apiserver/kinds/built-in-resources.ts';
import type { Resource } from '../../../apiserver/kinds/resource.ts';
import { kinds } from '../../support/objects/kinds.ts';

const bytes = (value: unknown): Uint8Array => Buffer.from(JSON.stringify(value));
const textOf = (chunks: Iterable<Uint8Array>): string => Buffer.concat([...chunks]).toString();

describe('indented JSON', () => {
  it('matches JSON.stringify with two spaces for any document', async () => {
    await fc.assert(
      fc.property(fc.jsonValue(), (value) => {
        expect(indentJson(JSON.stringify(value))).toBe(JSON.stringify(value, undefined, 2));
      }),
    );
  });

  it('preserves number literals', () => {
    expect(indentJson('{"a":9223372036854775807}')).toBe('{\n  "a": 9223372036854775807\n}');
  });
});

describe('YAML', () => {
  it('round-trips any document', async () => {
    const value = fc.jsonValue({ depthSize: 'small' }).filter((json) => !Object.is(json, -0));
    await fc.assert(
      fc.property(value, (json) => {
        expect(load(stringifyYaml(json as Json))).toEqual(JSON.parse(JSON.stringify(json)));
      }),
    );
  });

  it('matches the output of kubectl', () => {
    expect(
      stringifyYaml({
        kind: 'Pod',
        spec: { containers: [{ name: 'a', args: ['-x', 'yes'] }] },
        a: {},
      }),
    ).toBe(
      'a: {}\nkind: Pod\nspec:\n  containers:\n  - args:\n    - -x\n    - "yes"\n    name: a\n',
    );
  });
});

describe('PartialObjectMetadata', () => {
  it('extracts the metadata from the bytes of any object', async () => {
    const object = fc.record({
      apiVersion: fc.string(),
      spec: fc.jsonValue(),
      metadata: fc.dictionary(fc.string(), fc.jsonValue()),
      kind: fc.string(),
    });
    await fc.assert(
      fc.property(object, (value) => {
        expect(JSON.parse(textOf([partialMetadata(bytes(value), 'v1')]))).toEqual({
          kind: 'PartialObjectMetadata',
          apiVersion: 'meta.k8s.io/v1',
          metadata: JSON.parse(JSON.stringify(value.metadata)) as unknown,
        });
      }),
    );
  });
});

describe('a list', () => {
  const pods = { kind: 'PodList', apiVersion: 'v1', itemStart: 0 };

  it('has exactly the announced length', async () => {
    const sizes = fc.array(fc.integer({ min: 0, max: 200_000 }), { maxLength: 6 });
    await fc.assert(
      fc.property(sizes, (lengths) => {
        const entries = lengths.map((length) => ({ bytes: bytes({ x: 'y'.repeat(length) }) }));
        const { chunks, reusedChunks, length } = listBody(pods, { revision: 7, entries });
        let lent = '';
        for (const chunk of reusedChunks) lent += Buffer.from(chunk).toString('latin1');
        const text = textOf(chunks);
        expect(text).toHaveLength(length);
        expect(lent).toBe(text);
        expect(JSON.parse(text)).toMatchObject({
          kind: 'PodList',
          apiVersion: 'v1',
          metadata: { resourceVersion: '7' },
          items: lengths.map((count) => ({ x: 'y'.repeat(count) })),
        });
      }),
      { numRuns: 30 },
    );
  });

  it('omits kind and apiVersion from built-in items', () => {
    const object = { kind: 'Pod', apiVersion: 'v1', metadata: { name: 'a' } };
    const page = { revision: 7, entries: [object, object].map((it) => ({ bytes: bytes(it) })) };
    const pod = builtInResources(kinds).find(({ plural }) => plural === 'pods');
    assert(pod);
    const itemsOf = (resource: Resource): unknown =>
      JSON.parse(textOf(listBody(getListLayout(resource), page).chunks));
    expect(itemsOf(pod)).toHaveProperty('items', [
      { metadata: { name: 'a' } },
      { metadata: { name: 'a' } },
    ]);
    expect(itemsOf({ ...pod, isCustom: true })).toHaveProperty('items', [object, object]);
  });

  it('includes the continue token and the remaining item count', () => {
    const page = { revision: 7, entries: [], continueToken: 'abc', remainingItemCount: 3 };
    expect(JSON.parse(textOf(listBody(pods, page).chunks))).toMatchObject({
      metadata: { resourceVersion: '7', continue: 'abc', remainingItemCount: 3 },
    });
  });
});

describe('a watch frame', () => {
  it('is one line of type and object', () => {
    expect(textOf([jsonWatchFrame('ADDED', bytes({ a: 1 }))])).toBe(
      '{"type":"ADDED","object":{"a":1}}\n',
    );
  });

  it('is encoded once per format, and ERROR events bypass the encoder', () => {
    let encoded = 0;
    const encode = (object: Uint8Array): Uint8Array => {
      encoded++;
      return object;
    };
    const event = { type: 'ADDED', object: { bytes: bytes({}) }, frames: new Map() } as const;
    expect(sharedFrame(event, 'json', encode)).toBe(sharedFrame(event, 'json', encode));
    expect(encoded).toBe(1);
    const failure = { type: 'ERROR', object: { bytes: bytes({}) }, frames: new Map() } as const;
    sharedFrame(failure, 'json', encode);
    expect(encoded).toBe(1);
  });
});

describe('a warning header', () => {
  it('is quoted, in one line, and carries UTF-8 as bytes', () => {
    expect(warningHeader('unknown field "spec.x"', [])).toBe('299 - "unknown field \\"spec.x\\""');
    expect(warningHeader('a\r\nb', [])).toBe('299 - "a  b"');
    expect(Buffer.from(warningHeader('é', []) ?? '', 'latin1').toString()).toBe('299 - "é"');
  });

  it('is deduplicated and limited in total size', () => {
    expect(warningHeader('x', ['299 - "x"'])).toBeUndefined();
    const sent: string[] = [];
    for (let i = 0; i < 100; i++) {
      const header = warningHeader(`${i} ${'y'.repeat(2000)}`, sent);
      if (header !== undefined) sent.push(header);
    }
    expect(sent.join('').length).toBeLessThanOrEqual(4096);
  });
});
