// Tests the Kubernetes CEL environment: library functions, cost limits and cost estimates.
import assert from 'node:assert/strict';
import {
  compile,
  CompileError,
  evaluate,
  type CompiledExpression,
} from '../../../apiserver/cel/environment.ts';
import { types } from '../../../apiserver/cel/checker/types.ts';
import { CelError } from '../../../apiserver/cel/interpreter/values.ts';
import { isSchemaObject, schemaToCelType } from '../../../apiserver/cel/schema/schema-type.ts';
import { ArrayList } from '../../../apiserver/cel/interpreter/collections.ts';
import { jsonToCel } from '../../../apiserver/cel/schema/json-to-cel.ts';
import { celToJson } from '../../../apiserver/cel/schema/cel-to-json.ts';
import type { SchemaNode } from '../../../apiserver/apimachinery/schema-node.ts';

const finish = (
  program: CompiledExpression,
  values: Parameters<CompiledExpression['startEvaluation']>[0] = {},
) => {
  const steps = evaluate(program.startEvaluation(values));
  for (;;) {
    const { done, value } = steps.next();
    if (done === true) return value;
  }
};

const run = (text: string): unknown => {
  const outcome = finish(compile(text, { variables: {} }));
  return outcome === 'over budget' ? outcome : outcome.result;
};

it.each([
  `url('https://user@example.com:8080/a%20b?k=v&k=w').getHost() == 'example.com:8080'`,
  `url('https://[::1]:80/').getHostname() == '::1' && url('https://[::1]:80/').getPort() == '80'`,
  `url('https://example.com/?k=v&k=w&l').getQuery() == {'k': ['v', 'w'], 'l': ['']}`,
  `isURL('/absolute') && !isURL('../relative') && !isURL('')`,
  `isURL('mailto:a@example.com') && !isURL('http://#%blah$#@') && !isURL('http://a:80:90/')`,
  `url('https://example.com/a#b?c').getEscapedPath() == '/a' && url('http:a').getHost() == ''`,
  `ip('127.0.0.1').isLoopback() && ip('::1').family() == 6 && !isIP('127.0.0.01')`,
  `!isIP('::ffff:1.2.3.4') && ip.isCanonical('2001:db8::abcd') && !ip.isCanonical('2001:DB8::ABCD')`,
  `cidr('192.168.0.0/24').containsIP('192.168.0.7') && !cidr('192.168.0.0/24').containsIP(ip('192.168.1.1'))`,
  `cidr('192.168.0.0/24').containsCIDR('192.168.0.0/25')`,
  `string(cidr('192.168.1.5/24').masked()) == '192.168.1.0/24' && cidr('::1/128').prefixLength() == 128`,
  `quantity('1.5Gi').isGreaterThan(quantity('1Gi')) && quantity('1k').asInteger() == 1000 && !isQuantity('1Gib')`,
  `quantity('50k').add(quantity('20')).compareTo(quantity('50020')) == 0 && quantity('1').sub(1).sign() == 0`,
  `sign(quantity('-5m')) == -1 && sign(quantity('1Ei')) == 1`,
  `semver('1.2.3-rc.1').isLessThan(semver('1.2.3')) && semver('v1.2', true).minor() == 2 && !isSemver('1.2')`,
  `format.dns1123Label().validate('Bad').hasValue() && !format.named('dns1123Label').value().validate('good').hasValue()`,
  `'abc 123 de 45'.findAll('[0-9]+') == ['123', '45'] && 'abc 123'.find('[0-9]+') == '123' && 'a'.find('b') == ''`,
  `[1, 2, 3].sum() == 6 && [3, 1, 2].max() == 3 && ['a', 'b'].isSorted() && [1, 2, 1].lastIndexOf(1) == 2`,
  `[3, 1, 2].sort() == [1, 2, 3] && [[1], [2, 3]].flatten() == [1, 2, 3]`,
  `lists.range(3) == [0, 1, 2] && [1, 1, 2].distinct() == [1, 2] && [1, 2, 3].slice(1, 3) == [2, 3]`,
  `sets.contains([1, 2, 3], [2]) && sets.intersects([1], [1, 2]) && sets.equivalent([1, 2], [2, 1, 1])`,
  String.raw`'d\u00e9cor' == 'décor' && '\U0001F600abc' == '😀abc'`,
  `jsonpatch.escapeKey('a/b~c') == 'a~1b~0c'`,
  `['b', 'a'].sortBy(x, x) == ['a', 'b'] && [{'n': 2}, {'n': 1}].sortBy(x, x.n)[0].n == 1`,
  '[,] == [] && {,} == {} && [1,] == [1]',
  `'%d %s'.format([1, 'a']) == '1 a' && duration('1s4ms').getMilliseconds() == 1004`,
  `!optional.ofNonZeroValue(duration('0s')).hasValue()`,
  `{'a': 1, 'b': 2}.transformMap(k, v, v * 2) == {'a': 2, 'b': 4} && [1, 2].transformList(i, v, i + v) == [1, 3]`,
  `!has(dyn(null).a) && !has(dyn(1).a) && !dyn('a').?a.hasValue() && !{'a': dyn(1)}.?a.b.hasValue()`,
  `optional.of(1).optMap(x, x + 1).value() == 2 && {'a': {'b': 1}}.?a.?c.orValue(7) == 7`,
])('%s', (text) => {
  expect(run(text)).toBe(true);
});

