// Injects and heals faults at random times. Each run draws a subset of fault kinds and a frequency,
// because a few kinds at a time find more bugs than all kinds at once.
import type { MemberId } from '../../store/consensus/raft/message.ts';
import { StoreError } from '../../store/errors.ts';
import { isCompleteHistoryId } from '../../store/state/history-id.ts';
import type { Cluster } from './cluster.ts';
import { diskErrorOf } from './disk.ts';
import type { Machine } from './machine.ts';
import { changeOf } from './members.ts';
import { lagOf } from './node.ts';
import type { Random } from './random.ts';
import { asError, type World } from './world.ts';

const minVoters = 2;
const maxVoters = 5;

type Fault = (faults: Faults) => void;

const kinds = {
  kill: (faults) => {
    faults.withRunning((machine) => {
      machine.kill();
      faults.restartLater(machine);
    });
  },
  power: (faults) => {
    faults.withRunning((machine) => {
      machine.cutPower();
      faults.restartLater(machine);
    });
  },
  blackout: (faults) => {
    for (const machine of faults.cluster.running) {
      if (faults.random.chance(0.7)) machine.cutPower();
      else machine.kill();
      faults.restartLater(machine);
    }
  },
  'power at a disk operation': (faults) => {
    faults.withRunning((machine) => {
      machine.disk.plan('power', 20);
    });
  },
  'sync error': (faults) => {
    faults.withRunning((machine) => {
      machine.disk.plan('sync-error', 10);
    });
  },
  'disk full': (faults) => {
    faults.withRunning((machine) => {
      machine.disk.plan('full', 10);
    });
  },
  'failed commit': (faults) => {
    faults.withRunning((machine) => {
      machine.storage.planFailure();
    });
  },
  'slow disk': (faults) => {
    faults.withRunning((machine) => {
      machine.disk.slowness = faults.random.between(5, 50);
      machine.storage.slowDown(machine.disk.slowness);
    });
  },
  'hung disk': (faults) => {
    faults.withRunning((machine) => {
      faults.hangDisk(machine);
    });
  },
  stop: (faults) => {
    faults.withRunning((machine) => {
      void machine.stop();
      faults.restartLater(machine);
    });
  },
  reopen: (faults) => {
    faults.withRunning((machine) => {
      void machine.reopen();
    });
  },
  pause: (faults) => {
    faults.withRunning((machine) => {
      faults.pause(machine);
    });
  },
  partition: (faults) => {
    faults.partition();
  },
  'one-way cut': (faults) => {
    const [from, to] = [faults.pick(), faults.pick()];
    if (from && to && from !== to) faults.cluster.network.cut(from.id, to.id);
  },
  'slow link': (faults) => {
    const [from, to] = [faults.pick(), faults.pick()];
    if (from && to) faults.cluster.network.slowDown(from.id, to.id, faults.random.between(10, 300));
  },
  transfer: (faults) => {
    const to = faults.pick();
    if (to) faults.transfer(to);
  },
  'add learner': (faults) => {
    faults.addLearner();
  },
  promote: (faults) => {
    faults.promote();
  },
  remove: (faults) => {
    faults.remove();
  },
  /** Injected at each election by elected(). */
  'cut off new leaders': () => undefined,
  'two changes at once': (faults) => {
    faults.remove();
    faults.remove();
    faults.addLearner();
  },
  'damaged database': (faults) => {
    faults.withRunning((machine) => {
      faults.damage(machine);
    });
  },
} as const satisfies Record<string, Fault>;

export type FaultKind = keyof typeof kinds;
// Safe because these are the keys of `kinds`.
export const faultKinds = Object.keys(kinds) as FaultKind[];

export interface FaultOptions {
  readonly kinds: readonly FaultKind[];
  readonly everyMs: number;
  /** Whether a member starts `discardLog` shortly before each fault. */
  readonly discardsLogs?: boolean;
}

export class Faults {
  readonly cluster: Cluster;
  readonly random: Random;
  readonly #world: World;
  readonly #options: FaultOptions;
  #isOver = false;
  /** The members whose removal was proposed, and which therefore may never serve a repair. */
  readonly #leaving = new Set<MemberId>();
  /** A database must have reached this index to repair each member that was damaged so far. */
  #neededIndex = 0;

  constructor(world: World, cluster: Cluster, options: FaultOptions) {
    this.cluster = cluster;
    this.random = world.random.fork();
    this.#world = world;
    this.#options = options;
    this.#scheduleNext();
  }

  /** Stops injecting faults and heals all links, disks and processes. */
  heal(): void {
    this.#isOver = true;
    this.cluster.network.heal();
    for (const { disk, storage, life } of this.cluster.machines.values()) {
      disk.heal();
      storage.heal();
      life?.process.resume();
    }
    this.#keepRunning();
  }

