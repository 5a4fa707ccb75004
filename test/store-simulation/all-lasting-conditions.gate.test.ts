import { conditions, runLastingCondition } from './lasting-conditions.ts';

it.each(conditions)('a cluster keeps serving while $name', async (condition) => {
  for (let seed = 2; seed <= 4; seed++)
    expect(await runLastingCondition(condition, seed)).toBeGreaterThan(50);
});

it('distant members start and serve after two split votes', async () => {
  const condition = conditions.find(({ roundTripMs }) => roundTripMs === 800);
  expect(await runLastingCondition(condition, 1426624448)).toBeGreaterThan(50);
});

describe('members whose fsync exceeds the election timeout', () => {
  const condition = conditions.find(
    ({ name }) => name === 'every fsync takes 1200 ms, and the leader has crashed',
  );

  it('usually serve within 15 s after the leader has crashed', async () => {
    const usual = { ...condition, failoverMs: 15_000 };
    for (let seed = 1; seed <= 10; seed++)
      expect(await runLastingCondition(usual, seed)).toBeGreaterThan(50);
  });

  it('serve after seven failed elections', async () => {
    expect(await runLastingCondition(condition, 1655082133)).toBeGreaterThan(50);
  });
});

it('distant members serve after four split votes in a row', async () => {
  const condition = conditions.find(({ name }) => /600 ms.*leader is cut off/.test(name));
  expect(await runLastingCondition(condition, 2044830937)).toBeGreaterThan(50);
});
