// The transport between members, whose messages pass through the supervisor.
import { sleep, type Clock } from '../../runtime/time/clock.ts';
import type { PeerReply, PeerRequest } from '../../store/consensus/peer-request.ts';
import type { MemberId, Message } from '../../store/consensus/raft/message.ts';
import type {
  ForwardOutcome,
  Peer,
  SnapshotMessage,
  Transport,
  TransportHandlers,
} from '../../store/consensus/transport.ts';
import type { LogIdentity } from '../../store/consensus/wal/record.ts';
import { StoreError } from '../../store/errors.ts';
import type { Channel } from './channel.ts';
import type { PeerCall, PeerResult, SupervisorApi } from './protocol.ts';

/** A paused peer never answers. */
const callTimeoutMs = 10_000;
/** The store adds a member only if the links are this old. The links between workers never flap. */
const initialLinkAgeMs = 5000;

export class PeerTransport implements Transport {
  readonly #supervisor: Channel<SupervisorApi>;
  readonly #clock: Clock;
  #urls = new Map<MemberId, string | undefined>();
  /** The time since which each peer URL has been reachable. */
  #reachableSince = new Map<string | undefined, number>();
  #self: MemberId | undefined;
  #handlers: TransportHandlers | undefined;

  constructor(supervisor: Channel<SupervisorApi>, clock: Clock) {
    this.#supervisor = supervisor;
    this.#clock = clock;
  }

  start({ memberId }: LogIdentity, handlers: TransportHandlers): Promise<void> {
    this.#self = memberId;
    this.#handlers = handlers;
    return this.#supervisor.call('listen');
  }

  stop(): Promise<void> {
    this.#handlers = undefined;
    this.#urls.clear();
    return Promise.resolve();
  }

  setPeers(peers: readonly Peer[]): void {
    this.#urls = new Map(peers.map(({ id, urls }) => [id, urls[0]]));
  }

  setReachable(urls: readonly string[]): void {
    const since = this.#clock.monotonic() - initialLinkAgeMs;
    this.#reachableSince = new Map(
      urls.map((url) => [url, this.#reachableSince.get(url) ?? since]),
    );
  }

  activeSince(member: MemberId): number | undefined {
    return this.#reachableSince.get(this.#urls.get(member));
  }

  send(messages: readonly Message[]): void {
    for (const member of new Set(messages.map(({ to }) => to))) {
      const url = this.#urls.get(member);
      const own = messages.filter(({ to }) => to === member);
      if (url !== undefined && this.#reachableSince.has(url))
        this.#supervisor.notify('sendToPeer', url, own);
      // The Raft core is in the middle of a step, so the loss is reported after it.
      else void Promise.resolve().then(() => this.#handlers?.unreachable(member));
    }
  }

  async forward(leader: MemberId, payload: Uint8Array, term: number): Promise<ForwardOutcome> {
    const from = this.#self;
    if (from === undefined || this.activeSince(leader) === undefined) return 'not-sent';
    const call = { type: 'forward', payload, term, from } as const;
    // Safe because `answer` returns this type for the call.
    return (await this.#call(this.#urls.get(leader), call, callTimeoutMs)) as ForwardOutcome;
  }

  async sendSnapshot(message: SnapshotMessage, stream: AsyncIterable<Uint8Array>): Promise<void> {
    const chunks: Uint8Array[] = [];
    for await (const chunk of stream) chunks.push(new Uint8Array(chunk));
    const call = { type: 'snapshot', message, chunks } as const;
    await this.#call(this.#urls.get(message.to), call, callTimeoutMs);
  }

  request(member: MemberId, request: PeerRequest, timeoutMs: number): Promise<PeerReply> {
    const call = { type: 'request', request, from: this.#self } as const;
    // Safe because `answer` returns this type for the call.
    return this.#call(this.#urls.get(member), call, timeoutMs) as Promise<PeerReply>;
  }

  requestUrl(url: string, request: PeerRequest, timeoutMs: number): Promise<PeerReply> {
    const call = { type: 'request', request, from: undefined } as const;
    // Safe because `answer` returns this type for the call.
    return this.#call(url, call, timeoutMs) as Promise<PeerReply>;
  }

  receive(messages: readonly Message[]): void {
    this.#handlers?.messages(messages);
  }

  async answer(call: PeerCall): Promise<PeerResult> {
    const handlers = this.#handlers;
    if (handlers === undefined) throw new StoreError('stopped');
    if (call.type === 'forward') return handlers.forwarded(call.payload, call.term, call.from);
    if (call.type === 'request') return handlers.handleRequest(call.request, call.from);
    await handlers.snapshot(call.message, toStream(call.chunks));
    return undefined;
  }

  async #call(url: string | undefined, call: PeerCall, timeoutMs: number): Promise<PeerResult> {
    if (url === undefined) throw new StoreError('timeout');
    const answered = new AbortController();
    const timeout = sleep(this.#clock, timeoutMs, answered.signal).then(() => {
      throw new StoreError('timeout');
    });
    try {
      return await Promise.race([this.#supervisor.call('callPeer', url, call), timeout]);
    } finally {
      answered.abort();
    }
  }
}

async function* toStream(chunks: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  for (const chunk of chunks) yield await Promise.resolve(chunk);
}
