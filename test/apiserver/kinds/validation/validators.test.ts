// Tests the validator combinators that the built-in kinds use.
import type { Json, JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { notBoth, exactlyOneOf } from '../../../../apiserver/kinds/validation/union-validators.ts';
import {
  type FieldValidator,
  objectValidator,
  ifSet,
  immutable,
  stopAtFirstError,
  eachKey,
  eachItem,
  ifNonEmpty,
  mustBeNonEmpty,
  reportAs,
  evenIfUnset,
  unique,
} from '../../../../apiserver/kinds/validation/validators.ts';
import { ValidationContext } from '../../../../apiserver/kinds/validation/validation-context.ts';
import {
  atLeast,
  maxBytes,
  maxItems,
  notNegative,
  oneOf,
  portNumber,
} from '../../../../apiserver/kinds/validation/value-validators.ts';
import { lines, objectOf } from '../support.ts';

function validate(type: FieldValidator, value: Json): string[] {
  const ctx = new ValidationContext(undefined);
  type(value, ctx);
  return lines(ctx.errors);
}

describe('field validators', () => {
  const port = portNumber;
  const range = 'must be between 1 and 65535, inclusive';

  it('require a non-empty value before validating it', () => {
    expect(validate(objectValidator({ port: mustBeNonEmpty(port) }), {})).toEqual([
      'port: Required value',
    ]);
    expect(validate(objectValidator({ port: mustBeNonEmpty('say one') }), {})).toEqual([
      'port: Required value: say one',
    ]);
    expect(validate(objectValidator({ port: mustBeNonEmpty(port) }), { port: 70_000 })).toEqual([
      `port: Invalid value: 70000: ${range}`,
    ]);
  });

  it('skip empty values with ifNonEmpty, and only absent ones with ifSet', () => {
    expect(validate(objectValidator({ port: ifNonEmpty(port) }), { port: 0 })).toEqual([]);
    expect(validate(objectValidator({ port: ifSet(port) }), { port: 0 })).toEqual([
      `port: Invalid value: 0: ${range}`,
    ]);
    expect(validate(objectValidator({ port: ifSet(port) }), {})).toEqual([]);
  });

  it('treat an absent field as the Go zero value', () => {
    expect(validate(objectValidator({ port }), {})).toEqual([`port: Invalid value: 0: ${range}`]);
    expect(validate(objectValidator({ type: oneOf('A', 'B') }), {})).toEqual([
      'type: Unsupported value: "": supported values: "A", "B"',
    ]);
  });

  it('report all errors of a list, but only one with stopAtFirstError', () => {
    const [low, lower] = [atLeast(5, 'low'), atLeast(3, 'lower')];
    expect(validate(objectValidator({ a: [low, lower] }), { a: 1 })).toHaveLength(2);
    expect(validate(objectValidator({ a: stopAtFirstError(low, lower) }), { a: 1 })).toEqual([
      'a: Invalid value: 1: low',
    ]);
  });

  it('can report errors under another field name', () => {
    expect(
      validate(objectValidator({ a: reportAs('b', mustBeNonEmpty()), c: mustBeNonEmpty() }), {}),
    ).toEqual(['b: Required value', 'c: Required value']);
  });
});

describe('object validators', () => {
  const item = objectValidator({ name: mustBeNonEmpty(unique), count: notNegative });

  it('validate each list item and detect duplicate names', () => {
    const items: JsonObject[] = [{ name: 'a' }, { name: 'a', count: -1 }, {}];
    expect(validate(objectValidator({ items: [maxItems(2), eachItem(item)] }), { items })).toEqual([
      'items: Too many: 3: must have at most 2 items',
      'items[1].name: Duplicate value: "a"',
      'items[1].count: Invalid value: -1: must be greater than or equal to 0',
      'items[2].name: Required value',
    ]);
  });

  it('can validate the keys of a map', () => {
    expect(
      validate(objectValidator({ data: eachKey(oneOf('a')) }), { data: { a: '', b: '' } }),
    ).toEqual(['data[b]: Unsupported value: "b": supported values: "a"']);
  });

  it('skip an absent object but validate an absent struct', () => {
    expect(validate(objectValidator({ item }), {})).toEqual([]);
    expect(validate(objectValidator({ item: evenIfUnset(item) }), {})).toEqual([
      'item.name: Required value',
    ]);
  });

  it('run cross-field rules in declaration order', () => {
    const type = objectValidator({ a: mustBeNonEmpty() }, notBoth(['a', 'b'], 'one'), {
      b: mustBeNonEmpty(),
    });
    expect(validate(type, { a: '', b: '' })).toEqual([
      'a: Required value',
      'a: Forbidden: one',
      'b: Required value',
    ]);
  });

  it('validate the first field of a union and forbid the others', () => {
    const choice = objectValidator(
      exactlyOneOf({ x: item, y: item }, { none: 'choose', more: 'too many' }),
    );
    expect(validate(objectValidator({ at: choice }), { at: {} })).toEqual([
      'at: Required value: choose',
    ]);
    expect(validate(objectValidator({ at: choice }), { at: { x: {}, y: {} } })).toEqual([
      'at.x.name: Required value',
      'at.y: Forbidden: too many',
    ]);
  });
});

it('immutable fields are compared semantically', () => {
  const old = objectOf('Deployment', 'a', { spec: { selector: { a: '1' }, other: [] } });
  const checkImmutable = immutable('spec.selector', 'spec.other');
  expect(
    checkImmutable(objectOf('Deployment', 'a', { spec: { selector: { a: '1' } } }), old),
  ).toEqual([]);
  expect(lines(checkImmutable(objectOf('Deployment', 'a'), old))).toEqual([
    'spec.selector: Invalid value: null: field is immutable',
  ]);
});

it('maxBytes counts UTF-8 bytes', () => {
  expect(validate(maxBytes(4), 'éé')).toEqual([]);
  expect(validate(maxBytes(4), 'ééa')).toEqual([
    expect.stringContaining('Too long: may not be more than 4 bytes'),
  ]);
});
