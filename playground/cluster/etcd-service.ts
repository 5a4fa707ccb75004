// Serves the calls of the page's etcdctl in one member, and reports them to the console.
import { createHash, randomUUID } from 'node:crypto';
import { systemClock } from '../../runtime/time/clock.ts';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { decodeUtf8 } from '../../runtime/text/utf8.ts';
import { defaultElectionMs } from '../../store/consensus/limits.ts';
import { StoreError } from '../../store/errors.ts';
import { LeaderGuard } from '../../store/etcd-server/require-leader.ts';
import { toWireMember } from '../../store/etcd-server/services/cluster-service.ts';
import { responseHeader } from '../../store/etcd-server/services/headers.ts';
import {
  hasWrites,
  toDeleteResponse,
  toPutResponse,
  toRangeResponse,
  toTxnResponse,
  toWireEvent,
} from '../../store/etcd-server/services/kv-responses.ts';
import {
  toAlarmMember,
  toHashKvResponse,
  toStatusResponse,
} from '../../store/etcd-server/services/maintenance-responses.ts';
import {
  isReadOnly,
  requestIdKey,
  type DeleteOp,
  type Op,
  type PutOp,
  type Txn,
  type TxnResult,
} from '../../store/kv.ts';
import type { MemberApi } from '../../store/member-api.ts';
import type { EtcdCallDetails, Tracer } from '../../store/trace.ts';
import type { Sink } from './channel.ts';
import type { EtcdCall, EtcdMethod, EtcdRequest, EtcdResponse } from './etcd-protocol.ts';

interface CallContext<Response> extends Sink<Response> {
  readonly member: MemberApi;
  /** Runs a transaction in a way that lets the console follow it through the Raft log. */
  readonly runTxn: (txn: Txn) => Promise<TxnResult>;
  /** Tells the console that a watch has received a revision. */
  readonly onDelivered: (revision: number) => void;
}

interface Handler<Method extends EtcdMethod> {
  /** The service and method in etcd's API. */
  readonly path: string;
  /** Describes the call for the console, which does not draw a call that concerns no key. */
  readonly describe?: (request: EtcdRequest<Method>) => EtcdCallDetails;
  readonly serve: (
    request: EtcdRequest<Method>,
    context: CallContext<EtcdResponse<Method>>,
  ) => Promise<void>;
}

const verbs = { range: 'get', put: 'update', delete: 'delete', txn: 'update' } as const;

const describeOp = (op: Op): EtcdCallDetails => ({
  verb: verbs[op.type],
  isRange: 'end' in op,
  key: op.type === 'txn' ? '' : decodeUtf8(op.key),
  isSerializable: op.type === 'range' && op.linearizable === false,
});

/** Describes a transaction by its first write, or else by the first key that it reads. */
function describeTxn({ compare, success, failure }: Txn): EtcdCallDetails {
  const ops = [...success, ...failure];
  const key = compare[0]?.key ?? new Uint8Array(0);
  return describeOp(ops.find(({ type }) => type !== 'range') ?? ops[0] ?? { type: 'range', key });
}

async function serveWrite(
  op: PutOp | DeleteOp,
  { member, runTxn, push }: CallContext<EtcdResponse<'put' | 'delete'>>,
): Promise<void> {
  const { revision, responses } = await runTxn({ compare: [], success: [op], failure: [] });
  const header = responseHeader(member, revision);
  for (const result of responses) {
    if (result.type === 'put') push(toPutResponse(header, result));
    if (result.type === 'delete') push(toDeleteResponse(header, result));
  }
}

