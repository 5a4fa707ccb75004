// Tests which Pods of a snapshot the rules see, with a Pod in each state of its lifecycle.
import { livePods, runningPods } from '../../../../checkers/try/snapshot/pods.ts';
import { snapshotOf } from '../fake-snapshot.ts';
import { object } from '../objects.ts';

const pod = (name, phase, metadata) =>
  object('v1', 'Pod')(name, { spec: { containers: [] }, status: { phase } }, metadata);

const snapshot = snapshotOf(
  pod('pending', 'Pending'),
  pod('running', 'Running'),
  pod('succeeded', 'Succeeded'),
  pod('failed', 'Failed'),
  pod('elsewhere', 'Running', { namespace: 'other' }),
  pod('terminating', 'Running', { deletionTimestamp: '2026-01-01T00:00:00Z' }),
  { ...pod('gone', 'Running'), isGone: true },
);

const namesOf = (pods) => pods.map(({ metadata }) => metadata.name).sort();

it("livePods returns a namespace's Pods that have not been deleted", () => {
  const names = namesOf(livePods(snapshot, 'default'));
  expect(names).toEqual(['failed', 'pending', 'running', 'succeeded']);
});

it('runningPods leaves out the Pods that have finished or been deleted', () => {
  expect(namesOf(runningPods(snapshot))).toEqual(['elsewhere', 'pending', 'running']);
});
