// Tests x-kubernetes-validations: evaluation with kube-apiserver's error messages, and validation
// of the rules in a CRD.
import { describe, expect, it } from '@jest/globals';
import { ruleErrors } from '../../../apiserver/crd/cel-validation/validate-object.js';
import { definitionRuleErrors } from '../../../apiserver/crd/cel-validation/validate-crd-rules.js';
import type { Json } from '../../../apiserver/apimachinery/kube-object.js';
import type { SchemaNode } from '../../../apiserver/apimachinery/schema-node.js';
import type { Steps } from '../../../apiserver/apimachinery/incremental.js';

interface Rule {
  readonly rule: string;
  readonly [field: string]: unknown;
}

const ruled = (node: SchemaNode, ...rules: readonly Rule[]): SchemaNode => ({
  ...node,
  'x-kubernetes-validations': rules,
});
const object = (properties: Readonly<Record<string, SchemaNode>>): SchemaNode => ({
  type: 'object',
  properties,
});
const whole: SchemaNode = { type: 'integer' };

function atOnce<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

function told(
  schema: SchemaNode,
  value: Json,
  old?: Json,
): { errors: string[]; warnings: string[] } {
  const warnings: string[] = [];
  const found = atOnce(ruleErrors(value, { schema, old, warn: (text) => warnings.push(text) }));
  return { errors: found.map(({ field, message }) => `${field}: ${message}`), warnings };
}

describe('a failed validation rule', () => {
  const spec = ruled(object({ min: whole, max: whole }), { rule: 'self.min <= self.max' });
  it.each<[string, Rule, string]>([
    [
      'reports the rule by default',
      { rule: 'self.min <= self.max' },
      'spec: Invalid value: failed rule: self.min <= self.max',
    ],
    [
      'reports its message',
      { rule: 'self.min <= self.max', message: 'no' },
      'spec: Invalid value: no',
    ],
    [
      'reports the result of its messageExpression',
      { rule: 'self.min <= self.max', messageExpression: `'min ' + string(self.min)` },
      'spec: Invalid value: min 2',
    ],
    [
      'uses its fieldPath and reason',
      { rule: 'self.min <= self.max', fieldPath: '.min', reason: 'FieldValueForbidden' },
      'spec.min: Forbidden: failed rule: self.min <= self.max',
    ],
    [
      'reports a compile error for an undefined field',
      { rule: 'self.other > 1' },
      'spec: Invalid value: "object": rule compile error',
    ],
  ])('%s', (_what, rule, message) => {
    const schema = object({ spec: ruled(object({ min: whole, max: whole }), rule) });
    expect(told(schema, { spec: { min: 2, max: 1 } }).errors).toEqual([
      expect.stringContaining(message),
    ]);
  });

  it('includes its message in an evaluation error', () => {
    const rule = { rule: 'self[3] > 0', message: 'has four items' };
    const list = ruled({ type: 'array', items: whole }, rule);
    expect(told(object({ list }), { list: [1] }).errors).toEqual([
      'list: Invalid value: "array": index out of bounds: 3 evaluating rule: has four items',
    ]);
  });

  it('is reported with the list index or map key', () => {
    const schema = object({
      list: { type: 'array', items: spec },
      map: { type: 'object', additionalProperties: spec },
    });
    const wrong = { min: 2, max: 1 };
    expect(told(schema, { list: [{ min: 1, max: 1 }, wrong], map: { a: wrong } }).errors).toEqual([
      expect.stringMatching(/^list\[1\]: /),
      expect.stringMatching(/^map\[a\]: /),
    ]);
  });

  it('on kind is an error even if the value is unchanged', () => {
    const schema = object({ kind: ruled({ type: 'string' }, { rule: `self == 'Other'` }) });
    const { errors } = told(schema, { kind: 'Thing' }, { kind: 'Thing' });
    expect(errors).toEqual([`kind: Invalid value: "Thing": failed rule: self == 'Other'`]);
  });

  it('stops validation when its messageExpression exceeds the cost limit', () => {
    const messageExpression = 'lists.range(900000).map(x, string(x)).join()';
    const rules = [{ rule: 'self > 5', messageExpression }, { rule: 'self > 6' }];
    const { errors } = told(object({ a: ruled(whole, ...rules) }), { a: 1 });
    expect(errors).toEqual([
      `a: Invalid value: "integer": no further validation rules will be run due to call cost exceeds limit for messageExpression: "${messageExpression}"`,
    ]);
  });

  it('is ratcheted to a warning when the value is unchanged', () => {
    const schema = object({ spec, other: whole });
    const old = { spec: { min: 2, max: 1 }, other: 1 };
    expect(told(schema, { ...old, other: 2 }, old)).toEqual({
      errors: [],
      warnings: ['spec: Invalid value: failed rule: self.min <= self.max'],
    });
    expect(told(schema, { spec: { min: 3, max: 1 } }, old).errors).toHaveLength(1);
  });

  it('is ratcheted when a map-type list is only reordered', () => {
    const list: SchemaNode = {
      type: 'array',
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['name'],
      items: object({ name: { type: 'string' } }),
    };
    const schema = object({ list: ruled(list, { rule: 'size(self) < 2' }) });
    const [a, b] = [{ name: 'a' }, { name: 'b' }];
    expect(told(schema, { list: [b, a] }, { list: [a, b] }).errors).toEqual([]);
    expect(told(schema, { list: [b, a, { name: 'c' }] }, { list: [a, b] }).errors).toHaveLength(1);
  });
});

