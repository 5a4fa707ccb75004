// Applies entries of etcd's WAL to a state machine, as etcd does when it restarts. The database of
// an etcd that stopped cleanly can also be behind its WAL: etcd 3.4 saves its applied index only
// with a changed key, and not after a compaction, a lease grant or a transaction that failed.
import type { Buffer } from 'node:buffer';
import { messageType } from '../etcd-server/codec.ts';
import { parseTxnRequest, toDeleteOp, toPutOp } from '../etcd-server/services/kv-requests.ts';
import type { Op } from '../kv.ts';
import type { Command, StateMachine } from '../state/state-machine.ts';
import type { EtcdEntry } from './etcd-wal.ts';
import { readProtoFields } from './proto-fields.ts';

/** A request that changes keys or leases, an alarm request, or another change, such as to a user. */
export type WalRequest = Command | { readonly type: 'alarm-change' | 'other' };

const toTxn = (op: Op): Command => ({
  type: 'txn',
  txn: { compare: [], success: [op], failure: [] },
});

/** The decoders, by the field number in InternalRaftRequest. */
const decoders: Readonly<Record<number, (bytes: Buffer) => WalRequest | undefined>> = {
  4: (bytes) => toTxn(toPutOp(messageType('etcdserverpb.PutRequest').decode(bytes))),
  5: (bytes) => toTxn(toDeleteOp(messageType('etcdserverpb.DeleteRangeRequest').decode(bytes))),
  6: (bytes) => ({
    type: 'txn',
    txn: parseTxnRequest(messageType('etcdserverpb.TxnRequest').decode(bytes), Infinity),
  }),
  8: (bytes) => {
    const { ID, TTL } = messageType('etcdserverpb.LeaseGrantRequest').decode(bytes);
    return { type: 'lease-grant', id: ID, ttlSeconds: TTL };
  },
  9: (bytes) => ({
    type: 'lease-revoke',
    id: messageType('etcdserverpb.LeaseRevokeRequest').decode(bytes).ID,
  }),
  // Action 0 only lists the alarms.
  10: (bytes) =>
    messageType('etcdserverpb.AlarmRequest').decode(bytes).action === 0
      ? undefined
      : { type: 'alarm-change' },
};

/**
 * The fields that lose no data if they are skipped: the ID, v2 requests, ranges, compactions, lease
 * checkpoints, the header, logins, reads of users and roles, and the cluster's attributes.
 */
const ignoredFields: readonly number[] = [
  1, 2, 3, 7, 11, 100, 1012, 1013, 1102, 1106, 1107, 1202, 1300, 1301, 1302,
];

/** Returns the requests of the entries, without those that cannot change data. */
export const decodeRequests = (entries: readonly EtcdEntry[]): WalRequest[] =>
  entries.flatMap((entry) => decodeRequest(entry) ?? []);

function decodeRequest({ type, data }: EtcdEntry): WalRequest | undefined {
  if (type !== 'normal') return undefined;
  const fields = [...readProtoFields(data)];
  // A v2 API request is not wrapped. Its fields 2 and 3 are the method and the path.
  const method = fields.find(({ number }) => number === 2)?.bytes?.toString('latin1') ?? '';
  if (/^[A-Z]{3,6}$/.test(method)) return undefined;
  const field = fields.find(({ number }) => !ignoredFields.includes(number));
  if (field === undefined) return undefined;
  const decode = decoders[field.number];
  return decode && field.bytes ? decode(field.bytes) : { type: 'other' };
}

export const isReplayable = (request: WalRequest): request is Command =>
  request.type !== 'alarm-change' && request.type !== 'other';

/** Applies the key and lease requests. Returns the number of new revisions plus changed leases. */
export function replayRequests(machine: StateMachine, requests: readonly WalRequest[]): number {
  const { revision } = machine.status();
  const leaseIds = (): Set<bigint> => new Set(machine.leases.list().map(({ id }) => id));
  const before = leaseIds();
  // A request that fails here, such as a put with an expired lease, also failed in etcd.
  for (const command of requests.filter(isReplayable))
    machine.apply(machine.appliedIndex + 1, 1, [command]);
  const after = leaseIds();
  const changedLeases = [...before, ...after].filter((id) => before.has(id) !== after.has(id));
  return machine.status().revision - revision + changedLeases.length;
}
