import { setImmediate } from 'node:timers/promises';
import { forbidden } from '../../../../apiserver/apimachinery/api-error.ts';
import { configMap } from '../../../support/objects/objects.ts';
import { range } from '../../patch/sizes.ts';
import { openRest } from '../open-rest.ts';

async function setUp(count, data) {
  const rest = await openRest();
  for (const index of range(count))
    await rest.send('create configmaps', configMap(`c${index}`, data));
  return rest;
}

it('a deletecollection omits an object that another client has deleted, and reports a denial', async () => {
  const rest = await setUp(3);
  rest.interrupt(() => rest.send('delete configmaps/c0', undefined, { skipLock: true }));
  expect((await rest.send('deletecollection configmaps?limit=2')).items).toMatchObject([
    configMap('c1'),
  ]);
  rest.hooks.validate = ({ resource }) => Promise.reject(forbidden(resource, '', 'kept'));
  expect(await rest.outcome('deletecollection configmaps')).toMatch(/^403 .*kept/);
});

it.each([
  [1, 3],
  [2 ** 20 - 1, 2],
])('objects of %i bytes are deleted %i at a time', async (size, expected) => {
  const rest = await setUp(3, { a: 'x'.repeat(size) });
  let [active, peak] = [0, 0];
  rest.hooks.validate = async () => {
    peak = Math.max(peak, ++active);
    for (let count = 0; count < 20; count++) await setImmediate();
    active--;
  };
  await rest.send('deletecollection configmaps');
  expect(peak).toBe(expected);
});
