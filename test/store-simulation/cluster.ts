// The machines of a simulation run, and access to them for clients, watchers and fault injection.
import type { ConfChange, MemberId, Membership } from '../../store/consensus/raft/message.ts';
import type { ReplicaOptions, ReplicaStart } from '../../store/consensus/replica-deps.ts';
import type { MemberAccess } from './client.ts';
import { Machine, type MachineOptions } from './machine.ts';
import { initialMemberWrites } from './members.ts';
import { Network } from './network.ts';
import type { Replica } from '../../store/consensus/replica.ts';
import type { ClientStore, SimulatedNode } from './node.ts';
import type { Random } from './random.ts';
import type { WatchAccess, WatchTarget } from './watch-client.ts';
import { asError, type World } from './world.ts';

export interface ClusterOptions {
  readonly initialMembers: number;
  /** Clock rates are drawn from 1 ± this value. */
  readonly maxDrift: number;
  readonly syncMs: number;
  /** Replaces the short timeouts and small limits of node.ts. */
  readonly replica?: Partial<ReplicaOptions>;
  readonly decorate?: MachineOptions['decorate'];
}

const clusterId = 0xc1n;
/** Typical one-way latency between a client and a member. */
const clientDelayMs = 0.5;

export class Cluster implements MemberAccess, WatchAccess {
  readonly network: Network;
  readonly machines = new Map<MemberId, Machine>();
  readonly initialMembers: readonly MemberId[];
  readonly #world: World;
  readonly #options: ClusterOptions;
  readonly #random: Random;
  #nextId: bigint;

  constructor(world: World, options: ClusterOptions) {
    this.#world = world;
    this.#options = options;
    this.#random = world.random.fork();
    this.network = new Network(world);
    this.initialMembers = Array.from({ length: options.initialMembers }, (_, i) => BigInt(i + 1));
    this.#nextId = BigInt(options.initialMembers + 1);
    for (const id of this.initialMembers) this.#add(id, 'bootstrap');
  }

  get running(): readonly Machine[] {
    return [...this.machines.values()].filter(({ life }) => life !== undefined);
  }

  get down(): readonly Machine[] {
    return [...this.machines.values()].filter(({ life, isRemoved }) => !life && !isRemoved);
  }

  /** The running leader with the highest term, if any. */
  get leader(): Replica | undefined {
    return this.running
      .flatMap(({ node }) => (node ? [node.replica] : []))
      .filter(({ isLeader }) => isLeader)
      .sort((a, b) => b.term - a.term)[0];
  }

  /** The membership according to the leader. */
  get membership(): Membership | undefined {
    return this.leader?.membership;
  }

  startAll(): void {
    for (const machine of this.down) machine.start();
  }

  /** Creates a machine for a joining member without starting it. */
  addMachine(): Machine {
    return this.#add(this.#nextId++, 'join');
  }

  /** Replaces an initial member's machine with one that has an empty disk and the same flags. */
  wipe(id: MemberId): Machine {
    this.machines.get(id)?.kill();
    return this.#add(id, 'bootstrap');
  }

  /** Proposes a change. Returns undefined if it was rejected or its outcome is unknown. */
  async change(change: ConfChange): Promise<Membership | undefined> {
    const { leader } = this;
    if (!leader) return undefined;
    this.#world.trace(`change: ${change.type} ${String(change.member)}`);
    try {
      return await leader.proposeConfChange(change);
    } catch (error) {
      this.#world.trace(
        `change: ${change.type} ${String(change.member)}: ${asError(error).message}`,
      );
      return undefined;
    }
  }

  pick(random: Random): MemberId | undefined {
    const usable = this.running.filter(({ node }) => node && !isIdle(node));
    return random.pick(usable)?.id;
  }

  call<T>(member: MemberId, operation: (store: ClientStore) => Promise<T>): Promise<T> {
    const delayMs = (): number => this.#random.delayMs(clientDelayMs);
    return new Promise((resolve, reject) => {
      this.#world.schedule(delayMs(), () => {
        const life = this.machines.get(member)?.life;
        const node = life?.node;
        if (!life || !node) {
          reject(Object.assign(new Error('connection refused'), { code: 'not-sent' }));
          return;
        }
        const lost = (): void => {
          this.#world.schedule(delayMs(), () => {
            reject(new Error('connection lost'));
          });
        };
        life.onDeath.add(lost);
        const back = (settle: () => void): void => {
          life.onDeath.delete(lost);
          if (life.process.isAlive) this.#world.schedule(delayMs(), settle);
        };
        life.process.later(0, () => {
          operation(node.store).then(
            (value) => {
              back(() => {
                resolve(value);
              });
            },
            (error: unknown) => {
              back(() => {
                reject(asError(error));
              });
            },
          );
        });
      });
    });
  }

  enter(member: MemberId, use: (member: WatchTarget) => void): void {
    const life = this.machines.get(member)?.life;
    const node = life?.node;
    if (!life || !node) return;
    life.process.later(this.#random.delayMs(clientDelayMs), () => {
      const { machine, store } = node;
      use({
        get revision() {
          return machine.revision;
        },
        watch: (query, signal) => store.watch(query, signal),
        died: life.died.signal,
      });
    });
  }

  #add(id: MemberId, type: ReplicaStart['type']): Machine {
    const identity = { clusterId, memberId: id };
    const start: ReplicaStart =
      type === 'join'
        ? { type, identity }
        : {
            type: 'bootstrap',
            identity,
            voters: this.initialMembers,
            writes: initialMemberWrites(this.initialMembers),
          };
    const { maxDrift, syncMs, replica } = this.#options;
    const clock = {
      rate: 1 + this.#random.between(-maxDrift, maxDrift),
      wallOffsetMs: this.#random.between(-60_000, 60_000),
    };
    const { decorate } = this.#options;
    const machine = new Machine(this.#world, this.network, {
      id,
      clock,
      start,
      syncMs,
      replica,
      decorate,
    });
    this.machines.set(id, machine);
    return machine;
  }
}

/** Reports whether the member has not joined a cluster yet, so that no client would use it. */
function isIdle({ replica }: SimulatedNode): boolean {
  return replica.membership.voters.length === 0;
}
