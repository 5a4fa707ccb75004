// Crashes random histories after each commit, then reopens and replays them. The result must equal
// that of an uninterrupted run.
import * as fc from 'fast-check';
import type { Command } from '../../../store/state/command.ts';
import type { StateMachine } from '../../../store/state/state-machine.ts';
import { memoryBackend, type Backend } from '../../../store/backend/backend.ts';
import { all, drain, plainBatch, plainRange } from '../../contracts/operations.ts';
import { step, type Step } from '../../contracts/random-cases.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';
import { finishCompaction, openMachine, recordCommits, withLmdb } from './machines.ts';

function commandOf(of: Step): Command {
  switch (of.type) {
    case 'txn':
      return { type: 'txn', txn: of.txn };
    case 'range':
      return {
        type: 'txn',
        txn: { compare: [], success: [{ ...of.query, type: 'range' }], failure: [] },
      };
    case 'compact':
      return { type: 'compact', revision: of.revision };
    case 'grant':
      return { type: 'lease-grant', id: of.lease, ttlSeconds: 60 };
    case 'revoke':
      return { type: 'lease-revoke', id: of.lease };
  }
}

async function stateOf(machine: StateMachine) {
  const { revision, compactRevision } = machine.status();
  const stop = new AbortController();
  const query = {
    ...all,
    startRevision: Math.max(1, compactRevision),
    prevKv: true,
    progress: true,
  };
  const history = await drain(machine.watch(query, stop.signal), revision, stop);
  return {
    now: plainRange(machine.reader.range(all)),
    history: history.map(plainBatch),
    leases: machine.leases.list().map(({ id }) => [id.toString(), machine.leases.keysOf(id)]),
    hash: await machine.reader.hashKv(),
  };
}

async function replayAll(backend: Backend, commands: readonly Command[]) {
  const clock = new SteppedClock();
  const machine = openMachine(backend, { clock });
  for (const [i, each] of commands.entries()) machine.apply(i + 1, 1, [each]);
  await finishCompaction(machine, clock);
  const state = await stateOf(machine);
  return { machine, state };
}

const pace = { keysPerBatch: 2, revisionsPerBatch: 2, pauseMs: 10 };
const steps = fc.array(step.map(commandOf), { minLength: 1, maxLength: 30 });
const pauses = fc.array(fc.nat(200), { minLength: 30, maxLength: 30 });

describe('recovery', () => {
  it('from any commit yields the same keys, history, leases and hash', async () => {
    await fc.assert(
      fc.property(steps, pauses, async (commands, waits) => {
        const { backend, commits } = recordCommits(memoryBackend());
        const clock = new SteppedClock();
        // Most commits are split into several backend commits.
        const flush = { intervalMs: 100, maxOps: 2_000, maxChunkOps: 2 };
        const machine = openMachine(backend, { clock, compaction: pace, flush });
        for (const [i, each] of commands.entries()) {
          machine.apply(i + 1, 1, [each]);
          await clock.settle(waits[i] ?? 0);
        }
        await machine.flush();
        const { state: goal } = await replayAll(memoryBackend(), commands);
        for (let cut = 0; cut <= commits.length; cut++) {
          const rest = memoryBackend();
          for (const writes of commits.slice(0, cut)) await rest.commit(writes);
          expect((await replayAll(rest, commands)).state).toEqual(goal);
        }
      }),
      { numRuns: 40 },
    );
  });

  it('yields the same state on LMDB after a close and reopen', async () => {
    await fc.assert(
      fc.property(steps, fc.nat(29), async (commands, at) => {
        const { state: goal } = await replayAll(memoryBackend(), commands);
        await withLmdb(async (open) => {
          const first = openMachine(await open(), { compaction: pace });
          for (const [i, each] of commands.slice(0, at).entries()) first.apply(i + 1, 1, [each]);
          await first.close();
          const { machine, state } = await replayAll(await open(), commands);
          expect(state).toEqual(goal);
          await machine.close();
        });
      }),
      { numRuns: 12 },
    );
  });
});
