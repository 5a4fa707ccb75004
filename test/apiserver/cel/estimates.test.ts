// Checks static cost estimates against those of kube-apiserver 1.36, in cel-go cost units.
import { compile } from '../../../apiserver/cel/environment.ts';
import { types } from '../../../apiserver/cel/checker/types.ts';
import { schemaToCelType } from '../../../apiserver/cel/schema/schema-type.ts';
import type { SchemaNode } from '../../../apiserver/apimachinery/schema-node.ts';

const text = (maxLength: number): SchemaNode => ({ type: 'string', maxLength });
const list = (maxItems: number, items: SchemaNode): SchemaNode => ({
  type: 'array',
  maxItems,
  items,
});
const integerSchema: SchemaNode = { type: 'integer' };

const schema: SchemaNode = {
  type: 'object',
  properties: {
    s: text(10),
    t: { type: 'string' },
    n: integerSchema,
    b: { type: 'boolean' },
    d: { type: 'string', format: 'date-time' },
    l: list(5, text(20)),
    ll: list(3, list(4, integerSchema)),
    o: list(7, { type: 'object', properties: { k: text(3), v: integerSchema } }),
    m: { type: 'object', maxProperties: 6, additionalProperties: text(8) },
    x: { 'x-kubernetes-int-or-string': true },
  },
};

/** Each line has a cost and an expression. `text` stands for a 200-character string literal. */
const estimates = `
       0  1
       1  self
       2  self.n
       3  self.n + 1
       1  has(self.s)
       2  self.s
       3  self.s == 'abc'
       8  self.s == self.t
  314577  self.t == self.t
      13  self.s + self.s == 'a'
       4  size(self.s) > 1
       3  self.s.size()
       3  self.s.startsWith('ab')
       6  self.s.contains('ab')
       7  self.s.matches('^a+$')
       5  self.n > 1 && self.b
       4  self.b ? self.s : self.t
       5  (self.b ? self.s : self.t) == 'x'
      10  [1, 2, 3]
      14  [self.s, 'ab'][0] == 'x'
      32  {'a': self.s}
      34  {'a': self.s}['a'] == 'x'
       4  self.l[0] == 'abc'
       4  self.m['a'] == 'abc'
       4  self.m.a == 'abc'
       3  'a' in self.m
       7  'abc' in self.l
      28  self.l.all(i, i == 'a')
      28  self.l.all(i, i.startsWith('abc'))
     388  self.l.exists(i, self.l.exists(j, i == j))
      89  self.l.filter(i, i != 'a').size()
     144  self.l.map(i, i + 'x').all(j, j == 'ab')
      85  self.l.map(i, self.s)[0] == 'a'
      78  self.ll.all(i, i.all(j, j > 0))
      45  self.o.all(i, i.k == 'a')
     168  self.o.filter(i, i.v > 1).all(i, i.k == 'abc')
      27  self.m.all(k, k == 'abc')
      51  self.m.all(k, self.m[k] == 'abc')
      28  self.l.all(i, v, v == 'a')
       4  dyn(self.s) == 'abc'
       4  self.?s.orValue('') == 'a'
Infinity  optional.of(self.s).optMap(v, v + 'a').orValue('b') == 'c'
      24  self.l.exists_one(i, i == 'a')
      46  (self.l + self.l).all(i, i == 'abc')
     171  self.s.split(',').all(i, i == 'a')
       7  self.s.lowerAscii() == 'a'
       4  string(self.n) == '1'
       4  self.d < timestamp('2020-01-01T00:00:00Z')
      44  self.l.join(',') == 'a'
      21  [1, 2].all(i, i > 0)
      41  [[1, 2], [3]].all(i, i.all(j, j > 0))
      39  {'a': 1, 'b': 2}.all(k, k == 'a')
      47  self.l.isSorted()
       3  self.x == 1
       4  type(self.n) == int
      11  self.s.replace('a', 'bb') == 'c'
      27  self.s.replace('a', 'bb').replace('b', 'c') == 'c'
      36  self.s.replace('', 'bb').replace('b', 'c') == 'c'
      25  self.s.replace('abc', 'defgh').replace('b', 'c') == 'c'
      19  self.s.replace('ab', 'c').replace('b', 'c') == 'c'
  314576  self.t.find('a') == 'a'
     154  self.l.map(i, [i]).all(p, p.all(q, q == 'a'))
       3  !self.b
       4  -self.n == 1
       6  oldSelf.s == text
     126  self.o.filter(i, true)[0].k == text
      87  self.l.filter(i, true)[0] == text
      99  self.l.filter(i, true).all(i, i == text)
       6  (self.l + self.l)[0] == text
      37  {'a': self}.a.s == text
      17  [self][0].s == text
      33  {'a': 'bbbbbbbbbbbbbbbb'}['a'] == text
      31  {'a': 'bbbbbbbbbbbbbbbb'}.a == text
      16  cidr(self.s).containsIP(self.s)
     132  format.uuid().validate(self.s).hasValue()
      51  self.m.all(k, v, v == text)
      96  self.m.transformList(k, v, v)[0] == text
      17  lists.range(5).size()
      34  [1, 2, 3].slice(0, 2).all(x, x > 0)
      51  optional.of(self).optMap(v, v).optMap(v, v).hasValue()
`;

const self = schemaToCelType(schema)?.type ?? types.dyn;

it.each(
  estimates
    .trim()
    .split('\n')
    .map((line) => line.trim().split('  ')),
)('estimates a maximum cost of %s for %s', (cost = '', expression = '') => {
  const source = expression.replace(/\btext\b/, `'${'a'.repeat(200)}'`);
  const { maxCost } = compile(source, { variables: { self, oldSelf: self } });
  expect(maxCost).toBe(Number(cost));
});
