// The gRPC peer transport. Each member dials every other member and uses that connection for all it
// sends: one long-lived stream of Raft messages, plus snapshots, forwarded proposals and peer
// requests. Calls carry cluster and member IDs, and those from another cluster, another history or
// a removed member are rejected.
import type { Server } from '@grpc/grpc-js';
import type { Buffer } from 'node:buffer';
import type { Clock } from '../../../runtime/time/clock.ts';
import { StoreError, storeErrorCodes } from '../../errors.ts';
import type { ListenerTls, Listeners } from '../../../runtime/net/listen.ts';
import { defaultElectionMs } from '../limits.ts';
import type { MemberId, Message } from '../raft/message.ts';
import type { LogIdentity } from '../wal/record.ts';
import type { PeerReply, PeerRequest } from '../peer-request.ts';
import type {
  ForwardOutcome,
  Peer,
  SnapshotMessage,
  Transport,
  TransportHandlers,
} from '../transport.ts';
import { buildServer, listen } from './listener.ts';
import { Connection, type PeerTls } from './connection.ts';
import { PeerLink } from './peer-link.ts';
import { packr } from '../msgpack.ts';
import { methods, outcomes, type PeerResponse } from './service.ts';

export type { PeerTls } from './connection.ts';

export interface PeersOptions {
  /** Port 0 picks a free port. If the list is empty, peers cannot reach this member. */
  readonly listenUrls: readonly string[];
  /** The URLs at which peers reach this member. Defaults to the listen URLs. */
  readonly advertiseUrls?: readonly string[];
  /** The TLS settings of the listener. If absent, it does not use TLS. */
  readonly listenTls?: ListenerTls;
  /** The client certificate and CA bundle for connections to HTTPS peers. */
  readonly tls?: PeerTls;
  /**
   * Replaces `listenTls` and `tls`. It is called once, when they are first needed, because a member
   * can issue its certificate only after it has locked its data directory or reached its cluster.
   */
  readonly loadTls?: () => Promise<PeersTls>;
  /** Called with the remote address and the reason when a TLS client is rejected. */
  readonly rejected?: (from: string, reason: string) => void;
  readonly clock: Clock;
  /**
   * etcd's --election-timeout, 1,000 by default. A connection silent for twice as long is closed.
   */
  readonly electionMs?: number;
}

export type PeersTls = Pick<PeersOptions, 'listenTls' | 'tls'>;

/** Limits the number of members whose advertised URLs are cached. */
const maxAdvertisedPeers = 64;

const isSecure = (url: string): boolean => /^(?:https|unixs):/.test(url);

export class Peers implements Transport {
  readonly checksHistory = true;
  readonly #options: PeersOptions;
  #tls: PeersTls;
  #loadingTls: Promise<PeersTls> | undefined;
  readonly #links = new Map<MemberId, PeerLink>();
  /** Links to removed or moved members that are still waiting for responses. */
  readonly #retired = new Set<PeerLink>();
  #peers: readonly Peer[] = [];
  /**
   * The URLs that members advertised when they connected. A member that was down while others moved
   * or joined can only catch up from them, and needs these URLs to respond.
   */
  readonly #advertisedUrls = new Map<MemberId, readonly string[]>();
  #removed: ReadonlySet<MemberId> = new Set();
  #started: ReadonlySet<MemberId> = new Set();
  #server: Server | undefined;
  #self: LogIdentity | undefined;
  #handlers: TransportHandlers | undefined;
  #opening: Promise<Listeners> | undefined;
  #listening: Listeners | undefined;
  #isStopped = false;

  constructor(options: PeersOptions) {
    this.#options = options;
    this.#tls = options;
  }

  /** The listen URLs, with port 0 replaced by the bound port. */
  get urls(): readonly string[] {
    return this.#listening?.urls ?? [];
  }

