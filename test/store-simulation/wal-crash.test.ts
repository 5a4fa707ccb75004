// Tests the WAL on the simulated disk, with a power loss at any of its operations.
import { describe, expect, it } from '@jest/globals';
import type { Entry } from '../../store/consensus/raft/message.js';
import { Wal } from '../../store/consensus/wal/wal.js';
import { SimulatedDisk } from './disk.js';
import { Process } from './process.js';
import type { Random } from './random.js';
import { World } from './world.js';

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
    return new Wal(this.disk.mount(this.process), { identity, start: bootstrap });
  }

  /** Returns false if power was lost before the save completed. */
  async save(log: Wal, entries: readonly Entry[], term: number): Promise<boolean> {
    const outcome = { isSaved: false };
    // Like a follower that receives the commit index along with the entries.
    const commit = entries.at(-1)!.index;
    const saved = log.save({ entries, hardState: { term, vote: 1n, commit } }).then(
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

describe('the WAL after a power loss', () => {
  it('recovers every saved entry, with a commit index within the log', async () => {
    for (let seed = 1; seed <= 60; seed++) {
      const machine = new LogMachine(seed);
      let savedIndex = bootstrap.index;
      for (let life = 1; life <= 4; life++) {
        const log = machine.open();
        expect({ seed, has: log.lastIndex >= savedIndex }).toEqual({ seed, has: true });
        const { commit } = log.hardState;
        expect({ seed, life, within: commit <= log.lastIndex }).toEqual({
          seed,
          life,
          within: true,
        });
        machine.disk.plan('power', 30);
        for (;;) {
          const count = 1 + machine.random.integer(4);
          const entries = Array.from({ length: count }, (_, i): Entry => {
            const data = Buffer.alloc(machine.random.integer(3_000), life);
            return { index: log.lastIndex + 1 + i, term: life, type: 'normal', data };
          });
          if (!(await machine.save(log, entries, life))) break;
          savedIndex = log.lastIndex;
        }
      }
    }
  });

  it('reports only durable entries, even after a kill left a write in the page cache', () => {
    for (let seed = 1; seed <= 100; seed++) {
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
