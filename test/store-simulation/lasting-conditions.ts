// Simulations in which a condition never ends: slow disks, distant members, or a minority that is
// hung or cut off. run.ts checks liveness only after its faults have stopped. Here, every member
// that is neither hung nor cut off must serve its clients while the condition lasts.
import { hasStarted } from '../../store/state/members.ts';
import { Cluster } from './cluster.ts';
import type { Machine } from './machine.ts';
import type { ClientStore } from './node.ts';
import { asError, World } from './world.ts';

interface Roles {
  readonly cluster: Cluster;
  readonly leader: Machine;
  readonly followers: readonly Machine[];
}

export interface Condition {
  readonly name: string;
  /** Default: 1,000, as in production. */
  readonly electionMs?: number;
  /** The round trip between members, from their first start. */
  readonly roundTripMs?: number;
  /** A separate limit for the first election, if split votes are likely. */
  readonly firstElectionMs?: number;
  /** Begins the condition once the cluster has started. Returns the members that need not serve. */
  readonly begin?: (roles: Roles) => readonly Machine[];
  /** The time after the condition begins in which requests may fail because of an election. */
  readonly failoverMs?: number;
  /** If split votes lead to more than two elections, each further one extends `failoverMs`. */
  readonly allowsSplitVotes?: boolean;
  /** The time within which any later request succeeds, and any write reaches every watch. */
  readonly boundMs: number;
  /** The TTL of the leases, which a client renews a third of the TTL after each response. */
  readonly ttlSeconds?: number;
}

function slowDown(machines: readonly Machine[], syncMs: number): readonly Machine[] {
  for (const { disk } of machines) disk.extraSyncMs = syncMs;
  return [];
}

function hang(machines: readonly Machine[]): readonly Machine[] {
  for (const { disk } of machines) disk.isHung = true;
  return machines;
}

function cutOff({ network, running }: Cluster, minority: readonly Machine[]): readonly Machine[] {
  for (const inside of minority) {
    for (const outside of running.filter((machine) => !minority.includes(machine))) {
      network.cut(inside.id, outside.id);
      network.cut(outside.id, inside.id);
    }
  }
  return minority;
}

/** The largest minority of followers. */
const someOf = (followers: readonly Machine[]): readonly Machine[] =>
  followers.slice(0, followers.length / 2);

const withLeader = ({ leader, followers }: Roles): readonly Machine[] => [
  leader,
  ...someOf(followers).slice(1),
];

/** The time that a request may take on healthy members, whose delays have a long tail. */
const usualMs = 700;

const slowDisks = (syncMs: number): readonly Condition[] => [
  {
    name: `a follower's fsync takes ${syncMs} ms`,
    begin: ({ followers }) => slowDown(someOf(followers), syncMs),
    boundMs: 3 * syncMs + usualMs,
  },
  {
    name: `the leader's fsync takes ${syncMs} ms`,
    begin: ({ leader }) => slowDown([leader], syncMs),
    boundMs: 2 * syncMs + usualMs,
  },
  {
    name: `every fsync takes ${syncMs} ms`,
    begin: ({ cluster }) => slowDown(cluster.running, syncMs),
    boundMs: 4 * syncMs + usualMs,
  },
  {
    name: `every fsync takes ${syncMs} ms, and the leader has crashed`,
    begin: ({ leader, followers }) => {
      slowDown(followers, syncMs);
      leader.kill();
      return [leader];
    },
    // An election fails if the candidate times out before a voter has saved its vote. If an fsync
    // exceeds the election timeout, about half of the elections fail that way. Each takes up to 3 s,
    // so a minute allows for 20.
    failoverMs: syncMs > 1_000 ? 60_000 : 15_000,
    boundMs: 4 * syncMs + usualMs,
  },
];

