// Tests the order, paths and limits of the errors that ajv reports for built-in types.
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { decodeBody } from '../../../apiserver/schema/decode.ts';
import { identityOf } from '../../../apiserver/schema/unique-items.ts';
import { types, validator } from './reading.ts';

function problems(object: JsonObject, schemaName: string): string[] {
  const name = schemaName.startsWith('io.') ? schemaName : `io.k8s.api.${schemaName}`;
  return validator.validate(object, name).map(({ field, message }) => `${field}: ${message}`);
}

describe('the schemas of built-in types', () => {
  it('report violations in field order, and list items by index', () => {
    const binding = { subjects: [{}, { name: 'b' }, {}], roleRef: {} };
    expect(problems(binding, 'rbac.v1.RoleBinding')).toEqual([
      'roleRef.name: Required value',
      'subjects[0].name: Required value',
      'subjects[2].name: Required value',
    ]);
  });

  it('treat null as absent and a bigint as an integer', () => {
    expect(problems({ revision: 2n ** 60n, metadata: null }, 'apps.v1.ControllerRevision')).toEqual(
      [],
    );
    expect(problems({ spec: { selector: null } }, 'apps.v1.ReplicaSet')).toEqual([
      'spec.selector: Required value',
    ]);
  });

  it('skip the unchanged spec in an update of the status', () => {
    const old = { spec: { selector: null } };
    const name = 'io.k8s.api.apps.v1.ReplicaSet';
    expect(validator.validateStatus({ ...old, status: {} }, name, old)).toEqual([]);
    expect(validator.validateStatus({ spec: { selector: null } }, name, old)).toHaveLength(1);
  });

  it('enforce the limits of validation markers', () => {
    const name = 'core.v1.EvictionResponder';
    const spec = (priority: number): JsonObject => ({ name: 'a.io/b', priority });
    expect(problems(spec(-1), name)).toEqual([
      'priority: Invalid value: -1: must be greater than or equal to 0',
    ]);
    expect(problems(spec(100_001), name)).toEqual([
      'priority: Invalid value: 100001: must be less than or equal to 100000',
    ]);
    expect(problems(spec(100_000), name)).toEqual([]);
  });

  it('list at most a thousand violations and say so', () => {
    const rules = Array.from({ length: 100_000 }, () => ({}));
    const found = problems({ rules }, 'rbac.v1.Role');
    expect(found).toHaveLength(1001);
    expect(found.at(-1)).toBe(
      '<nil>: Too many: must have at most 1000 violations; the others are not listed',
    );
  });
});

describe('data derived from a type', () => {
  it('stays cached while other types are added and removed', () => {
    let computed = 0;
    const compute = (): object => ({ computed: ++computed });
    types.derived(compute, 'io.k8s.api.core.v1.Pod');
    types.put('com.example.v1.Passing', { type: 'object' });
    types.delete('com.example.v1.Passing');
    types.derived(compute, 'io.k8s.api.core.v1.Pod');
    expect(computed).toBe(1);
  });
});

describe('identityOf', () => {
  it('is the same for equal values only', () => {
    expect(identityOf({ a: 1, b: [1n, null] })).toBe(identityOf({ b: [1, null], a: 1n }));
    expect(identityOf({ a: undefined })).toBe(identityOf({}));
    expect(identityOf('1')).not.toBe(identityOf(1));
    expect(identityOf(['a,b'])).not.toBe(identityOf(['a', 'b']));
    expect(identityOf({ 'a":1,"b': 1 })).not.toBe(identityOf({ a: 1, b: 1 }));
  });
});

describe('many duplicate keys', () => {
  it.each([
    [
      'application/json',
      `${'{"a":'.repeat(400)}{${'"x":1,'.repeat(20_000)}"y":1}${'}'.repeat(400)}`,
    ],
    [
      'application/json',
      `{${Array.from({ length: 500 }, (_, key) => `"k${key}":1,"k${key}":2`).join(',')}}`,
    ],
    ['application/yaml', 'a: 1\n'.repeat(20_000)],
  ])('are reported at most 100 times (%s)', (mediaType, text) => {
    const { duplicates } = decodeBody(Buffer.from(text), mediaType);
    expect(duplicates.length).toBeGreaterThan(0);
    expect(duplicates.length).toBeLessThanOrEqual(100);
  });

  it('are reported once under a 1 MB field name', () => {
    const repeated = Array.from({ length: 500 }, (_, key) => `"k${key}":1,"k${key}":2`).join();
    const text = `{"${'x'.repeat(1_000_000)}":{${repeated}}}`;
    expect(decodeBody(Buffer.from(text), 'application/json').duplicates).toHaveLength(1);
  });
});
