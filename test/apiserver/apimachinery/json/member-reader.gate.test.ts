import * as fc from 'fast-check';
import { parseJson } from '../../../../apiserver/apimachinery/json/json.ts';
import { bufferSource } from '../../../store/backup/buffer-source.ts';
import { realCluster } from '../../../support/stores/etcd-snapshot.ts';
import { decodeKeyValue } from '../../../../store/state/codec.ts';
import { openBbolt } from '../../../../store/backup/bbolt-reader.ts';
import { protobufToJson } from '../../../../apiserver/storage/stored-protobuf.ts';
import { goJson } from '../../../../apiserver/apimachinery/json/go-json.ts';
import { createMemberReader } from '../../../../apiserver/apimachinery/json/member-reader.ts';

const read = (selection, text) => createMemberReader(selection)(Buffer.from(text));

/** Reduces a parsed value to what a selection asks for. */
function select(value, needed) {
  if (needed === 'value' || typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((item) => select(item, needed));
  if (needed === 'keys') return Object.keys(value).sort();
  return Object.entries(needed).map(([name, inner]) => select(value[name], inner));
}

it('reads only the selected members of compact JSON', () => {
  const text = '{"a":{"x":1,"y":2},"b":[{"x":9223372036854775807,"y":4}],"c":{"k":"v"},"d":5}';
  expect(read({ a: { y: 'value' }, b: { x: 'value' }, c: 'keys', e: 'value' }, text)).toEqual({
    a: { y: 2 },
    b: [{ x: 2n ** 63n - 1n }],
    c: { k: null },
  });
});

it('reports truncated JSON as the parser does', () => {
  expect(() => read({ b: 'value' }, '{"a":"x')).toThrow('unexpected end of JSON input');
});

it('agrees with JSON.parse, also with whitespace, escaped keys and the bytes of Go', async () => {
  const names = ['a', 'b', 'metadata', 'managedFields'];
  const text = fc.string({ unit: fc.constantFrom(...'a"\\[]{},:<é', ']},"a', 'x'.repeat(70)) });
  const key = fc.oneof({ arbitrary: fc.constantFrom(...names, '9'), weight: 12 }, text);
  const { object, selection } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 3 },
      text,
      fc.constantFrom(null, true, 1.5),
      fc.array(tie('value'), { maxLength: 2 }),
      tie('object'),
    ),
    object: fc.dictionary(key, tie('value'), { maxKeys: 4 }),
    needed: fc.oneof({ maxDepth: 2 }, fc.constantFrom('value', 'keys'), tie('selection')),
    selection: fc.dictionary(fc.constantFrom(...names), tie('needed'), { maxKeys: 3 }),
  }));
  const printers = [
    (value) => JSON.stringify(value),
    (value) => `${goJson(value)}\n`,
    (value) => JSON.stringify(value, undefined, 1),
    (value) => JSON.stringify(value).replaceAll('":', '": '),
    (value) => JSON.stringify(value).replaceAll('[', '[ '),
    (value) => JSON.stringify(value).replaceAll('"b"', '"\\u0062"'),
  ];
  await fc.assert(
    fc.property(object, selection, (value, needed) => {
      for (const json of printers.map((print) => print(value)))
        expect(select(read(needed, json), needed)).toEqual(select(JSON.parse(json), needed));
    }),
    { numRuns: 500 },
  );
});

it('agrees with the parser on each member of the values that kube-apiserver has stored', () => {
  const texts = [...openBbolt(bufferSource(realCluster.snapshot().subarray(0, -32))).entries('key')]
    .map(({ value }) => Buffer.from(protobufToJson(decodeKeyValue(value).value)).toString())
    .filter((text) => text.startsWith('{'));
  expect(texts.length).toBeGreaterThan(100);
  for (const text of texts) {
    // JSON.parse would round an integer above 2^53.
    const object = parseJson(text);
    const selections = Object.entries(object).flatMap(([name, member]) => [
      { [name]: 'keys' },
      ...Object.keys(typeof member === 'object' && member !== null ? member : {}).map((key) => ({
        [name]: { [key]: 'value' },
      })),
    ]);
    expect(selections.map((needed) => select(read(needed, text), needed))).toEqual(
      selections.map((needed) => select(object, needed)),
    );
  }
});
