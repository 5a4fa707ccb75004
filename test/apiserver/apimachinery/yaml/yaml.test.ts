import {
  parseYamlDocument,
  YamlSyntaxError,
} from '../../../../apiserver/apimachinery/yaml/yaml.ts';
import {
  acceptedDocuments,
  plainStrings,
  rejectedDocuments,
  resolvedScalars,
} from '../yaml-cases.ts';

const parse = (text: string): unknown => parseYamlDocument(text);

describe('parseYamlDocument agrees with kubectl', () => {
  it('keeps scalars that only resemble another type as strings', () => {
    expect(plainStrings.map((text) => parse(`v: ${text}\n`))).toEqual(
      plainStrings.map((v) => ({ v })),
    );
  });

  it.each(resolvedScalars)('resolves the scalar %s', (text, v) => {
    expect(parse(`v: ${text}\n`)).toEqual({ v });
  });

  it.each(acceptedDocuments)('accepts %j', (text, value) => {
    expect(parse(text)).toEqual(value);
  });

  it.each(rejectedDocuments)('rejects %j', (text, message) => {
    expect(() => parse(text)).toThrow(message);
  });

  it('limits a key without a question mark to 1024 characters', () => {
    const key = 'k'.repeat(1024);
    expect(parse(`${key}: 1`)).toEqual({ [key]: 1 });
    expect(() => parse(`${key}k: 1`)).toThrow('line 1: a key is longer than 1024 characters');
  });
});

describe('parseYamlDocument', () => {
  it.each([
    ['a: 1\n--- # next\nb: 2', { a: 1 }],
    ['# comment\n%YAML 1.1\n---\na: |\n  ---\n  b\n...\n}', { a: '---\nb\n' }],
    ['---\n---\na: 1', null],
    ['--- a\n---', 'a'],
    ['a: ---b\n---b: 1', { a: '---b', '---b': 1 }],
    ['a: 1\n---\n}', { a: 1 }],
    ['', null],
  ])('reads only the first document of %j', (text, value) => {
    expect(parse(text)).toEqual(value);
  });

  it.each([
    ['a: |\n  x', 'x'],
    ['a: >+\n  x\n  y', 'x y'],
    ['a: |\n  x\n  ', 'x\n'],
  ])('adds no line break to the block scalar at the end of %j', (text, a) => {
    expect(parse(text)).toEqual({ a });
  });

  it('rejects content after the root node, which kubectl would drop silently', () => {
    expect(() => parse('  a: 1\nb: 2')).toThrow(/^line 2: /);
  });

  it('reports a duplicate key with its line and keeps the last value', () => {
    const messages: string[] = [];
    const onDuplicate = (message: string): void => void messages.push(message);
    const value = parseYamlDocument('spec:\n  a: 1\n  b: 2\n  a: 3\n', { onDuplicate });
    expect(value).toEqual({ spec: { a: 3, b: 2 } });
    expect(messages).toEqual(['line 4: key "a" already set in map']);
  });

  it('gives each alias a copy of the anchored value', () => {
    const value = parse('a: &x {q: [2]}\nb: *x\nc: {<<: *x}') as Record<
      'a' | 'b' | 'c',
      { q: number[] }
    >;
    value.b.q.push(9);
    value.c.q.push(9);
    expect(value.a.q).toEqual([2]);
  });

  it('limits the size that aliases expand to', () => {
    let bomb = 'a0: &a0 [x,x,x,x,x,x,x,x,x,x]\n';
    for (let level = 1; level < 12; level++)
      bomb += `a${level}: &a${level} [${`*a${level - 1},`.repeat(10)}]\n`;
    expect(() => parse(bomb)).toThrow('document contains excessive aliasing');
    const long = `- &a ${'x'.repeat(1_000_000)}\n`;
    expect(parse(long + '- *a\n'.repeat(16))).toHaveLength(17);
    expect(() => parse(long + '- *a\n'.repeat(17))).toThrow('document contains excessive aliasing');
  });

  const repeat = (count, text) => Array.from({ length: count }, () => text).join(', ');
  const keys = Array.from({ length: 300 }, (_, index) => `k${index}: 1`).join(', ');

  // Each count is the highest that kubectl 1.34 reads.
  it.each([
    ['a list', `a: &a [${repeat(200, 'x')}]`, '*a', 207],
    ['nested lists', `a: &a [${repeat(20, '{}')}]\nb: &b [${repeat(20, '*a')}]`, '*b', 14],
    ['a merged map', `a: &a {${keys}}`, '{<<: *a}', 150],
    ['a large document', `p: [${repeat(20_000, 'x')}]\na: &a [${repeat(500, 'x')}]`, '*a', 1005],
  ])('allows as many aliases as kubectl does for %s', (_case, anchors, alias, count) => {
    const withAliases = (times) =>
      `apiVersion: a.b/v1\nkind: T\nmetadata: {name: a}\n${anchors}\nc: [${repeat(times, alias)}]\n`;
    expect(parse(withAliases(count)).c).toHaveLength(count);
    expect(() => parse(withAliases(count + 1))).toThrow('document contains excessive aliasing');
  });

  it('limits nesting', () => {
    expect(() => parse('['.repeat(5000) + ']'.repeat(5000))).toThrow(YamlSyntaxError);
  });

  it('accepts many unindented lines inside brackets, up to a limit on their indentation', () => {
    const list = `a: [${'\n1,'.repeat(5000)}\n]`;
    expect(parse(list)).toEqual({ a: Array(5000).fill(1) });
    expect(() => parse(' '.repeat(5000) + list)).toThrow('too many lines inside deeply indented');
  });

  it('treats __proto__ as an ordinary key', () => {
    const value = parse('__proto__: {x: 1}\na: {<<: {__proto__: 2}}');
    expect(JSON.stringify(value)).toBe('{"__proto__":{"x":1},"a":{"__proto__":2}}');
  });

  it.each([
    [
      'numbers',
      '{"a":[1.0,1e3,-0,9007199254740993,18446744073709551616,123456789.123456789,1E-2]}',
    ],
    ['quoted keywords', '{"yes":"no","~":"null","<<":"2020-01-01","a":null}'],
    ['whitespace', '{\n\t"a" : { } ,\r\n "b":[ ]\n}\n'],
    ['escapes', String.raw`{"a":"\"\\\b\f\n\r\t","b":"\u00e9"}`],
    ['an escaped slash', String.raw`{"a":"\/"}`],
    ['Unicode line breaks', '{"a":"one\u2028 two","b":"\u0085"}'],
    ['a duplicate key', '{"a":1,"a":2}'],
    ['flow style that is not JSON', '{"a":1, b: yes}'],
    ['a second document', '{"a":1}\n---\n{"b":2}\n'],
  ])('gives the same result on the fast path for JSON with %s', (_, text) => {
    const read = (source: string): unknown => {
      const duplicates: string[] = [];
      try {
        const onDuplicate = (message: string): void => void duplicates.push(message);
        return [parseYamlDocument(source, { onDuplicate }), duplicates];
      } catch (error) {
        return String(error);
      }
    };
    // A leading space disables the fast path.
    expect(read(text)).toEqual(read(` ${text}`));
  });
});