it.each([
  ['1.2.18446744073709551615', true],
  ['1.2.18446744073709551616', false],
  ['1.2.3-rc.18446744073709551616', false],
])('semver components must fit in 64 bits: isSemver(%s) is %s', (text, isValid) => {
  expect(run(`isSemver('${text}')`)).toBe(isValid);
});

describe('semver with normalization', () => {
  it.each([
    ['v1', '1.0.0'],
    ['1', '1.0.0'],
    ['v1.2', '1.2.0'],
    ['v01.002.0003', '1.2.3'],
    ['000', '0.0.0'],
    ['1.2.00-a', '1.2.0-a'],
    ['1.2.3-rc.1+b.5', '1.2.3-rc.1+b.5'],
  ])('normalizes %s to %s', (loose, exact) => {
    expect(run(`semver('${loose}', true) == semver('${exact}')`)).toBe(true);
  });

  it.each('1.2-rc 1-rc 1.2+b 1.2.3-01 1.2.3.4 1. 1..2 1.2. vv1 V1 v'.split(' ').concat(''))(
    'rejects %j',
    (text) => {
      expect(run(`isSemver('${text}', true)`)).toBe(false);
    },
  );
});

describe('compile errors', () => {
  it.each([
    [`duration('x')`, 'invalid duration argument'],
    ['(1', "missing ')' at '<EOF>'"],
    ['((1', "mismatched input '<EOF>' expecting ')'"],
    ['[1 2', "mismatched input '2' expecting {']', ','}"],
    ['[1,,2]', "mismatched input ',' expecting ']'"],
    ['size([1],)', "mismatched input ')' expecting {'[', '{', '(', '.', '-', "],
    ['[1]..size()', "no viable alternative at input '..'"],
    ['duration(1)', 'invalid duration argument'],
    [`duration(int('1'))`, "type conversion error from 'int' to 'google.protobuf.Duration'"],
    [`'a'.matches('(')`, 'invalid matches argument'],
    [`'a'.findAll('(', 2)`, 'error parsing regexp: missing closing ): `(`'],
    [`'a'.matches(string('('))`, 'error parsing regexp: missing closing ): `(`'],
    [`false && int('x') == 1`, "type conversion error from 'string' to 'int'"],
    [`[1].exists(i, uint(int('-1')) == 1u)`, 'unsigned integer overflow'],
    ['bool(dyn([1]))', 'no such overload: bool(list)'],
    [`has('a'.b)`, `<input>:1:4: type 'string' does not support field selection`],
    [`[1, 'a']`, "expected type 'int' but found 'string'"],
    ['timestamp(253402300800)', 'invalid timestamp argument'],
    ['{}.sortBy(x, x)', '<input>:1:1: sortBy can only be applied to a list, identifier, '],
    [`'%d'.format([1.0])`, 'decimal clause can only be used on integers, was given double'],
    [`'%s'.format(['a', 'b'])`, 'too many arguments supplied to string.format (expected 1, got 2)'],
    [`${'(1 + '.repeat(125)}1${')'.repeat(125)}`, 'expression recursion limit exceeded: 250'],
  ])('%s', (text, message) => {
    expect(() => compile(text, { variables: {} })).toThrow(CompileError);
    expect(() => compile(text, { variables: {} })).toThrow(message);
  });
});

