// An in-process cluster with real data directories and connections, on a fake clock.
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { openMember, type Member, type MemberOptions } from '../../../store/index.ts';
import { systemClock } from '../../../runtime/time/clock.ts';
import { formatClusterEvent } from '../../../cluster/server/raft-event-messages.ts';
import { Peers } from '../../../store/consensus/peers/peers.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { IdleClock } from '../../support/clocks/idle-clock.ts';
import { until } from '../../support/until.ts';
import { Random } from '../../store-simulation/random.ts';

export class TestNodes {
  readonly root = fs.mkdtempSync(join(tmpdir(), 'frontdesk-nodes-'));
  /** Runs from the start of a member until close(). */
  readonly clock = new IdleClock(systemClock.now());
  readonly running = new Map<string, Member>();
  readonly urls = new Map<string, string>();
  /** The errors passed to onFatal. */
  readonly failures: unknown[] = [];
  /** The cluster events of all members, as `NAME: MESSAGE`. */
  readonly log: string[] = [];
  /** Gives each member the same election timeouts in every run. */
  readonly #random = new Random(1);

  /** Assigns a peer URL with a free port to each name. */
  async allocateUrls(...names: readonly string[]): Promise<void> {
    const ports = await freePorts(names.length);
    names.forEach((name, i) => {
      this.urls.set(name, `http://127.0.0.1:${ports[i] ?? 0}`);
    });
  }

  urlOf(name: string): string {
    const url = this.urls.get(name);
    if (url === undefined) throw new Error(`no peer URL allocated for ${name}`);
    return url;
  }

  cluster(...names: readonly string[]): ReadonlyMap<string, readonly string[]> {
    return new Map(names.map((name) => [name, [this.urlOf(name)]]));
  }

  /** Bootstraps a new cluster with the named members. */
  async bootstrap(...names: readonly string[]): Promise<readonly Member[]> {
    await this.allocateUrls(...names);
    const initialCluster = this.cluster(...names);
    return Promise.all(names.map((name) => this.start(name, { initialCluster })));
  }

  async start(name: string, options: Partial<MemberOptions> = {}): Promise<Member> {
    this.clock.resume();
    const member = await openMember({
      name,
      dataDir: join(this.root, name),
      peerUrls: [this.urlOf(name)],
      clientUrls: [`http://${name}.example:2379`],
      transport: this.transport(name),
      heartbeatMs: 500,
      electionMs: 5000,
      clock: this.clock,
      random: this.#random.fork().next,
      onFatal: (error) => {
        this.failures.push(error);
      },
      onClusterEvent: (event) => {
        this.log.push(`${name}: ${formatClusterEvent(event)}`);
      },
      ...options,
    });
    this.running.set(name, member);
    return member;
  }

  transport(name: string): Peers {
    return new Peers({ listenUrls: [this.urlOf(name)], clock: this.clock, electionMs: 5_000 });
  }

  async stop(name: string): Promise<void> {
    await this.running.get(name)?.close();
    this.running.delete(name);
  }

  member(name: string): Member {
    const member = this.running.get(name);
    if (!member) throw new Error(`${name} is not running`);
    return member;
  }

  async leader(): Promise<Member> {
    let leader: Member | undefined;
    await until(
      () => (leader = [...this.running.values()].find((one) => one.isLeader)) !== undefined,
    );
    return leader!; // Safe because until() waited for it.
  }

  async follower(): Promise<Member> {
    await this.leader();
    const follower = [...this.running.values()].find((member) => !member.isLeader);
    if (!follower) throw new Error('no follower is running');
    return follower;
  }

  async close(): Promise<void> {
    // A leader waits for the transfer of its leadership, and the test may have paused the clock.
    this.clock.resume();
    await Promise.all([...this.running.values()].map((member) => member.close()));
    this.clock.pause();
    fs.rmSync(this.root, { recursive: true, force: true });
  }
}

/** Retries `run` while it fails with `code`, for up to 20 seconds. */
export async function retryOn<T>(code: string, run: () => Promise<T>): Promise<T> {
  const deadline = systemClock.monotonic() + 20_000;
  for (;;) {
    try {
      return await run();
    } catch (error) {
      const isRetryable = error instanceof Error && 'code' in error && error.code === code;
      if (!isRetryable || systemClock.monotonic() > deadline) throw error;
    }
    // The cluster's clock advances only while the process is idle.
    await delay(5);
  }
}

export const bytes = (text: string): Uint8Array => Buffer.from(text);

export const put = (member: Member, key: string, value = 'v'): Promise<{ revision: number }> =>
  member.store.txn({
    compare: [],
    success: [{ type: 'put', key: bytes(key), value: bytes(value) }],
    failure: [],
  });

export async function valueOf(
  member: Member,
  key: string,
  linearizable = true,
): Promise<string | undefined> {
  const { kvs } = await member.store.range({ key: bytes(key), linearizable });
  const [kv] = kvs;
  return kv && Buffer.from(kv.value).toString();
}

export const metricValues = (member: Member, name: string): number[] =>
  member
    .metrics()
    .flatMap((family) => (family.name === name ? family.lines : []))
    .map(({ value }) => value);
