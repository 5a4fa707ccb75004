import { pruneHistory } from '../../../controllers/workloads/revisions.ts';

it.each([
  [1, 2],
  [-1, 0],
])('pruneHistory with a limit of %i deletes %i of three revisions', (limit, count) => {
  const older = ['a', 'b', 'c'].map((name) => ({ metadata: { name } }));
  const workload = { spec: { revisionHistoryLimit: limit } };
  expect(pruneHistory(workload, { older }, () => false)).toHaveLength(count);
});
