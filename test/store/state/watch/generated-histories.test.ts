// Checks generated interleavings of writes, compactions and consumers against a list of the writes.
import { expect, it } from '@jest/globals';
import fc from 'fast-check';
import { memoryBackend } from '../../../../store/backend/backend.js';
import { StoreError } from '../../../../store/errors.js';
import type { WatchBatch } from '../../../../store/kv.js';
import type { StateMachine } from '../../../../store/state/state-machine.js';
import { putOp, range, text } from '../../../contracts/operations.js';
import { SteppedClock } from '../../../support/clocks/stepped-clock.js';
import { apply, command, finishCompaction, openMachine } from '../machines.js';

interface Written {
  readonly revision: number;
  readonly keys: readonly string[];
}

const nextIteration = () => new Promise(setImmediate);

class Consumer {
  readonly received: Written[] = [];
  /** The revision of the compaction that ended the watch. */
  compactRevision: number | undefined;
  readonly #prefix: string;
  readonly #startRevision: number;
  readonly #watch: ReturnType<StateMachine['watch']>;
  readonly #polls: boolean;
  #isPulling = false;

  constructor(machine: StateMachine, prefix: string, startRevision: number, polls: boolean) {
    this.#prefix = prefix;
    this.#startRevision = startRevision;
    this.#polls = polls;
    this.#watch = machine.watch({ ...range(prefix), startRevision }, new AbortController().signal);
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
      .map(({ revision, keys }) => ({
        revision,
        keys: keys.filter((key) => key.startsWith(this.#prefix)),
      }))
      .filter(({ revision, keys }) => revision >= this.#startRevision && keys.length > 0);
    const { received, compactRevision } = this;
    const isComplete = compactRevision === undefined;
    expect(received).toEqual(isComplete ? expected : expected.slice(0, received.length));
    // A compaction ends only a watch that still needed an earlier revision.
    const nextRevision = (received.at(-1)?.revision ?? this.#startRevision - 1) + 1;
    expect(nextRevision).toBeLessThan(compactRevision ?? Infinity);
  }

  #record(batch: WatchBatch | undefined): void {
    if (batch === undefined) return;
    const keys = batch.events.map(({ kv }) => text(kv.key));
    this.received.push({ revision: batch.revision, keys });
  }
}

const key = fc.constantFrom('a', 'ab', 'b', 'c');
const revisionsAgo = fc.integer({ min: -2, max: 12 });
const action = fc.oneof(
  { weight: 8, arbitrary: fc.record({ put: fc.uniqueArray(key, { minLength: 1 }) }) },
  { weight: 3, arbitrary: fc.record({ prefix: key, revisionsAgo, polls: fc.boolean() }) },
  { weight: 8, arbitrary: fc.record({ read: fc.nat() }) },
  { weight: 1, arbitrary: fc.record({ keptRevisions: fc.nat(12) }) },
  { weight: 5, arbitrary: fc.constantFrom('flush', 'wait', 'finishCompaction') },
);
type Action = typeof action extends fc.Arbitrary<infer T> ? T : never;

async function checkHistory(sliceBudget: number, actions: readonly Action[]): Promise<void> {
  const clock = new SteppedClock();
  const machine = openMachine(memoryBackend(), {
    clock,
    sliceBudget,
    recent: { maxRevisions: 3, maxBytes: 1e6 },
    watchers: { maxQueueBatches: 2, maxQueueBytes: 1e6, maxWatchers: 100 },
  });
  const history: Written[] = [];
  const consumers: Consumer[] = [];
  const revisionBefore = (count: number) => Math.max(1, machine.revision - count);
  for (const step of actions) {
    if (step === 'flush') await machine.flush();
    else if (step === 'wait') await nextIteration();
    else if (step === 'finishCompaction') await finishCompaction(machine, clock);
    else if ('read' in step) void consumers[step.read % consumers.length]?.read();
    else if ('keptRevisions' in step)
      apply(machine, { type: 'compact', revision: revisionBefore(step.keptRevisions) });
    else if ('prefix' in step) {
      const startRevision = revisionBefore(step.revisionsAgo);
      consumers.push(new Consumer(machine, step.prefix, startRevision, step.polls));
    } else {
      apply(machine, command(...step.put.map((each) => putOp(each))));
      history.push({ revision: machine.revision, keys: step.put });
    }
  }
  do {
    for (const consumer of consumers) void consumer.read();
    await nextIteration();
  } while (!consumers.every(({ isDone }) => isDone));
  for (const consumer of consumers) consumer.check(history);
}

it('a watcher gets each change once and in order, until a compaction overtakes it', async () => {
  const actions = fc.array(action, { minLength: 50, maxLength: 120 });
  await fc.assert(fc.asyncProperty(fc.integer({ min: 1, max: 300 }), actions, checkHistory));
});
