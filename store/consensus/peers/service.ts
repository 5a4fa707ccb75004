// The gRPC service between members, and its caller checks. All methods carry raw bytes:
//
//   Messages       one-way stream of frames (message-codec.ts), open for the life of the connection
//   Snapshot       stream of the snapshot message and its chunks; responds once it is installed
//   ForwardStream  stream of batches of commands -> one byte for each, the outcome (forward-stream.ts)
//   Ask            a PeerRequest -> a PeerResponse, both as MessagePack
import {
  status,
  Metadata,
  type MethodDefinition,
  type ServerOptions,
  type StatusObject,
} from '@grpc/grpc-js';
import type { Buffer } from 'node:buffer';
import type { StoreErrorCode } from '../../errors.ts';
import { olderReleaseAdvice } from '../../recovery-advice.ts';
import { scaleToElection } from '../limits.ts';
import type { MemberId } from '../raft/message.ts';
import type { LogIdentity } from '../wal/record.ts';
import type { PeerReply } from '../peer-request.ts';
import type { ForwardOutcome } from '../transport.ts';
import type { PeerCallError } from './connection.ts';

export type PeerResponse = { readonly reply: PeerReply } | { readonly error: StoreErrorCode };

/** ForwardStream responds with an index into this list, so its order is part of the protocol. */
export const outcomes: readonly ForwardOutcome[] = ['accepted', 'not-leader', 'backlog-full'];

const raw = (bytes: Buffer): Buffer => bytes;

const method = (name: string, requestStream: boolean): MethodDefinition<Buffer, Buffer> => ({
  path: `/frontdesk.Peers/${name}`,
  requestStream,
  responseStream: false,
  requestSerialize: raw,
  requestDeserialize: raw,
  responseSerialize: raw,
  responseDeserialize: raw,
});

export const methods = {
  messages: method('Messages', true),
  snapshot: method('Snapshot', true),
  forwardStream: { ...method('ForwardStream', true), responseStream: true },
  ask: method('Ask', false),
} as const;

/** Appends are limited to 512 KiB, but a single entry can be as large as a request. */
export const maxFrameBytes = 1 << 20;

/** Keepalive pings detect broken connections in seconds; TCP would take minutes. */
export const serverOptions = (electionMs: number): ServerOptions => ({
  'grpc.max_receive_message_length': -1,
  'grpc.max_send_message_length': -1,
  'grpc.keepalive_time_ms': 2_000,
  'grpc.keepalive_timeout_ms': scaleToElection(2_000, electionMs),
  'grpc-node.flow_control_window': 4 << 20,
});

const key = {
  cluster: 'cluster-id',
  from: 'member-from',
  to: 'member-to',
  version: 'version',
  log: 'log',
  history: 'history-id',
  recipient: 'recipient',
  urls: 'urls',
  leader: 'leader',
} as const;

/** The peer protocol version, which each call and the response to a message stream announce. */
const version = 4;

export const versionMetadata = (): Metadata => {
  const metadata = new Metadata();
  metadata.set(key.version, String(version));
  return metadata;
};

/** A peer with a lower version may misread requests and log entries, so it is refused. */
export const isCompatiblePeer = (headers: Readonly<Record<string, unknown>>): boolean =>
  Number(headers[key.version]) >= version;

const emptyLog = 'empty';
const clusterMismatchMessage =
  'cluster ID mismatch: the server at this URL is in another cluster. Stop whichever has the wrong data, ' +
  'move its member/ directory aside and start it with --join (or, with --initial-cluster, with --initial-cluster-state=existing)';
const removedMessage = 'the member has been removed from the cluster';

/** Returns the headers that identify the caller and the intended recipient. */
export function identityHeaders(
  self: LogIdentity,
  to: MemberId,
  isEmpty: boolean,
  historyId?: string,
): Readonly<Record<string, string>> {
  return {
    [key.cluster]: self.clusterId.toString(16),
    [key.from]: self.memberId.toString(16),
    [key.to]: to.toString(16),
    [key.version]: String(version),
    ...(isEmpty && { [key.log]: emptyLog }),
    ...(historyId !== undefined && { [key.history]: historyId }),
  };
}

export const parseHistoryHeader = (metadata: Metadata): string | undefined =>
  metadata.get(key.history)[0]?.toString();

const started = 'started';

/** Tells the recipient that it has run before, so that it accepts nothing if it has lost its data. */
export const startedHeader = { [key.recipient]: started } as const;

export const hasStartedHeader = (metadata: Metadata): boolean =>
  metadata.get(key.recipient)[0] === started;

