import { logPanel } from '../../../../console/ui/captions/member-events.ts';
import { EventStore } from '../../../../console/ui/state/event-store.ts';
import {
  describeAvailability,
  hasQuorum,
  membersAt,
} from '../../../../console/ui/view-model/members.ts';

const listed = (name, fields = {}) => ({
  id: name,
  name,
  isLearner: false,
  hasStarted: true,
  ...fields,
});

it.each([
  ['a voter', [listed('c')], '2 of 3', true],
  ['a learner', [listed('c', { isLearner: true })], '1 of 2', false],
  ['removed', [], '1 of 2', false],
  [
    'a voter beside an unstarted one',
    [listed('c'), listed('d', { hasStarted: false })],
    '2 of 4',
    false,
  ],
])(
  'membersAt counts only voters if one member is down and the third is %s',
  (_, others, count, isQuorum) => {
    const store = new EventStore();
    for (const name of ['a', 'b', 'c']) store.member(name);
    store.handleEvent({
      type: 'membership',
      at: 1,
      members: [listed('a'), listed('b'), ...others],
    });
    store.handleEvent({ type: 'state', at: 2, member: 'b', state: 'down' });
    expect(describeAvailability(membersAt(store, 3))).toContain(count);
    expect(hasQuorum(membersAt(store, 3))).toBe(isQuorum);
  },
);

it('logPanel does not call a leader behind whose disk is slower than that of a follower', () => {
  const members = [
    { name: 'a', state: 'running', role: 'leader', saved: 7 },
    { name: 'b', state: 'running', role: 'follower', saved: 8 },
    { name: 'c', state: 'running', role: 'follower', saved: 7 },
  ];
  expect(logPanel({ members }).columns[0].map(({ text }) => text)).toEqual([
    'a: entry 7',
    'b: entry 8',
    'c: entry 7, 1 entry behind',
  ]);
});