const distance = (roundTripMs: number, electionMs: number): readonly Condition[] => {
  const timing = { roundTripMs, electionMs, ttlSeconds: (3 * electionMs) / 1000 };
  const name = `a round trip takes ${roundTripMs} ms of an election timeout of ${electionMs} ms`;
  const boundMs = 3 * roundTripMs + usualMs;
  return [
    { name, ...timing, boundMs },
    {
      name: `${name}, and the leader is cut off`,
      ...timing,
      begin: (roles) => cutOff(roles.cluster, withLeader(roles)),
      failoverMs: 8 * electionMs,
      // Two members split the vote in up to 19% of their elections.
      allowsSplitVotes: true,
      boundMs,
    },
  ];
};

export const conditions: readonly Condition[] = [
  ...slowDisks(700),
  ...slowDisks(1_200),
  ...distance(100, 1_000),
  ...distance(320, 2_000),
  ...distance(600, 3_000),
  {
    name: 'a round trip takes most of the election timeout',
    roundTripMs: 800,
    // Three members split the vote if their timeouts, which vary by 1,000 ms, lie within the one-way
    // delay of 400 ms. That has a chance of about 35%, and costs 3 s, so this allows 20 attempts.
    firstElectionMs: 60_000,
    boundMs: 3_100,
  },
  {
    name: "a follower's disk hangs",
    begin: ({ followers }) => hang(someOf(followers)),
    boundMs: usualMs,
  },
  {
    name: "the leader's disk hangs",
    begin: (roles) => hang(withLeader(roles)),
    failoverMs: 10_000,
    boundMs: usualMs,
  },
  {
    name: 'a follower is cut off',
    begin: ({ cluster, followers }) => cutOff(cluster, someOf(followers)),
    boundMs: usualMs,
  },
];

/** The time after the failover for which clients start requests. */
const observedMs = 8_000;
const requestIntervalMs = 450;
const maxElections = 12;

/** Returns the number of requests that met the bound. Rejects if one did not, or a lease expired. */
export async function runLastingCondition(
  condition: Condition,
  seed: number,
  print?: (line: string) => void,
): Promise<number> {
  const world = new World(seed, print);
  const { electionMs = 1_000, roundTripMs = 0 } = condition;
  const cluster = new Cluster(world, {
    initialMembers: world.random.pick([3, 3, 5]) ?? 3,
    maxDrift: 0.01,
    syncMs: 1,
    replica: { heartbeatMs: electionMs / 10, electionMs, limits: {}, machine: { quotaBytes: 0 } },
  });
  cluster.network.extraDelayMs = roundTripMs / 2;
  try {
    return await new LastingRun(world, cluster, condition).run();
  } catch (cause) {
    throw new Error(`seed ${seed}, ${condition.name}: ${asError(cause).message}`, { cause });
  } finally {
    for (const machine of cluster.running) machine.kill();
  }
}

class LastingRun {
  readonly #world: World;
  readonly #cluster: Cluster;
  readonly #condition: Condition;
  /** The latest revision that the watch on each member has received. */
  readonly #watched = new Map<Machine, number>();
  #excused: readonly Machine[] = [];
  /** Requests that start from this time on must meet the bound. */
  #boundFromMs = Infinity;
  #servedCount = 0;

  constructor(world: World, cluster: Cluster, condition: Condition) {
    this.#world = world;
    this.#cluster = cluster;
    this.#condition = condition;
  }

