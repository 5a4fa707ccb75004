// Tests validation of values against a CRD schema, with the rules and messages of kube-openapi.
import type { Json } from '../../../../../apiserver/apimachinery/kube-object.ts';
import type { SchemaNode } from '../../../../../apiserver/apimachinery/schema-node.ts';
import { enumOf } from '../../../../../apiserver/schema/structural/value-validation/enums.ts';
import { formatCheck } from '../../../../../apiserver/schema/structural/value-validation/formats.ts';
import { checkValue } from '../../../../../apiserver/schema/structural/value-validation/validate.ts';
import { defaultErrors } from '../../../../../apiserver/schema/structural/structural-defaults.ts';
import { validateCustomResource } from '../../../../../apiserver/schema/structural/validate-custom-resource.ts';

const problems = (value: Json, node: SchemaNode): string[] =>
  checkValue({ a: value }, { type: 'object', properties: { a: node } }).map(
    ({ field, message }) => `${field}: ${message}`,
  );
const isValid = (value: Json, node: SchemaNode): boolean => problems(value, node).length === 0;

describe('a value', () => {
  it.each<[Json, SchemaNode, string[]]>([
    [
      null,
      { type: 'string' },
      ['a: Invalid value: "null": a in body must be of type string: "null"'],
    ],
    [
      1.5,
      { type: 'integer' },
      [
        'a: Invalid value: "number": a in body must be of type integer: "number"',
        '<nil>: Invalid value: "": Checked value must be of type integer (default format) in a',
      ],
    ],
    [
      2.5,
      { type: 'integer', multipleOf: 2 },
      [
        'a: Invalid value: "number": a in body must be of type integer: "number"',
        '<nil>: Invalid value: "": Checked value must be of type integer (default format) in a',
        'a: Invalid value: 2.5: a in body should be a multiple of 2',
      ],
    ],
    [
      6,
      { type: 'integer', maximum: 6, exclusiveMaximum: true },
      ['a: Invalid value: 6: a in body should be less than 6'],
    ],
    [
      5,
      { type: 'integer', multipleOf: 2 },
      ['a: Invalid value: 5: a in body should be a multiple of 2'],
    ],
    [
      4,
      { type: 'integer', multipleOf: 0 },
      ['a: Invalid value: 0: factor MultipleOf declared for a must be positive: 0'],
    ],
    [
      2 ** 31,
      { type: 'integer', format: 'int32' },
      ['<nil>: Invalid value: "": Checked value must be of type integer with format int32 in a'],
    ],
    [
      '',
      { type: 'string', minLength: 1 },
      ['a: Invalid value: "": a in body should be at least 1 chars long'],
    ],
    ['ab', { type: 'string', maxLength: 1 }, ['a: Too long: may not be more than 1 byte']],
    [
      [1, 2],
      { type: 'array', maxItems: 1, items: { type: 'integer' } },
      ['a: Too many: 2: must have at most 1 item'],
    ],
    [
      {},
      { type: 'object', minProperties: 1 },
      ['a: Invalid value: 0: a in body should have at least 1 properties'],
    ],
    [
      { x: 'y' },
      { type: 'object', additionalProperties: { type: 'integer' } },
      ['a.x: Invalid value: "string": a.x in body must be of type integer: "string"'],
    ],
    [
      {},
      { type: 'object', oneOf: [{ required: ['x'] }, { required: ['y'] }] },
      [
        '<nil>: Invalid value: "": "a" must validate one and only one schema (oneOf). Found none valid',
        'a.x: Required value',
      ],
    ],
    [
      // If both branches fail, the errors come from the one that matches more of the value.
      { kind: 'IP', at: '1.2.3.4:80' },
      {
        type: 'object',
        oneOf: [
          { properties: { kind: { not: { enum: ['IP'] } } } },
          { properties: { kind: { enum: ['IP'] }, at: { format: 'ipv4' } } },
        ],
      },
      [
        '<nil>: Invalid value: "": "a" must validate one and only one schema (oneOf). Found none valid',
        'a.at: Invalid value: "1.2.3.4:80": a.at in body must be of type ipv4: "1.2.3.4:80"',
      ],
    ],
    [
      { x: 1, y: 1 },
      { type: 'object', oneOf: [{ required: ['x'] }, { required: ['y'] }] },
      [
        '<nil>: Invalid value: "": "a" must validate one and only one schema (oneOf). Found 2 valid alternatives',
      ],
    ],
    [
      {},
      { type: 'object', anyOf: [{ required: ['x'] }] },
      [
        '<nil>: Invalid value: "": "a" must validate at least one schema (anyOf)',
        'a.x: Required value',
      ],
    ],
    [
      {},
      { type: 'object', not: {} },
      ['<nil>: Invalid value: "": "a" must not validate the schema (not)'],
    ],
  ])('%j fails against %j', (value, node, expected) => {
    expect(problems(value, node)).toEqual(expected);
  });

  it('passes if it conforms to the schema', () => {
    expect(isValid(null, { type: 'string', nullable: true })).toBe(true);
    expect(isValid(2n ** 60n, { type: 'integer', maximum: 2 ** 62 })).toBe(true);
    expect(isValid(3, { type: 'number' })).toBe(true);
    expect(isValid('😀😀', { type: 'string', maxLength: 2, pattern: '^..$' })).toBe(true);
    expect(isValid('x', { 'x-kubernetes-int-or-string': true })).toBe(true);
    expect(isValid({ b: [1] }, { enum: [{ b: [1] }] })).toBe(true);
  });
});