it.each(['uint(1 - 2)', '1 / 0', 'size(dyn({1: 1, 1: 2}))', `ip('x')`])(
  '%s compiles but fails at run time',
  (text) => {
    expect(run(text)).toBeInstanceOf(CelError);
  },
);

describe('the cost limit stops an expensive expression', () => {
  const items = `[${'0,'.repeat(200)}]`;
  it.each([
    `${items}.all(a, ${items}.all(b, ${items}.all(c, a == c)))`,
    `lists.range(1000000000).size() > 0`,
    `lists.range(10000).distinct().size() > 0`,
    `sets.contains(lists.range(5000), lists.range(5000))`,
    `['aaaaaaaaaa'].map(x, x${'+x'.repeat(50)}).map(x, x${'+x'.repeat(50)}).map(x, x${'+x'.repeat(50)}).map(x, x${'+x'.repeat(50)}).size() > 0`,
    `'a'.replace('', '${'b'.repeat(1000)}').replace('b', '${'b'.repeat(1000)}').replace('b', '${'b'.repeat(1000)}').size() > 0`,
  ])('%s', (text) => {
    expect(run(text)).toBe('over budget');
  });

  it.each([
    ['a', '.*b|a', 50_000],
    ['a', 'a', 99_000],
  ])(
    'findAll over repeated %s with pattern %s fails as too expensive (2 x %i matches)',
    (part, pattern, count) => {
      const twice = `self.findAll('${pattern}').size() == ${2 * count}`;
      const program = compile(twice, { variables: { self: types.string } });
      const outcome = finish(program, { self: part.repeat(2 * count) });
      const result = outcome === 'over budget' ? outcome : outcome.result;
      expect(result).toEqual(new CelError('regular expression is too expensive for this input'));
      const some = `'${part.repeat(100)}'.findAll('${pattern}').size() == 100`;
      expect(run(some)).toBe(true);
    },
  );
});

/** The expected values come from the Kubernetes CEL environment. */
describe('format()', () => {
  it.each([
    [`'%.2f %f'.format([1234567.891, -1.5])`, '1,234,567.89 -1.500000'],
    [`'%e'.format([1234.5678])`, '1.234568×10⁰³'],
    [`'%.20e'.format([0.00012])`, '      1.200000×10⁻⁰⁴'],
    [`'%f %f'.format([double('-inf'), 'NaN'])`, '-∞ NaN'],
    [`'%s'.format([[1.0, duration('90s'), b'x']])`, '[1.000000, duration("90s"), b"x"]'],
    [`'%s'.format([{'b': null, 'a': 'c'}])`, '{"a":"c", "b":null}'],
    [`'%s'.format([1000000.0])`, '1e+06'],
  ])('%s', (text, expected) => {
    expect(run(text)).toBe(expected);
  });
});

it.each([
  [`string(timestamp('2020-01-01T00:00:00+02:00') + duration('1h'))`, '2020-01-01T01:00:00+02:00'],
  [`string(timestamp('2020-01-01T00:00:00-07:30'))`, '2020-01-01T00:00:00-07:30'],
  [`string(timestamp('2020-01-01T00:00:00+02:00').getHours())`, '22'],
])('%s', (text, expected) => {
  expect(run(text)).toBe(expected);
});

