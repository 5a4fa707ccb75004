// The lab opens on this experiment, so its texts explain each term where they first use it.
import { experimentTitles } from '../../lessons/experiment-titles.ts';
import { emptyLogs, type Experiment } from './experiment.ts';

export const firstElection: Experiment = {
  name: 'election',
  title: experimentTitles.election,
  introduction:
    'Raft lets several servers, the **members**, keep the same list of writes, the **log**. They elect a **leader** to put the writes in order, and the others, the **followers**, copy its log. Each election starts a new numbered period, a **term**.',
  isIntroductory: true,
  logs: emptyLogs(5),
  term: 0,
  setup: [],
  steps: [
    {
      action:
        'There is no leader yet. The arc around each member is its **timer**: how much longer it will wait for one. Play, and watch the shortest arc.',
      commands: ['wait', 'deliver', 'deliver', 'deliver', 'deliver'],
      result:
        'S1 asked first, and won a **majority**: at least three of the five votes. Each member sets its timer at random, so that one usually asks before the others. With equal timers, all would vote for themselves at once, and none would win.',
    },
    {
      action:
        'S1 has added an **entry**, one item of the log, which holds no write yet. It sends this empty entry to the others, who learn from it that S1 leads.',
      prediction: {
        question: 'Could another member still win term 1?',
        choices: ['Yes, if it asks quickly.', 'No.'],
        answer: 1,
      },
      commands: ['stabilize'],
      result:
        'A term has at most one leader, because each member votes only once in a term, and a winner needs a majority. Two winners would need six votes, and there are only five.',
    },
    {
      action:
        'A client, a program that uses the members, asks S1 to write x=1. The messages to S4 and S5 are slow.',
      prediction: {
        question: 'How many members must store x=1 before S1 reports success?',
        choices: ['One.', 'Three.', 'All five.'],
        answer: 1,
      },
      commands: ['write 1', 'deliver ->2', 'deliver ->3', 'deliver ->1'],
      result:
        'Once a majority had stored the entry, S1 **committed** it: it declared it final, set x to 1, and could report success. So two slow or crashed members stop nothing.',
    },
    {
      action: 'Let the remaining messages arrive.',
      commands: ['stabilize'],
      result: 'S4 and S5 have caught up, and every follower has learned that x=1 is committed.',
      goal: 'All five members have the same log.',
    },
  ],
  recap:
    'A majority elects the leader, and a majority commits each write. Now press Play to let time run, and select S1 in the picture to crash it.',
};