const handlers: { readonly [Method in EtcdMethod]: Handler<Method> } = {
  range: {
    path: 'KV/Range',
    describe: (query) => describeOp({ ...query, type: 'range' }),
    async serve(query, { member, push }) {
      const result = await member.storeFor().range(query);
      push(toRangeResponse(responseHeader(member, result.revision), result));
    },
  },
  put: { path: 'KV/Put', describe: describeOp, serve: serveWrite },
  delete: { path: 'KV/DeleteRange', describe: describeOp, serve: serveWrite },
  txn: {
    path: 'KV/Txn',
    describe: describeTxn,
    async serve(txn, { member, runTxn, push }) {
      const result = await runTxn(txn);
      push(toTxnResponse(responseHeader(member, result.revision), result));
    },
  },
  watch: {
    path: 'Watch/Watch',
    describe: (query) => ({ ...describeOp({ ...query, type: 'range' }), verb: 'watch' }),
    serve: serveWatch,
  },
  compact: {
    path: 'KV/Compact',
    async serve({ revision, physical }, { member, push }) {
      await member.storeFor().compact(revision, physical);
      push(undefined);
    },
  },
  grantLease: {
    path: 'Lease/LeaseGrant',
    async serve({ ttlSeconds }, { member, push }) {
      const { revision, id, grantedTtlSeconds } = await member.storeFor().grantLease(ttlSeconds);
      push({ header: responseHeader(member, revision), ID: id, TTL: grantedTtlSeconds });
    },
  },
  revokeLease: {
    path: 'Lease/LeaseRevoke',
    async serve({ id }, { member, push }) {
      push({ header: responseHeader(member, await member.storeFor().revokeLease(id)) });
    },
  },
  keepLeaseAlive: {
    path: 'Lease/LeaseKeepAlive',
    async serve({ id }, { member, push }) {
      // etcd's client sends each renewal with `hasleader`.
      if (!member.hasLeader) throw new StoreError('no-leader');
      const header = responseHeader(member);
      try {
        push({ header, ID: id, TTL: (await member.storeFor().keepLeaseAlive(id)).ttlSeconds });
      } catch (error) {
        if (!(error instanceof StoreError && error.code === 'lease-not-found')) throw error;
        push({ header, ID: id, TTL: 0 });
      }
    },
  },
  leaseTimeToLive: {
    path: 'Lease/LeaseTimeToLive',
    async serve({ id, withKeys }, { member, push }) {
      const lease = await member.storeFor().leaseTimeToLive(id, withKeys);
      const { ttlSeconds = -1, grantedTtlSeconds = 0, keys = [] } = lease ?? {};
      const header = responseHeader(member);
      push({ header, ID: id, TTL: ttlSeconds, grantedTTL: grantedTtlSeconds, keys });
    },
  },
  leases: {
    path: 'Lease/LeaseLeases',
    async serve(_request, { member, push }) {
      push({ header: responseHeader(member), ids: await member.storeFor().leases() });
    },
  },
  members: {
    path: 'Cluster/MemberList',
    async serve({ linearizable }, { member, push }) {
      const members = await member.cluster.members(linearizable);
      push({ header: responseHeader(member, 0), members: members.map(toWireMember) });
    },
  },
  addMember: {
    path: 'Cluster/MemberAdd',
    async serve({ peerUrls, isLearner }, { member, push }) {
      const added = await member.cluster.addMember(peerUrls, isLearner);
      push({
        header: responseHeader(member, 0),
        member: toWireMember(added.member),
        members: added.members.map(toWireMember),
      });
    },
  },
  removeMember: {
    path: 'Cluster/MemberRemove',
    async serve({ id }, { member, push }) {
      const members = await member.cluster.removeMember(id);
      push({ header: responseHeader(member, 0), members: members.map(toWireMember) });
    },
  },
  promoteMember: {
    path: 'Cluster/MemberPromote',
    async serve({ id }, { member, push }) {
      const members = await member.cluster.promoteMember(id);
      push({ header: responseHeader(member, 0), members: members.map(toWireMember) });
    },
  },
  status: {
    path: 'Maintenance/Status',
    async serve(_request, { member, push }) {
      const status = await member.maintenance.status();
      push(toStatusResponse(responseHeader(member), status));
    },
  },
  hashKv: {
    path: 'Maintenance/HashKV',
    async serve({ revision }, { member, push }) {
      const result = await member.maintenance.hashKv(revision);
      push(toHashKvResponse(responseHeader(member), result));
    },
  },
  alarms: {
    path: 'Maintenance/Alarm',
    async serve({ disarms }, { member, push }) {
      const active = await member.maintenance.alarms();
      if (disarms) for (const alarm of active) await member.maintenance.deactivateAlarm(alarm);
      const alarms = active.map(toAlarmMember);
      // etcdctl builds the result of `alarm disarm` itself, without a header.
      push({ ...(!disarms && { header: responseHeader(member) }), alarms });
    },
  },
  defragment: {
    path: 'Maintenance/Defragment',
    async serve(_request, { member, push }) {
      await member.maintenance.defragment();
      push(undefined);
    },
  },
  moveLeader: {
    path: 'Maintenance/MoveLeader',
    async serve({ target }, { member, push }) {
      await member.cluster.moveLeader(target);
      push(undefined);
    },
  },
  snapshot: {
    path: 'Maintenance/Snapshot',
    async serve(_request, { member, push }) {
      const chunks: Uint8Array[] = [];
      for await (const chunk of (await member.maintenance.snapshot()).chunks)
        chunks.push(new Uint8Array(chunk));
      const database = Buffer.concat(chunks);
      push(Buffer.concat([database, createHash('sha256').update(database).digest()]));
    },
  },
};

