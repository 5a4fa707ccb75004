import { partitionedLeader } from '../../../console/lessons/12-partitioned-leader.ts';
import { ClusterState } from '../../../console/lessons/cluster-state.ts';

it('the step that heals the old leader needs a new leader that has not stepped down', () => {
  const healStep = partitionedLeader.steps.find(({ command }) => command.includes('learn heal'));
  const cluster = new ClusterState();
  const differences = () => healStep.requires.flatMap((condition) => condition(cluster));
  const needsLeader = 'The old leader must be cut off, and another member must lead.';

  cluster.handleEvent({ type: 'membership', members: [{ name: 'old' }, { name: 'new' }] });
  cluster.handleEvent({ type: 'status', member: 'old', leader: 'old', term: 1 });
  cluster.handleEvent({ type: 'state', member: 'old', state: 'cut off' });
  cluster.handleEvent({ type: 'status', member: 'new', leader: 'new', term: 2 });
  expect(differences()).not.toContain(needsLeader);

  // A learner has cut off the new leader too. Its log may hold a write that it can still commit.
  cluster.handleEvent({ type: 'status', member: 'new', leader: undefined, term: 2 });
  expect(differences()).toContain(needsLeader);
});
