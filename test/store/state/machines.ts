// Helpers for state machine tests: command builders, and backends that can be reopened or replayed.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Command, CommandResult } from '../../../store/state/command.ts';
import type { StateMachine, StateMachineOptions } from '../../../store/state/state-machine.ts';
import { openLmdbBackend } from '../../../store/backend/lmdb-backend.ts';
import type { Backend, BackendWrite } from '../../../store/backend/backend.ts';
import type { Op, RangeResult } from '../../../store/index.ts';
import { all, txnOf } from '../../contracts/operations.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';
import { openStateMachine } from '../../support/stores/open-state-machine.ts';

export const command = (...ops: Op[]): Command => ({ type: 'txn', txn: txnOf(ops) });

export function openMachine(
  backend: Backend,
  options: Partial<StateMachineOptions> = {},
): StateMachine {
  return openStateMachine(backend, { clock: new SteppedClock(), quotaBytes: 2 ** 30, ...options });
}

/** Applies the commands as the log's next entry. */
export function apply(machine: StateMachine, ...commands: Command[]): readonly CommandResult[] {
  return machine.apply(machine.appliedIndex + 1, 1, commands);
}

export function errorOf(result: CommandResult | undefined): string | undefined {
  return result?.type === 'error' ? result.error.code : undefined;
}

export function contents(machine: StateMachine): RangeResult {
  return machine.reader.range(all);
}

export async function withLmdb(
  run: (open: () => Promise<Backend>) => Promise<void>,
): Promise<void> {
  const dir = await mkdtemp(join(tmpdir(), 'frontdesk-mvcc-'));
  try {
    await run(() => openLmdbBackend(dir));
  } finally {
    await rm(dir, { recursive: true, force: true });
  }
}

/** Records every backend commit, so that a test can rebuild the state after any of them. */
export function recordCommits(backend: Backend): { backend: Backend; commits: BackendWrite[][] } {
  const commits: BackendWrite[][] = [];
  const recording: Backend = {
    volatile: backend.volatile,
    get: (bucket, key) => backend.get(bucket, key),
    scan: (bucket, start) => backend.scan(bucket, start),
    commit: (writes) => {
      commits.push([...writes]);
      return backend.commit(writes);
    },
    view: () => backend.view(),
    fileBytes: () => backend.fileBytes(),
    bytesInUse: () => backend.bytesInUse(),
    defragment: () => backend.defragment(),
    close: () => backend.close(),
  };
  return { backend: recording, commits };
}

/** Advances the clock until all scheduled compactions have finished. */
export async function finishCompaction(machine: StateMachine, clock: SteppedClock): Promise<void> {
  const compaction = { isDone: false };
  void machine.compactionDone().then(() => {
    compaction.isDone = true;
  });
  while (!compaction.isDone) await clock.settle(100);
}
