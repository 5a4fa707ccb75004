// One simulation run: the cluster serves load under faults, all faults are healed, the members must
// recover and converge, and the recorded history is checked. A run is deterministic for its seed.
import assert from 'node:assert/strict';
import { checkKvHistory, explain } from './checkers/kv-history.ts';
import { keyValueText, rangeOf } from './checkers/kv-model.ts';
import { LeaseSafety } from './checkers/leases.ts';
import { RaftSafety } from './checkers/raft-safety.ts';
import { Reference } from './checkers/reference.ts';
import { Client } from './client.ts';
import { Cluster } from './cluster.ts';
import { faultKinds, Faults, type FaultKind } from './faults.ts';
import { History } from './history.ts';
import type { NetworkFaults } from './network.ts';
import { installTaps } from './taps.ts';
import { WatchClient } from './watch-client.ts';
import { allKeys } from './workload.ts';
import { asError, World } from './world.ts';

export interface RunOptions {
  /** Duration of the fault phase, in virtual time. */
  readonly chaosMs: number;
  readonly clients: number;
  readonly watchers: number;
  /** A run with an odd seed then also calls `discardLog`. That changes the course of the run. */
  readonly discardsLogs?: boolean;
  readonly print?: (line: string) => void;
  /** Overrides settings that are otherwise drawn from the seed. */
  readonly focus?: Focus;
}

export interface Focus {
  readonly initialMembers?: number;
  readonly kinds?: readonly FaultKind[];
  readonly everyMs?: number;
  readonly network?: NetworkFaults;
  readonly chaosMs?: number;
  readonly leaseTtlSeconds?: number;
}

export interface RunResult {
  readonly seed: number;
  readonly failure: Error | undefined;
  readonly traceHash: number;
  readonly events: number;
  readonly virtualMs: number;
  readonly answered: number;
  readonly committed: number;
  readonly watchBatches: number;
  readonly searchOutcome: string;
  readonly searchLooks: number;
  readonly lastLines: readonly string[];
}

export const shortRun: RunOptions = { chaosMs: 2_500, clients: 3, watchers: 2 };
export const longRun: RunOptions = { chaosMs: 20_000, clients: 5, watchers: 4, discardsLogs: true };

const maxDrift = 0.05;
/** The longer TTL exercises lease checkpoints. */
const leaseTtlChoices = [1, 1, 4] as const;
const clusterSizes = [1, 3, 3, 3, 3, 3, 3, 5] as const;
/** Time limits after healing: to serve every client, then to converge and expire all leases. */
const recoveryMs = 15_000;
const settleMs = 10_000;

export async function runSimulation(seed: number, options: RunOptions): Promise<RunResult> {
  const simulation = new Simulation(seed, options);
  return simulation.run();
}

class Simulation {
  readonly #seed: number;
  readonly #options: RunOptions;
  readonly #world: World;
  readonly #cluster: Cluster;
  readonly #faults: Faults;
  readonly #clients: readonly Client[];
  readonly #watchers: readonly WatchClient[];
  readonly #history = new History();
  readonly #reference = new Reference();
  readonly #leases = new LeaseSafety(1 + maxDrift);
  readonly #raft: RaftSafety;
  #search = { outcome: 'not reached', looks: 0 };

