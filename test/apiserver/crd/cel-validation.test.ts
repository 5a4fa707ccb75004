// Tests x-kubernetes-validations: evaluation with kube-apiserver's error messages, and validation
// of the rules in a CRD.
import type { Incremental } from '../../../apiserver/apimachinery/incremental.ts';
import type { Json } from '../../../apiserver/apimachinery/kube-object.ts';
import type { SchemaNode } from '../../../apiserver/apimachinery/schema-node.ts';
import { validateSchemaRules } from '../../../apiserver/crd/cel-validation/validate-crd-rules.ts';
import { validateCelRules } from '../../../apiserver/crd/cel-validation/validate-object.ts';
import { startCluster } from '../../../cluster/index.ts';

interface Rule {
  readonly rule: string;
  readonly [field: string]: unknown;
}

const withRules = (node: SchemaNode, ...rules: readonly Rule[]): SchemaNode => ({
  ...node,
  'x-kubernetes-validations': rules,
});
const object = (properties: Readonly<Record<string, SchemaNode>>): SchemaNode => ({
  type: 'object',
  properties,
});
const integerSchema: SchemaNode = { type: 'integer' };

function runToCompletion<T>(steps: Incremental<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

function validate(
  schema: SchemaNode,
  value: Json,
  old?: Json,
): { errors: string[]; warnings: string[] } {
  const warnings: string[] = [];
  const found = runToCompletion(
    validateCelRules(value, { schema, old, warn: (text) => warnings.push(text) }),
  );
  return { errors: found.map(({ field, message }) => `${field}: ${message}`), warnings };
}

describe('a failed validation rule', () => {
  const spec = withRules(object({ min: integerSchema, max: integerSchema }), {
    rule: 'self.min <= self.max',
  });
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
    const schema = object({
      spec: withRules(object({ min: integerSchema, max: integerSchema }), rule),
    });
    expect(validate(schema, { spec: { min: 2, max: 1 } }).errors).toEqual([
      expect.stringContaining(message),
    ]);
  });

  it('includes its message in an evaluation error', () => {
    const rule = { rule: 'self[3] > 0', message: 'has four items' };
    const list = withRules({ type: 'array', items: integerSchema }, rule);
    expect(validate(object({ list }), { list: [1] }).errors).toEqual([
      'list: Invalid value: "array": index out of bounds: 3 evaluating rule: has four items',
    ]);
  });

  it('is reported with the list index or map key', () => {
    const schema = object({
      list: { type: 'array', items: spec },
      map: { type: 'object', additionalProperties: spec },
    });
    const wrong = { min: 2, max: 1 };
    expect(
      validate(schema, { list: [{ min: 1, max: 1 }, wrong], map: { a: wrong } }).errors,
    ).toEqual([expect.stringMatching(/^list\[1\]: /), expect.stringMatching(/^map\[a\]: /)]);
  });

  it('on kind is an error even if the value is unchanged', () => {
    const schema = object({ kind: withRules({ type: 'string' }, { rule: `self == 'Other'` }) });
    const { errors } = validate(schema, { kind: 'Thing' }, { kind: 'Thing' });
    expect(errors).toEqual([`kind: Invalid value: "Thing": failed rule: self == 'Other'`]);
  });

  it('stops validation when its messageExpression exceeds the cost limit', () => {
    const messageExpression = 'lists.range(900000).map(x, string(x)).join()';
    const rules = [{ rule: 'self > 5', messageExpression }, { rule: 'self > 6' }];
    const { errors } = validate(object({ a: withRules(integerSchema, ...rules) }), { a: 1 });
    expect(errors).toEqual([
      `a: Invalid value: "integer": no further validation rules will be run due to call cost exceeds limit for messageExpression: "${messageExpression}"`,
    ]);
  });

  it('is ratcheted to a warning when the value is unchanged', () => {
    const schema = object({ spec, other: integerSchema });
    const old = { spec: { min: 2, max: 1 }, other: 1 };
    expect(validate(schema, { ...old, other: 2 }, old)).toEqual({
      errors: [],
      warnings: ['spec: Invalid value: failed rule: self.min <= self.max'],
    });
    expect(validate(schema, { spec: { min: 3, max: 1 } }, old).errors).toHaveLength(1);
  });

  it('is ratcheted when a map-type list is only reordered', () => {
    const list: SchemaNode = {
      type: 'array',
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['name'],
      items: object({ name: { type: 'string' } }),
    };
    const schema = object({ list: withRules(list, { rule: 'size(self) < 2' }) });
    const [a, b] = [{ name: 'a' }, { name: 'b' }];
    expect(validate(schema, { list: [b, a] }, { list: [a, b] }).errors).toEqual([]);
    expect(validate(schema, { list: [b, a, { name: 'c' }] }, { list: [a, b] }).errors).toHaveLength(
      1,
    );
  });
});

