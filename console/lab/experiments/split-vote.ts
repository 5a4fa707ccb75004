import { experimentTitles } from '../../lessons/experiment-titles.ts';
import { emptyLogs, type Experiment } from './experiment.ts';

export const splitVote: Experiment = {
  name: 'split-vote',
  title: experimentTitles['split-vote'],
  introduction:
    'S5 leads term 1. A follower that hears no leader times out: it becomes a candidate in the next term, and needs votes from a majority, three of five.',
  isIntroductory: true,
  logs: emptyLogs(5),
  term: 0,
  setup: ['timeout 5', 'stabilize'],
  steps: [
    {
      action: 'Crash S5, and make S1 and S2 time out together, as if their timeouts were equal.',
      commands: ['crash 5', 'timeout 1', 'timeout 2'],
      result:
        'Both are candidates in term 2: each has voted for itself, and asks the others for their votes.',
    },
    {
      action: 'Deliver the request of S1 to S3, and that of S2 to S4.',
      commands: ['deliver 1->3', 'deliver 2->4'],
      result: 'The logs are equal, so S3 and S4 each vote for the candidate that asks first.',
    },
    {
      action: 'Deliver all other messages.',
      prediction: { question: 'Who leads term 2?', choices: ['S1.', 'S2.', 'Neither.'], answer: 2 },
      commands: ['stabilize'],
      result:
        'A member has one vote in each term, so both candidates stay at two votes: a split vote.',
    },
    {
      action: 'Make both time out together again, and deliver in the same order.',
      commands: ['timeout 1', 'timeout 2', 'deliver 1->3', 'deliver 2->4', 'stabilize'],
      result: 'Term 3 has no leader either, and with equal timeouts this could repeat forever.',
    },
    {
      action:
        'Now wait for the real timers, which each member has set at random to between 10 and 19 ticks.',
      commands: ['wait'],
      result:
        'Only one timer has run out, and that member first asks whether it could win (a pre-vote, which the Time out button skips).',
    },
    {
      action: 'Deliver all messages before the next timer runs out.',
      commands: ['stabilize'],
      result: 'The only candidate gets four votes, and starts term 4 with an empty entry.',
      goal: 'A new leader replaces S5, and adds an entry.',
    },
  ],
  recap:
    'A split vote loses no data, but no write succeeds until it ends. Random timeouts make it likely that one candidate wins before another starts (section 5.2).',
};
