// One condition of each kind. all-lasting-conditions.gate.test.ts runs them all, with more seeds.
import { conditions, runLastingCondition } from './lasting-conditions.ts';

it.each([
  "a follower's fsync takes 700 ms",
  'every fsync takes 1200 ms, and the leader has crashed',
  'a round trip takes 600 ms of an election timeout of 3000 ms, and the leader is cut off',
  "the leader's disk hangs",
])('a cluster keeps serving while %s', async (name) => {
  const condition = conditions.find((each) => each.name === name)!;
  expect(await runLastingCondition(condition, 1)).toBeGreaterThan(50);
});
