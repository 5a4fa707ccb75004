import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from '@jest/globals';
import { Baseline } from '../../../../checkers/test-controller/compare/baseline.js';
import { CleanRunCache } from '../../../../checkers/test-controller/clean-runs/clean-cache.js';
import { compare } from '../../../../checkers/test-controller/compare/compare.js';
import { systemClock } from '../../../../runtime/clock.js';
import { writeFiles } from '../../../support/backend-server.js';
import { baselineOf, object, snapshotOf } from '../snapshots.js';

const secret = (password) => object('Secret', { name: 'db' }, { data: { key: btoa(password) } });

async function cacheOf(baseline) {
  const path = await writeFiles({});
  const cache = new CleanRunCache(path('cache'), { command: ['true'] } as never, systemClock);
  cache.write(baseline);
  return { cache, path };
}

it('the cache holds a digest of a Secret, which still shows another value', async () => {
  const { cache, path } = await cacheOf(baselineOf(() => [secret('correct horse')]));
  const [name] = readdirSync(path('cache'));
  const content = readFileSync(path(`cache/${name}`), 'latin1');
  for (const text of ['correct horse', btoa('correct horse')]) expect(content).not.toContain(text);
  const baseline = new Baseline(cache.read(), { ignore: [], steps: [] });
  const compareWith = (password) =>
    compare(baseline.states(0), baseline.normalize(snapshotOf([secret(password)])));
  expect(compareWith('correct horse')).toEqual([]);
  expect(compareWith('battery staple')).toMatchObject([{ field: 'data.key' }]);
});

it.each([
  [[object('ConfigMap', { name: 'db' }, { data: { url: 'db://app:correct horse@db' } })], []],
  [[], [`applied ${btoa('correct horse')}`]],
])('runs that have a Secret value elsewhere are not cached (%#)', async (copies, log) => {
  const { cache } = await cacheOf(baselineOf(() => [secret('correct horse'), ...copies], { log }));
  expect(cache.read()).toBeUndefined();
});

it.each([
  ['correct horse\n', 'logging in with correct horse'],
  ['correct&horse', '{"password":"correct\\u0026horse"}'],
  ['correct/horse', 'dialing db://app:correct%2Fhorse@db'],
])('runs whose log has the value %j in another form are not cached', async (value, line) => {
  const { cache } = await cacheOf(baselineOf(() => [secret(value)], { log: [line] }));
  expect(cache.read()).toBeUndefined();
});
