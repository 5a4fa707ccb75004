// The lab's experiments, in the order of its menu.
import { firstElection } from './election.ts';
import { emptyEntry } from './empty-entry.ts';
import { emptyLogs, type Experiment } from './experiment.ts';
import { figure7 } from './figure-7.ts';
import { figure8 } from './figure-8.ts';
import { partition } from './partition.ts';
import { splitVote } from './split-vote.ts';

const withoutScript = (memberCount: number): Experiment => ({
  name: String(memberCount),
  title: `Your own experiment with ${memberCount} members`,
  introduction:
    'Press Play to let time run, or decide everything yourself: select a member or a message in the picture to see its actions. Give the leader a write, and try to lose that write after it is committed.',
  logs: emptyLogs(memberCount),
  term: 0,
  setup: [],
  steps: [],
});

export const experiments = [
  firstElection,
  partition,
  splitVote,
  figure7,
  figure8,
  emptyEntry,
  withoutScript(3),
  withoutScript(5),
] as const;
