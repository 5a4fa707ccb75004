// Checks inferred types and type errors against Kubernetes 1.36.
import { listOf, mapOf, types } from '../../../apiserver/cel/checker/types.ts';
import { compile, CompileError } from '../../../apiserver/cel/environment.ts';

const variables = {
  self: types.dyn,
  i: types.int,
  s: types.string,
  l: listOf(types.int),
  m: mapOf(types.string, types.int),
};

/** Returns the compile errors as `column: message` strings. */
function compileErrors(text: string): readonly string[] {
  try {
    compile(text, { variables });
    return [];
  } catch (error) {
    if (!(error instanceof CompileError)) throw error;
    return error.message
      .split('\n')
      .flatMap((line) => /^ERROR: <input>:(?:1|-1):(.*)$/.exec(line)?.[1] ?? []);
  }
}

describe('type inference', () => {
  const typeOf = (text: string): string | undefined =>
    /applied to '(.*)\.\(\)'$/.exec(compileErrors(`(${text}).getFullYear()`)[0] ?? '')?.[1];

  it.each([
    ['[]', 'list(dyn)'],
    ['[[], [1]]', 'list(list(int))'],
    ['[[1], [dyn(2)]]', 'list(list(dyn))'],
    ['[1, self]', 'list(dyn)'],
    ['true ? [] : [1]', 'list(int)'],
    ['true ? 1 : dyn(1)', undefined],
    ['true ? int : string', 'type(string)'],
    ['[int, string]', 'list(type(int))'],
    ["true ? ip('1.1.1.1') : null", 'net.IP'],
    ['[].map(x, x + 1)', 'list(int)'],
    ['[].map(x, x + x)', 'list(bytes)'],
    ['[].map(x, [x, x.a])', 'list(list(dyn))'],
    ['self + [1]', 'list(int)'],
    ['self * 2', 'int'],
    ['self - self', undefined],
    ['self.?a', 'optional_type(dyn)'],
    ["{'a': {'b': 1}}.?a.b", 'optional_type(int)'],
    ['optional.none().or(optional.of(1))', 'optional_type(int)'],
    ['m.transformMap(k, v, [k])', 'map(string, list(string))'],
    ['l.transformList(index, item, item)', 'list(int)'],
    ['.i', 'int'],
    ['net.IP', 'type(net.IP)'],
  ])('%s has type %s', (text, type) => {
    expect(typeOf(text)).toBe(type);
  });
});

describe('type errors', () => {
  const unknown = (name: string): string => `undeclared reference to '${name}' (in container '')`;
  it.each([
    ['x.foo(y)', `1: ${unknown('x')}`, `6: ${unknown('foo')}`, `7: ${unknown('y')}`],
    ['x.optMap(v, v)', `1: ${unknown('x')}`, `1: ${unknown('x')}`],
    ['i.x', "2: type 'int' does not support field selection"],
    ['[].x', "3: type 'list(_var0)' does not support field selection"],
    ["quantity('1').x", "14: unexpected failed resolution of 'kubernetes.Quantity'"],
    [
      "1 && 2 || 'a'",
      "1: expected type 'bool' but found 'int'",
      "6: expected type 'bool' but found 'int'",
      "11: expected type 'bool' but found 'string'",
    ],
    ["(1 + 'a').b", "4: found no matching overload for '_+_' applied to '(int, string)'"],
    ["'a'.size(1)", "9: found no matching overload for 'size' applied to 'string.(int)'"],
    ['[?1]', "3: expected type 'optional_type(int)' but found 'int'"],
    ['int{a: 1}', "4: 'int' is not a message type", "6: unexpected failed resolution of 'int'"],
    ['i{}', "2: 'int' is not a type"],
    ['X{a: y, b: Z{}}', `2: ${unknown('X')}`],
    [
      '1.all(a, a)',
      "1: expression of type 'int' cannot be range of a comprehension (must be list, map, or dynamic)",
    ],
    ['[1].all(a, a)', "12: expected type 'bool' but found 'int'"],
    ["[1, 'a', 'b']", "5: expected type 'int' but found 'string'"],
    ['[1, dyn(1)]', "8: expected type 'int' but found 'dyn'"],
    [
      "{'a': 1, 'b': 'c', 3: 4}",
      "15: expected type 'int' but found 'string'",
      "20: expected type 'string' but found 'int'",
    ],
    [
      "[1, 'a', duration('x')]",
      "5: expected type 'int' but found 'string'",
      '19: invalid duration argument',
    ],
    ["[1, 'a'] + [x]", `13: ${unknown('x')}`],
    ["'%s'.format([[1, 'a']])"],
    [
      "optional.of([1, 'a']).optMap(v, v)",
      "17: expected type 'int' but found 'string'",
      "17: expected type 'int' but found 'string'",
    ],
  ])('%s', (text, ...errors) => {
    expect(compileErrors(text)).toEqual(errors);
  });
});

describe('the checker terminates quickly on pathological input', () => {
  const repeatStep = (count: number, start: string, step: (index: number) => string): string =>
    Array.from({ length: count }, (_, index) => step(index)).reduce(
      (text, next) => text + next,
      start,
    );
  const doubled = repeatStep(60, '[[]]', (index) => `.map(x${index}, {x${index}: x${index}})`);

  it.each([
    ['exponentially nested map types', `${doubled} == ${doubled}`, []],
    [
      'exponential macro expansion',
      repeatStep(60, 'self', () => '.optMap(v, v)'),
      ['0: expression is too large: macros expand to more than 100000 nodes'],
    ],
  ])('%s', (_, text, errors) => {
    expect(compileErrors(text)).toEqual(errors);
  });

  it('reports at most 100 errors', () => {
    expect(compileErrors(`[${'x,'.repeat(40_000)}]`)).toHaveLength(100);
  });
});
