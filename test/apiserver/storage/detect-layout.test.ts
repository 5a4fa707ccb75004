import { detectLayout, detectRoot } from '../../../apiserver/storage/detect-layout.ts';
import { openWidgets } from './widget-storage.ts';

const storeWith = async (keys) =>
  (await openWidgets({ initial: Object.fromEntries(keys.map((key) => [key, ''])) })).store;

it.each([
  ['apiservices/v1.', 'apiregistration.k8s.io/apiservices/v1.'],
  ['services/default/kubernetes', 'services/specs/default/kubernetes'],
  ['nodes/a', 'minions/a'],
])(
  'detectLayout tells %s from %s, and keeps the preference for both or neither',
  async (ours, theirs) => {
    for (const [paths, layout] of [
      [[ours], 'frontdesk'],
      [[theirs], 'kubernetes'],
      [[ours, theirs]],
      [['pods/a/b']],
    ]) {
      const store = await storeWith(paths.map((path) => `/keys/${path}`));
      for (const preferred of ['frontdesk', 'kubernetes'])
        expect(await detectLayout(store, '/keys', preferred)).toBe(layout ?? preferred);
    }
  },
);

it.each([
  [['/a/pods/default'], '/registry'],
  [['/a/namespaces/default', '/registry/namespaces/default'], '/registry'],
  [['/a/1', '/a/2', '/b/c/namespaces/default'], '/b/c'],
])('detectRoot reads the keys %j in pages, and finds %s', async (keys, root) => {
  const store = await storeWith(keys);
  expect(await detectRoot({ range: (query) => store.range({ ...query, limit: 1 }) })).toBe(root);
});
