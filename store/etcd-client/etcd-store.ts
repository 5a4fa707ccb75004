// A KeyValueStore over an etcd cluster (3.4 to 3.7) or another server with its API. Endpoint choice
// and retries are in retrying-client.ts, and watch resumption is in watches.ts.
import type { Clock } from '../../runtime/time/clock.ts';
import { StoreError } from '../errors.ts';
import {
  isReadOnly,
  type GrantedLease,
  type AlarmType,
  type KeyValueStore,
  type Lease,
  type RangeQuery,
  type RangeResult,
  type Revision,
  type StoreStatus,
  type Txn,
  type TxnResult,
  type WatchBatch,
  type WatchQuery,
} from '../kv.ts';
import { methodType } from '../etcd-server/codec.ts';
import type { HeaderOnly, StatusResponse } from '../etcd-server/messages.ts';
import { rangeResult, revisionOf, txnResult } from './responses.ts';
import type { UnaryResult } from './unary-call.ts';
import type { RetryingClient } from './retrying-client.ts';
import { CompactRevisionFinder } from './compact-revision.ts';
import type { Connection, Endpoint } from './endpoint.ts';
import { monitorEndpoints } from './failover.ts';
import { RangePager } from './range-pager.ts';
import { rangeRequest, txnRequest } from './requests.ts';
import { Watches } from './watches.ts';

const methods = {
  range: methodType('etcdserverpb.KV/Range'),
  txn: methodType('etcdserverpb.KV/Txn'),
  compact: methodType('etcdserverpb.KV/Compact'),
  grant: methodType('etcdserverpb.Lease/LeaseGrant'),
  keepAlive: methodType('etcdserverpb.Lease/LeaseKeepAlive'),
  revoke: methodType('etcdserverpb.Lease/LeaseRevoke'),
  status: methodType('etcdserverpb.Maintenance/Status'),
};
const statusTimeoutMs = 3_000;
const firstKey = Uint8Array.of(0);

type MemberStatus = HeaderOnly &
  Pick<StatusResponse, 'dbSize' | 'dbSizeInUse' | 'dbSizeQuota' | 'errors'> & {
    readonly hasLeader: boolean;
  };

export class EtcdStore implements KeyValueStore {
  readonly isRemote = true;
  readonly #client: RetryingClient;
  readonly #watches: Watches;
  readonly #pager: RangePager;
  /** A key that the user may read. It need not exist. */
  readonly #probeKey: Uint8Array;
  readonly #compactRevision = new CompactRevisionFinder();

  constructor(client: RetryingClient, clock: Clock, prefix?: string) {
    this.#client = client;
    this.#watches = new Watches(client, clock, prefix);
    this.#pager = new RangePager((query, connection) => this.#readRange(query, connection), clock);
    this.#probeKey = prefix === undefined ? firstKey : Buffer.from(prefix);
  }

