// Simulated storage for a member's backends. Switching the active backend takes time and is atomic:
// a crash in the middle leaves it either done or not done.
import type { BackendStorage } from '../../store/consensus/backend-storage.ts';
import type { Backend } from '../../store/backend/backend.ts';
import { BackendDamagedError } from '../../store/recovery-advice.ts';
import type { Process } from './process.ts';
import type { Random } from './random.ts';
import { SimulatedBackend } from './backend.ts';

interface FinalizedBackend {
  readonly index: number;
  readonly backend: SimulatedBackend;
}

const neverSettle = (): Promise<never> => new Promise(() => undefined);

export class SimulatedBackendStorage {
  /** True from the damage until a snapshot has replaced the backend. */
  needsRepair = false;
  readonly #random: Random;
  readonly #commitMs: number;
  #current: SimulatedBackend;
  #staged: SimulatedBackend | undefined;
  #finalized: FinalizedBackend | undefined;
  /** The change in progress, which a crash may or may not complete. */
  #inFlight: (() => void) | undefined;

  constructor(random: Random, commitMs: number) {
    this.#random = random;
    this.#commitMs = commitMs;
    this.#current = new SimulatedBackend(random, commitMs);
  }

  damage(): void {
    this.#current.isDamaged = true;
    this.needsRepair = true;
  }

  planFailure(): void {
    this.#current.planFailure();
  }

  heal(): void {
    this.#current.heal();
  }

  slowDown(times: number): void {
    this.#current.slowness = times;
  }

  crash(): void {
    this.#current.crash();
    this.#staged?.crash();
    if (this.#random.chance(0.5)) this.#inFlight?.();
    this.#inFlight = undefined;
    // A partly written backend may remain on disk, but it is ignored unless it was finalized.
    this.#staged = undefined;
  }

  mount(process: Process): BackendStorage {
    const open = (): Backend => this.#current.mount(process);
    // The promises of a killed process can still settle, for example when a snapshot stream breaks.
    // The code that then runs must not change the files of the process that has replaced it.
    return {
      open: () =>
        this.#current.isDamaged
          ? Promise.reject(new BackendDamagedError('db', 'simulated'))
          : Promise.resolve(open()),
      moveAside: async () => {
        await this.#do(process, () => {
          this.#current = new SimulatedBackend(this.#random, this.#commitMs);
        });
        return 'db.damaged';
      },
      stage: () => {
        if (!process.isAlive) return neverSettle();
        this.#finalized = undefined;
        this.#staged = new SimulatedBackend(this.#random, this.#commitMs);
        return Promise.resolve(this.#staged.mount(process));
      },
      seal: async (index) => {
        const backend = this.#staged;
        if (!backend) throw new Error('nothing is staged');
        await this.#do(process, () => {
          this.#finalized = { index, backend };
          this.#staged = undefined;
        });
      },
      sealedIndex: () => this.#finalized?.index,
      adopt: async () => {
        const finalized = this.#finalized;
        if (!finalized) throw new Error('nothing is sealed');
        await this.#do(process, () => {
          this.#current = finalized.backend;
          this.needsRepair = false;
          this.#finalized = undefined;
        });
        return open();
      },
      discard: () => {
        if (!process.isAlive) return neverSettle();
        this.#staged = undefined;
        this.#finalized = undefined;
        return Promise.resolve();
      },
    };
  }

  #do(process: Process, change: () => void): Promise<void> {
    if (!process.isAlive) return neverSettle();
    this.#inFlight = change;
    return new Promise((resolve) => {
      process.later(this.#random.delayMs(this.#commitMs), () => {
        this.#inFlight = undefined;
        change();
        resolve();
      });
    });
  }
}
