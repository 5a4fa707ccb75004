import * as fc from 'fast-check';
import { load } from 'js-yaml';
import type { Json } from '../../../../apiserver/apimachinery/kube-object.ts';
import { readDocuments } from '../../../../apiserver/apimachinery/manifest-reader.ts';
import { stringifyYaml } from '../../../../apiserver/apimachinery/yaml/writer.ts';
import { plainStrings, resolvedScalars } from '../yaml-cases.ts';

const readBack = (value: Json): unknown =>
  readDocuments(Buffer.from(stringifyYaml(value)))[0]?.value;

describe('stringifyYaml', () => {
  it('quotes a top-level key that would be read as a document separator', () => {
    expect(readBack({ '---a': 1 })).toEqual({ '---a': 1 });
  });

  it("writes kubectl's block style with sorted keys", () => {
    const value = {
      spec: { ports: [{ port: 80, name: 'http' }, [1, 2]], empty: { unset: undefined }, none: [] },
      script: 'a\n\n  b\n',
      args: ['--flag=x', 'nginx:1.27', 'two words', 'a\nb'],
      big: 1234567890123456789n,
    };
    expect(stringifyYaml(value)).toBe(`args:
- --flag=x
- nginx:1.27
- two words
- |-
  a
  b
big: 1234567890123456789
script: |
  a

    b
spec:
  empty: {}
  none: []
  ports:
  - name: http
    port: 80
  - - 1
    - 2
`);
  });

  it('keeps the order of keys on request', () => {
    expect(stringifyYaml({ b: 1, a: 2 }, { sortKeys: false })).toBe('b: 1\na: 2\n');
  });

  it.each([
    '',
    'on',
    '0400',
    '1_000',
    '12e45678',
    '80:80',
    '2020-01-02',
    '<<',
    '=',
    'a: b',
    'a \nb',
  ])('quotes %j, which some parser would read as another value', (text) => {
    expect(stringifyYaml([text])).toBe(`- ${JSON.stringify(text)}\n`);
  });

  it('writes a key that is too long for the short form', () => {
    const key = 'k'.repeat(1100);
    const value = [{ [key]: { [key]: [1] }, [`${key}2`]: 'a\nb' }];
    expect(readBack(value)).toEqual(value);
  });

  it('writes any 64-bit integer exactly', () => {
    const value = [-(2n ** 63n), 2n ** 53n + 1n, 2n ** 63n - 1n];
    expect(readBack(value)).toEqual(value);
  });

  it('writes values that read back the same in YAML 1.1 and 1.2', async () => {
    const syntax = fc.constantFrom(
      ...Array.from('\n\n  \t#:-?"\'\\|>[]{},&*!%a\r\x85\u2028\ufeff'),
      '---',
    );
    const text = fc.oneof(
      fc.constantFrom(...plainStrings, ...resolvedScalars.map(([scalar]) => scalar)),
      fc.string({ unit: fc.constantFrom(...Array.from('019_.-+eExob:')), maxLength: 6 }),
      fc.string({ unit: fc.oneof(syntax, fc.string({ unit: 'binary', maxLength: 1 })) }),
    );
    const { tree } = fc.letrec((tie) => ({
      tree: fc.oneof(
        { maxDepth: 3 },
        text,
        fc.double({ noNaN: true, min: -1e15, max: 1e15 }).map((number) => number + 0),
        fc.constantFrom(true, false, null, 1e21),
        fc.array(tie('tree'), { maxLength: 4 }),
        fc.dictionary(text, tie('tree'), { maxKeys: 4, noNullPrototype: true }),
      ),
    }));
    await fc.assert(
      fc.property(tree, (child) => {
        const value = { child } as Json;
        expect(readBack(value)).toEqual(value);
        expect(load(stringifyYaml(value))).toEqual(value);
      }),
      { numRuns: 300 },
    );
  });
});
