// Mutants of client-facing behavior: reads, proposals, leases and watches.
import { Leases } from '../../../store/state/leases.ts';
import { WatchHub } from '../../../store/state/watch/watch-hub.ts';
import { Watcher } from '../../../store/state/watch/watcher.ts';
import { Replication } from '../../../store/consensus/raft/replication.ts';
import { LinearizableReads } from '../../../store/consensus/linearizable-reads.ts';
import { Replica } from '../../../store/consensus/replica.ts';
import { Network } from '../network.ts';
import { patch, type Mutant } from './patch.ts';

export const serviceMutants: readonly Mutant[] = [
  {
    name: 'a leader skips ReadIndex',
    how: 'no heartbeat round before a linearizable read on the leader',
    focus: { initialMembers: 3, kinds: ['partition', 'one-way cut'], everyMs: 400 },
    install: () =>
      patch(
        Replica.prototype,
        'confirmRead',
        (confirmRead) =>
          function (this: Replica) {
            return this.isLeading ? Promise.resolve() : confirmRead.call(this);
          },
      ),
  },
  {
    name: 'a leader without CheckQuorum skips ReadIndex',
    how: 'the leader skips the heartbeat round before a read and never steps down',
    focus: { initialMembers: 3, kinds: ['partition'], everyMs: 400 },
    install: () => {
      const undo = [
        patch(Replication.prototype, 'takeQuorumActive', () => () => true),
        patch(
          Replica.prototype,
          'confirmRead',
          (confirmRead) =>
            function (this: Replica) {
              return this.isLeading ? Promise.resolve() : confirmRead.call(this);
            },
        ),
      ];
      return () => {
        for (const restore of undo) restore();
      };
    },
  },
  {
    name: 'reads do not wait for the apply',
    how: 'a confirmed read is served from what happens to be applied',
    install: () =>
      patch(
        LinearizableReads.prototype,
        'release',
        (release) =>
          function (this: LinearizableReads) {
            release.call(this, Infinity);
          },
      ),
  },
  {
    name: 'comparisons are made before proposing',
    how: 'a txn is evaluated against the state of the receiving member, not at its log position',
    install: () =>
      patch(
        Replica.prototype,
        'propose',
        (propose) =>
          async function (this: Replica, command) {
            if (command.type !== 'txn') return propose.call(this, command);
            const { compare, success, failure } = command.txn;
            const compareOnly = { compare, success: [], failure: [] };
            const { succeeded } = await this.machine.reader.readTxn(compareOnly);
            // The first comparison is the request's tag (workload.ts).
            const decided = {
              compare: compare.slice(0, 1),
              success: succeeded ? success : failure,
            };
            return propose.call(this, { type: 'txn', txn: { ...decided, failure: [] } });
          },
      ),
  },
  {
    name: 'responses report the current revision',
    how: 'lease grants and revocations report the revision at response time, not at apply time',
    isRare: true,
    focus: { initialMembers: 3, kinds: ['slow disk'], everyMs: 100 },
    install: () =>
      patch(
        Replica.prototype,
        'propose',
        (propose) =>
          async function (this: Replica, command, term) {
            const result = await propose.call(this, command, term);
            return 'revision' in result ? { ...result, revision: this.machine.revision } : result;
          },
      ),
  },
  {
    name: 'forwarded requests are sent twice',
    how: 'the transport sends a batch to the leader again without knowing its outcome',
    install: () =>
      patch(
        Network.prototype,
        'transportOf',
        (transportOf) =>
          function (this: Network, id, process) {
            const transport = transportOf.call(this, id, process);
            return {
              ...transport,
              forward: (leader, payload, term) => {
                transport.forward(leader, payload, term).catch(() => undefined);
                return transport.forward(leader, payload, term);
              },
            };
          },
      ),
  },
  {
    name: 'a forwarded request is accepted in any term',
    how: 'a leader accepts a batch from an earlier term that the sender has already retried elsewhere',
    focus: { initialMembers: 3, kinds: ['one-way cut', 'slow link', 'transfer'], everyMs: 150 },
    install: () =>
      patch(
        Replica.prototype,
        'takeForwarded',
        (takeForwarded) =>
          function (this: Replica, payload, _term, from) {
            return takeForwarded.call(this, payload, this.term, from);
          },
      ),
  },
  {
    name: 'a former leader expires leases',
    how: 'an expiry is proposed without proof of leadership, and forwarded to the next leader',
    focus: { initialMembers: 3, kinds: ['pause', 'partition'], everyMs: 400 },
    install: () => {
      const undo: (() => void)[] = [];
      const confirmed = patch(Replica.prototype, 'confirmReadByQuorum', (confirmReadByQuorum) => {
        // Client reads stay correct.
        const read = function (this: Replica): Promise<void> {
          return confirmReadByQuorum.call(this);
        };
        undo.push(patch(Replica.prototype, 'confirmRead', () => read));
        return () => Promise.resolve();
      });
      const proposed = patch(
        Replica.prototype,
        'propose',
        (propose) =>
          function (this: Replica, command) {
            return propose.call(this, command);
          },
      );
      return () => {
        for (const restore of [...undo, confirmed, proposed]) restore();
      };
    },
  },
  {
    name: 'a renewal leaves the checkpoint',
    how: 'the lease checkpoint is not cleared before a renewal is acknowledged',
    focus: {
      initialMembers: 3,
      kinds: ['slow disk', 'kill'],
      everyMs: 300,
      chaosMs: 8_000,
      leaseTtlSeconds: 4,
    },
    install: () => patch(Leases.prototype, 'hasCheckpoint', () => () => false),
  },
  {
    name: 'a new leader does not refresh lease TTLs',
    how: 'deadlines count from before the leader was elected',
    install: () =>
      patch(
        Leases.prototype,
        'promote',
        (promote) =>
          function (this: Leases, nowMs) {
            promote.call(this, (nowMs ?? 0) - 600, 0);
          },
      ),
  },
  {
    name: 'a watch that falls behind loses a revision',
    how: 'the revision that did not fit into the queue is not read again from history',
    install: () =>
      patch(
        WatchHub.prototype,
        'unsync',
        (unsync) =>
          function (this: WatchHub, watcher) {
            unsync.call(this, watcher);
            watcher.position = { revision: watcher.position.revision + 1, sub: 0 };
          },
      ),
  },
  {
    name: 'progress notifications are sent too early',
    how: 'a notification reports a revision whose events may not have been delivered',
    install: () =>
      patch(
        Watcher.prototype,
        'reportProgress',
        (reportProgress) =>
          function (this: Watcher, revision) {
            reportProgress.call(this, revision + 1);
          },
      ),
  },
];
