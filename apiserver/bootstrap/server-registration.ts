// Tracks which API servers of a cluster are live, as kube-apiserver's lease endpoint reconciler
// does. Each server stores its address under a key with a lease, which expires if the server
// crashes, freezes, is cut off from the store or knows that it cannot serve.
//
// Any server republishes the `kubernetes` Service when the keys change, because the controllers'
// leader may be the one that froze. Only the leader also repairs it periodically.
import { sleep, type Clock } from '../../runtime/time/clock.ts';
import { decodeUtf8, encodeUtf8 } from '../../runtime/text/utf8.ts';
import { StoreError, type KeyValueStore } from '../../store/index.ts';
import { ApiError } from '../apimachinery/api-error.ts';
import type { ServerEndpoint } from './kubernetes-service.ts';

/** A new Raft leader restarts every lease, so a frozen leader's key lasts up to 4 s longer. */
const ttlSeconds = 8;
const renewIntervalMs = 2_000;
const pollIntervalMs = 1_000;
/** A single failure is usually a conflict with another server, or an election. */
const failuresBeforeReport = 5;
/** Without a quorum, the lease expires on its own, and the shutdown must not wait for it. */
const withdrawTimeoutMs = 500;

export interface RegistrationDeps {
  readonly store: KeyValueStore;
  readonly clock: Clock;
  /** The prefix of all keys, such as /registry. */
  readonly keyRoot: string;
  readonly self: ServerEndpoint;
  /** Whether other servers can share the store now. A server that is alone stores nothing. */
  readonly isShared: () => Promise<boolean>;
  /** While this is false, the server lets its registration expire. */
  readonly canServe: () => boolean;
  readonly publish: (servers: readonly ServerEndpoint[]) => Promise<void>;
  /** Receives unexpected errors at once, and those of the store or the API if they persist. */
  readonly onError: (error: unknown) => void;
}

/** The stored addresses, by key. */
type Registrations = ReadonlyMap<string, ServerEndpoint>;

export class ServerRegistration {
  readonly #deps: RegistrationDeps;
  readonly #prefix: string;
  readonly #withdrawn = new AbortController();
  #isShared = false;
  /** The number of failures since the last successful poll. */
  #failures = 0;
  #lease: bigint | undefined;
  /** The keys for which this server last published the Service. */
  #publishedKeys = '';
  #syncing: Promise<void> | undefined;
  #withdrawal: Promise<void> | undefined;

  constructor(deps: RegistrationDeps) {
    this.#deps = deps;
    this.#prefix = `${deps.keyRoot}/.apiservers/`;
  }

  /** Resolves after the first attempt to register, and goes on until `withdraw` is called. */
  async start(): Promise<void> {
    const sync = (): Promise<void> =>
      (this.#syncing = this.#sync().then(() => {
        this.#failures = 0;
      }, this.#report));
    await sync();
    void this.#repeat(pollIntervalMs, sync);
    // A renewal does not wait for the previous one, which may be stuck at a frozen Raft leader.
    void this.#repeat(renewIntervalMs, () => {
      if (this.#lease !== undefined && this.#deps.canServe())
        this.#deps.store.keepLeaseAlive(this.#lease).catch(this.#report);
    });
  }

  /** Returns the addresses of the live servers, or this server's if none is registered. */
  async liveServers(): Promise<readonly ServerEndpoint[]> {
    const registered = this.#isShared ? [...(await this.#read(true)).values()] : [];
    return registered.length > 0 ? registered : [this.#deps.self];
  }

  /** Removes this server from the Service, unless it is the last one. */
  withdraw(): Promise<void> {
    this.#withdrawn.abort();
    const finished = new AbortController();
    this.#withdrawal ??= Promise.race([
      this.#unregister().catch(this.#report),
      sleep(this.#deps.clock, withdrawTimeoutMs, finished.signal),
    ]).finally(() => {
      finished.abort();
    });
    return this.#withdrawal;
  }

  async #repeat(intervalMs: number, work: () => unknown): Promise<void> {
    const { signal } = this.#withdrawn;
    for (;;) {
      await sleep(this.#deps.clock, intervalMs, signal);
      if (signal.aborted) return;
      await work();
    }
  }

  async #sync(): Promise<void> {
    this.#isShared ||= await this.#deps.isShared();
    if (!this.#isShared || !this.#deps.canServe()) return;
    // This read needs no quorum. It may be stale, so it only decides whether to look again.
    const seen = await this.#read(false);
    if (this.#isRegisteredIn(seen) && keysOf(seen) === this.#publishedKeys) return;
    if (!this.#isRegisteredIn(await this.#read(true))) await this.#register();
    await this.#publish();
  }

  #isRegisteredIn(registrations: Registrations): boolean {
    return this.#lease !== undefined && registrations.has(this.#keyOf(this.#lease));
  }

  async #register(): Promise<void> {
    const { store, self } = this.#deps;
    const { id: lease } = await store.grantLease(ttlSeconds);
    this.#lease = lease;
    const key = encodeUtf8(this.#keyOf(lease));
    const value = encodeUtf8(JSON.stringify({ ip: self.ip, port: self.port }));
    await store.txn({ compare: [], success: [{ type: 'put', key, value, lease }], failure: [] });
  }

  async #unregister(): Promise<void> {
    await this.#syncing;
    if (this.#lease === undefined) return;
    await this.#deps.store.revokeLease(this.#lease);
    await this.#publish();
  }

  async #publish(): Promise<void> {
    const registrations = await this.#read(true);
    if (registrations.size > 0) await this.#deps.publish([...registrations.values()]);
    this.#publishedKeys = keysOf(registrations);
  }

  async #read(linearizable: boolean): Promise<Registrations> {
    const key = encodeUtf8(this.#prefix);
    // "0" is the character after the prefix's final slash.
    const end = encodeUtf8(`${this.#prefix.slice(0, -1)}0`);
    const { kvs } = await this.#deps.store.range({ key, end, linearizable });
    // A tool that copies a store's keys drops their leases, so those keys would never expire.
    const leased = kvs.filter(({ lease }) => lease !== 0n);
    return new Map(
      // Safe because only #register writes these keys.
      leased.map((kv) => [decodeUtf8(kv.key), JSON.parse(decodeUtf8(kv.value)) as ServerEndpoint]),
    );
  }

  /** The key is not the address, which servers share if none has --advertise-address. */
  #keyOf(lease: bigint): string {
    return `${this.#prefix}${lease.toString(16)}`;
  }

  readonly #report = (error: unknown): void => {
    // The API layer maps a StoreError to an ApiError. The next poll tries again.
    const isRejection = error instanceof StoreError || error instanceof ApiError;
    if (!isRejection || ++this.#failures >= failuresBeforeReport) this.#deps.onError(error);
  };
}

const keysOf = (registrations: Registrations): string => [...registrations.keys()].join();
