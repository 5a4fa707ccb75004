// The calls of the page's etcdctl. A request has the store's own types, and a response has those of
// etcd's gRPC API, whose fields etcdctl prints.
import type { PartialMessage } from '../../store/etcd-server/codec.ts';
import type * as wire from '../../store/etcd-server/messages.ts';
import type { DeleteOp, PutOp, RangeQuery, Txn, WatchQuery } from '../../store/kv.ts';

type Header = PartialMessage<wire.RangeResponse>['header'];

/** A TTL of 0 after a renewal, or of -1 in a query, means that the lease does not exist. */
interface LeaseResponse {
  readonly header: Header;
  readonly ID: bigint;
  readonly TTL: number;
}

/** The request and the response of each method. Only `watch` has more than one response. */
interface Methods {
  range: [RangeQuery, PartialMessage<wire.RangeResponse>];
  put: [PutOp, PartialMessage<wire.PutResponse>];
  delete: [DeleteOp, PartialMessage<wire.DeleteRangeResponse>];
  txn: [Txn, PartialMessage<wire.TxnResponse>];
  /** With `needsLeader`, the watch fails on a member without a leader, as with etcd's `hasleader`. */
  watch: [WatchQuery & { readonly needsLeader?: true }, PartialMessage<wire.WatchResponse>];
  compact: [{ readonly revision: number; readonly physical: boolean }, undefined];
  grantLease: [{ readonly ttlSeconds: number }, LeaseResponse];
  revokeLease: [{ readonly id: bigint }, { readonly header: Header }];
  keepLeaseAlive: [{ readonly id: bigint }, LeaseResponse];
  leaseTimeToLive: [
    { readonly id: bigint; readonly withKeys: boolean },
    LeaseResponse & { readonly grantedTTL: number; readonly keys: readonly Uint8Array[] },
  ];
  leases: [undefined, { readonly header: Header; readonly ids: readonly bigint[] }];
  members: [
    { readonly linearizable: boolean },
    PartialMessage<wire.Messages['etcdserverpb.MemberListResponse']>,
  ];
  addMember: [
    { readonly peerUrls: readonly string[]; readonly isLearner: boolean },
    PartialMessage<wire.Messages['etcdserverpb.MemberAddResponse']>,
  ];
  removeMember: [{ readonly id: bigint }, Methods['members'][1]];
  promoteMember: [{ readonly id: bigint }, Methods['members'][1]];
  status: [undefined, PartialMessage<wire.StatusResponse>];
  hashKv: [
    { readonly revision: number },
    PartialMessage<wire.Messages['etcdserverpb.HashKVResponse']>,
  ];
  /** With `disarms`, the response has the alarms that were cleared. */
  alarms: [
    { readonly disarms: boolean },
    PartialMessage<wire.Messages['etcdserverpb.AlarmResponse']>,
  ];
  defragment: [undefined, undefined];
  moveLeader: [{ readonly target: bigint }, undefined];
  /** The response is the whole file: the database and its SHA-256. */
  snapshot: [undefined, Uint8Array];
}

export type EtcdMethod = keyof Methods;
export type EtcdRequest<Method extends EtcdMethod> = Methods[Method][0];
export type EtcdResponse<Method extends EtcdMethod = EtcdMethod> = Methods[Method][1];

export interface EtcdCall<Method extends EtcdMethod = EtcdMethod> {
  /** The first of these that runs gets the call. */
  readonly endpoints: readonly string[];
  readonly method: Method;
  readonly request: EtcdRequest<Method>;
}

/** The flags of `snapshot restore`. Without them, a restore works as `frontdesk learn restore`. */
export interface RestoreOptions {
  readonly bumpRevision: number;
  readonly clusterToken: string;
}

/** etcdctl's default. As in `frontdesk learn`, it leads to the member that serves clients. */
export const defaultEndpoint = '127.0.0.1:2379';