async function serveWatch(
  { needsLeader, ...query }: EtcdRequest<'watch'>,
  { member, push, signal, onDelivered }: CallContext<EtcdResponse<'watch'>>,
): Promise<void> {
  if (needsLeader && !member.hasLeader) throw new StoreError('no-leader');
  const leaderLost = new AbortController();
  const guard = needsLeader && new LeaderGuard(member, systemClock, defaultElectionMs);
  guard?.add(leaderLost.abort.bind(leaderLost));
  try {
    for await (const batch of member
      .storeFor()
      .watch(query, AbortSignal.any([signal, leaderLost.signal]))) {
      const events = batch.events.map(toWireEvent);
      push({ header: responseHeader(member, batch.revision), events });
      onDelivered(batch.revision);
    }
    leaderLost.signal.throwIfAborted();
  } catch (error) {
    if (error instanceof StoreError && error.code === 'compacted') {
      const header = responseHeader(member, 0);
      push({ header, canceled: true, compact_revision: error.compactRevision ?? 0 });
    }
    throw error;
  } finally {
    guard?.close();
  }
}

/** The console knows the outcome of a request by its HTTP status. */
function httpStatusOf(error: unknown): number {
  if (!(error instanceof StoreError)) return 500;
  if (error.code === 'compacted') return 410;
  const unavailable = 14;
  return error.grpcStatus === unavailable ? 503 : 400;
}

/** Resolves when all responses have been pushed. */
export async function serveEtcdCall<Method extends EtcdMethod>(
  member: MemberApi,
  trace: Tracer,
  sink: Sink<EtcdResponse<Method>>,
  { method, request }: EtcdCall<Method>,
): Promise<void> {
  const { path, describe, serve }: Handler<Method> = handlers[method];
  const id = randomUUID();
  const etcdCall = describe?.(request);
  const key = etcdCall?.key ?? '';
  const runTxn = async (txn: Txn): Promise<TxnResult> => {
    if (!isReadOnly(txn)) trace.mark?.('txnSubmitted', { id, txn });
    const result = await member.storeFor().txn({ ...txn, [requestIdKey]: id });
    if (hasWrites(result))
      trace.mark?.('written', { revision: result.revision, key, user: 'etcdctl', request: id });
    return result;
  };
  const onDelivered = (revision: number): void => {
    trace.mark?.('delivered', { revision, key, watchers: 1, ids: [id] });
  };
  const head = { method: 'gRPC', path: `/etcdserverpb.${path}`, search: '', userAgent: 'etcdctl' };
  trace.mark?.('received', { id, ...head, etcdCall });
  // A client that gives up disconnects, although the member may still be waiting for a quorum.
  const close = (): unknown => trace.mark?.('closed', { id });
  sink.signal.addEventListener('abort', close);
  try {
    if (method === 'watch') trace.mark?.('responded', { id, code: 200 });
    await serve(request, { ...sink, member, runTxn, onDelivered });
    if (method !== 'watch') trace.mark?.('responded', { id, code: 200 });
  } catch (error) {
    trace.mark?.('responded', { id, code: httpStatusOf(error), message: errorMessage(error) });
    throw error;
  } finally {
    close();
  }
}