describe('validation ratcheting', () => {
  const id: SchemaNode = { type: 'integer' };
  const one: SchemaNode = { type: 'object', properties: { id, text: { type: 'string' } } };
  const items = [
    { id: 1, text: 'a' },
    { id: 2, text: 'b' },
  ];
  const found = (value: Json, old: Json, list: SchemaNode): string[] => {
    const a: SchemaNode = { type: 'array', items: one, ...list };
    const schema: SchemaNode = { type: 'object', properties: { a } };
    return validateCustomResource({ a: value }, schema, '', { old: { a: old } }).map(
      ({ field }) => field,
    );
  };
  const keyed = { 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['id'] } as const;

  it('accepts an unchanged list, and a reordered list of type map', () => {
    const reordered = items.toReversed();
    expect(found(items, items, { maxItems: 1 })).toEqual([]);
    expect(found(reordered, items, { maxItems: 1 })).toEqual(['a']);
    expect(found(reordered, items, { ...keyed, maxItems: 1 })).toEqual([]);
    const [first] = items;
    expect(found([{ id: 3 }, first!], items, { ...keyed, maxItems: 1 })).toEqual(['a']);
  });

  it('accepts duplicate items if the old list had duplicates', () => {
    const [first] = items;
    expect(found([first!, first!], items, keyed)).toEqual(['a[1]']);
    expect(found([first!, first!, first!], [first!, first!], keyed)).toEqual([]);
  });

  it('does not compare the old value again for each ancestor of a change', () => {
    const depth = 20;
    let timesRead = 0;
    const old = {
      get kept() {
        timesRead++;
        return 1;
      },
      changed: 1,
    };
    const small: SchemaNode = { type: 'integer', maximum: 5 };
    let value: Json = { kept: 1, changed: 9 };
    let before: Json = old;
    let node: SchemaNode = { type: 'object', properties: { kept: small, changed: small } };
    for (let at = 0; at < depth; at++) {
      [value, before] = [{ a: value }, { a: before }];
      node = { type: 'object', properties: { a: node } };
    }
    expect(checkValue(value, node, '', { old: before })).toHaveLength(1);
    expect(timesRead).toBeLessThan(depth + 5);
  });

  it('does not apply to apiVersion', () => {
    const schema: SchemaNode = { type: 'object', properties: { apiVersion: { enum: ['a/v1'] } } };
    const object = { apiVersion: 'a/v2', metadata: {} };
    const old = { ...object, metadata: { resourceVersion: '7' } };
    expect(validateCustomResource(object, schema, '', { old })).toHaveLength(1);
  });
});

