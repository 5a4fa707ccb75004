// A YAML response must be accepted as a request body, whatever characters it contains.
import * as fc from 'fast-check';
import {
  indentBytes,
  indentChunks,
  indentParts,
} from '../../../../apiserver/http/response/json-body.ts';
import { listBody, listParts } from '../../../../apiserver/http/response/list-body.ts';
import { yamlList, jsonToYaml } from '../../../../apiserver/http/response/yaml-body.ts';
import { stringifyYaml } from '../../../../apiserver/apimachinery/yaml/writer.ts';
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import type { ListPage } from '../../../../apiserver/storage/cache/watch-cache-types.ts';
import { decodeBody } from '../../../../apiserver/schema/decode.ts';

const bytes = (value: JsonObject): Uint8Array => Buffer.from(JSON.stringify(value));
const throughYaml = (value: JsonObject): JsonObject =>
  decodeBody(jsonToYaml(bytes(value)), 'application/yaml').value;

/** Excludes surrogates, because the request decoder replaces unpaired ones. */
const isScalarValue = (code: number): boolean => code < 0xd800 || code > 0xdfff;

describe('YAML', () => {
  // Blocks with control characters, Unicode spaces and line breaks, private use, BOMs and
  // noncharacters.
  const blocks = [0x00, 0x100, 0x1600, 0x2000, 0x3000, 0xd700, 0xe000, 0xfd00, 0xfe00, 0xff00];

  it('round-trips special characters in values and keys', () => {
    for (const from of blocks) {
      const codes = Array.from({ length: 0x100 }, (_, index) => from + index).filter(isScalarValue);
      const texts = codes.map((code) => String.fromCharCode(code));
      const value = {
        alone: texts,
        between: texts.map((text) => `a${text}b ${text}`),
        keys: Object.fromEntries(texts.map((text) => [`${text}:`, text])),
      };
      expect(throughYaml(value)).toEqual(value);
    }
  });

  it('round-trips any object', async () => {
    const odd = fc.constantFrom('\x7f', '\x85', '\u2028', '\ufeff', '\ufffe', '\n', ' ', '#', ': ');
    const text = fc.string({ unit: fc.oneof(fc.string({ unit: 'binary', maxLength: 1 }), odd) });
    const { tree } = fc.letrec((tie) => ({
      tree: fc.oneof(
        { maxDepth: 4 },
        text,
        fc.constantFrom('yes', 'null', '1', '1e3', '~', '<<', '=', '', '0x1', '- a', '---'),
        fc.integer(),
        fc.boolean(),
        fc.array(tie('tree'), { maxLength: 4 }),
        fc.dictionary(text, tie('tree'), { maxKeys: 4, noNullPrototype: true }),
      ),
    }));
    await fc.assert(
      fc.property(tree, (value) => {
        const object = { value } as JsonObject; // Safe because the generator produces JSON.
        expect(throughYaml(object)).toEqual(JSON.parse(JSON.stringify(object)));
      }),
      { numRuns: 100 },
    );
  });

  it('escapes characters that the Go parser would misread', () => {
    expect(stringifyYaml(['\x7f', '\x85', '\ufffe'])).toBe(
      '- "\\u007f"\n- "\\u0085"\n- "\\ufffe"\n',
    );
  });

  it('handles items with more lines than the maximum argument count', () => {
    const value = { items: [{ lines: Array.from({ length: 300_000 }, () => 1) }] };
    expect(stringifyYaml(value)).toHaveLength(
      'items:\n- lines:\n'.length + 300_000 * '  - 1\n'.length,
    );
  });
});

describe('a long list', () => {
  const maxChunkBytes = 300_000;
  const entries = Array.from({ length: 2_000 }, (_, index) => ({
    bytes: bytes({ kind: 'A', metadata: { name: `a-${index}` }, data: { text: 'é'.repeat(200) } }),
  }));
  const listFormat = { kind: 'AList', apiVersion: 'v1', itemStart: '{"kind":"A"'.length };

  it.each([0, 1, 2_000])(
    'of %i items is streamed in chunks as YAML and as indented JSON',
    (count) => {
      // Safe because listBody reads only the bytes of each entry.
      const page = { entries: entries.slice(0, count), revision: 7 } as unknown as ListPage;
      const json = Buffer.concat([...listBody(listFormat, page).chunks]);
      const yaml = [...yamlList(listParts(listFormat, page))];
      expect(Buffer.concat(yaml).equals(jsonToYaml(json))).toBe(true);
      const indented = [...indentChunks(listBody(listFormat, page).chunks)];
      expect(Buffer.concat(indented).equals(indentBytes(json))).toBe(true);
      for (const chunk of [...yaml, ...indented]) expect(chunk.length).toBeLessThan(maxChunkBytes);
    },
  );

  it('in a single object is indented in chunks', () => {
    const object = {
      list: Array.from({ length: 20_000 }, (_, index) => ({ index, a: ['{', {}] })),
    };
    const parts = [...indentParts(bytes(object))];
    expect(Buffer.concat(parts).toString()).toBe(JSON.stringify(object, null, 2));
    expect(parts.length).toBeGreaterThan(5);
  });
});
