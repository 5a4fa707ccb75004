import { leaderElection } from '../../../console/lessons/10-leader-election.ts';
import { Random } from '../../store-simulation/random.ts';

// The server takes Math.random for its election timeouts when its module loads.
jest.spyOn(Math, 'random').mockImplementation(new Random(1).next);
const { Learner } = await import('./learner.ts');

it(
  'lesson 10 repeats its write after an election that outlasts the first attempt',
  () =>
    Learner.use(async (learner) => {
      learner.open(leaderElection);
      // This follower is needed for a quorum, so there is no leader until it is back.
      await learner.type({ command: 'frontdesk learn kill follower' });
      await learner.type({ command: 'sleep 8; frontdesk learn heal', keepsRunning: true });
      await learner.type(leaderElection.steps[1]);
      expect(learner.transcript).toMatch(/the store has no leader.*configmap\/after created/s);
    }),
  60_000,
);