  constructor(seed: number, options: RunOptions) {
    const world = new World(seed, options.print);
    const { random } = world;
    this.#seed = seed;
    this.#options = options;
    this.#world = world;
    this.#raft = new RaftSafety(1, (entry) => {
      this.#reference.commit(entry);
    });
    this.#reference.onRevoked = (id) => {
      this.#leases.revoked(id, world.nowMs);
    };
    const drawn = random.pick(clusterSizes) ?? 3;
    const { focus = {} } = options;
    const initialMembers = focus.initialMembers ?? drawn;
    this.#cluster = new Cluster(world, {
      initialMembers,
      maxDrift,
      syncMs: random.pick([0.5, 2, 8]) ?? 2,
    });
    this.#cluster.network.onSend = (message) => {
      this.#guard(() => {
        this.#raft.sent(message);
      });
    };
    this.#cluster.network.onHistoryConflict = (from, to) => {
      world.fail(new Error(`${String(to)} refuses ${String(from)}, which has the same history`));
    };
    const drawnKinds = faultKinds.filter(() => random.chance(0.4));
    const drawnMs = random.pick([200, 400, 800]) ?? 400;
    const { kinds = drawnKinds, everyMs = drawnMs } = focus;
    if (focus.network) this.#cluster.network.faults = focus.network;
    world.trace(`${initialMembers} initial members; ${kinds.join(', ')}; each ${everyMs} ms`);
    this.#cluster.startAll();
    const discardsLogs = options.discardsLogs === true && seed % 2 === 1;
    this.#faults = new Faults(world, this.#cluster, { kinds, everyMs, discardsLogs });
    const deps = {
      world,
      access: this.#cluster,
      history: this.#history,
      reference: this.#reference,
      leases: this.#leases,
    };
    const leaseTtlSeconds = focus.leaseTtlSeconds ?? random.pick(leaseTtlChoices) ?? 1;
    const clientOptions = { thinkMs: 25, timeoutMs: 800, leaseTtlSeconds };
    this.#clients = names('c', options.clients).map(
      // The first client mostly keeps a lease alive.
      (name, i) => new Client(name, deps, { ...clientOptions, isKeeper: i === 0 }),
    );
    this.#watchers = names('w', options.watchers).map(
      (name) => new WatchClient(name, world, this.#cluster),
    );
  }

  async run(): Promise<RunResult> {
    const removeTaps = installTaps({
      readyTaken: (raft, ready) => {
        this.#guard(() => {
          this.#raft.readyTaken(raft, ready);
          if (ready.state?.role === 'leader') this.#faults.elected(raft.id);
        });
      },
      applied: (index, revision) => {
        this.#guard(() => {
          this.#reference.checkApplied('a member', index, revision);
        });
      },
    });
    try {
      const { chaosMs, focus } = this.#options;
      await this.#world.run(focus?.chaosMs ?? chaosMs);
      await this.#recover();
      await this.#settle();
      if (!this.#world.failure) this.#checkFinalState();
    } catch (error) {
      this.#world.fail(error);
    } finally {
      removeTaps();
      for (const machine of this.#cluster.running) machine.kill();
    }
    return this.#result();
  }

  /** Liveness: once the faults stop, every client is served. */
  async #recover(): Promise<void> {
    const world = this.#world;
    world.trace('all faults healed');
    this.#faults.heal();
    const before = this.#clients.map(({ answered }) => answered);
    const isServed = (): boolean =>
      this.#clients.every(({ answered }, i) => answered > before[i]! + 3) && this.#isFullyUp();
    await world.run(world.nowMs + recoveryMs, isServed);
    if (!world.failure && !isServed()) throw new Error(`liveness: ${this.#describe()}`);
  }

  /** Stops the load and checks that all members converge and every lease expires. */
  async #settle(): Promise<void> {
    const world = this.#world;
    for (const client of this.#clients) client.stop();
    for (const watcher of this.#watchers) watcher.hurry();
    world.trace('the load stops');
    const isSettled = (): boolean =>
      this.#isFullyUp() && this.#isConverged() && this.#reference.state.leases.size === 0;
    await world.run(world.nowMs + settleMs, isSettled);
    if (world.failure) return;
    if (this.#isConverged()) this.#leases.checkAllGone(this.#reference.state);
    if (!isSettled()) throw new Error(`the members do not agree: ${this.#describe()}`);
    await world.run(world.nowMs + 1_000); // Let the watchers catch up.
  }

  #checkFinalState(): void {
    const { revision, state } = this.#reference;
    for (const { id, node } of this.#members()) {
      const machine = node!.machine;
      assert.equal(machine.revision, revision, `revision of ${String(id)}`);
      const actual = machine.reader.range(allKeys).kvs.map(keyValueText).join(' ');
      const expected = rangeOf(state, allKeys).kvs.map(keyValueText).join(' ');
      assert.equal(actual, expected, `state of ${String(id)}`);
    }
    const members = this.#members().map(({ id }) => id);
    for (const watcher of this.#watchers) watcher.check(this.#reference, revision, members);
    const operations = this.#history.operations(this.#reference);
    const verdict = checkKvHistory(operations);
    this.#search = verdict;
    if (verdict.outcome === 'not-linearizable') throw new Error(explain(operations, verdict));
  }

  /** Reports whether there is a leader and every member in its membership is running. */
  #isFullyUp(): boolean {
    const { membership } = this.#cluster;
    if (!membership) return false;
    const members = [...membership.voters, ...membership.learners];
    return members.every((id) => this.#cluster.machines.get(id)?.node !== undefined);
  }

  #members() {
    const { membership } = this.#cluster;
    const members = [...(membership?.voters ?? []), ...(membership?.learners ?? [])];
    return members.flatMap((id) => {
      const machine = this.#cluster.machines.get(id);
      return machine?.node ? [machine] : [];
    });
  }

  #isConverged(): boolean {
    const last = this.#raft.lastCommitted;
    return this.#members().every(({ node }) => node!.replica.appliedIndex === last);
  }

  #guard(check: () => void): void {
    try {
      check();
    } catch (error) {
      this.#world.fail(error);
    }
  }

  #describe(): string {
    const lines = [...this.#cluster.machines.values()].map(({ id, life, isRemoved }) => {
      const replica = life?.node?.replica;
      if (!replica)
        return `${String(id)} ${life ? 'starting' : 'down'} ${isRemoved ? 'removed' : ''}`;
      const { voters, learners } = replica.membership;
      const { role, term, leader, commitIndex, appliedIndex } = replica;
      const progress = replica
        .progress()
        .map(
          ({ member, match, state, paused }) => `[${String(member)} ${state} ${match} ${paused}]`,
        );
      return (
        `${String(id)} ${role} term=${term} leader=${String(leader)} commit=${commitIndex} ` +
        `applied=${appliedIndex} voters=${voters.join()} learners=${learners.join()} ${progress.join('')}`
      );
    });
    return `no progress\n${lines.join('\n')}`;
  }

  #result(): RunResult {
    const world = this.#world;
    return {
      seed: this.#seed,
      failure: world.failure && asError(world.failure),
      traceHash: world.traceHash,
      events: world.events,
      virtualMs: world.nowMs,
      answered: this.#history.answered,
      committed: this.#raft.lastCommitted,
      watchBatches: this.#watchers.reduce((sum, { batches }) => sum + batches, 0),
      searchOutcome: this.#search.outcome,
      searchLooks: this.#search.looks,
      lastLines: world.lastLines,
    };
  }
}

const names = (letter: string, count: number): string[] =>
  Array.from({ length: count }, (_, i) => `${letter}${i + 1}`);