it('reports the same runtime cost as Kubernetes', () => {
  const costs = [
    ['[1, 2, 3].exists_one(x, x == 1)', 10],
    [`['a', 'b'].all(x, x in ['a', 'b'])`, 9],
    [`'hello world'.split(' ').join('-') == 'x'`, 7],
    [`{'a': 1}.a == 1`, 3],
    [`ip.isCanonical('192.168.0.1')`, 3],
    [`cidr('192.168.0.0/24').containsCIDR('192.168.0.0/25')`, 7],
    [`format.dns1123Label().validate('abc').hasValue()`, 10],
    [`duration('1h') > duration('1m')`, 1],
    [`'hello world'.indexOf('l', 3) == 3`, 2],
  ] as const;
  const found = costs.map(([text]) => [text, finish(compile(text, { variables: {} }))]);
  expect(found).toEqual(costs.map(([text, cost]) => [text, expect.objectContaining({ cost })]));
});

it.each([
  ['lists.range(100000).all(x, x >= 0)', 600_012],
  ['lists.range(300).all(x, lists.range(90).exists(y, y == 89))', 193_812],
  ['lists.range(9000).transformMap(i, v, v + 1).size() == 9000', 54_014],
  [`lists.range(20000).filter(x, x % 2 == 0).map(x, string(x)).join('').size() == 44445`, 358_904],
])('%s yields during evaluation without changing its cost', (text, cost) => {
  const steps = evaluate(compile(text, { variables: {} }).startEvaluation({}));
  let turns = 1;
  let step = steps.next();
  for (; step.done !== true; step = steps.next()) turns++;
  expect(turns).toBeGreaterThan(1);
  expect(step.value).toEqual({ result: true, cost });
});

it('searches for a long substring in linear time', () => {
  const part = `${'x'.repeat(2000)}y${'x'.repeat(300)}`;
  const value = { a: `${'x'.repeat(200_000)}${part}${'x'.repeat(200_000)}`, part };
  const text = `[self.a.indexOf(self.part), self.a.lastIndexOf(self.part), self.a.split(self.part).size()] == [200000, 200000, 2]`;
  const program = compile(text, { variables: { self: types.dyn } });
  expect(finish(program, { self: jsonToCel(value) })).toMatchObject({ result: true });
  const shorter = { a: `${'x'.repeat(20_000)}${part}`, part };
  const containsProgram = compile('self.a.contains(self.part)', { variables: { self: types.dyn } });
  expect(finish(containsProgram, { self: jsonToCel(shorter) })).toMatchObject({ result: true });
});

it('enumerates the keys of a large map only once', () => {
  let lists = 0;
  const large = Object.fromEntries(Array.from({ length: 1000 }, (_, index) => [`k${index}`, '']));
  const counted = new Proxy(large, {
    ownKeys: (target) => {
      lists++;
      return Reflect.ownKeys(target);
    },
  });
  const text = `self.data.all(k, self.data.size() == 1000 && self.data.exists(l, l == 'k0')) && self.data == self.data`;
  const program = compile(text, { variables: { self: types.dyn } });
  expect(finish(program, { self: jsonToCel({ data: counted }) })).toMatchObject({ result: true });
  expect(lists).toBe(1);
});

it('compares objects by the fields that are set, without iterating over the schema', () => {
  const integer: SchemaNode = { type: 'integer' };
  const names = Array.from({ length: 5000 }, (_, index) => `p${index}`);
  const type = schemaToCelType({
    type: 'array',
    items: { type: 'object', properties: Object.fromEntries(names.map((name) => [name, integer])) },
  })?.type;
  assert(type?.kind === 'list' && isSchemaObject(type.item));
  const { fields } = type.item;
  let entries = 0;
  const counted = new Proxy(fields, {
    get: (map, name): unknown => {
      if (name === 'get') return map.get.bind(map);
      entries += map.size;
      const member: unknown = Reflect.get(map, name, map);
      return typeof member === 'function' ? member.bind(map) : member;
    },
  });
  const item = { ...type.item, fields: counted };
  const items = jsonToCel([{ p1: 1, 'un-known': 1 }, { p1: 1 }, { p1: 1 }], { ...type, item });
  const program = compile('self[0] != self[1] && self[1] == self[2]', {
    variables: { self: type },
  });
  expect(finish(program, { self: items })).toMatchObject({ result: true });
  expect(entries).toBe(0);
});

