import * as fc from 'fast-check';
import type { Json, JsonObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import type { Type } from '../../../../apiserver/apimachinery/compiled-type.ts';
import { compareValues } from '../../../../apiserver/patch/managed-fields/compare-values.ts';
import { union } from '../../../../apiserver/patch/managed-fields/field-set.ts';
import { toFieldsV1 } from '../../../../apiserver/patch/managed-fields/fields-v1.ts';
import { newFields } from '../../../../apiserver/patch/managed-fields/new-fields.ts';
import { customType, deploymentType, podType } from '../kubernetes-types.ts';
import { topologies } from './topologies.ts';

const text = fc.constantFrom('a', 'b', '<', 'é', '\u{1f600}', '\uffee');
const names = fc.constantFrom(
  'apiVersion',
  'metadata',
  'labels',
  'annotations',
  'finalizers',
  'ownerReferences',
  'uid',
  'spec',
  'status',
  'containers',
  'initContainers',
  'name',
  'ports',
  'containerPort',
  'protocol',
  'env',
  'resources',
  'limits',
  'tolerations',
  'template',
  'strategy',
  'selector',
  'nobodyDeclaredThis',
);
const { any } = fc.letrec<{ any: Json; object: JsonObject }>((tie) => ({
  any: fc.oneof(
    { maxDepth: 6 },
    text,
    fc.integer({ min: 0, max: 3 }),
    fc.constant(null),
    fc.array(tie('any'), { maxLength: 3 }),
    tie('object'),
  ),
  object: fc.dictionary(fc.oneof({ weight: 8, arbitrary: names }, text), tie('any'), {
    maxKeys: 6,
    noNullPrototype: true,
  }),
}));
const objects = fc.dictionary(names, any, { maxKeys: 6, noNullPrototype: true });

describe('the fields of a new object', () => {
  const kinds: [string, Type][] = [
    ['a Pod', podType],
    ['a Deployment', deploymentType],
    ['a kind without a schema', customType({ type: 'object' })],
  ];

  for (const [kind, type] of kinds)
    it(`equal the diff against an empty object, in wire order, for ${kind}`, async () => {
      await fc.assert(
        fc.property(objects, (object) => {
          const { added, modified } = compareValues(type, {}, object);
          const expected = toFieldsV1(union(modified, added));
          expect(JSON.stringify(newFields(type, object))).toBe(JSON.stringify(expected));
        }),
        { numRuns: 500 },
      );
    });
});

it('newFields equals a comparison for every combination of type, zero value and value', () => {
  const values = [null, 1, [], [1], {}, { a: 1 }];
  for (const name of ['number', 'list', 'set', 'map', 'atomic']) {
    const field = topologies.map.fields.get(name);
    const withZero = (zero) => ({
      map: { ...topologies.map, fields: new Map([[name, { ...field, zero }]]) },
    });
    for (const type of [field.type, ...[null, 0, {}].map(withZero)])
      for (const value of values) {
        const { added, modified } = compareValues(type, {}, { [name]: value });
        expect(newFields(type, { [name]: value })).toStrictEqual(union(added, modified));
      }
  }
});