  /** Keeps restarting machines, because some may still be about to go down. */
  #keepRunning(): void {
    this.cluster.startAll();
    this.#world.schedule(200, () => {
      this.#keepRunning();
    });
  }

  /** Partitions a new leader before or just after it has replicated, as in Raft's figure 8. */
  elected(id: MemberId): void {
    const { kinds, everyMs } = this.#options;
    if (this.#isOver || !kinds.includes('cut off new leaders') || this.random.chance(0.4)) return;
    this.#world.schedule(this.random.between(0, everyMs / 4), () => {
      if (this.#isOver) return;
      const { network, machines } = this.cluster;
      this.#world.trace(`${String(id)} is cut off`);
      network.restoreLinks();
      for (const other of machines.keys()) {
        network.cut(id, other);
        network.cut(other, id);
      }
    });
  }

  pick(): Machine | undefined {
    return this.random.pick(this.cluster.running);
  }

  withRunning(act: (machine: Machine) => void): void {
    const machine = this.pick();
    if (machine) act(machine);
  }

  restartLater(machine: Machine): void {
    this.#world.schedule(this.random.between(10, 1_000), () => {
      machine.start();
    });
  }

  pause(machine: Machine): void {
    const process = machine.life?.process;
    if (!process) return;
    this.#world.trace(`${String(machine.id)} is stopped for a while`);
    process.pause();
    this.#world.schedule(this.random.between(50, 1_500), () => {
      process.resume();
    });
  }

  hangDisk({ id, disk }: Machine): void {
    this.#world.trace(`the disk of ${String(id)} hangs for a while`);
    disk.isHung = true;
    this.#world.schedule(this.random.between(200, 3_000), () => {
      disk.isHung = false;
    });
  }

  /**
   * Damages the database of a member that has started. Another voter's must stay intact and have
   * what this member's log lacks, or the data would be lost for good.
   */
  damage(machine: Machine): void {
    const replica = machine.node?.replica;
    if (!replica || !isCompleteHistoryId(replica.machine.members.historyId)) return;
    const voters = replica.membership.voters.map((id) => this.cluster.machines.get(id)!);
    const sources = voters.filter(
      (other) =>
        other !== machine &&
        !other.storage.needsRepair &&
        !this.#leaving.has(other.id) &&
        isCompleteHistoryId(other.node?.machine.members.historyId) &&
        other.node!.machine.durableIndex >= Math.max(replica.logFirstIndex, this.#neededIndex),
    );
    if (sources.length === 0) return;
    this.#neededIndex = Math.max(replica.logFirstIndex, this.#neededIndex);
    this.#world.trace(`the database of ${String(machine.id)} is damaged`);
    if (this.random.chance(0.5)) machine.cutPower();
    else machine.kill();
    machine.storage.damage();
    this.restartLater(machine);
  }

  transfer(to: Machine): void {
    const { leader } = this.cluster;
    leader?.transferLeader(to.id).catch((error: unknown) => {
      this.#world.trace(`transfer to ${String(to.id)}: ${asError(error).message}`);
    });
  }

  /** Splits the cluster roughly in half, or isolates about one member. */
  partition(): void {
    const { network, running } = this.cluster;
    const share = this.random.pick([0.5, 0.2]) ?? 0.5;
    const here = running.filter(() => this.random.chance(share));
    for (const a of here)
      for (const b of running.filter((each) => !here.includes(each))) {
        network.cut(a.id, b.id);
        network.cut(b.id, a.id);
      }
    this.#world.trace(`partition ${here.map(({ id }) => String(id)).join()}`);
    this.#world.schedule(this.random.between(100, 2_000), () => {
      if (this.#isOver) return;
      this.#world.trace('partition heals');
      network.heal();
      this.#randomizeNetwork();
    });
  }

  addLearner(): void {
    const { membership } = this.cluster;
    if (!membership || membership.voters.length + membership.learners.length >= maxVoters + 1)
      return;
    const machine = this.cluster.addMachine();
    const change = changeOf('add-learner', machine.id);
    void this.cluster.change(change).then((after) => {
      if (after) machine.start();
    });
  }

  promote(): void {
    const { leader } = this.cluster;
    const learner = this.random.pick(leader?.membership.learners ?? []);
    if (!leader || learner === undefined || lagOf(leader, learner) > 50) return;
    if (leader.membership.voters.length >= maxVoters) return;
    void this.cluster.change(changeOf('add-voter', learner));
  }

  remove(): void {
    const { membership } = this.cluster;
    if (!membership) return;
    const { voters, learners } = membership;
    const member = this.random.pick(
      voters.length > minVoters ? [...voters, ...learners] : learners,
    );
    if (member === undefined) return;
    this.#leaving.add(member);
    void this.cluster.change(changeOf('remove', member));
  }

  #scheduleNext(): void {
    const delayMs = this.random.between(0.2, 1.8) * this.#options.everyMs;
    if (this.#options.discardsLogs)
      this.#world.schedule(delayMs - this.random.between(0, 40), () => {
        if (!this.#isOver) this.#discardLog();
      });
    this.#world.schedule(delayMs, () => {
      if (this.#isOver) return;
      this.#inject();
      this.#scheduleNext();
    });
  }

  #discardLog(): void {
    const life = this.pick()?.life;
    this.#world.trace('a member discards its log');
    life?.node?.replica.discardLog().catch((error: unknown) => {
      // The caller repeats the call after a StoreError, and a disk error ends the process.
      const isExpected = error instanceof StoreError || diskErrorOf(error) !== '';
      if (life.process.isAlive && !isExpected) this.#world.fail(error);
    });
  }

  #inject(): void {
    const kind = this.random.pick(this.#options.kinds);
    if (kind === undefined) return;
    this.#world.trace(`fault: ${kind}`);
    kinds[kind](this);
    // Restart the machines that went down on their own.
    for (const machine of this.cluster.down) this.restartLater(machine);
    if (this.random.chance(0.2)) this.#randomizeNetwork();
  }

  /** Draws new loss, duplication, split and latency settings for the network. */
  #randomizeNetwork(): void {
    const lossRate = this.random.pick([0, 0, 0.02, 0.15]) ?? 0;
    const doubleRate = this.random.pick([0, 0, 0.05, 0.3]) ?? 0;
    const splitRate = this.random.pick([0, 0.3]) ?? 0;
    const usualMs = this.random.pick([0.5, 1, 5, 20]) ?? 1;
    this.cluster.network.faults = { lossRate, duplicateRate: doubleRate, splitRate, usualMs };
  }
}