it('indexes a large map-type list only once across repeated concatenations', () => {
  const keyed: SchemaNode = {
    type: 'array',
    'x-kubernetes-list-type': 'map',
    'x-kubernetes-list-map-keys': ['k'],
    items: { type: 'object', properties: { k: { type: 'string' } } },
  };
  const type = schemaToCelType({ type: 'object', properties: { a: keyed } })?.type ?? types.dyn;
  const reads = { count: 0 };
  const a = Array.from({ length: 100 }, (_, index) => ({
    get k() {
      reads.count++;
      return String(index);
    },
  }));
  const text = 'lists.range(50).all(x, (self.a + self.a).size() == 100)';
  const program = compile(text, { variables: { self: type } });
  expect(finish(program, { self: jsonToCel({ a }, type) })).toMatchObject({ result: true });
  expect(reads.count).toBeLessThan(10 * a.length);
});

it.each([
  ['charges for the length of a parsed string', `isURL(self.long)`],
  ['charges for the length of a converted string', `bytes(self.long) == bytes(self.long)`],
])('%s', (_what, each) => {
  const program = compile(`lists.range(1000).all(x, ${each})`, { variables: { self: types.dyn } });
  const long = `/${'a'.repeat(500_000)}`;
  expect(finish(program, { self: jsonToCel({ long }) })).toBe('over budget');
});

it('charges for comparing nested values', () => {
  const long = Array.from({ length: 50_000 }, () => 'x');
  const program = compile('lists.range(1000).all(x, self.a == self.b)', {
    variables: { self: types.dyn },
  });
  const self = jsonToCel({ a: { in: long }, b: { in: [...long] } });
  expect(finish(program, { self })).toBe('over budget');
});

it('parses a URL query with a repeated key in linear time', () => {
  const program = compile(`url(self).getQuery().a.size() == 200000`, {
    variables: { self: types.string },
  });
  // Copying the value list for each repetition would take minutes.
  expect(finish(program, { self: `/?${'a&'.repeat(200_000)}` })).toMatchObject({ result: true });
});

it('fails to convert a value to JSON when it exceeds the request size limit', () => {
  const value = (times: number): unknown =>
    celToJson(new ArrayList(Array.from({ length: times }, () => 'x'.repeat(1_000_000))));
  expect(value(3)).toHaveLength(3);
  expect(value(4)).toBeInstanceOf(CelError);
});

const schema: SchemaNode = {
  type: 'object',
  properties: {
    replicas: { type: 'integer' },
    ratio: { type: 'number' },
    at: { type: 'string', format: 'date-time' },
    port: { 'x-kubernetes-int-or-string': true },
    'a-b': { type: 'string', maxLength: 10 },
    names: { type: 'array', maxItems: 5, items: { type: 'string', maxLength: 10 } },
    all: { type: 'array', items: { type: 'string' } },
  },
};
const self = schemaToCelType(schema)?.type ?? types.dyn;
const compileFor = (text: string): CompiledExpression => compile(text, { variables: { self } });

it('converts JSON to CEL values according to the schema', () => {
  const value = jsonToCel(
    {
      replicas: 9007199254740993n,
      ratio: 1,
      at: '2026-01-02T03:04:05Z',
      port: 80,
      'a-b': 'x',
      names: ['a'],
    },
    self,
  );
  const holds = (text: string): void => {
    const outcome = finish(compileFor(text), { self: value });
    expect([text, outcome === 'over budget' ? outcome : outcome.result]).toEqual([text, true]);
  };
  holds('self.replicas == 9007199254740993 && self.ratio / 2.0 == 0.5');
  holds(`self.at.getFullYear() == 2026 && type(self.port) == int && self.port == 80`);
  holds(`self.a__dash__b == 'x' && 'a' in self.names && !has(self.all)`);
  const missing = finish(compileFor('self.all.size() == 0'), { self: value });
  expect(missing).toMatchObject({ result: new CelError('no such key: all') });
});

