// Peers: the transport between processes, over gRPC. Each member keeps one connection to every other one for what it sends
// (messages in one long stream, snapshots, forwarded batches and questions beside it), and listens for what they send. Both
// sides name their cluster and themselves; who belongs to another cluster or was removed is refused.
import type { Server } from '@grpc/grpc-js';
import type { Buffer } from 'node:buffer';
import type { Clock } from '../../../runtime/clock.js';
import { StoreError, storeErrorCodes } from '../../errors.js';
import type { ListenerTls, Listening } from '../../../runtime/net/listen.js';
import type { MemberId, Message } from '../raft/message.js';
import type { LogIdentity } from '../wal/record.js';
import type { PeerReply, PeerRequest } from '../peer-request.js';
import type {
  ForwardOutcome,
  Peer,
  SnapshotMessage,
  Transport,
  TransportHandlers,
} from '../transport.js';
import { buildServer, listen } from './listener.js';
import { Connection, type PeerTls } from './connection.js';
import { PeerLink } from './peer-link.js';
import { packr } from '../msgpack.js';
import { methods, outcomes, termHeader, type AskAnswer } from './service.js';

export type { PeerTls } from './connection.js';

export interface PeersOptions {
  /** Port 0 = any free one. None: nobody can write to this member. */
  readonly listenUrls: readonly string[];
  /** Where others reach this member; absent: where it listens. */
  readonly advertiseUrls?: readonly string[];
  /** Of the listening side; absent: without TLS. */
  readonly listenTls?: ListenerTls;
  /** Shown to https peers, and whom of them to trust. */
  readonly tls?: PeerTls;
  /** A TLS client was not let in: from where, and why. */
  readonly rejected?: (from: string, why: string) => void;
  readonly clock: Clock;
  /** etcd --election-timeout: a connection that is silent for twice as long is given up. Default 1,000. */
  readonly electionMs?: number;
}

const forwardTimeoutMs = 7_000;
const electionMsDefault = 1_000;
/** Members that are remembered by what they say. */
const toldMax = 64;

export class Peers implements Transport {
  readonly #options: PeersOptions;
  readonly #links = new Map<MemberId, PeerLink>();
  /** To members that have left or moved: they wait for answers. */
  readonly #retired = new Set<PeerLink>();
  #peers: readonly Peer[] = [];
  /**
   * What members that have called say of where they are. Who was away while others moved or came hears of it from them, and only if they get
   * his answers.
   */
  readonly #told = new Map<MemberId, readonly string[]>();
  #removed: ReadonlySet<MemberId> = new Set();
  #started: ReadonlySet<MemberId> = new Set();
  #server: Server | undefined;
  #self: LogIdentity | undefined;
  #handlers: TransportHandlers | undefined;
  #opening: Promise<Listening> | undefined;
  #listening: Listening | undefined;
  #isStopped = false;

  constructor(options: PeersOptions) {
    this.#options = options;
  }

  /** As given, with the ports that were taken. */
  get urls(): readonly string[] {
    return this.#listening?.urls ?? [];
  }

