import { experimentTitles } from '../../lessons/experiment-titles.ts';
import { emptyLogs, type Experiment } from './experiment.ts';

/** The timer of S2 is the shortest, and runs out with the seventh heartbeat that it misses. */
const missedHeartbeats = Array.from({ length: 7 }, () => ['wait', 'deliver']).flat();

export const partition: Experiment = {
  name: 'partition',
  title: experimentTitles.partition,
  introduction:
    'S1 leads term 1, and all five members have committed x=1. Now the network splits in two: a **partition**. Every member keeps running, but no message crosses from one side to the other.',
  isIntroductory: true,
  logs: emptyLogs(5),
  term: 0,
  setup: ['timeout 1', 'stabilize', 'write 1', 'stabilize'],
  steps: [
    {
      action: 'Cut off S1 and S5, and give S1 the write x=2.',
      prediction: {
        question: 'S1 is still the leader. Does it commit x=2?',
        choices: ['Yes.', 'No.'],
        answer: 1,
      },
      commands: ['separate 1', 'separate 5', 'write 1', 'stabilize'],
      result:
        'Only S1 and S5 have stored x=2, and two of five are no majority. S1 cannot commit it, so the client gets no answer.',
    },
    {
      action:
        'A leader regularly sends a **heartbeat**, a message that restarts the timer of each follower that gets it. Let time pass.',
      prediction: {
        question: 'What do S2, S3 and S4 do?',
        choices: ['Wait for S1.', 'Elect a leader.'],
        answer: 1,
      },
      commands: [...missedHeartbeats, 'stabilize'],
      result:
        'Three of five are a majority, so S2 has won term 2. There are two leaders now, but of different terms: S1 has not heard of term 2.',
    },
    {
      action: 'Give S2 the write x=3.',
      commands: ['write 2', 'stabilize'],
      result:
        'S2 reaches a majority, and commits x=3. The logs now differ at entry 3, but only one side can commit, because only one side can have a majority.',
    },
    {
      action: 'End the partition, and let S2 send a heartbeat.',
      prediction: {
        question: 'What happens to x=2?',
        choices: ['It is committed late.', 'It is lost.'],
        answer: 1,
      },
      commands: ['heal', 'heartbeat 2', 'stabilize'],
      result:
        'S1 saw the later term, and became a follower. Its write x=2 is lost because it never reached a majority: S2 was elected without it, and a leader’s log replaces whatever differs in a follower’s.',
      goal: 'All five members have the log of the new leader.',
    },
  ],
  recap:
    'No client was told that x=2 had succeeded, so no promise is broken. A committed write such as x=1 survives: a majority has it, and those members vote for no candidate that lacks it.',
};
