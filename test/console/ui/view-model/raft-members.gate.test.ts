import { Schedule } from '../../../../console/ui/playback/schedule.ts';
import { EventStore } from '../../../../console/ui/state/event-store.ts';
import { raftMembersAt } from '../../../../console/ui/view-model/raft-members.ts';

it('raftMembersAt calls a promoted replacement a follower before its first report', () => {
  const eventStore = new EventStore();
  const [a, b] = ['a', 'b'].map((name) => ({ id: name, name, isLearner: false, hasStarted: true }));
  const lists = [[a, b], [a], [a, { ...b, isLearner: true }], [a, b]];
  for (const { name } of [a, b]) eventStore.member(name);
  for (const [n, members] of lists.entries())
    eventStore.handleEvent({ type: 'membership', at: n + 1, members });
  const data = { eventStore, schedule: new Schedule() };
  expect(raftMembersAt(data, { playbackTime: 0, realTime: 5 })[1]).toMatchObject({
    name: 'b',
    membership: 'voter',
    role: 'follower',
  });
});