  async start(self: LogIdentity, handlers: TransportHandlers): Promise<void> {
    this.#self = self;
    this.#handlers = handlers;
    const { listenUrls, listenTls: tls, rejected } = this.#options;
    const server = buildServer({
      self,
      handlers,
      isRemoved: (member) => this.#removed.has(member),
      isStarted: (member) => this.#started.has(member),
      called: (member, urls) => {
        this.#noteCaller(member, urls);
      },
    });
    this.#server = server;
    this.#opening = listen(server, listenUrls, {
      ...(tls && { tls }),
      ...(rejected && { rejected }),
    });
    this.#listening = await this.#opening;
  }

  setPeers(peers: readonly Peer[], removed: readonly MemberId[]): void {
    this.#peers = peers;
    this.#removed = new Set(removed);
    this.#started = new Set(peers.filter((peer) => peer.isStarted).map(({ id }) => id));
    for (const id of removed) this.#told.delete(id);
    this.#relink();
  }

  send(messages: readonly Message[]): void {
    const [first] = messages;
    if (!first) return;
    if (messages.every(({ to }) => to === first.to)) {
      this.#sendTo(first.to, messages);
      return;
    }
    const byMember = new Map<MemberId, Message[]>();
    for (const message of messages) {
      const list = byMember.get(message.to);
      if (list) list.push(message);
      else byMember.set(message.to, [message]);
    }
    for (const [to, list] of byMember) this.#sendTo(to, list);
  }

  async forward(leader: MemberId, payload: Uint8Array, term: number): Promise<ForwardOutcome> {
    const link = this.#links.get(leader);
    if (link?.activeSinceMs === undefined) return 'not-sent';
    const answer = await link.call(methods.forward, payload, forwardTimeoutMs, termHeader(term));
    const outcome = outcomes[answer[0] ?? outcomes.length];
    if (!outcome) throw new Error('the leader gave an answer of another version');
    return outcome;
  }

  keepsTerm(member: MemberId): boolean {
    return (this.#links.get(member)?.version ?? 0) >= 1;
  }

  async sendSnapshot(message: SnapshotMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const link = this.#links.get(message.to);
    if (!link) throw new Error('no such peer');
    await link.sendSnapshot(message, chunks);
  }

  async ask(member: MemberId, request: PeerRequest, timeoutMs: number): Promise<PeerReply> {
    const link = this.#links.get(member);
    if (!link) throw new StoreError('timeout');
    return answerOf(link.call(methods.ask, packr.pack(request), timeoutMs));
  }

  async askUrl(url: string, request: PeerRequest, timeoutMs: number): Promise<PeerReply> {
    const { tls, clock } = this.#options;
    const connection = new Connection({ url, tls, clock, patienceMs: this.#patienceMs });
    try {
      return await answerOf(connection.ask(methods.ask.path, {}, packr.pack(request), timeoutMs));
    } finally {
      connection.destroy();
    }
  }

  activeSince(member: MemberId): number | undefined {
    return this.#links.get(member)?.activeSinceMs;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const link of [...this.#links.values(), ...this.#retired]) link.close();
    this.#links.clear();
    // One that is stopped while it starts has ports all the same.
    const listening = await this.#opening?.catch(() => undefined);
    const stopped = listening?.stop();
    this.#server?.forceShutdown();
    listening?.destroy();
    await stopped;
  }

  get #patienceMs(): number {
    return this.#options.electionMs ?? electionMsDefault;
  }

  #noteCaller(member: MemberId, urls: readonly string[]): void {
    const hasRoom = this.#told.has(member) || this.#told.size < toldMax;
    if (this.#isStopped || !hasRoom || isSame(this.#told.get(member), urls)) return;
    this.#told.set(member, urls);
    this.#relink();
  }

  /** What the cluster says of where a member is comes before what that member says. */
  #relink(): void {
    const wanted = new Map(this.#peers.map((peer) => [peer.id, peer.urls]));
    for (const [id, told] of this.#told)
      wanted.set(id, [...new Set([...(wanted.get(id) ?? []), ...told])]);
    for (const [id, link] of this.#links) {
      if (isSame(wanted.get(id), link.urls)) continue;
      this.#links.delete(id);
      this.#retired.add(link);
      void link.retire().then(() => this.#retired.delete(link));
    }
    for (const [id, urls] of wanted)
      if (!this.#links.has(id) && urls.length > 0) this.#links.set(id, this.#link(id, urls));
  }

  #sendTo(to: MemberId, messages: readonly Message[]): void {
    const link = this.#links.get(to);
    if (link) link.send(messages);
  }

  #link(to: MemberId, urls: readonly string[]): PeerLink {
    const self = this.#self;
    if (!self) throw new Error('peers are set after start');
    const { tls, clock } = this.#options;
    return new PeerLink({
      self,
      to,
      urls,
      ownUrls: this.#options.advertiseUrls ?? this.urls,
      tls,
      clock,
      patienceMs: this.#patienceMs,
      unreachable: () => {
        if (!this.#isStopped) this.#handlers?.unreachable(to);
      },
      removed: () => {
        if (!this.#isStopped) this.#handlers?.removed();
      },
      isEmpty: () => this.#handlers?.isEmpty() === true,
      lostData: () => {
        if (!this.#isStopped) this.#handlers?.lostData();
      },
    });
  }
}

const isSame = (a: readonly string[] | undefined, b: readonly string[]): boolean =>
  a?.length === b.length && a.every((url, at) => url === b[at]);

/** Whatever went wrong on the way is a timeout to the asker: nobody knows how far the question came. */
async function answerOf(answer: Promise<Buffer>): Promise<PeerReply> {
  let bytes: Buffer;
  try {
    bytes = await answer;
  } catch (cause) {
    throw new StoreError('timeout', { cause });
  }
  // as: a member of this version sends nothing else.
  const result = packr.unpack(bytes) as AskAnswer;
  if ('reply' in result) return result.reply;
  const code = storeErrorCodes.find((known) => known === result.error);
  throw new StoreError(code ?? 'timeout');
}