  /** From now on, keeps the calls and the watches on a member that works. */
  startFailover(onEndpointChange?: (from: string, to: string) => void): void {
    const { endpoints } = this.#client;
    if (endpoints.all.length === 1) return;
    let previous = endpoints.current;
    void monitorEndpoints(this.#client, this.#probeKey, (endpoint) => {
      this.#watches.moveTo(endpoint);
      if (endpoint !== previous) onEndpointChange?.(previous.url, endpoint.url);
      previous = endpoint;
    });
  }

  range(query: RangeQuery): Promise<RangeResult> {
    return this.#pager.range(query);
  }

  async #readRange(query: RangeQuery, connection: Connection): Promise<RangeResult> {
    const { seen } = this.#watches;
    const reply = await this.#client.call(methods.range, rangeRequest(query), 'reads', connection);
    if (query.linearizable !== false) this.#watches.checkLinearizable(revisionOf(reply), seen);
    return rangeResult(reply, this.#recordRevision(reply));
  }

  async txn(txn: Txn): Promise<TxnResult> {
    const effect = isReadOnly(txn) ? 'reads' : 'writes';
    if (effect === 'writes') await this.#watches.whenStarted;
    const reply = await this.#client.call(methods.txn, txnRequest(txn), effect);
    return txnResult(reply, this.#recordRevision(reply));
  }

  watch(query: WatchQuery, signal: AbortSignal): AsyncIterable<WatchBatch> {
    return this.#watches.open(query, signal);
  }

  async compact(revision: Revision): Promise<Revision> {
    await this.#watches.whenStarted;
    const now = this.#recordRevision(
      await this.#client.call(methods.compact, { revision }, 'writes'),
    );
    this.#compactRevision.note(revision);
    return now;
  }

  async grantLease(ttlSeconds: number, id = 0n): Promise<GrantedLease> {
    const request = { TTL: ttlSeconds, ID: id };
    const reply = await this.#client.call(methods.grant, request, 'writes');
    const { ID, TTL } = reply;
    return { id: ID, ttlSeconds: TTL, grantedTtlSeconds: TTL, revision: revisionOf(reply) };
  }

  async keepLeaseAlive(id: bigint): Promise<Lease> {
    const { TTL } = await this.#client.call(methods.keepAlive, { ID: id }, 'reads');
    // etcd reports a missing lease as a TTL of zero.
    if (TTL <= 0) throw new StoreError('lease-not-found');
    return { id, ttlSeconds: TTL, grantedTtlSeconds: TTL };
  }

  async revokeLease(id: bigint): Promise<Revision> {
    await this.#watches.whenStarted;
    return this.#recordRevision(await this.#client.call(methods.revoke, { ID: id }, 'writes'));
  }

  /** Prefers an endpoint that has a leader, because a partitioned member's status is stale. */
  async status(): Promise<StoreStatus> {
    const { endpoints } = this.#client;
    let leaderless: { endpoint: Endpoint; reply: MemberStatus } | undefined;
    let failure: StoreError | undefined;
    for (let tries = endpoints.all.length; tries > 0; tries--) {
      const endpoint = endpoints.current;
      const reply = await this.#statusAt(endpoint);
      if ('response' in reply) {
        if (reply.response.hasLeader) return this.#buildStatus(endpoint, reply.response);
        leaderless ??= { endpoint, reply: reply.response };
      } else failure = reply.failure.error;
      endpoints.markFailed(endpoint);
    }
    if (leaderless) return this.#buildStatus(leaderless.endpoint, leaderless.reply);
    throw failure ?? new StoreError('stopped');
  }

  close(): Promise<void> {
    this.#watches.close();
    this.#client.close();
    return Promise.resolve();
  }

  /** Some etcd versions allow Maintenance/Status to root only. Other users get what reads show. */
  async #statusAt(endpoint: Endpoint): Promise<UnaryResult<MemberStatus>> {
    const status = await this.#client.callAt(endpoint, methods.status, {}, statusTimeoutMs);
    if ('response' in status)
      return { response: { ...status.response, hasLeader: status.response.leader !== 0n } };
    if (status.failure.error.code !== 'permission-denied') return status;
    const request = { key: this.#probeKey, count_only: true };
    const read = await this.#client.callAt(endpoint, methods.range, request, statusTimeoutMs);
    if ('failure' in read) return read;
    // A linearizable read succeeds only if the member has a leader.
    const unknown = { dbSize: 0, dbSizeInUse: 0, dbSizeQuota: 0, errors: [] };
    return { response: { ...read.response, ...unknown, hasLeader: true } };
  }

  async #buildStatus(endpoint: Endpoint, reply: MemberStatus): Promise<StoreStatus> {
    const revision = this.#recordRevision(reply);
    return {
      revision,
      compactRevision: await this.#compactRevision.find(revision, (at) =>
        this.#isReadable(endpoint, at),
      ),
      sizeBytes: reply.dbSize,
      inUseBytes: reply.dbSizeInUse,
      // etcd reports the quota from 3.6 on.
      quotaBytes: reply.dbSizeQuota,
      hasLeader: reply.hasLeader,
      // This process is a client, not a member.
      isLeader: false,
      alarms: parseAlarms(reply.errors),
    };
  }

  /** Uses a serializable read, so that it works without a leader. */
  async #isReadable(endpoint: Endpoint, revision: Revision): Promise<boolean> {
    const request = { key: this.#probeKey, revision, serializable: true, count_only: true };
    const reply = await this.#client.callAt(endpoint, methods.range, request, statusTimeoutMs);
    if ('response' in reply) return true;
    const { error } = reply.failure;
    if (error.code === 'compacted') return false;
    throw error;
  }

  #recordRevision(reply: HeaderOnly): Revision {
    const revision = revisionOf(reply);
    this.#watches.noteRevision(revision);
    return revision;
  }
}

/** Parses status errors such as `memberID:1 alarm:NOSPACE`. */
function parseAlarms(errors: readonly string[]): readonly AlarmType[] {
  const has = (name: string): boolean => errors.some((error) => error.includes(`alarm:${name}`));
  return [
    ...(has('NOSPACE') ? (['nospace'] as const) : []),
    ...(has('CORRUPT') ? (['corrupt'] as const) : []),
  ];
}
