import { experimentTitles } from '../../lessons/experiment-titles.ts';
import { election, type Experiment } from './experiment.ts';

export const figure7: Experiment = {
  name: 'figure-7',
  title: experimentTitles['figure-7'],
  introduction:
    'Crashes have left seven different logs. S1 is the paper’s new leader, and S2 to S7 are its followers (a) to (f). A majority is four.',
  logs: [
    [1, 1, 1, 4, 4, 5, 5, 6, 6, 6],
    [1, 1, 1, 4, 4, 5, 5, 6, 6],
    [1, 1, 1, 4],
    [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6],
    [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7],
    [1, 1, 1, 4, 4, 4, 4],
    [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3],
  ],
  term: 7,
  setup: [],
  steps: [
    {
      action: 'Make S7, with its long log, ask for votes.',
      prediction: {
        question: 'How many others vote for S7?',
        choices: ['None.', 'Four.', 'Five.'],
        answer: 0,
      },
      commands: election(7),
      result:
        'All six refuse, so S7 loses. A member refuses a candidate whose log is less up to date: its last entry has an earlier term, or the same term and a lower index.',
    },
    {
      action: 'Press Play, which takes that election back and makes S2 ask for votes.',
      prediction: {
        question: 'Three logs are more up to date. Can S2 win?',
        choices: ['Yes.', 'No.'],
        answer: 0,
      },
      rewindsTo: 0,
      commands: election(2),
      result:
        'With its own vote and those of S3, S6 and S7, S2 has four. S1, S4 and S5 could win too: like S2, they have entries 1 to 9, which may be committed.',
    },
    {
      action: 'Press Play, which takes that election back and elects S1, as the paper does.',
      rewindsTo: 0,
      commands: election(1),
      result:
        'S1 appends an empty entry 11, which a follower may store only if it has the entry before it: entry 10 of term 6.',
    },
    {
      action: 'Deliver these six messages.',
      prediction: {
        question: 'Who accepts entry 11?',
        choices: ['All.', 'S2.', 'S4 and S5.'],
        answer: 2,
      },
      commands: ['deliver'],
      result:
        'S4 and S5 have that entry 10, and delete their uncommitted entries after it, while the other four refuse.',
    },
    {
      action: 'Deliver the replies, and the leader’s second attempts.',
      commands: ['deliver', 'deliver'],
      result:
        'A hint in each refusal led S1 to the last entry that both logs share, and S6 and S7 deleted everything after it.',
    },
    {
      action: 'Deliver messages until none are left.',
      commands: ['stabilize'],
      result:
        'S1 sent the missing entries in order, and committed them all when a majority had entry 11.',
      goal: 'All seven logs are equal.',
    },
  ],
  recap:
    'A winner has every committed entry, because one of its voters does, and would refuse a log that is less up to date (section 5.4.1). So a leader never changes its own entries, and can safely overwrite a follower’s (section 5.3).',
};
