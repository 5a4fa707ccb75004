import { expect, it } from '@jest/globals';
import { conditions, runLastingCondition } from './lasting-conditions.js';

it.each(conditions)('a cluster keeps serving while $name', async (condition) => {
  for (let seed = 2; seed <= 4; seed++)
    expect(await runLastingCondition(condition, seed)).toBeGreaterThan(50);
});

it('distant members start and serve after two split votes', async () => {
  const condition = conditions.find(({ roundTripMs }) => roundTripMs === 800);
  expect(await runLastingCondition(condition, 1426624448)).toBeGreaterThan(50);
});
