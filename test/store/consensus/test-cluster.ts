// An in-process cluster. Each member has its own data directory, WAL, backend and peer listener.
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock, type Clock } from '../../../runtime/time/clock.ts';
import type { Command, CommandResult } from '../../../store/state/command.ts';
import type { ConfChange } from '../../../store/consensus/raft/message.ts';
import { lmdbBackendStorage } from '../../../store/consensus/lmdb-backend-storage.ts';
import type { ReplicaLimits } from '../../../store/consensus/limits.ts';
import { DamagedReplica, openReplica } from '../../../store/consensus/open-replica.ts';
import type { ReplicaDeps } from '../../../store/consensus/replica-deps.ts';
import { Peers } from '../../../store/consensus/peers/peers.ts';
import type { PeerReply, PeerRequest } from '../../../store/consensus/peer-request.ts';
import type { Replica } from '../../../store/consensus/replica.ts';
import type { MemberInfo } from '../../../store/member-api.ts';
import { memberWrite } from '../../../store/state/members.ts';
import type { BackendWrite } from '../../../store/backend/backend.ts';
import type { BackendStorage } from '../../../store/consensus/backend-storage.ts';
import type { Transport } from '../../../store/consensus/transport.ts';
import { nodeDisk, type WalDisk } from '../../../store/consensus/wal/disk.ts';
import { scheduler } from '../../../runtime/scheduler/scheduler.ts';
import { Random } from '../../store-simulation/random.ts';

export interface TestMember {
  readonly id: bigint;
  readonly replica: Replica;
  readonly peers: Peers;
  readonly network: { isCut: boolean };
  readonly dir: string;
  /** The errors passed to `fatal`. */
  readonly fatal: unknown[];
}

export interface TestClusterOptions {
  readonly limits?: Partial<ReplicaLimits>;
  readonly clock?: Clock;
  readonly createStorage?: (dir: string, id: bigint) => BackendStorage;
  readonly wrapDisk?: (disk: WalDisk, id: bigint) => WalDisk;
  readonly answer?: (id: bigint, request: PeerRequest) => Promise<PeerReply>;
}

export const clusterId = 0xc1n;

export class TestCluster {
  readonly members = new Map<bigint, TestMember>();
  readonly root = fs.mkdtempSync(join(tmpdir(), 'frontdesk-cluster-'));
  readonly #options: TestClusterOptions;
  readonly #voters: readonly bigint[];
  readonly #random = new Random(1);

  constructor(voters: readonly bigint[], options: TestClusterOptions = {}) {
    this.#voters = voters;
    this.#options = options;
  }

