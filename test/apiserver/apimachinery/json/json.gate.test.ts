// Tests JSON parsing and serialization: agreement with JSON.parse, exact integers, limits and
// Go-compatible error messages.
import * as fc from 'fast-check';
import {
  maxJsonDepth,
  type WholeFloat,
  cloneJson,
  equalJson,
  JsonSyntaxError,
  parseJson,
  setKey,
  stringifyJson,
} from '../../../../apiserver/apimachinery/json/json.ts';
import { JsonParser } from '../../../../apiserver/apimachinery/json/parser.ts';
import type { Json, JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';

const parseExactly = (text: string): Json => new JsonParser(text, maxJsonDepth, undefined).parse();

function messageOf(text: string): string {
  try {
    parseJson(text);
  } catch (error) {
    if (error instanceof JsonSyntaxError) return error.message;
    throw error;
  }
  return 'no error';
}

describe('parseJson', () => {
  it('agrees with JSON.parse on whatever JSON.stringify writes', async () => {
    await fc.assert(
      fc.property(fc.jsonValue(), (value) => {
        const text = JSON.stringify(value, null, 1);
        expect(stringifyJson(parseExactly(text))).toBe(JSON.stringify(JSON.parse(text)));
        expect(stringifyJson(parseJson(text))).toBe(JSON.stringify(JSON.parse(text)));
      }),
      { numRuns: 300 },
    );
  });

  it('rejects exactly the inputs that JSON.parse rejects', async () => {
    const pieces = ['{', '}', '[', ']', ',', ':', '"', 'a', '\\', '1', '-', '.', 'e', 'true', ' '];
    await fc.assert(
      fc.property(fc.array(fc.constantFrom(...pieces), { maxLength: 8 }), (parts) => {
        const text = parts.join('');
        let isValid = true;
        try {
          JSON.parse(text);
        } catch {
          isValid = false;
        }
        if (isValid)
          expect(stringifyJson(parseExactly(text))).toBe(JSON.stringify(JSON.parse(text)));
        else expect(() => parseExactly(text)).toThrow(JsonSyntaxError);
      }),
      { numRuns: 2000 },
    );
  });

  it('keeps integers that a double would round', () => {
    const text = '{"a":9007199254740993,"b":-9223372036854775808,"c":[18446744073709551615]}';
    expect(parseJson(text)).toEqual({
      a: 9007199254740993n,
      b: -9223372036854775808n,
      c: [18446744073709551615n],
    });
    expect(stringifyJson(parseJson(text))).toBe(text);
  });

  it('parses integers beyond 64 bits as doubles, and -0 as 0', () => {
    expect(parseJson('[99999999999999999999]')).toEqual([1e20]);
    expect(stringifyJson(parseExactly('-0'))).toBe('0');
  });

  it.each([
    ['', 'unexpected end of JSON input'],
    ['{"a":', 'unexpected end of JSON input'],
    ['"abc', 'unexpected end of JSON input'],
    ['x', "invalid character 'x' looking for beginning of value"],
    ['{a:1}', "invalid character 'a' looking for beginning of object key string"],
    ['{"a" 1}', "invalid character '1' after object key"],
    ['{"a":1 "b"}', `invalid character '"' after object key:value pair`],
    ['[1 2]', "invalid character '2' after array element"],
    ['{}x', "invalid character 'x' after top-level value"],
    ['"\\x"', "invalid character 'x' in string escape code"],
    ['"\\u12g4"', "invalid character 'g' in \\u hexadecimal character escape"],
    ['"a\nb"', "invalid character '\\n' in string literal"],
    ['trux', "invalid character 'x' in literal true (expecting 'e')"],
    ['1.x', "invalid character 'x' after decimal point in numeric literal"],
    ['1ex', "invalid character 'x' in exponent of numeric literal"],
    ['-x', "invalid character 'x' in numeric literal"],
    ["'", "invalid character '\\'' looking for beginning of value"],
  ])("reports Go's error message for %s", (text, message) => {
    expect(messageOf(text)).toBe(message);
  });

  it('uses JSON.parse even if a UID resembles a number with an exponent', () => {
    const parse = jest.spyOn(JSON, 'parse');
    const text = '{"metadata":{"uid":"7c1e4123-5e21-4e90-8e12-0123456789e1"}}';
    expect(stringifyJson(parseJson(text))).toBe(text);
    expect(parse).toHaveBeenCalledWith(text);
    parse.mockRestore();
  });

  it('rejects numbers that overflow a double', () => {
    expect(messageOf('1'.repeat(1_000_000))).toContain('cannot unmarshal number 111');
    for (const text of ['1e400', '[1E+400]', '[1.5e0400,1]', '{"a":1e400 }'])
      expect(messageOf(text)).toContain('cannot unmarshal number 1');
  });

  it('replaces a lone surrogate, as Go does, and keeps surrogate pairs', () => {
    expect(parseJson('"\\ud83d\\ude00"')).toBe('😀');
    expect(parseJson('"\\ud83dx"')).toBe('\ufffdx');
    expect(parseJson('"\\ud83d\\u0041"')).toBe('\ufffdA');
  });

  it('rejects nesting beyond the limit, regardless of input length', () => {
    for (const level of ['[', '{"a":'])
      for (const count of [60_000, 500_000])
        expect(messageOf(level.repeat(count))).toBe('exceeded max depth');
    expect(() => parseJson('[[1]]', { maxDepth: 1 })).toThrow('exceeded max depth');
    expect(parseJson('[[1]]', { maxDepth: 2 })).toEqual([[1]]);
  });

  it('limits nesting depth, not bracket count, and ignores brackets in strings', () => {
    const many = `{"a\\"[":[${Array.from({ length: 5_000 }, () => '{"[":"]]\\\\"}').join(',')}]}`;
    const deep = (levels: number): string => `[${many},${'['.repeat(levels)}${']'.repeat(levels)}]`;
    expect(stringifyJson(parseJson(many, { maxDepth: 3 }))).toBe(many);
    expect(messageOf(deep(999))).toBe('no error');
    expect(messageOf(deep(1_000))).toBe('exceeded max depth');
  });

  it('reports repeated keys with their path and keeps the last value', () => {
    const paths: string[] = [];
    const text = '{"a":1,"spec":{"c":[{},{"n":1,"n":2}]},"a":2}';
    const value = parseJson(text, { onDuplicate: (path) => paths.push(path) });
    expect(paths).toEqual(['spec.c[1].n', 'a']);
    expect(value).toEqual({ a: 2, spec: { c: [{}, { n: 2 }] } });
  });

  it.each([
    ['{"a" : 1, "a"\n: 2}', ['a']],
    ['{"a\\\\":1,"a\\\\":2}', ['a\\']],
    ['{"a":"\\":\\":","a":1}', ['a']],
    ['{"a":1,"\\u0061":2}', ['a']],
    ['{"a":":","b":" :"}', []],
  ])('finds the duplicate keys of %s', (text, expected) => {
    const paths: string[] = [];
    parseJson(text, { onDuplicate: (path) => paths.push(path) });
    expect(paths).toEqual(expected);
  });

  it.each(['45.0', '8e1', '-1.5E+1'])('reports %s as a whole float', (literal) => {
    const wholeFloats: WholeFloat[] = [];
    parseJson(`{"image":"a:1.0","n":[${literal} ]}`, { wholeFloats });
    expect(wholeFloats).toEqual([{ path: ['n', 0], literal }]);
  });

  it.each([parseExactly, parseJson])('keeps __proto__ as an own property', (parse) => {
    const value = parse('{"__proto__":{"polluted":1}}') as JsonObject;
    expect(Object.keys(value)).toEqual(['__proto__']);
    expect(Object.getPrototypeOf(value)).toBe(Object.prototype);
    expect(stringifyJson(cloneJson(value))).toBe('{"__proto__":{"polluted":1}}');
    expect(equalJson(value, {})).toBe(false);
  });
});

describe('cloneJson, equalJson, stringifyJson', () => {
  it('copies deeply and equals its copy', async () => {
    await fc.assert(
      fc.property(fc.jsonValue(), (value) => {
        const json = parseJson(JSON.stringify(value));
        expect(equalJson(cloneJson(json), json)).toBe(true);
      }),
      { numRuns: 200 },
    );
    const original = { a: [{ b: 1 }] };
    const copy = cloneJson(original);
    copy.a[0]!.b = 2;
    expect(original.a[0]!.b).toBe(1);
  });

  it('treats an undefined property as absent and ignores key order', () => {
    expect(equalJson({ a: 1, b: undefined, c: 2 }, { c: 2, a: 1 })).toBe(true);
    expect(equalJson({ a: null }, {})).toBe(false);
    expect(equalJson([1, 2], [2, 1])).toBe(false);
    expect(equalJson([], {})).toBe(false);
    expect(stringifyJson({ a: undefined, b: 10n ** 17n })).toBe('{"b":100000000000000000}');
  });

  it('does not match a key with an inherited property', () => {
    expect(equalJson(parseJson('{"__proto__":{}}'), { a: 1 })).toBe(false);
    expect(equalJson({ constructor: {} }, { a: 1 })).toBe(false);
  });

  it('compares bigint and number by value', () => {
    expect(equalJson(1n, 1)).toBe(true);
    expect(equalJson(1, 1n)).toBe(true);
    expect(equalJson(1n, 1.5)).toBe(false);
  });

  it('sets any key as an own property', () => {
    const object: JsonObject = {};
    setKey(object, '__proto__', 1);
    setKey(object, 'constructor', 2);
    expect(Object.keys(object)).toEqual(['__proto__', 'constructor']);
  });
});
