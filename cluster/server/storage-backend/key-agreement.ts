// Keeps the servers of one store from writing values that another cannot decrypt.
//
// Each server stores a record with the fingerprints of its keys. It does so only if it and every
// server with a record can read each other's writes, in a transaction that fails if a record has
// changed meanwhile. So the records never conflict, and a server whose record is current needs no
// further check. The server that brings a conflict is the one that stops serving:
//
// - At its start, it exits if the other server is running, and changes nothing.
// - Otherwise it deletes its record, and waits. That lets all servers change to new keys together:
//   the last of them finds no record left.
//
// A member's record outlasts its process, so that the order of starts after a power cut does not
// decide whose keys apply. A stopped member must not hold up a rotation, though. A server that can
// read that member's writes deletes its outdated record, and the member is checked when it returns.
// An external etcd has no list of API servers, so their records have a lease.
import { serviceUnavailable } from '../../../apiserver/apimachinery/api-error.ts';
import {
  canReadAllWrites,
  canReadWrites,
  findUnreadableWrites,
  type KeySummary,
} from '../../../apiserver/encryption/key-summary.ts';
import type { EncryptedResource } from '../../../apiserver/encryption/value-transformer.ts';
import { decodeKey, encodeKey } from '../../../apiserver/storage/keys.ts';
import { sleep, type Clock } from '../../../runtime/time/clock.ts';
import {
  BootstrapError,
  isStoreError,
  prefixEnd,
  StoreError,
  type KeyValue,
  type KeyValueStore,
  type MemberApi,
  type PeerSettings,
} from '../../../store/index.ts';
import type { Log } from '../logger.ts';
import { isAlarmError } from './defer-while-alarmed.ts';
import { isTransientStoreError } from './read-retry-store.ts';
import { keysOfPeer } from './shared-settings.ts';

const pollIntervalMs = 2_000;
const ttlSeconds = 10;
/** A record that is still there after this time has been renewed, so its server is running. */
const maxLeaseAgeMs = ttlSeconds * 1000 + 2 * pollIntervalMs;
/** Without a quorum, the lease expires on its own, and the shutdown must not wait for it. */
const withdrawTimeoutMs = 500;

const advice =
  'Use the --encryption-provider-config of the other servers. To change the keys, first give every server ' +
  'the new key in second place, as "Change the keys" in docs/reference/security.md shows';

export interface KeyAgreementDeps {
  readonly store: KeyValueStore;
  /** Undefined if the store is an external etcd. */
  readonly node: Pick<MemberApi, 'header' | 'readPeerSettings'> | undefined;
  readonly keyRoot: string;
  /** The name by which messages of other servers refer to this one. */
  readonly name: string;
  readonly clock: Clock;
  readonly log: Log;
}

interface KeyRecord {
  readonly name: string;
  readonly keys: KeySummary;
}

interface OtherServer extends KeyRecord {
  /** `leased` is a server on an external etcd, which may have crashed a moment ago. */
  readonly state: 'running' | 'stopped' | 'leased';
  readonly id: string;
}

interface Conflict extends OtherServer {
  readonly text: string;
}

export class KeyAgreement {
  readonly #deps: KeyAgreementDeps;
  readonly #prefix: Uint8Array;
  #keys: KeySummary;
  #conflicts: readonly Conflict[] = [];
  /** False if the last attempt to store the current keys has not succeeded. */
  #isRecorded = false;
  #lease: bigint | undefined;
  #lastTask: Promise<unknown> = Promise.resolve();

  constructor(deps: KeyAgreementDeps, keys: KeySummary) {
    this.#deps = deps;
    this.#prefix = encodeKey(`${deps.keyRoot}/.encryption/servers/`);
    this.#keys = keys;
  }

  /** The reason why this server must not get requests, if there is one. */
  get problem(): string | undefined {
    if (this.#conflicts.length === 0) return undefined;
    const texts = this.#conflicts.map(
      ({ name, text }) => `${name} has other encryption keys: ${text}`,
    );
    return texts.join('; ');
  }

