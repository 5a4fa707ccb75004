// Checks generated interleavings of puts, deletes, compactions and consumers against a list of the writes.
import * as fc from 'fast-check';
import { memoryBackend } from '../../../../store/backend/backend.ts';
import { StoreError } from '../../../../store/errors.ts';
import type { WatchBatch, WatchEvent } from '../../../../store/kv.ts';
import type { StateMachine } from '../../../../store/state/state-machine.ts';
import { bytes, deleteOp, putOp, range, text } from '../../../contracts/operations.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { apply, command, finishCompaction, openMachine } from '../machines.ts';

interface Written {
  readonly revision: number;
  readonly changes: readonly { readonly type: WatchEvent['type']; readonly key: string }[];
}

interface Selection {
  readonly key: string;
  readonly isPrefix: boolean;
}

const isSelected = (selection: Selection, key: string): boolean =>
  selection.isPrefix ? key.startsWith(selection.key) : key === selection.key;

const nextIteration = () => new Promise(setImmediate);

class Consumer {
  readonly received: Written[] = [];
  /** The revision of the compaction that ended the watch. */
  compactRevision: number | undefined;
  readonly #selection: Selection;
  readonly #startRevision: number;
  readonly #watch: ReturnType<StateMachine['watch']>;
  readonly #polls: boolean;
  #isPulling = false;

  constructor(machine: StateMachine, selection: Selection, startRevision: number, polls: boolean) {
    this.#selection = selection;
    this.#startRevision = startRevision;
    this.#polls = polls;
    const keys = selection.isPrefix ? range(selection.key) : { key: bytes(selection.key) };
    this.#watch = machine.watch({ ...keys, startRevision }, new AbortController().signal);
  }

  get isDone(): boolean {
    return this.compactRevision !== undefined || this.#watch.takenRevision !== undefined;
  }

  /** Asks for one batch. */
  async read(): Promise<void> {
    if (this.#isPulling) return;
    this.#isPulling = true;
    try {
      this.#record(this.#polls ? this.#watch.take() : (await this.#watch.next()).value);
    } catch (error) {
      if (!(error instanceof StoreError) || error.code !== 'compacted') throw error;
      this.compactRevision = error.compactRevision;
    }
    this.#isPulling = false;
  }

  check(history: readonly Written[]): void {
    const expected = history
      .map(({ revision, changes }) => ({
        revision,
        changes: changes.filter(({ key }) => isSelected(this.#selection, key)),
      }))
      .filter(({ revision, changes }) => revision >= this.#startRevision && changes.length > 0);
    const { received, compactRevision } = this;
    const isComplete = compactRevision === undefined;
    expect(received).toEqual(isComplete ? expected : expected.slice(0, received.length));
    // A compaction ends only a watch that still needed an earlier revision.
    const nextRevision = (received.at(-1)?.revision ?? this.#startRevision - 1) + 1;
    expect(nextRevision).toBeLessThan(compactRevision ?? Infinity);
  }

  #record(batch: WatchBatch | undefined): void {
    if (batch === undefined) return;
    const changes = batch.events.map(({ type, kv }) => ({ type, key: text(kv.key) }));
    this.received.push({ revision: batch.revision, changes });
  }
}

const key = fc.constantFrom('a', 'ab', 'b', 'c');
const selection = fc.record({ key, isPrefix: fc.boolean() });
const revisionsAgo = fc.integer({ min: -2, max: 12 });
const change = fc.record({ type: fc.constantFrom('put', 'delete'), key });
const txn = fc.uniqueArray(change, { minLength: 1, selector: (each) => each.key });
const action = fc.oneof(
  { weight: 10, arbitrary: fc.record({ txn }) },
  { weight: 5, arbitrary: fc.record({ selection, revisionsAgo, polls: fc.boolean() }) },
  { weight: 8, arbitrary: fc.record({ read: fc.nat() }) },
  { weight: 2, arbitrary: fc.record({ keptRevisions: fc.nat(12) }) },
  { weight: 5, arbitrary: fc.constantFrom('flush', 'wait', 'finishCompaction') },
);
type Action = typeof action extends fc.Arbitrary<infer T> ? T : never;

/** Applies a transaction, and returns its changes. A delete of a missing key changes nothing. */
function write(machine: StateMachine, existing: Set<string>, ops: Written['changes']): Written {
  apply(machine, command(...ops.map((op) => (op.type === 'put' ? putOp : deleteOp)(op.key))));
  const changes = ops.filter((op) => op.type === 'put' || existing.has(op.key));
  for (const op of changes) {
    if (op.type === 'put') existing.add(op.key);
    else existing.delete(op.key);
  }
  return { revision: machine.revision, changes };
}

async function checkHistory(sliceBudget: number, actions: readonly Action[]): Promise<void> {
  const clock = new SteppedClock();
  const machine = openMachine(memoryBackend(), {
    clock,
    sliceBudget,
    recent: { maxRevisions: 3, maxBytes: 1e6 },
    watchers: { maxQueueBatches: 2, maxQueueBytes: 1e6, maxWatchers: 100 },
  });
  const history: Written[] = [];
  const existing = new Set<string>();
  const consumers: Consumer[] = [];
  const revisionBefore = (count: number) => Math.max(1, machine.revision - count);
  for (const step of actions) {
    if (step === 'flush') await machine.flush();
    else if (step === 'wait') await nextIteration();
    else if (step === 'finishCompaction') await finishCompaction(machine, clock);
    else if ('read' in step) void consumers[step.read % consumers.length]?.read();
    else if ('keptRevisions' in step)
      apply(machine, { type: 'compact', revision: revisionBefore(step.keptRevisions) });
    else if ('selection' in step) {
      const startRevision = revisionBefore(step.revisionsAgo);
      consumers.push(new Consumer(machine, step.selection, startRevision, step.polls));
    } else history.push(write(machine, existing, step.txn));
  }
  do {
    for (const consumer of consumers) void consumer.read();
    await nextIteration();
  } while (!consumers.every(({ isDone }) => isDone));
  for (const consumer of consumers) consumer.check(history);
}

it('a watcher gets each change once and in order, until a compaction overtakes it', async () => {
  const actions = fc.array(action, { minLength: 50, maxLength: 120 });
  await fc.assert(fc.property(fc.integer({ min: 1, max: 300 }), actions, checkHistory));
});
