// Mutants of the Raft core and of the code that processes each Ready.
import { Leader } from '../../../store/consensus/raft/leader.ts';
import { ReplicatedLog } from '../../../store/consensus/raft/log.ts';
import { Raft } from '../../../store/consensus/raft/raft.ts';
import { Replication } from '../../../store/consensus/raft/replication.ts';
import { Wal } from '../../../store/consensus/wal/wal.ts';
import { patch, lossyNetwork, type Mutant } from './patch.ts';

/** The private state of the Raft core that mutants access. */
interface OpenCore {
  readonly core: {
    readonly id: bigint;
    readonly term: number;
    readonly membership: { readonly voters: readonly bigint[] };
    readonly log: ReplicatedLog;
  };
}
// Safe because `core` is private only at compile time.
const coreOf = (owner: object): OpenCore['core'] => (owner as OpenCore).core;

function quorum(voters: readonly bigint[], indexOf: (voter: bigint) => number): number {
  const sorted = voters.map(indexOf).sort((a, b) => b - a);
  return sorted[Math.floor(voters.length / 2)] ?? 0;
}

export const raftMutants: readonly Mutant[] = [
  {
    name: 'responds before the save',
    how: 'append responses and votes are sent before their state is persisted',
    install: () =>
      patch(
        Raft.prototype,
        'takeReady',
        (takeReady) =>
          function (this: Raft) {
            const ready = takeReady.call(this);
            if (ready) {
              const send = [...ready.send, ...ready.sendAfterSave];
              Object.assign(ready, { send, sendAfterSave: [] });
            }
            return ready;
          },
      ),
  },
  {
    name: 'term and vote are not saved',
    how: 'the hard state is left out of what the log writes',
    install: () =>
      patch(
        Wal.prototype,
        'save',
        (save) =>
          function (this: Wal, { entries, snapshot }) {
            return save.call(this, { entries, ...(snapshot && { snapshot }) });
          },
      ),
  },
  {
    name: 'votes without checking the log',
    how: 'a vote is granted to a candidate whose log is behind (Raft §5.4.1)',
    install: () => patch(ReplicatedLog.prototype, 'isUpToDate', () => () => true),
  },
  {
    name: 'commits without a quorum',
    how: 'the leader commits what is on its own disk',
    install: () =>
      patch(
        Replication.prototype,
        'commitByQuorum',
        () =>
          function (this: Replication) {
            const { log } = coreOf(this);
            return log.stableIndex > log.commit && log.commitTo(log.stableIndex);
          },
      ),
  },
  {
    name: 'commits old terms by counting',
    how: 'entries of earlier terms count as committed once a majority has them (Raft §5.4.2, fig. 8)',
    isRare: true,
    focus: {
      initialMembers: 3,
      kinds: ['cut off new leaders', 'kill'],
      everyMs: 300,
      network: lossyNetwork,
      chaosMs: 8_000,
    },
    install: () =>
      patch(
        Replication.prototype,
        'commitByQuorum',
        () =>
          function (this: Replication) {
            const { id, log, membership } = coreOf(this);
            const index = quorum(membership.voters, (voter) =>
              voter === id ? log.stableIndex : (this.progress.get(voter)?.match ?? 0),
            );
            return index > log.commit && log.commitTo(index);
          },
      ),
  },
  {
    name: 'two membership changes at once',
    how: 'a change is proposed while an earlier one is not applied yet',
    focus: {
      initialMembers: 3,
      kinds: ['two changes at once', 'promote', 'add learner', 'partition', 'kill'],
      everyMs: 120,
    },
    install: () =>
      patch(
        Leader.prototype,
        'proposeConfChange',
        () =>
          function (this: Leader, data) {
            return this.propose('conf-change', data);
          },
      ),
  },
];