  async startAll(): Promise<void> {
    for (const id of this.#voters) await this.start(id);
  }

  /** Starts a member, or restarts it if its data directory exists. */
  async start(id: bigint, how: 'bootstrap' | 'join' = 'bootstrap'): Promise<TestMember> {
    const dir = join(this.root, id.toString());
    const peers = new Peers({ listenUrls: ['http://127.0.0.1:0'], clock: systemClock });
    const network = { isCut: false };
    const fatal: unknown[] = [];
    const snap = join(dir, 'snap');
    const disk = nodeDisk(join(dir, 'wal'));
    const deps: ReplicaDeps = {
      disk: this.#options.wrapDisk?.(disk, id) ?? disk,
      backendStorage: this.#options.createStorage?.(snap, id) ?? lmdbBackendStorage(snap),
      transport: this.#withActualUrls(cuttable(peers, network)),
      clock: this.#options.clock ?? systemClock,
      random: this.#random.fork().next,
      scheduler,
      fatal: (error) => fatal.push(error),
    };
    const identity = { clusterId, memberId: id };
    const replica = await openReplica(
      deps,
      {
        heartbeatMs: 30,
        electionMs: 300,
        maxRequestBytes: 1.5 * 2 ** 20,
        machine: { quotaBytes: 0 },
        ...(this.#options.limits && { limits: this.#options.limits }),
      },
      how === 'join'
        ? { type: 'join', identity }
        : { type: 'bootstrap', identity, voters: this.#voters, writes: this.#voters.map(writeOf) },
    );
    if (replica instanceof DamagedReplica) {
      await replica.halt();
      throw replica.damage;
    }
    if (how === 'join') replica.setSeedMembers([...this.members.keys()].map(infoOf));
    await replica.start(
      (request) => this.#options.answer?.(id, request) ?? Promise.resolve({ type: 'none' }),
    );
    const member = { id, replica, peers, network, dir, fatal };
    this.members.set(id, member);
    this.#refresh();
    return member;
  }

  /** Simulates a crash: nothing is flushed and leadership is not transferred. */
  async kill(id: bigint): Promise<void> {
    const member = this.get(id);
    this.members.delete(id);
    await member.replica.halt().catch(() => undefined);
  }

  get(id: bigint): TestMember {
    const member = this.members.get(id);
    if (!member) throw new Error(`member ${id.toString()} is not running`);
    return member;
  }

  async leader(): Promise<TestMember> {
    return this.until(() => [...this.members.values()].find(({ replica }) => replica.isLeading));
  }

  async follower(): Promise<TestMember> {
    const { id } = await this.leader();
    return this.until(() =>
      [...this.members.values()].find((m) => m.id !== id && m.replica.leader === id),
    );
  }

  /** Polls until `find` returns a value. */
  async until<T>(find: () => T | undefined | false): Promise<T> {
    const deadline = performance.now() + 15_000;
    for (;;) {
      const found = find();
      if (found !== undefined && found !== false) return found;
      if (performance.now() > deadline) throw new Error(`timed out waiting for ${find.toString()}`);
      await new Promise((resolve) =>
        systemClock.after(5, () => {
          resolve(undefined);
        }),
      );
    }
  }

  async caughtUp(id: bigint): Promise<void> {
    const { replica } = await this.leader();
    const index = replica.commitIndex;
    await this.until(() => this.get(id).replica.appliedIndex >= index);
  }

  async changeMembers(change: ConfChange): Promise<void> {
    const { replica } = await this.leader();
    await replica.proposeConfChange(change);
    this.#refresh();
  }

  async stop(): Promise<void> {
    await Promise.all([...this.members.values()].map(({ replica }) => replica.halt()));
    fs.rmSync(this.root, { recursive: true, force: true });
  }

  #refresh(): void {
    for (const { replica } of this.members.values()) replica.refreshPeers();
  }

  /** Supplies the running members' actual URLs, since ports are known only after they listen. */
  #withActualUrls(inner: Transport): Transport {
    return {
      ...inner,
      start: (self, handlers) => inner.start(self, handlers),
      setPeers: (peers, removed) => {
        const running = peers.flatMap(({ id }) => this.members.get(id) ?? []);
        inner.setPeers(
          running.map(({ id, peers: { urls } }) => ({ id, urls })),
          removed,
        );
      },
    };
  }
}

const infoOf = (id: bigint): MemberInfo => ({
  id,
  name: id.toString(),
  peerUrls: [],
  clientUrls: [],
  isLearner: false,
});

const writeOf = (id: bigint): BackendWrite => memberWrite(infoOf(id));

/** Wraps a transport so that the test can disconnect it. */
function cuttable(inner: Transport, network: { readonly isCut: boolean }): Transport {
  const cut = (): Promise<never> => Promise.reject(new Error('the network is cut'));
  return {
    start: (self, handlers) =>
      inner.start(self, {
        ...handlers,
        messages: (messages) => {
          if (!network.isCut) handlers.messages(messages);
        },
        forwarded: (payload, term, from) =>
          network.isCut ? 'not-leader' : handlers.forwarded(payload, term, from),
        snapshot: (message, chunks) => (network.isCut ? cut() : handlers.snapshot(message, chunks)),
      }),
    setPeers: (peers, removed) => {
      inner.setPeers(peers, removed);
    },
    send: (messages) => {
      if (!network.isCut) inner.send(messages);
    },
    forward: (leader, payload, term) =>
      network.isCut ? Promise.resolve('not-sent') : inner.forward(leader, payload, term),
    sendSnapshot: (message, chunks) =>
      network.isCut ? cut() : inner.sendSnapshot(message, chunks),
    request: (member, request, timeoutMs) => inner.request(member, request, timeoutMs),
    requestUrl: (url, request, timeoutMs) => inner.requestUrl(url, request, timeoutMs),
    activeSince: (member) => (network.isCut ? undefined : inner.activeSince(member)),
    stop: () => inner.stop(),
  };
}

export const bytes = (text: string): Uint8Array => Buffer.from(text);

export const putCommand = (key: string, value: string): Command => ({
  type: 'txn',
  txn: {
    compare: [],
    success: [{ type: 'put', key: bytes(key), value: bytes(value) }],
    failure: [],
  },
});

export const put = ({ replica }: TestMember, key: string, value = 'v'): Promise<CommandResult> =>
  replica.propose(putCommand(key, value));

/** Reads a key from the member's local state. */
export const read = ({ replica }: TestMember, key: string): string | undefined => {
  const [kv] = replica.machine.reader.range({ key: bytes(key) }).kvs;
  return kv && Buffer.from(kv.value).toString();
};
