// The interface through which members communicate. peers/peers.ts implements it over gRPC; tests
// and the simulation have their own implementations.
//
// Anything delivered is complete, unmodified and from the member that it names. Raft messages and
// snapshots may be lost, duplicated, delayed or reordered. Forwarded batches and peer requests are
// delivered at most once.
import type { MemberId, Message } from './raft/message.ts';
import type { LogIdentity } from './wal/record.ts';
import type { PeerReply, PeerRequest } from './peer-request.ts';

export type SnapshotMessage = Message & { readonly type: 'snapshot' };

/**
 * The outcome of forwarding a batch. 'accepted' means that it is in the leader's log, but not yet
 * committed. Any other value means that it is in no log and can be resent. If the promise rejects,
 * the outcome is unknown.
 */
export type ForwardOutcome = 'accepted' | 'not-leader' | 'backlog-full' | 'not-sent';

export interface Peer {
  readonly id: MemberId;
  readonly urls: readonly string[];
  /** True if the peer has run before, so an empty log means that it has lost its data. */
  readonly isStarted?: boolean;
}

/** A member of another cluster or history, which has dialed this member's peer URL. */
export interface ForeignCaller {
  readonly urls: readonly string[];
  readonly hasLeader: boolean;
  /** It has another CA, so only its TLS server name says that it is a member. Any client can send that. */
  readonly isUnverified?: true;
}

export interface Transport {
  /** True if it keeps members with different history IDs apart. Otherwise no ID is assigned. */
  readonly checksHistory?: boolean;
  /**
   * Starts delivering to `handlers`. Call it before sending. Rejects if it cannot listen. A second
   * call, with the same identity, only replaces the handlers.
   */
  start(self: LogIdentity, handlers: TransportHandlers): Promise<void>;
  /**
   * Replaces the list of other members. Calls from `removed` members are rejected as such. It is
   * also called when the history ID has changed.
   */
  setPeers(peers: readonly Peer[], removed: readonly MemberId[]): void;
  /** Never blocks or throws. Known losses are reported through `handlers.unreachable`. */
  send(messages: readonly Message[]): void;
  /** Forwards a batch, which the leader accepts only in `term`. */
  forward(leader: MemberId, payload: Uint8Array, term: number): Promise<ForwardOutcome>;
  /**
   * Resolves when the peer has installed the snapshot. Rejects on any failure, including an error
   * from `chunks`. Reads chunks with backpressure, and ends the iteration early on failure.
   */
  sendSnapshot(message: SnapshotMessage, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  /** @throws the peer's StoreError, or 'timeout' if it does not respond within `timeoutMs`. */
  request(member: MemberId, request: PeerRequest, timeoutMs: number): Promise<PeerReply>;
  /** Like `request`, but addressed by URL. It works before start(), without a member ID. */
  requestUrl(url: string, request: PeerRequest, timeoutMs: number): Promise<PeerReply>;
  /**
   * Returns the monotonic time since which `member` has been reachable, or undefined if it is not.
   */
  activeSince(member: MemberId): number | undefined;
  /** Replaces all connections, so that each peer is verified against the present CAs. */
  reconnect?(): void;
  /** Once this resolves, nothing more is sent or delivered. */
  stop(): Promise<void>;
}

export interface TransportHandlers {
  messages(messages: readonly Message[]): void;
  /** See `Transport.forward`. */
  forwarded(payload: Uint8Array, term: number, from: MemberId): ForwardOutcome;
  /** Resolves when the snapshot is installed. Rejects if it is not needed, truncated or corrupt. */
  snapshot(message: SnapshotMessage, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  /** Handles a peer request and may throw StoreError. `from` is undefined for `requestUrl`. */
  handleRequest(request: PeerRequest, from: MemberId | undefined): Promise<PeerReply>;
  /** Called when a message to `member` was lost, with the reason if a connection failed. */
  unreachable(member: MemberId, reason?: string): void;
  /** Called when a peer reports that this member was removed from the cluster. */
  removed(): void;
  /** Returns true while the member has only its initial state. This is announced to peers. */
  isEmpty(): boolean;
  /** Called when a peer knows that this member has run before, although it is empty now. */
  lostData(): void;
  /** Returns the history that this member announces to peers. See state/history-id.ts. */
  historyId(): string | undefined;
  /** Called whenever a call to or from `member` is rejected because its history differs. */
  historyConflict(member: MemberId): void;
  /** Returns whether this member knows a leader. This is announced to the peers that it dials. */
  hasLeader?(): boolean;
  /** Called whenever a member of another cluster or history tries to connect. */
  foreignCaller?(caller: ForeignCaller): void;
}

/** The transport of a standalone member. It sends and receives nothing. */
export const noTransport: Transport = {
  start: () => Promise.resolve(),
  setPeers: () => undefined,
  send: () => undefined,
  forward: () => Promise.resolve('not-sent'),
  sendSnapshot: () => Promise.reject(new Error('no transport')),
  request: () => Promise.reject(new Error('no transport')),
  requestUrl: () => Promise.reject(new Error('no transport')),
  activeSince: () => undefined,
  stop: () => Promise.resolve(),
};