describe('a schema with thousands of branches', () => {
  const numbers = Array.from({ length: 5_000 }, (_, index) => index);
  const members = Object.fromEntries(numbers.map((number) => [`m${number}`, number]));

  it.each<[string, Json, SchemaNode]>([
    ['the fields of an object', members, { minProperties: 1 }],
    ['the items of a list', numbers, { items: { minimum: 0 } }],
    ['the characters of a string', 'x'.repeat(100_000), { format: 'byte' }],
  ])('has a cost limit for visiting %s', (_, value, branch) => {
    const some: SchemaNode = { allOf: Array.from({ length: 5 }, () => branch) };
    const many: SchemaNode = { allOf: Array.from({ length: 10_000 }, () => branch) };
    expect(checkValue(value, some)).toEqual([]);
    expect(checkValue(value, many)).toEqual([
      expect.objectContaining({ message: expect.stringContaining('out of cost budget') }),
    ]);
  });

  it('leaves enough budget for a list of 20,000 IPv4 or IPv6 addresses', () => {
    const addresses = numbers.flatMap((n) => [`10.1.${n >> 8}.${n & 255}`, `fd00::${n}`]);
    const items: SchemaNode = { type: 'string', anyOf: [{ format: 'ipv4' }, { format: 'ipv6' }] };
    expect(checkValue([...addresses, ...addresses], { type: 'array', items })).toEqual([]);
  });

  it('shares one cost budget among all of its defaults', () => {
    const allOf = Array.from({ length: 100 }, (): SchemaNode => ({ format: 'uri' }));
    const node: SchemaNode = { type: 'string', default: 'a:'.padEnd(1_000, 'a'), allOf };
    const properties = Object.fromEntries(numbers.map((number) => [`p${number}`, node]));
    const errors = defaultErrors({ type: 'object', properties }, '');
    expect(defaultErrors({ type: 'object', properties: { a: node } }, '')).toEqual([]);
    expect(errors.map(({ message }) => message)).toEqual([
      expect.stringContaining('out of cost budget'),
    ]);
  });

  it('compares an object with an enum without reading all of its fields', () => {
    let timesRead = 0;
    const spied = new Proxy(members, {
      get: (target, name) => {
        timesRead++;
        return Reflect.get(target, name) as unknown; // Safe because Reflect.get returns `any`.
      },
    });
    expect(enumOf({ enum: [{ m0: 0 }] })?.has(spied)).toBe(false);
    expect(timesRead).toBeLessThan(10);
  });
});

describe('an embedded resource', () => {
  const node: SchemaNode = { type: 'object', 'x-kubernetes-embedded-resource': true };
  const found = (value: Json): string[] =>
    validateCustomResource({ t: value }, { type: 'object', properties: { t: node } }).map(
      ({ field, message }) => `${field}: ${message}`,
    );

  it('requires apiVersion, kind and valid metadata', () => {
    expect(found({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' } })).toEqual([]);
    expect(found({ kind: '' })).toEqual([
      't.apiVersion: Required value',
      't.kind: Invalid value: "": must not be empty',
    ]);
    expect(found({ apiVersion: 'a/b/c', kind: 'x_y', metadata: { labels: { '-': '' } } })).toEqual([
      't.apiVersion: Invalid value: "a/b/c": unexpected GroupVersion string: a/b/c',
      expect.stringContaining('t.kind: Invalid value: "x_y": may have mixed case'),
      expect.stringContaining('t.metadata.labels: Invalid value: "-"'),
    ]);
  });
});

describe('a format', () => {
  it.each([
    ['ipv4', '10.0.0.1', '10.0.0.256'],
    ['ipv6', '::1', '10.0.0.1'],
    ['cidr', '10.0.0.0/8', '10.0.0.0'],
    ['email', 'a@b.c', 'a b@c'],
    ['email', '"a b"@c.d', 'a..b@c.d'],
    ['email', ' a@b.c', 'a@b.'],
    ['mac', '001122334455', '0011223344'],
    ['hostname', 'a.example.com', 'a..b'],
    ['uri', 'https://a/b', 'nothing here'],
    ['mac', '00:11:22:33:44:55', '00:11:22'],
    ['uuid4', 'f47ac10b-58cc-4372-a567-0e02b2c3d479', 'f47ac10b-58cc-1372-a567-0e02b2c3d479'],
    ['duration', '1h30m', 'soon'],
    ['date', '2024-02-29', '2023-02-30'],
    ['byte', 'aGk=', 'aGk'],
    ['isbn10', '0-306-40615-2', '0-306-40615-3'],
    ['isbn13', '978-0-306-40615-7', '978-0-306-40615-8'],
    ['creditcard', '4111 1111 1111 1111', '4111 1111 1111 1112'],
    ['hexcolor', '#fff', '#ff'],
    ['rgbcolor', 'rgb(1,2,255)', 'rgb(1,2,256)'],
    ['ssn', '111-11-1111', '111111111'],
    ['bsonobjectid', '507f1f77bcf86cd799439011', 'x'],
    ['k8s-short-name', 'a-b', 'a.b'],
  ])('%s accepts %s and rejects %s', (name, good, bad) => {
    expect([formatCheck(name)?.(good), formatCheck(name)?.(bad)]).toEqual([true, false]);
  });

  it('is not checked if it is unknown', () => {
    expect(formatCheck('toString')).toBeUndefined();
  });
});

it('the format int32 includes both ends of its range', () => {
  const values = [-(2 ** 31) - 1, -(2 ** 31), 2 ** 31 - 1, 2 ** 31];
  const results = values.map((value) => isValid(value, { type: 'integer', format: 'int32' }));
  expect(results).toEqual([false, true, true, false]);
});