  async start(self: LogIdentity, handlers: TransportHandlers): Promise<void> {
    this.#self = self;
    this.#handlers = handlers;
    if (this.#server) return;
    const server = buildServer({
      self,
      handlers: () => this.#handlers ?? handlers,
      electionMs: this.#electionMs,
      isRemoved: (member) => this.#removed.has(member),
      isStarted: (member) => this.#started.has(member),
      onPeerConnected: (member, urls) => {
        this.#onPeerConnected(member, urls);
      },
    });
    this.#server = server;
    this.#opening = this.#listen(server);
    this.#listening = await this.#opening;
  }

  setPeers(peers: readonly Peer[], removed: readonly MemberId[]): void {
    this.#peers = peers;
    this.#removed = new Set(removed);
    this.#started = new Set(peers.filter((peer) => peer.isStarted).map(({ id }) => id));
    for (const id of removed) this.#advertisedUrls.delete(id);
    this.#reconcileLinks();
    for (const link of this.#links.values()) link.announceHistory();
  }

  send(messages: readonly Message[]): void {
    const [first] = messages;
    if (!first) return;
    if (messages.every(({ to }) => to === first.to)) {
      this.#links.get(first.to)?.send(messages);
      return;
    }
    const byMember = new Map<MemberId, Message[]>();
    for (const message of messages) {
      const list = byMember.get(message.to);
      if (list) list.push(message);
      else byMember.set(message.to, [message]);
    }
    for (const [to, list] of byMember) this.#links.get(to)?.send(list);
  }

  async forward(leader: MemberId, payload: Uint8Array, term: number): Promise<ForwardOutcome> {
    const link = this.#links.get(leader);
    if (link?.activeSinceMs === undefined) return 'not-sent';
    const response = await link.forward(payload, term);
    const outcome = outcomes[response[0] ?? outcomes.length];
    if (!outcome) throw new Error('the leader returned an unknown forwarding outcome');
    return outcome;
  }

  async sendSnapshot(message: SnapshotMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const link = this.#links.get(message.to);
    if (!link) throw new Error('no such peer');
    await link.sendSnapshot(message, chunks);
  }

  async request(member: MemberId, request: PeerRequest, timeoutMs: number): Promise<PeerReply> {
    const link = this.#links.get(member);
    if (!link) throw new StoreError('timeout');
    return decodeResponse(link.ask(packr.pack(request), timeoutMs));
  }

  async requestUrl(url: string, request: PeerRequest, timeoutMs: number): Promise<PeerReply> {
    await this.#loadTls();
    const connection = new Connection({
      url: this.#toDialUrl(url),
      tls: this.#tls.tls,
      isProbe: true,
      clock: this.#options.clock,
      electionMs: this.#electionMs,
    });
    try {
      return await decodeResponse(
        connection.unaryCall(methods.ask.path, {}, packr.pack(request), timeoutMs),
      );
    } finally {
      connection.destroy();
    }
  }

  activeSince(member: MemberId): number | undefined {
    return this.#links.get(member)?.activeSinceMs;
  }

  reconnect(): void {
    if (this.#isStopped) return;
    for (const link of [...this.#links.values(), ...this.#retired]) link.close();
    this.#links.clear();
    this.#advertisedUrls.clear();
    this.#listening?.destroy();
    this.#reconcileLinks();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const link of [...this.#links.values(), ...this.#retired]) link.close();
    this.#links.clear();
    // If start() is still in progress, wait for it so that its ports are released.
    const listening = await this.#opening?.catch(() => undefined);
    const stopped = listening?.stop();
    this.#server?.forceShutdown();
    listening?.destroy();
    await stopped;
  }

  get #electionMs(): number {
    return this.#options.electionMs ?? defaultElectionMs;
  }

  async #loadTls(): Promise<void> {
    const { loadTls } = this.#options;
    if (loadTls) this.#tls = await (this.#loadingTls ??= loadTls());
  }

  async #listen(server: Server): Promise<Listeners> {
    await this.#loadTls();
    const { listenUrls, rejected } = this.#options;
    const { listenTls, tls } = this.#tls;
    const onHandshakeFailed = (serverName: string): void => {
      if (serverName === tls?.serverName && !this.#isStopped)
        this.#handlers?.foreignCaller?.({ urls: [], hasLeader: false, isUnverified: true });
    };
    const options = {
      ...(listenTls && { tls: listenTls }),
      ...(rejected && { rejected }),
      ...(tls?.serverName !== undefined && { onHandshakeFailed }),
    };
    return listen(server, listenUrls, options);
  }

  /**
   * A member that listens only with TLS sends no clear text. The member list may still have the
   * http URL of a peer that was restarted with https.
   */
  #toDialUrl(url: string): string {
    const { listenUrls } = this.#options;
    const requiresTls = listenUrls.length > 0 && listenUrls.every(isSecure);
    return requiresTls ? url.replace(/^http:/, 'https:') : url;
  }

  #onPeerConnected(member: MemberId, urls: readonly string[]): void {
    const hasCapacity =
      this.#advertisedUrls.has(member) || this.#advertisedUrls.size < maxAdvertisedPeers;
    if (this.#isStopped || !hasCapacity || sameUrls(this.#advertisedUrls.get(member), urls)) return;
    this.#advertisedUrls.set(member, urls);
    this.#reconcileLinks();
  }

  /**
   * Reconciles the links with the peers. URLs from the member list are tried before advertised
   * ones.
   */
  #reconcileLinks(): void {
    const desired = new Map(this.#peers.map((peer) => [peer.id, peer.urls]));
    for (const [id, advertised] of this.#advertisedUrls)
      desired.set(id, [...(desired.get(id) ?? []), ...advertised]);
    for (const [id, urls] of desired)
      desired.set(id, [...new Set(urls.map((url) => this.#toDialUrl(url)))]);
    for (const [id, link] of this.#links) {
      if (sameUrls(desired.get(id), link.urls)) continue;
      this.#links.delete(id);
      this.#retired.add(link);
      void link.retire().then(() => this.#retired.delete(link));
    }
    for (const [id, urls] of desired)
      if (!this.#links.has(id) && urls.length > 0) this.#links.set(id, this.#createLink(id, urls));
  }

  #createLink(to: MemberId, urls: readonly string[]): PeerLink {
    const self = this.#self;
    if (!self) throw new Error('peers are set after start');
    return new PeerLink({
      self,
      to,
      urls,
      ownUrls: this.#options.advertiseUrls ?? this.urls,
      tls: this.#tls.tls,
      clock: this.#options.clock,
      electionMs: this.#electionMs,
      unreachable: (reason) => {
        if (!this.#isStopped) this.#handlers?.unreachable(to, reason);
      },
      onRemoved: () => {
        if (!this.#isStopped) this.#handlers?.removed();
      },
      isEmpty: () => this.#handlers?.isEmpty() === true,
      isPeerStarted: () => this.#started.has(to),
      onDataLost: () => {
        if (!this.#isStopped) this.#handlers?.lostData();
      },
      historyId: () => this.#handlers?.historyId(),
      hasLeader: () => this.#handlers?.hasLeader?.() === true,
      onHistoryConflict: () => {
        if (!this.#isStopped) this.#handlers?.historyConflict(to);
      },
    });
  }
}

const sameUrls = (a: readonly string[] | undefined, b: readonly string[]): boolean =>
  a?.length === b.length && a.every((url, at) => url === b[at]);

/**
 * Decodes a peer's response. Any transport error becomes 'timeout', because the request may or may
 * not have been processed.
 */
async function decodeResponse(response: Promise<Buffer>): Promise<PeerReply> {
  let bytes: Buffer;
  try {
    bytes = await response;
  } catch (cause) {
    throw new StoreError('timeout', { cause });
  }
  // Safe because members respond only with a PeerResponse.
  const result = packr.unpack(bytes) as PeerResponse;
  if ('reply' in result) return result.reply;
  const code = storeErrorCodes.find((known) => known === result.error);
  throw new StoreError(code ?? 'timeout');
}
