import { NameGenerator, restoreStatusZeros } from '../../../apiserver/rest/new-object.ts';
import { loadBuiltInTypes } from '../../../apiserver/schema/type-registry.ts';

it('NameGenerator recognizes only a name that it has generated', () => {
  const [used, unused] = [new NameGenerator(() => 0), new NameGenerator(() => 0)];
  const metadata = { generateName: 'a', name: used.generate('a') };
  expect([
    used.hasGenerated(metadata),
    unused.hasGenerated(metadata),
    used.hasGenerated({ ...metadata, name: 'b' }),
  ]).toEqual([true, false, false]);
});

it.each([
  [false, { replicas: 0 }],
  [true, {}],
])('restoreStatusZeros with isCustom %s leaves the status %j', (isCustom, status) => {
  const object = { status: {} };
  restoreStatusZeros(
    {
      deps: { types: loadBuiltInTypes() },
      resource: { isCustom, schema: 'io.k8s.api.apps.v1.ReplicaSet' },
    },
    object,
  );
  expect(object).toEqual({ status });
});