describe('oldSelf', () => {
  const frozen = withRules({ type: 'string' }, { rule: 'self == oldSelf', message: 'frozen' });
  it('rules run only when there is an old value', () => {
    const schema = object({ a: frozen });
    expect(validate(schema, { a: 'x' }).errors).toEqual([]);
    expect(validate(schema, { a: 'x' }, {}).errors).toEqual([]);
    expect(validate(schema, { a: 'x' }, { a: 'y' }).errors).toEqual([
      'a: Invalid value: "x": frozen',
    ]);
  });

  it('is optional with optionalOldSelf', () => {
    const rule = {
      rule: `oldSelf.hasValue() || self == 'first'`,
      optionalOldSelf: true,
      message: 'begins as first',
    };
    const schema = object({ a: withRules({ type: 'string' }, rule) });
    expect(validate(schema, { a: 'x' }).errors).toEqual(['a: Invalid value: "x": begins as first']);
    expect(validate(schema, { a: 'x' }, { a: 'y' }).errors).toEqual([]);
  });

  it('is not optional in messageExpression, which falls back to message', () => {
    const rule = {
      rule: 'oldSelf.orValue(self) == self',
      optionalOldSelf: true,
      messageExpression: `'was ' + oldSelf.value()`,
      message: 'stays',
    };
    const schema = object({ a: withRules({ type: 'string' }, rule) });
    expect(validate(schema, { a: 'x' }, { a: 'y' }).errors).toEqual([
      'a: Invalid value: "x": stays',
    ]);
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
      validate(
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
  const quadratic = withRules(
    { type: 'array', items: integerSchema },
    { rule: 'self.all(a, self.all(b, a == b))' },
  );
  const schema = object({ list: quadratic });
  const list = new Array<number>(2000).fill(1);
  expect(validate(schema, { list }).errors).toEqual([
    expect.stringContaining('call cost exceeds limit'),
  ]);
});

describe('rejects a CRD', () => {
  const problems = (schema: SchemaNode): string[] =>
    runToCompletion(validateSchemaRules(schema, 'schema')).map(
      ({ field, message }) => `${field}: ${message}`,
    );
  it.each<[string, SchemaNode, RegExp]>([
    [
      'whose rule does not compile',
      withRules(object({}), { rule: 'self.x' }),
      /rule: Invalid value: .*undefined field 'x'/,
    ],
    [
      'whose rule is not boolean',
      withRules(object({ a: integerSchema }), { rule: 'self.a' }),
      /\{"Rule":"self\.a","Message":"",.*"OptionalOldSelf":null\}: cel expression must evaluate to a bool/,
    ],
    [
      'whose rule exceeds the estimated cost budget',
      object({
        a: withRules(
          { type: 'array', items: { type: 'string' } },
          { rule: 'self.all(x, self.all(y, x == y))' },
        ),
      }),
      /estimated rule cost exceeds budget by factor of more than 100x/,
    ],
    [
      'whose rule uses oldSelf on uncorrelatable items',
      object({
        a: {
          type: 'array',
          maxItems: 2,
          items: withRules(integerSchema, { rule: 'self == oldSelf' }),
        },
      }),
      /oldSelf cannot be used on the uncorrelatable portion of the schema within schema\.properties\[a\]/,
    ],
    [
      'that sets optionalOldSelf without using oldSelf',
      withRules(object({ a: integerSchema }), { rule: 'true', optionalOldSelf: false }),
      /optionalOldSelf: Invalid value: false: may not be set if oldSelf is not used in rule/,
    ],
    [
      'with an invalid fieldPath, without compiling the rule',
      withRules(object({ a: integerSchema }), { rule: 'nothing', fieldPath: '.b' }),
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
    ['whose rule is a field', withRules(object({ flag }), { rule: 'self.flag' })],
    [
      'whose message is a field',
      withRules(object({ flag, text }), { rule: 'self.flag', messageExpression: 'self.text' }),
    ],
    [
      'whose rule matches map keys, which have no maxLength',
      withRules(texts, { rule: `self.all(name, name.matches('^[a-z]{1,63}$'))` }),
    ],
    [
      'whose rule splits map keys',
      withRules(texts, { rule: `self.all(name, name.split('/')[0].size() < 253)` }),
    ],
    [
      'whose rule compares objects, whose estimated size is 0',
      withRules(object({ endless: { type: 'string' } }), { rule: 'self == oldSelf' }),
    ],
    [
      'whose rule looks for pairs of equal objects',
      object({
        list: withRules(
          { type: 'array', maxItems: 16, items: object({ endless: { type: 'string' } }) },
          { rule: 'self.filter(i, self.filter(j, j == i).size() > 1).size() == 0' },
        ),
      }),
    ],
  ])('%s', (_what, schema) => {
    expect(runToCompletion(validateSchemaRules(schema, 'schema'))).toEqual([]);
  });
});

it('does not compare the old object again for each failed rule', () => {
  const small = withRules(integerSchema, { rule: 'self < 5' });
  const schema = object({
    kept: integerSchema,
    gone: integerSchema,
    items: { type: 'array', items: small },
  });
  let timesRead = 0;
  const old = {
    get kept() {
      timesRead++;
      return 1;
    },
    gone: 1,
  };
  const items = Array<number>(100).fill(9);
  expect(validate(schema, { kept: 1, items }, old).errors).toHaveLength(100);
  expect(timesRead).toBeLessThan(10);
});

// CEL rules are skipped when schema validation has already failed, and the response reports that.
describe('skipped rules', () => {
  const schema = {
    type: 'object',
    properties: { colour: { type: 'string', enum: ['red', 'blue'] } },
    'x-kubernetes-validations': [{ rule: `self.colour == 'red'`, message: 'is red' }],
  };

  it('skips CEL rules when a value violates an enum', async () => {
    const crd = {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: 'paints.example.com' },
      spec: {
        group: 'example.com',
        scope: 'Cluster',
        names: { kind: 'Paint', plural: 'paints' },
        versions: [
          { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: schema } },
        ],
      },
    };
    const cluster = await startCluster({ crds: [crd] });
    const paint = (colour: string) =>
      cluster
        .client()
        .create({ apiVersion: 'example.com/v1', kind: 'Paint', metadata: { name: 'a' }, colour });
    await expect(paint('blue')).rejects.toThrow('is red');
    await expect(paint('green')).rejects.toMatchObject({
      details: {
        causes: [
          { reason: 'FieldValueNotSupported', field: 'colour' },
          { message: expect.stringContaining('some validation rules were not checked') },
        ],
      },
    });
    await cluster.stop();
  });
});