describe('oldSelf', () => {
  const frozen = ruled({ type: 'string' }, { rule: 'self == oldSelf', message: 'frozen' });
  it('rules run only when there is an old value', () => {
    const schema = object({ a: frozen });
    expect(told(schema, { a: 'x' }).errors).toEqual([]);
    expect(told(schema, { a: 'x' }, {}).errors).toEqual([]);
    expect(told(schema, { a: 'x' }, { a: 'y' }).errors).toEqual(['a: Invalid value: "x": frozen']);
  });

  it('is optional with optionalOldSelf', () => {
    const rule = {
      rule: `oldSelf.hasValue() || self == 'first'`,
      optionalOldSelf: true,
      message: 'begins as first',
    };
    const schema = object({ a: ruled({ type: 'string' }, rule) });
    expect(told(schema, { a: 'x' }).errors).toEqual(['a: Invalid value: "x": begins as first']);
    expect(told(schema, { a: 'x' }, { a: 'y' }).errors).toEqual([]);
  });

  it('is not optional in messageExpression, which falls back to message', () => {
    const rule = {
      rule: 'oldSelf.orValue(self) == self',
      optionalOldSelf: true,
      messageExpression: `'was ' + oldSelf.value()`,
      message: 'stays',
    };
    const schema = object({ a: ruled({ type: 'string' }, rule) });
    expect(told(schema, { a: 'x' }, { a: 'y' }).errors).toEqual(['a: Invalid value: "x": stays']);
  });

  it('is correlated by key in a map-type list', () => {
    const items = object({ name: { type: 'string' }, a: frozen });
    const schema = object({
      list: {
        type: 'array',
        items,
        'x-kubernetes-list-type': 'map',
        'x-kubernetes-list-map-keys': ['name'],
      },
    });
    const old = {
      list: [
        { name: 'one', a: '1' },
        { name: 'two', a: '2' },
      ],
    };
    expect(
      told(
        schema,
        {
          list: [
            { name: 'two', a: '2' },
            { name: 'one', a: '3' },
          ],
        },
        old,
      ).errors,
    ).toEqual(['list[1].a: Invalid value: "3": frozen']);
  });
});

it('stops validation when the cost limit is exceeded', () => {
  const quadratic = ruled(
    { type: 'array', items: whole },
    { rule: 'self.all(a, self.all(b, a == b))' },
  );
  const schema = object({ list: quadratic });
  const list = new Array<number>(2000).fill(1);
  expect(told(schema, { list }).errors).toEqual([
    expect.stringContaining('call cost exceeds limit'),
  ]);
});

