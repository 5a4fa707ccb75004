import { encodeConfChange } from '../../../store/consensus/raft/membership.ts';
import type { ConfChange, Entry } from '../../../store/consensus/raft/message.ts';
import { Applier } from '../../../store/consensus/applier.ts';
import { encodeBatch, encodeCommand } from '../../../store/consensus/command.ts';
import { ConfChanges } from '../../../store/consensus/conf-changes.ts';
import { Proposals } from '../../../store/consensus/proposals.ts';
import { memoryBackend } from '../../../store/backend/backend.ts';
import { deleteOp, putOp } from '../../contracts/operations.ts';
import { apply, command, openMachine } from '../state/machines.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';

const limits = {
  maxRequestBytes: 1e6,
  maxBatchBytes: 1e6,
  maxBatchCommands: 10,
  maxPending: 10,
  maxPendingBytes: 1e6,
  maxInflightForwards: 1,
  timeoutMs: 1_000,
};

describe('a snapshot that supersedes queued entries', () => {
  it('still passes their membership changes to the Raft core', () => {
    const membership = { voters: [1n], learners: [] };
    const machine = openMachine(memoryBackend(), { sliceBudget: 100 });
    for (let i = 0; i < 50; i++) apply(machine, command(putOp(`k${i}`)));
    const first = machine.appliedIndex + 1;
    const changes: ConfChange[] = [];
    const deferred: (() => void)[] = [];
    const applier = new Applier(
      {
        machine,
        proposals: new Proposals(limits, new SteppedClock(), () => 0.5),
        confChanges: new ConfChanges(1_000),
        raft: {
          applyConfChange(change) {
            changes.push(change);
            return membership;
          },
        },
        onMembers: () => undefined,
        defer: (task) => deferred.push(task),
        driver: () => ({ onApplied: () => undefined, fail: () => undefined }),
      },
      { index: first - 1, membership },
    );
    const wipe = encodeCommand(command(deleteOp('k', 'l')));
    const none = new Uint8Array(0);
    const added = [2n, 3n].map((member): ConfChange => ({
      type: 'add-voter',
      member,
      context: none,
    }));
    const entries: readonly Entry[] = [
      { type: 'normal', data: encodeBatch({ nonce: 0, sequence: 0 }, [wipe]) } as const,
      ...added.map((change) => ({ type: 'conf-change', data: encodeConfChange(change) }) as const),
    ].map((entry, i) => ({ index: first + i, term: 1, ...entry }));
    applier.apply(entries.slice(0, 2));
    applier.apply(entries.slice(2));
    expect(changes).toEqual([]);
    applier.abortForSnapshot();
    expect(changes).toEqual(added);
    // The backend is being replaced, so nothing more is written to the old one.
    for (const task of deferred.splice(0)) task();
    expect([deferred, machine.appliedIndex]).toEqual([[], first - 1]);
    applier.onSnapshotInstalled(first + 10, membership);
    expect([changes.length, applier.appliedIndex]).toEqual([2, first + 10]);
  });
});
