// Each leader's empty entry plays the paper's entry of that term. The empty entry of term 2 comes
// before the write, so it plays entry 1, and all indexes are those of the paper.
import { experimentTitles } from '../../lessons/experiment-titles.ts';
import { election, emptyLogs, type Experiment } from './experiment.ts';

/** The number of the step that ends at stage (c), from which all endings continue. */
const stageC = 6;

/** S5 restarts in term 3, and the others have voted in term 4, so it needs two elections. */
const replaceS1WithS5 = ['drop', 'crash 1', 'restart 5', ...election(5), ...election(5)];
const replicateToAll = ['restart 1', 'stabilize'];

export const figure8: Experiment = {
  name: 'figure-8',
  title: experimentTitles['figure-8'],
  introduction:
    'A leader copies the entries of its log to the other members, and then commits them: it declares them final. Each election starts a numbered term, whose leader first appends an empty entry. S1 leads term 2. Is an entry safe to commit once a majority, three of five, has it? Stages (a) to (e) of the paper’s figure give the answer.',
  logs: emptyLogs(5),
  term: 1,
  setup: ['timeout 1', 'stabilize'],
  steps: [
    {
      action: 'Give S1 the write x=1, deliver it to S2, and drop all other messages.',
      commands: ['write 1', 'deliver 1->2', 'drop'],
      result: 'Stage (a): the write is entry 2 on two members, which is too few to commit it.',
    },
    {
      action:
        'Crash S1, and make S5 time out, so that it asks for votes in term 3. Deliver its requests and their replies.',
      commands: ['crash 1', ...election(5)],
      result:
        'Stage (b): S5 wins with S3 and S4, and appends its empty entry as a different entry 2. S2 refused, because its log is more up to date: members compare the terms of their last entries, and then the lengths of their logs.',
    },
    {
      action:
        'Crash S5, drop its messages, and restart S1. S1 is still in term 2, so let it ask for votes twice: in term 3, and then in term 4.',
      commands: ['drop', 'crash 5', 'restart 1', ...election(1), ...election(1)],
      result:
        'S1 loses term 3, because a member votes once in each term, and S3 and S4 chose S5. It wins term 4, and appends its empty entry 3.',
    },
    {
      action:
        'To spread x=1 without entry 3, drop all four messages. Then send a heartbeat, the leader’s regular sign that it is up: let S2 and S3 answer it, and drop the other two.',
      commands: ['drop', 'heartbeat 1', 'drop ->4', 'drop ->5', 'deliver', 'deliver'],
      result:
        'The replies remind S1 that S2 and S3 have not confirmed entry 3. A follower stores an entry only if it has the one before, so S1 asks them whether they have entry 2.',
    },
    {
      action: 'Deliver both questions and their replies.',
      commands: ['deliver', 'deliver'],
      result:
        'S1 learns that S2 has entry 2 (the mark “match”) and that S3 lacks it, and sends each the next entry that it needs.',
    },
    {
      action: 'Deliver entry 2 to S3, and the reply to S1.',
      prediction: {
        question: 'S1 then knows that three of five have x=1. Does it commit it?',
        choices: ['Yes.', 'No.'],
        answer: 1,
      },
      commands: ['deliver 1->3', 'deliver 3->1'],
      result:
        'Stage (c): x=1 is from term 2, and the current-term rule lets S1 commit only when a majority has an entry of its own term, 4.',
    },
    {
      action:
        'To see why, drop both messages, crash S1 and restart S5. Let S5 ask for votes in term 4, which S1 has won, and then in term 5.',
      prediction: {
        question: 'S5 lacks x=1. Who votes for it in term 5?',
        choices: ['Only S4.', 'S2, S3 and S4.'],
        answer: 1,
      },
      commands: replaceS1WithS5,
      result:
        'They had not voted in term 5, and the log of S5 is more up to date: it ended with term 3, and theirs with term 2. So S5 wins without x=1.',
    },
    {
      action: 'Restart S1, and deliver messages until none are left.',
      commands: replicateToAll,
      result:
        'Stage (d): a leader’s log overwrites the others, so x=1 is gone. That is safe only because it was never committed, so no client was told that it succeeded.',
      goal: 'Overwrite entry 2 of term 2 after a majority has stored it.',
    },
    {
      action: 'For the other ending, press Play, which rewinds to stage (c).',
      rewindsTo: stageC,
      commands: [],
      result: 'The two messages with entry 3, of the current term 4, are pending again.',
    },
    {
      action: 'This time, deliver them and their replies.',
      commands: ['deliver', 'deliver'],
      result:
        'Stage (e): a majority has an entry of term 4, so S1 commits it and all entries before it, including x=1.',
    },
    {
      action:
        'As before, drop the messages, crash S1, restart S5, and let it ask for votes in terms 4 and 5.',
      prediction: {
        question: 'Who votes for S5 now?',
        choices: ['Only S4.', 'S2, S3 and S4.'],
        answer: 0,
      },
      commands: replaceS1WithS5,
      result:
        'The logs of S2 and S3 now end with term 4, so they refuse, and no member without x=1 can ever win.',
      goal: 'Protect entry 2 with an entry of term 4 on a majority.',
    },
    {
      action:
        'Press Play, which rewinds to stage (c) once more and switches the current-term rule off.',
      rewindsTo: stageC,
      commands: ['rule off'],
      result: 'S1 counts three copies and commits x=1, so clients may now rely on that value.',
    },
    {
      action:
        'Repeat the first ending: drop all messages, crash S1, restart S5, and let it ask for votes in terms 4 and 5.',
      commands: replaceS1WithS5,
      result: 'The commit changed no log, so S5 gets the same votes as the first time.',
    },
    {
      action: 'Restart S1, and deliver messages until none are left.',
      commands: replicateToAll,
      result: 'x=1 was committed, and now no member has it.',
      goal: 'Without the rule, lose a committed write.',
    },
  ],
  recap:
    'An entry is safe only when no member that lacks it can win an election. A majority guarantees that only for an entry of the leader’s current term, and for those before it (section 5.4.2).',
};