/** Tells the recipient that the caller's cluster has a leader. It is sent once per connection. */
export const leaderHeader = { [key.leader]: 'known' } as const;

export const hasLeaderHeader = (metadata: Metadata): boolean => metadata.get(key.leader).length > 0;

function parseIdHeader(metadata: Metadata, name: string): bigint | undefined {
  const [value] = metadata.get(name);
  return typeof value === 'string' && /^[0-9a-f]{1,16}$/.test(value)
    ? BigInt(`0x${value}`)
    : undefined;
}

/** An anonymous caller names no cluster. */
export const isFromOtherCluster = (metadata: Metadata, { clusterId }: LogIdentity): boolean =>
  (parseIdHeader(metadata, key.cluster) ?? clusterId) !== clusterId;

/** True for a member of the cluster from which the recipient's was recovered. */
export function isFormerMember(
  metadata: Metadata,
  self: LogIdentity,
  { isRemoved }: KnownMembers,
): boolean {
  const from = parseIdHeader(metadata, key.from);
  return from !== undefined && isRemoved(from) && isFromOtherCluster(metadata, self);
}

const maxUrls = 16;
/** Allows printable ASCII characters except the comma. */
const urlPattern = /^(?:https?|unixs?):\/\/[!-+\--~]{1,300}$/;

/** Advertises the caller's peer URLs. It is sent once per connection. */
export function urlsHeader(urls: readonly string[]): Readonly<Record<string, string>> {
  const advertised = urls.filter((url) => urlPattern.test(url)).slice(0, maxUrls);
  return advertised.length === 0 ? {} : { [key.urls]: advertised.join(',') };
}

export function parseUrlsHeader(metadata: Metadata): readonly string[] {
  const [advertised] = metadata.get(key.urls);
  const urls = typeof advertised === 'string' ? advertised.split(',', maxUrls) : [];
  return urls.filter((url) => urlPattern.test(url));
}

export interface KnownMembers {
  readonly isRemoved: (member: MemberId) => boolean;
  readonly isStarted: (member: MemberId) => boolean;
}

/** Returns the calling member's ID, undefined for an anonymous caller, or a rejection. */
export function identifyPeer(
  metadata: Metadata,
  self: LogIdentity,
  { isRemoved, isStarted }: KnownMembers,
): { readonly from: MemberId | undefined } | { readonly rejection: Partial<StatusObject> } {
  const read = (name: string): bigint | undefined => parseIdHeader(metadata, name);
  const from = read(key.from);
  if (from === undefined) return { from };
  if (read(key.cluster) !== self.clusterId)
    return { rejection: rejectedStatus(clusterMismatchMessage) };
  if (read(key.to) !== self.memberId)
    return { rejection: rejectedStatus('another member listens here') };
  if (isRemoved(from)) return { rejection: removedStatus };
  if (metadata.get(key.log)[0] === emptyLog && isStarted(from))
    return { rejection: dataLossStatus };
  if (!isCompatiblePeer(metadata.getMap()))
    return { rejection: rejectedStatus(`the calling member ${olderReleaseAdvice}`) };
  return { from };
}

export const rejectedStatus = (details: string): Partial<StatusObject> => ({
  code: status.FAILED_PRECONDITION,
  details,
});

/** The response to every call from a removed member, which is how it learns of its removal. */
export const removedStatus: Partial<StatusObject> = {
  code: status.PERMISSION_DENIED,
  details: removedMessage,
};

/**
 * The response to a previously started member that connects with an empty log, and so has lost its
 * votes and acknowledged entries. This covers the case where no peer was reachable when it
 * bootstrapped. Its vote could otherwise elect a leader that lacks committed entries.
 */
export const dataLossStatus: Partial<StatusObject> = {
  code: status.DATA_LOSS,
  details: 'the member has already been bootstrapped',
};

/** The response to a member whose history ID conflicts with the recipient's. */
export const historyConflictStatus: Partial<StatusObject> = {
  code: status.ABORTED,
  details: 'its data has a different history',
};

const aborted: number = status.ABORTED;
const permissionDenied: number = status.PERMISSION_DENIED;
const dataLoss: number = status.DATA_LOSS;

export const isDataLossError = (failure: PeerCallError): boolean => failure.status === dataLoss;

export const isHistoryConflictError = (failure: PeerCallError): boolean =>
  failure.status === aborted;

export const isRemovedError = (failure: PeerCallError): boolean =>
  failure.status === permissionDenied && failure.message === removedMessage;
