import { assertPatchedType } from '../../../apiserver/patch/patched-type-check.ts';
import { podType, typeNamed } from './kubernetes-types.ts';
import { countYields, range, mapOf } from './sizes.ts';

const spec = { nodeSelector: mapOf(1000), tolerations: range(1000).map(() => ({})) };

it.each([
  ['new', {}, 2],
  ['shared', { spec }, 0],
])('assertPatchedType yields for each 1,000 values that it visits: %s', (_, target, count) => {
  expect(countYields(assertPatchedType({ spec }, target, podType, {}))).toBe(count);
});

it.each([
  [{ maximum: 1, minimum: 1.5, maxItems: 2n ** 60n }],
  [{ default: 1, items: [], additionalProperties: true }],
  [{ unknown: 1, title: undefined, required: null }],
])('assertPatchedType accepts the schema %p, but not a string as a number', (schema) => {
  const type = typeNamed(
    'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.JSONSchemaProps',
  );
  const steps = assertPatchedType({ ...schema, multipleOf: 'a' }, {}, type, {});
  expect(() => [...steps]).toThrow('unrecognized type: float64');
});