  /**
   * Resolves when this server's keys agree with those of the others.
   * @throws BootstrapError if they conflict with those of a running server.
   */
  async join(signal: AbortSignal): Promise<void> {
    const { clock } = this.#deps;
    const startMs = clock.monotonic();
    const isRunning = ({ state }: Conflict): boolean =>
      state === 'running' || (state === 'leased' && clock.monotonic() - startMs > maxLeaseAgeMs);
    for (;;) {
      await this.#inOrder(() => this.#agree(this.#keys, isRunning));
      if (this.#conflicts.length === 0) return;
      await sleep(clock, pollIntervalMs, signal);
      signal.throwIfAborted();
    }
  }

  /** Renews the record, and checks whether a conflict has begun or ended, until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#deps;
    for (;;) {
      await sleep(clock, pollIntervalMs, signal);
      if (signal.aborted) return;
      await this.#inOrder(() => this.#poll()).catch((error: unknown) => {
        if (!signal.aborted && !isTransientStoreError(error) && !isUnreachable(error))
          log('background task failed', { task: 'compare the encryption keys' }, error);
      });
    }
  }

  /** Must resolve before the server uses reloaded keys. */
  changeKeys(keys: KeySummary): Promise<void> {
    return this.#inOrder(() => this.#agree(keys));
  }

  /** @throws ApiError 503 if another server could not read an object that this one writes. */
  checkWrite(resource: EncryptedResource): void {
    const conflict = this.#conflicts.find(({ keys }) => !canReadWrites(keys, this.#keys, resource));
    if (conflict === undefined) return;
    throw serviceUnavailable(
      `this server does not write ${resource.plural}, because ${conflict.name} could not decrypt them. ${advice}`,
    );
  }

  /** Removes the record of a server on an external etcd. */
  async withdraw(): Promise<void> {
    if (this.#lease === undefined) return;
    const { store, clock } = this.#deps;
    const finished = new AbortController();
    const revoking = store.revokeLease(this.#lease).catch(() => undefined);
    await Promise.race([revoking, sleep(clock, withdrawTimeoutMs, finished.signal)]);
    finished.abort();
  }

  #inOrder(task: () => Promise<void>): Promise<void> {
    const result = this.#lastTask.then(task);
    this.#lastTask = result.catch(() => undefined);
    return result;
  }

  async #poll(): Promise<void> {
    const { store } = this.#deps;
    try {
      if (this.#lease !== undefined) await store.keepLeaseAlive(this.#lease);
    } catch (error) {
      if (!isStoreError(error, 'lease-not-found')) throw error;
      this.#lease = undefined;
    }
    // A member that was cut off may have lost its record. This read needs no quorum.
    const key = this.#keyOf(this.#ownId());
    const { count } = await store.range({ key, countOnly: true, linearizable: false });
    if (count === 0 || !this.#isRecorded) await this.#agree(this.#keys);
  }

  async #agree(keys: KeySummary, isFatal?: (conflict: Conflict) => boolean): Promise<void> {
    const { log } = this.#deps;
    const problemBefore = this.problem;
    // After a failure, the next poll finds out what the store has.
    this.#isRecorded = false;
    const conflicts = await this.#recordUnlessInConflict(keys);
    const fatal = isFatal && conflicts.find(isFatal);
    if (fatal)
      throw new BootstrapError(`${fatal.name} has other encryption keys: ${fatal.text}. ${advice}`);
    if (conflicts.length > 0) await this.#deleteRecord();
    this.#keys = keys;
    this.#conflicts = conflicts;
    if (this.problem === problemBefore) return;
    if (this.problem === undefined) log('encryption keys agree again');
    else
      log('encryption keys conflict with those of another server', {
        reason: this.problem,
        advice,
      });
  }

  async #recordUnlessInConflict(keys: KeySummary): Promise<readonly Conflict[]> {
    const { store, name } = this.#deps;
    const range = { key: this.#prefix, end: prefixEnd(this.#prefix) };
    const value = JSON.stringify({ name, keys } satisfies KeyRecord);
    for (;;) {
      const { kvs, revision } = await store.range(range);
      const own = kvs.find((kv) => this.#idOf(kv) === this.#ownId());
      this.#isRecorded = own !== undefined && decodeKey(own.value) === value;
      if (this.#isRecorded) return [];
      const others = await this.#listOthers(kvs.filter((kv) => kv !== own));
      const conflicts = others.flatMap((other) => {
        const text = findUnreadableWrites('this server', keys, other.keys);
        return text === undefined ? [] : [{ ...other, text }];
      });
      const blocking = conflicts.filter(
        (other) => other.state !== 'stopped' || !canReadAllWrites(keys, other.keys),
      );
      if (blocking.length > 0) return blocking;
      const deletes = others
        .filter((other) => other.state === 'stopped' && !haveSameKeys(other.keys, keys))
        .map(({ id }) => ({ type: 'delete', key: this.#keyOf(id) }) as const);
      try {
        if (this.#deps.node === undefined) this.#lease ??= (await store.grantLease(ttlSeconds)).id;
        const { succeeded } = await store.txn({
          compare: [{ ...range, target: 'mod', result: 'less', number: revision + 1 }],
          success: [
            ...deletes,
            {
              type: 'put',
              key: this.#keyOf(this.#ownId()),
              value: encodeKey(value),
              lease: this.#lease ?? 0n,
            },
          ],
          failure: [],
        });
        this.#isRecorded = succeeded;
        if (succeeded) return [];
      } catch (error) {
        // A server must start on a full store. A later poll writes the record.
        if (isAlarmError(error)) return [];
        if (!isStoreError(error, 'lease-not-found')) throw error;
        this.#lease = undefined;
      }
    }
  }

  async #listOthers(kvs: readonly KeyValue[]): Promise<readonly OtherServer[]> {
    const peers = (await this.#deps.node?.readPeerSettings()) ?? [];
    const recordOf = ({ id }: PeerSettings) => kvs.find((kv) => this.#idOf(kv) === id.toString(16));
    return [
      ...peers.flatMap((peer) => describeMember(peer, recordOf(peer)) ?? []),
      ...kvs
        .filter(({ lease }) => lease !== 0n)
        .map((kv) => ({ ...parseRecord(kv), id: this.#idOf(kv), state: 'leased' as const })),
    ];
  }

  async #deleteRecord(): Promise<void> {
    const { store } = this.#deps;
    const key = this.#keyOf(this.#ownId());
    // This runs at every poll during a conflict, and a read adds nothing to the log.
    if ((await store.range({ key, countOnly: true })).count === 0) return;
    await store.txn({ compare: [], success: [{ type: 'delete', key }], failure: [] });
  }

  #ownId(): string {
    return (this.#deps.node?.header().memberId ?? this.#lease ?? 0n).toString(16);
  }

  #keyOf(id: string): Uint8Array {
    return Buffer.concat([this.#prefix, encodeKey(id)]);
  }

  #idOf({ key }: KeyValue): string {
    return decodeKey(key, this.#prefix.length);
  }
}

/** Returns undefined for a member that is not known to use any keys now. */
function describeMember(peer: PeerSettings, stored: KeyValue | undefined): OtherServer | undefined {
  const { settings } = peer;
  const member = { id: peer.id.toString(16), name: `member ${peer.name}` };
  const keysInUse = settings && keysOfPeer(settings);
  if (stored === undefined) return undefined;
  const { keys } = parseRecord(stored);
  return keysInUse && haveSameKeys(keysInUse, keys)
    ? { ...member, keys, state: 'running' }
    : { ...member, name: `the last start of ${member.name}`, keys, state: 'stopped' };
}

const haveSameKeys = (a: KeySummary, b: KeySummary): boolean =>
  JSON.stringify(a) === JSON.stringify(b);

// Safe because only KeyAgreement writes these keys.
const parseRecord = ({ value }: KeyValue): KeyRecord => JSON.parse(decodeKey(value)) as KeyRecord;

/** The outage of an external etcd is logged elsewhere. */
const isUnreachable = (error: unknown): boolean =>
  error instanceof StoreError && error.code === 'stopped';
