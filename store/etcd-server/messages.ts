// TypeScript types for etcd's messages and methods, derived from the tables in rpc.ts. Message and
// oneof fields are optional, because they can be absent after decoding.
import type { enums, messages, methods } from './rpc.ts';

export { enums } from './rpc.ts';

type Table = typeof messages;
type FullName<Name extends string> = Extract<keyof Table, `${string}.${Name}`>;

interface Scalars {
  readonly bytes: Uint8Array;
  readonly string: string;
  readonly bool: boolean;
  readonly int32: number;
  readonly uint32: number;
  readonly int64: number;
  readonly uint64: number;
  readonly id: bigint;
  readonly uid: bigint;
}

type Named<Type extends string> = Type extends keyof Scalars
  ? Scalars[Type]
  : Type extends keyof typeof enums
    ? number
    : Messages[FullName<Type>];

type ValueOf<Field> = Field extends `${infer Type}[] ${number}`
  ? readonly Named<Type>[]
  : Field extends `${infer Type}? ${number}` | `${infer Type} ${number}`
    ? Named<Type>
    : never;

/** The names of the fields that are always present. */
type Present<Fields> = {
  [Name in keyof Fields]: Fields[Name] extends
    | `${string}[] ${number}`
    | `${keyof Scalars | keyof typeof enums} ${number}`
    ? Name
    : never;
}[keyof Fields];

type Message<Fields> = { readonly [Name in Present<Fields>]: ValueOf<Fields[Name]> } & {
  readonly [Name in Exclude<keyof Fields, Present<Fields>>]?: ValueOf<Fields[Name]>;
};

export type Messages = { readonly [Name in keyof Table]: Message<Table[Name]> };

type MethodTable = typeof methods;
type MethodMessage<Type> = Type extends `stream ${infer Name}`
  ? Messages[FullName<Name>]
  : Type extends string
    ? Messages[FullName<Type>]
    : never;

/** Request and response types by method path. */
export type Methods = {
  readonly [Path in keyof MethodTable]: readonly [
    MethodMessage<MethodTable[Path][0]>,
    MethodMessage<MethodTable[Path][1]>,
  ];
};

// Aliases for the messages that other modules refer to by name.
export interface HeaderOnly {
  readonly header?: ResponseHeader;
}
export type AlarmMember = Messages['etcdserverpb.AlarmMember'];
export type AlarmRequest = Messages['etcdserverpb.AlarmRequest'];
export type Compare = Messages['etcdserverpb.Compare'];
export type DeleteRangeRequest = Messages['etcdserverpb.DeleteRangeRequest'];
export type DeleteRangeResponse = Messages['etcdserverpb.DeleteRangeResponse'];
export type DowngradeRequest = Messages['etcdserverpb.DowngradeRequest'];
export type Event = Messages['mvccpb.Event'];
export type KeyValue = Messages['mvccpb.KeyValue'];
export type LeaderKey = Messages['v3electionpb.LeaderKey'];
export type LeaderRequest = Messages['v3electionpb.LeaderRequest'];
export type LeaderResponse = Messages['v3electionpb.LeaderResponse'];
export type LeaseKeepAliveRequest = Messages['etcdserverpb.LeaseKeepAliveRequest'];
export type LeaseKeepAliveResponse = Messages['etcdserverpb.LeaseKeepAliveResponse'];
export type Member = Messages['etcdserverpb.Member'];
export type Permission = Messages['authpb.Permission'];
export type PutRequest = Messages['etcdserverpb.PutRequest'];
export type PutResponse = Messages['etcdserverpb.PutResponse'];
export type RangeRequest = Messages['etcdserverpb.RangeRequest'];
export type RangeResponse = Messages['etcdserverpb.RangeResponse'];
export type RequestOp = Messages['etcdserverpb.RequestOp'];
export type ResponseHeader = Messages['etcdserverpb.ResponseHeader'];
export type ResponseOp = Messages['etcdserverpb.ResponseOp'];
export type SnapshotResponse = Messages['etcdserverpb.SnapshotResponse'];
export type StatusResponse = Messages['etcdserverpb.StatusResponse'];
export type TxnRequest = Messages['etcdserverpb.TxnRequest'];
export type TxnResponse = Messages['etcdserverpb.TxnResponse'];
export type WatchCreateRequest = Messages['etcdserverpb.WatchCreateRequest'];
export type WatchRequest = Messages['etcdserverpb.WatchRequest'];
export type WatchResponse = Messages['etcdserverpb.WatchResponse'];
