// Tests the JSONPath dialect of CRD printer columns.
import type { Json } from '../../../apiserver/apimachinery/kube-object.ts';
import { JsonPathError, parseJsonPath, JsonPathBudget } from '../../../apiserver/crd/json-path.ts';

const object = {
  metadata: { name: 'a', annotations: { 'x.y/z': 'dotted' } },
  spec: {
    ports: [
      { name: 'http', port: 80 },
      { name: 'https', port: 443 },
    ],
    on: true,
  },
  status: {
    conditions: [
      { type: 'Ready', status: 'True', reason: 'Fine]' },
      { type: 'Bad', status: 'False' },
    ],
  },
};

const found = (path: string): unknown => parseJsonPath(path)(object);

describe('JSONPath', () => {
  it.each([
    ['.metadata.name', ['a']],
    ['$.metadata.name', ['a']],
    ['.metadata.annotations.x\\.y/z', ['dotted']],
    [".metadata.annotations['x\\.y/z']", ['dotted']],
    [".metadata.annotations['x.y/z']", []],
    ['.spec.ports[].name', ['http']],
    ['.spec.ports[0].name', ['http']],
    ['.spec.ports[-1].port', [443]],
    ['.spec.ports[*].port', [80, 443]],
    ['.spec.ports[0:1].port', [80]],
    ['.spec.ports[1:].name', ['https']],
    ['.status.conditions[?(@.type=="Ready")].status', ['True']],
    [".status.conditions[?(@.type=='Ready')].status", ['True']],
    ['.status.conditions[?(@.reason=="Fine]")].type', ['Ready']],
    ['.status.conditions[?(@.reason)].type', ['Ready']],
    ['.status.conditions[?(@.type!="Ready")].type', ['Bad']],
    ['.spec.ports[?(@.port>100)].name', ['https']],
    ['.spec.ports[?(@.port<=80)].name', ['http']],
    ['..type', ['Ready', 'Bad']],
    ['.spec.missing.deeper', []],
    ['.metadata.toString', []],
  ])('%s', (path, values) => {
    expect(found(path)).toEqual(values);
  });

  it('returns the whole object for @', () => {
    expect(found('@')).toEqual([object]);
  });

  it.each(['.a[', '.a[x]', '.a[?(@.b==1]', '....a', `.${'a'.repeat(5_000)}`])(
    'rejects %.20s',
    (path) => {
      expect(() => parseJsonPath(path)).toThrow(JsonPathError);
    },
  );

  const tree = (depth: number): Json =>
    depth === 0 ? 'leaf' : Object.fromEntries(['a', 'b', 'c'].map((key) => [key, tree(depth - 1)]));
  const chain = (depth: number): Json => (depth === 0 ? 'leaf' : { a: chain(depth - 1) });

  it.each([
    ['metadata.name', 'unrecognized identifier metadata'],
    ['.metadata.name[0]', 'string is not array or slice'],
    ['.spec.ports[2]', 'array index out of bounds: index 2, length 2'],
    ['.spec.ports[?(@.port=="80")]', 'incompatible types for comparison: integer and string'],
    ['.spec.ports[?(@.port>1.5)]', 'incompatible types for comparison: integer and float'],
  ])('%s does not fit the object', (path, message) => {
    expect(() => found(path)).toThrow(message);
  });

  it.each(['...*'.repeat(800), '..a'.repeat(1_300), '[1][?(@..a..b==1)]', '[1][?(@..a)]'])(
    '%.20s stops at the step limit',
    (path) => {
      const steps = new JsonPathBudget(50_000);
      expect(parseJsonPath(path)([tree(7), Array(10_000).fill(chain(20))], steps)).toEqual([]);
      // The step that exceeds the limit can still select the items of one list.
      expect(steps.remaining).toBeGreaterThan(-11_000);
    },
  );
});

it.each([
  ['==', [2]],
  ['!=', [1, 3]],
  ['<', [1]],
  ['<=', [1, 2]],
  ['>', [3]],
  ['>=', [2, 3]],
])('the filter operator %s 2 selects %j', (operator, expected) => {
  const items = [1, 2, 3].map((count) => ({ count }));
  expect(parseJsonPath(`.items[?(@.count${operator}2)].count`)({ items })).toEqual(expected);
});