describe('rejects a CRD', () => {
  const problems = (schema: SchemaNode): string[] =>
    atOnce(definitionRuleErrors(schema, 'schema')).map(
      ({ field, message }) => `${field}: ${message}`,
    );
  it.each<[string, SchemaNode, RegExp]>([
    [
      'whose rule does not compile',
      ruled(object({}), { rule: 'self.x' }),
      /rule: Invalid value: .*undefined field 'x'/,
    ],
    [
      'whose rule is not boolean',
      ruled(object({ a: whole }), { rule: 'self.a' }),
      /\{"Rule":"self\.a","Message":"",.*"OptionalOldSelf":null\}: cel expression must evaluate to a bool/,
    ],
    [
      'whose rule exceeds the estimated cost budget',
      object({
        a: ruled(
          { type: 'array', items: { type: 'string' } },
          { rule: 'self.all(x, self.all(y, x == y))' },
        ),
      }),
      /estimated rule cost exceeds budget by factor of more than 100x/,
    ],
    [
      'whose rule uses oldSelf on uncorrelatable items',
      object({
        a: { type: 'array', maxItems: 2, items: ruled(whole, { rule: 'self == oldSelf' }) },
      }),
      /oldSelf cannot be used on the uncorrelatable portion of the schema within schema\.properties\[a\]/,
    ],
    [
      'that sets optionalOldSelf without using oldSelf',
      ruled(object({ a: whole }), { rule: 'true', optionalOldSelf: false }),
      /optionalOldSelf: Invalid value: false: may not be set if oldSelf is not used in rule/,
    ],
    [
      'with an invalid fieldPath, without compiling the rule',
      ruled(object({ a: whole }), { rule: 'nothing', fieldPath: '.b' }),
      /^[^\n]+fieldPath: Invalid value: ".b": must be a valid path$/,
    ],
  ])('%s', (_what, schema, expected) => {
    expect(problems(schema).join('\n')).toMatch(expected);
  });
});

describe('accepts a CRD', () => {
  const text: SchemaNode = { type: 'string', maxLength: 9 };
  const flag: SchemaNode = { type: 'boolean' };
  const texts: SchemaNode = { type: 'object', additionalProperties: text, maxProperties: 16 };
  it.each<[string, SchemaNode]>([
    ['whose rule is a field', ruled(object({ flag }), { rule: 'self.flag' })],
    [
      'whose message is a field',
      ruled(object({ flag, text }), { rule: 'self.flag', messageExpression: 'self.text' }),
    ],
    [
      'whose rule matches map keys, which have no maxLength',
      ruled(texts, { rule: `self.all(name, name.matches('^[a-z]{1,63}$'))` }),
    ],
    [
      'whose rule splits map keys',
      ruled(texts, { rule: `self.all(name, name.split('/')[0].size() < 253)` }),
    ],
    [
      'whose rule compares objects, whose estimated size is 0',
      ruled(object({ endless: { type: 'string' } }), { rule: 'self == oldSelf' }),
    ],
    [
      'whose rule looks for pairs of equal objects',
      object({
        list: ruled(
          { type: 'array', maxItems: 16, items: object({ endless: { type: 'string' } }) },
          { rule: 'self.filter(i, self.filter(j, j == i).size() > 1).size() == 0' },
        ),
      }),
    ],
  ])('%s', (_what, schema) => {
    expect(atOnce(definitionRuleErrors(schema, 'schema'))).toEqual([]);
  });
});

it('does not compare the old object again for each failed rule', () => {
  const small = ruled(whole, { rule: 'self < 5' });
  const schema = object({ kept: whole, gone: whole, items: { type: 'array', items: small } });
  let timesRead = 0;
  const old = {
    get kept() {
      timesRead++;
      return 1;
    },
    gone: 1,
  };
  const items = Array<number>(100).fill(9);
  expect(told(schema, { kept: 1, items }, old).errors).toHaveLength(100);
  expect(timesRead).toBeLessThan(10);
});
