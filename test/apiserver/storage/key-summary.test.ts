import { summarizeKeys } from '../../../apiserver/storage/key-summary.ts';
import { openWidgets } from './widget-storage.ts';

it('summarizeKeys groups the keys of both layouts by resource, and finds the five largest', async () => {
  const values = {
    'example.com/widgets/a/b': '123',
    health: '1',
    'pods/a.b/c/d': '12',
    'secrets/a/b': 'k8s:enc:aesgcm',
    'secrets/a/c': '1234',
    'services/endpoints/shop/b': '123456',
    'services/specs/a': '',
    'services/specs/shop/b': '12345',
  };
  const initial = Object.fromEntries(
    Object.entries(values).map(([path, value]) => [`/r/${path}`, value]),
  );
  const { store, revision } = await openWidgets({ initial: { ...initial, '/rest': '1' } });
  const summary = await summarizeKeys(store, '/r');
  expect(summary.revision).toBe(revision);
  expect(summary.prefixes.map((totals) => Object.values(totals).join(' '))).toEqual([
    '/r/example.com/widgets/ 1 3 0',
    '/r/health 1 1 0',
    '/r/pods/ 1 2 0',
    '/r/secrets/ 2 18 1',
    '/r/services/endpoints/ 1 6 0',
    '/r/services/ 1 0 0',
    '/r/services/specs/ 1 5 0',
  ]);
  expect(summary.largest.map(({ bytes }) => bytes)).toEqual([14, 6, 5, 4, 3]);
  expect(summary.largest[0].key).toBe('/r/secrets/a/b');
});