describe('a schema-typed object', () => {
  const text: SchemaNode = { type: 'string' };
  const keyed: SchemaNode = {
    type: 'array',
    'x-kubernetes-list-type': 'map',
    'x-kubernetes-list-map-keys': ['k'],
    items: { type: 'object', properties: { k: text, v: text } },
  };
  const type = schemaToCelType({
    type: 'object',
    properties: {
      ...{ one: { type: 'array', 'x-kubernetes-list-type': 'set', items: text } },
      ...{ other: { type: 'array', 'x-kubernetes-list-type': 'set', items: text } },
      ...{ maps: { type: 'array', items: keyed }, if: text, gone: text },
      open: {
        type: 'array',
        items: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
      },
    },
  })?.type;
  const value = jsonToCel(
    {
      ...{ one: ['a', 'b'], other: ['b', 'a'], if: 'yes', gone: null },
      maps: [
        [{ k: 'x', v: '1' }, { k: 'y' }],
        [{ k: 'y' }, { k: 'x', v: '1' }],
      ],
      open: [{ a: 1 }, { a: 2 }],
    },
    type,
  );
  it.each([
    ['compares sets regardless of order', `self.one == self.other && self.one != ['a', 'c']`],
    ['removes duplicates when sets are concatenated', `(self.one + ['b', 'c']).size() == 3`],
    [
      'compares and merges map-type lists by key',
      `self.maps[0] == self.maps[1] && (self.maps[0] + self.maps[1]).size() == 2`,
    ],
    ['keeps the position of an existing key on merge', `(self.maps[0] + self.maps[1])[1].k == 'y'`],
    ['exposes fields named after reserved words', `self.if == 'yes' && self.__if__ == 'yes'`],
    ['treats a null field as absent', `!has(self.gone)`],
    ['compares preserved unknown fields', `self.open[0] != self.open[1]`],
  ])('%s', (_what, expression) => {
    const program = compile(expression, { variables: { self: type ?? types.dyn } });
    const outcome = finish(program, { self: value });
    expect(outcome).toMatchObject({ result: true });
  });
});

it('estimates the maximum cost from the bounds in the schema', () => {
  expect(compileFor('self.replicas > 1').maxCost).toBe(3);
  expect(compileFor('self.replicas == 1').maxCost).toBe(2);
  expect(compileFor(`self.names[0] == 'abc'`).maxCost).toBe(4);
  expect(compileFor(`quantity('1') == quantity('1k')`).maxCost).toBe(3);
  expect(compileFor('type(self.port) == int').maxCost).toBeLessThan(10);
  expect(compileFor(`self.names.all(n, n.startsWith('a'))`).maxCost).toBeLessThan(100);
  expect(compileFor('self.all.all(a, self.all.all(b, a != b))').maxCost).toBeGreaterThan(
    10_000_000,
  );
});

const doubled = (text: string): string =>
  Array.from({ length: 60 }, (_, index) => `x${index}`).reduce(
    (created, name) => `${created}.map(${name}, [${name}, ${name}])`,
    text,
  );

it.each([
  ['comparing exponentially large lists', `${doubled('[1]')} == ${doubled('[1]')}`],
  ['formatting an exponentially large list', `'%s'.format([${doubled('[1]')}]) == ''`],
  [
    'allocating a list in each iteration',
    'lists.range(1000).all(x, lists.range(100000).size() > 0)',
  ],
])('exhausts the work budget regardless of the CEL cost: %s', (_, text) => {
  expect(run(text)).toBe('over budget');
});
