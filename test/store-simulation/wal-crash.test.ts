// Tests the WAL on the simulated disk, with a power loss at any of its operations.
import { isDeepStrictEqual } from 'node:util';
import type { Entry, HardState } from '../../store/consensus/raft/message.ts';
import { Wal, type SaveBatch } from '../../store/consensus/wal/wal.ts';
import { SimulatedDisk } from './disk.ts';
import { Process } from './process.ts';
import type { Random } from './random.ts';
import { World } from './world.ts';
import { seed as firstSeed } from '../support/seeds.ts';

const bootstrap = { index: 1, term: 1, membership: { voters: [1n], learners: [] } };

class LogMachine {
  readonly world: World;
  readonly disk: SimulatedDisk;
  readonly random: Random;
  process: Process;

  constructor(seed: number) {
    this.world = new World(seed);
    this.random = this.world.random;
    this.process = this.#newProcess();
    this.disk = new SimulatedDisk({
      random: this.random,
      syncMs: 1,
      onPowerCut: () => {
        this.process.kill();
      },
    });
  }

  open(): Wal {
    this.process = this.#newProcess();
    const identity = { clusterId: 1n, memberId: 1n };
    return new Wal(this.disk.mount(this.process), {
      identity,
      start: bootstrap,
      segmentBytes: 4096,
    });
  }

  /** Returns false if a fault kept the save from completing. */
  async save(log: Wal, batch: SaveBatch): Promise<boolean> {
    const outcome = { isSaved: false };
    const saved = log.save(batch).then(
      () => {
        outcome.isSaved = true;
      },
      () => undefined,
    );
    await this.world.run(this.world.nowMs + 1_000, () => outcome.isSaved);
    if (outcome.isSaved) await saved;
    return outcome.isSaved;
  }

  #newProcess(): Process {
    return new Process(this.world, { rate: 1, wallOffsetMs: 0 });
  }
}

/** The state that must survive a crash (Figure 2). */
interface Model {
  readonly hardState: HardState;
  /** The log may have been compacted up to this index. */
  readonly floor: number;
  readonly entries: readonly Entry[];
}

/** Returns a vote, an append, an overwrite, or a snapshot before or after the end of the log. */
function randomBatch(random: Random, { floor, entries }: Model, term: number): SaveBatch {
  const kept = random.chance(0.3) ? random.integer(entries.length + 1) : entries.length;
  const snapshot = random.chance(0.15)
    ? { ...bootstrap, index: floor + kept + 1, term }
    : undefined;
  const previous = snapshot?.index ?? floor + kept;
  const added = Array.from({ length: random.integer(4) }, (_, i): Entry => {
    const data = Buffer.alloc(random.integer(3_000), term);
    return { index: previous + 1 + i, term, type: 'normal', data };
  });
  const hardState = { term, vote: BigInt(random.integer(4)), commit: previous + added.length };
  return { snapshot, entries: added, hardState: random.chance(0.4) ? hardState : undefined };
}

function withBatch(model: Model, { hardState, snapshot, entries }: SaveBatch): Model {
  const end = entries[0]?.index ?? Infinity;
  const kept = snapshot ? [] : model.entries.filter(({ index }) => index < end);
  return {
    hardState: hardState ?? model.hardState,
    floor: snapshot?.index ?? model.floor,
    entries: [...kept, ...entries],
  };
}

function matches(log: Wal, model: Model): boolean {
  const { floor } = model;
  if (log.firstIndex > floor + 1 || log.lastIndex < floor) return false;
  const entries = log.entries(floor + 1, log.lastIndex + 1, Infinity);
  return isDeepStrictEqual({ hardState: log.hardState, floor, entries }, model);
}

/** Saves and compacts until a save fails. Returns the states with and without that save. */
async function runUntilFault(machine: LogMachine, log: Wal, start: Model): Promise<Model[]> {
  const { random } = machine;
  let model = start;
  machine.disk.plan(random.pick(['power', 'power', 'sync-error', 'full'] as const)!, 20);
  for (let step = 0; step < 25; step++) {
    const last = random.pick(model.entries);
    if (last && random.chance(0.3)) {
      log.compactTo({ ...bootstrap, index: last.index, term: last.term });
      model = {
        ...model,
        floor: last.index,
        entries: model.entries.slice(last.index - model.floor),
      };
    }
    const batch = randomBatch(random, model, log.term(log.lastIndex) + 1);
    if (!(await machine.save(log, batch))) return [withBatch(model, batch), model];
    model = withBatch(model, batch);
  }
  return [model];
}

const seeds = Array.from({ length: Number(process.env['RUNS'] ?? 60) }, (_, i) => i + 1);

describe('the WAL after a power loss', () => {
  it.each(seeds)(
    'has every completed save, and all or none of the last (seed %i)',
    async (seed) => {
      const machine = new LogMachine(seed);
      let log = machine.open();
      let model: Model = { hardState: log.hardState, floor: bootstrap.index, entries: [] };
      for (let life = 1; life <= 4; life++) {
        const allowed = await runUntilFault(machine, log, model);
        machine.process.kill();
        machine.disk.heal();
        log = machine.open();
        const recovered = allowed.filter((state) => matches(log, state));
        expect(recovered).not.toEqual([]);
        // A lost snapshot can look like a saved one, so the state without it takes precedence.
        model = recovered.at(-1)!;
      }
    },
  );

  it('reports only durable entries, even after a kill left a write in the page cache', () => {
    for (let seed = firstSeed; seed < firstSeed + 100; seed++) {
      const machine = new LogMachine(seed);
      const first = machine.open();
      const entry = { index: 2, term: 1, type: 'normal', data: Buffer.from('x') } as const;
      void first.save({ entries: [entry], hardState: { term: 1, vote: 1n, commit: 1 } });
      machine.process.kill(); // Before the fsync completes.
      const seen = machine.open().lastIndex;
      machine.process.kill();
      machine.disk.losePower();
      // The process that read the entry may have acknowledged it.
      expect({ seed, lastIndex: machine.open().lastIndex }).toEqual({ seed, lastIndex: seen });
    }
  });
});
