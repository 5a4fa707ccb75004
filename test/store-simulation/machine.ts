// A simulated machine: a disk and a backend that survive restarts, and at most one replica. Its
// process runs the production member code on simulated dependencies.
import type { BackendStorage } from '../../store/consensus/backend-storage.ts';
import type { MemberId } from '../../store/consensus/raft/message.ts';
import type {
  ReplicaDeps,
  ReplicaOptions,
  ReplicaStart,
} from '../../store/consensus/replica-deps.ts';
import type { Transport } from '../../store/consensus/transport.ts';
import { BackendUnusableError } from '../../store/recovery-advice.ts';
import { diskErrorOf, SimulatedDisk } from './disk.ts';
import type { Network } from './network.ts';
import { openNode, type SimulatedNode } from './node.ts';
import { Process, type ClockFault } from './process.ts';
import type { Random } from './random.ts';
import { SimulatedBackendStorage } from './backend-storage.ts';
import { asError, type World } from './world.ts';
import { Scheduler } from '../../runtime/scheduler/scheduler.ts';

export interface Incarnation {
  readonly process: Process;
  readonly died: AbortController;
  /** Callbacks to run when the process dies. */
  readonly onDeath: Set<() => void>;
  /** Undefined until the member has started. */
  node: SimulatedNode | undefined;
}

export interface MachineOptions {
  readonly id: MemberId;
  readonly clock: ClockFault;
  readonly start: ReplicaStart;
  readonly syncMs: number;
  readonly replica?: Partial<ReplicaOptions>;
  /** Wraps the transport of each process, and can add a fault injector. */
  readonly decorate?: (
    id: MemberId,
    process: Process,
    transport: Transport,
  ) => Pick<ReplicaDeps, 'transport' | 'faultInjector'>;
}

/** How long a halted replica's process lives on, so that a task that it left behind can show. */
const lingerMs = 5_000;

export class Machine {
  readonly id: MemberId;
  readonly disk: SimulatedDisk;
  readonly storage: SimulatedBackendStorage;
  life: Incarnation | undefined;
  /** Whether the member has learned, from a peer or its own log, that it was removed. */
  isRemoved = false;
  /** The error of the last start that could not repair the damaged backend. */
  refusal: Error | undefined;
  /** Receives a fatal error that no disk fault explains. By default, it fails the run. */
  onUnexpectedExit = (error: unknown): void => {
    this.#world.fail(error);
  };
  readonly #world: World;
  readonly #network: Network;
  readonly #options: MachineOptions;
  readonly #random: Random;

  constructor(world: World, network: Network, options: MachineOptions) {
    const { id, syncMs } = options;
    this.id = id;
    this.#world = world;
    this.#network = network;
    this.#options = options;
    this.#random = world.random.fork();
    this.storage = new SimulatedBackendStorage(this.#random, 2 * syncMs);
    this.disk = new SimulatedDisk({
      random: this.#random,
      syncMs,
      onPowerCut: () => {
        this.#end('loses power at a disk operation');
      },
    });
  }

  get node(): SimulatedNode | undefined {
    return this.life?.node;
  }

  start(): void {
    if (this.life || this.isRemoved) return;
    const process = new Process(this.#world, this.#options.clock);
    const life: Incarnation = {
      process,
      died: new AbortController(),
      onDeath: new Set(),
      node: undefined,
    };
    this.life = life;
    this.#world.trace(`${String(this.id)} starts`);
    process.later(0, () => {
      this.#open(life).catch((error: unknown) => {
        this.#failed(life, error);
      });
    });
  }

  /** Simulates SIGKILL. Written data stays in the page cache. */
  kill(): void {
    this.#end('is killed');
  }

  cutPower(): void {
    this.#end('loses power');
    this.disk.losePower();
  }

  /** Simulates SIGTERM. */
  async stop(): Promise<void> {
    const life = await this.#stopReplica();
    if (life && this.life === life) this.#end('has stopped');
  }

  /**
   * Stops the replica and opens its directory again at once, as a program that embeds the store
   * can. No process exits, so whatever the old replica has left running goes on.
   */
  async reopen(): Promise<void> {
    const life = await this.#stopReplica();
    if (!life || this.life !== life) return;
    this.life = undefined;
    this.#world.trace(`${String(this.id)} has stopped, and its process lives on`);
    life.process.later(lingerMs, () => {
      life.process.kill();
    });
    notifyOfDeath(life);
    this.start();
  }

  /** Resolves to the incarnation whose replica it has stopped. That may have ended meanwhile. */
  async #stopReplica(): Promise<Incarnation | undefined> {
    const { life } = this;
    if (!life?.node || life.process.isPaused) return undefined;
    this.#world.trace(`${String(this.id)} is asked to stop`);
    await life.node.replica.stop().catch((error: unknown) => {
      this.#failed(life, error);
    });
    return life;
  }

  /** Fails the run if a replica starts or finishes a change of the backends after it has halted. */
  #mountStorage(life: Incarnation): BackendStorage {
    const storage = this.storage.mount(life.process);
    const checked = async <T>(name: string, change: () => Promise<T>): Promise<T> => {
      const check = (): void => {
        if (life.process.isAlive && this.life !== life)
          this.#world.fail(new Error(`${String(this.id)} runs ${name}() after it has halted`));
      };
      check();
      return change().finally(check);
    };
    return {
      ...storage,
      stage: () => checked('stage', () => storage.stage()),
      seal: (index) => checked('seal', () => storage.seal(index)),
      adopt: () => checked('adopt', () => storage.adopt()),
      discard: () => checked('discard', () => storage.discard()),
    };
  }

  async #open(life: Incarnation): Promise<void> {
    const { process } = life;
    const random = this.#random.fork();
    const transport = this.#network.transportOf(this.id, process);
    const node = await openNode(
      {
        disk: this.disk.mount(process),
        backendStorage: this.#mountStorage(life),
        transport,
        ...this.#options.decorate?.(this.id, process, transport),
        clock: process.clock,
        random: random.next,
        scheduler: new Scheduler((task) => {
          process.later(0, task);
        }),
        fatal: (error) => {
          this.#failed(life, error);
        },
      },
      this.#options.start,
      life.died.signal,
      this.#options.replica,
    );
    if (!process.isAlive) return;
    life.node = node;
    await node.replica.removed;
    if (this.life !== life) return;
    this.isRemoved = true;
    this.#end('was removed from the cluster');
  }

  /** Handles a fatal error, which is expected after a disk fault and is a bug at any other time. */
  #failed(life: Incarnation, error: unknown): void {
    if (!life.process.isAlive) return;
    if (this.life !== life) {
      this.#world.fail(new Error(`${String(this.id)} fails after it has halted`, { cause: error }));
      return;
    }
    const code = diskErrorOf(error);
    this.#end(`fatal error: ${asError(error).message}`);
    if (error instanceof BackendUnusableError && this.storage.needsRepair) this.refusal = error;
    else if (code === '') this.onUnexpectedExit(error);
    // After a failed fsync even the kernel does not know the disk's contents, so reboot the
    // machine.
    else if (code === 'EIO') this.disk.losePower();
  }

  #end(how: string): void {
    const { life } = this;
    if (!life) return;
    this.life = undefined;
    this.#world.trace(`${String(this.id)} ${how}`);
    life.process.kill();
    this.#network.detach(this.id);
    this.storage.crash();
    notifyOfDeath(life);
  }
}

function notifyOfDeath({ died, onDeath }: Incarnation): void {
  died.abort();
  for (const listener of onDeath) listener();
}