  async run(): Promise<number> {
    const cluster = this.#cluster;
    const { begin, electionMs = 1_000, firstElectionMs, failoverMs = 0, boundMs } = this.#condition;
    cluster.startAll();
    if (firstElectionMs !== undefined)
      await this.#runFor(firstElectionMs, () => cluster.leader !== undefined);
    const isStarted = (): boolean =>
      cluster.running.every(({ node }) => node?.machine.members.list().every(hasStarted));
    await this.#runFor(15 * electionMs, isStarted);
    if (!isStarted()) throw new Error('the members do not become ready');

    for (const machine of cluster.running) this.#startClients(machine);
    await this.#runFor(this.#world.random.between(1, 2) * electionMs);

    const leader = cluster.machines.get(cluster.leader!.identity.memberId)!;
    const followers = cluster.running.filter((machine) => machine !== leader);
    this.#world.trace(`from now on, ${this.#condition.name}`);
    const { term } = cluster.leader!;
    this.#excused = begin?.({ cluster, leader, followers }) ?? [];
    await this.#runFor(failoverMs);
    if (this.#condition.allowsSplitVotes) await this.#waitForLaterElections(term, electionMs);
    this.#boundFromMs = this.#world.nowMs;
    await this.#runFor(observedMs + boundMs);
    return this.#servedCount;
  }

  /** Each election starts a term, and takes up to two election timeouts and a few round trips. */
  async #waitForLaterElections(firstTerm: number, electionMs: number): Promise<void> {
    const countElections = (): number =>
      Math.max(...this.#cluster.running.map(({ node }) => node!.replica.term)) - firstTerm;
    for (let election = 3; election <= Math.min(countElections(), maxElections); election++)
      await this.#runFor(3 * electionMs);
  }

  async #runFor(ms: number, isOver?: () => boolean): Promise<void> {
    await this.#world.run(this.#world.nowMs + ms, isOver);
    if (this.#world.failure) throw this.#world.failure;
  }

  #startClients(machine: Machine): void {
    const key = Buffer.from('key');
    const txn = { compare: [], success: [{ type: 'put', key, value: key }], failure: [] } as const;
    const sendRequests = (): void => {
      if (this.#excused.includes(machine)) return;
      void this.#request(machine, 'a read', (store) => store.range({ key }));
      void this.#request(machine, 'a write', (store) => store.txn(txn)).then((result) => {
        if (result) this.#expectEvent(result.revision);
      });
      this.#world.schedule(this.#world.random.between(0, 2 * requestIntervalMs), sendRequests);
    };
    sendRequests();
    this.#watch(machine, key).catch((error: unknown) => this.#fail(machine, 'a watch', error));
    void this.#keepLease(machine);
  }

  async #watch(machine: Machine, key: Uint8Array): Promise<void> {
    const { node, died } = machine.life!;
    this.#watched.set(machine, 0);
    for await (const batch of node!.store.watch({ key }, died.signal))
      this.#watched.set(machine, batch.revision);
  }

  #expectEvent(revision: number): void {
    if (this.#world.nowMs < this.#boundFromMs) return;
    this.#world.schedule(this.#condition.boundMs, () => {
      for (const [machine, seen] of this.#watched)
        if (seen < revision) this.#fail(machine, 'a watch', `revision ${revision} is late`);
    });
  }

  async #keepLease(machine: Machine): Promise<void> {
    const { ttlSeconds = 3 } = this.#condition;
    const { id } = machine;
    await this.#request(machine, 'a grant', (store) => store.grantLease(ttlSeconds, id));
    while (!this.#excused.includes(machine)) {
      await this.#request(machine, 'a renewal', (store) => store.keepLeaseAlive(id));
      await new Promise<void>((resolve) => this.#world.schedule((ttlSeconds * 1000) / 3, resolve));
    }
  }

  /** Resolves with undefined if the request fails. A lease must survive the failover too. */
  async #request<T>(
    machine: Machine,
    what: string,
    operation: (store: ClientStore) => Promise<T>,
  ): Promise<T | undefined> {
    const { boundMs } = this.#condition;
    const isBound = this.#world.nowMs >= this.#boundFromMs;
    const cancel = this.#world.schedule(boundMs, () => {
      if (isBound) this.#fail(machine, what, `no response within ${boundMs} ms`);
    });
    try {
      const result = await this.#cluster.call(machine.id, operation);
      if (isBound) this.#servedCount++;
      return result;
    } catch (error) {
      if (isBound || error.code === 'lease-not-found') this.#fail(machine, what, error);
      return undefined;
    } finally {
      cancel();
    }
  }

  #fail(machine: Machine, what: string, error: unknown): void {
    if (this.#excused.includes(machine)) return;
    this.#world.fail(new Error(`${what} on member ${machine.id}: ${asError(error).message}`));
  }
}
