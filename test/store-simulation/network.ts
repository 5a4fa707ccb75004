// The simulated peer network. Raft messages can be lost, duplicated, delayed and reordered, and
// links can be cut in one or both directions. Forwarded batches, peer requests and snapshots either
// arrive or fail, and the sender cannot always tell which. Payloads are copied so that members
// share no memory.
import type { MemberId, Message } from '../../store/consensus/raft/message.ts';
import type {
  ForwardOutcome,
  Peer,
  SnapshotMessage,
  Transport,
  TransportHandlers,
} from '../../store/consensus/transport.ts';
import type { PeerReply, PeerRequest } from '../../store/consensus/peer-request.ts';
import { StoreError } from '../../store/errors.ts';
import { historiesConflict } from '../../store/state/history-id.ts';
import { messageText } from '../store/consensus/raft/transcript-text.ts';
import { diskErrorOf } from './disk.ts';
import type { Process } from './process.ts';
import type { Random } from './random.ts';
import { asError, type World } from './world.ts';

interface Endpoint {
  readonly process: Process;
  handlers: TransportHandlers;
  /** The members that this member knows to be removed. */
  removed: readonly MemberId[];
  peers: readonly Peer[];
}

/** What a member announces in the headers of a call. */
interface Caller {
  readonly id: MemberId;
  readonly endpoint: Endpoint | undefined;
  readonly isEmpty: boolean;
  readonly historyId: string | undefined;
}

export interface NetworkFaults {
  readonly lossRate: number;
  readonly duplicateRate: number;
  /** The fraction of multi-entry appends that are split into two messages. */
  readonly splitRate: number;
  readonly usualMs: number;
}

const noFaults: NetworkFaults = { lossRate: 0, duplicateRate: 0, splitRate: 0, usualMs: 1 };
/** Bounds how long a broken connection goes unnoticed. */
const snapshotTimeoutMs = 3_000;
const firstDialMs = 20;
const dialEveryMs = 500;

export class Network {
  /** Lets the checkers observe every Raft message as it is sent. */
  onSend: (message: Message) => void = () => undefined;
  /** Called when a member rejects another because their history IDs conflict. */
  onHistoryConflict: (from: MemberId, to: MemberId) => void = () => undefined;
  faults = noFaults;
  /** Added to every delivery, as the distance between members is. */
  extraDelayMs = 0;
  readonly #world: World;
  readonly #random: Random;
  readonly #endpoints = new Map<MemberId, Endpoint>();
  /** The cut links, each as 'from>to'. */
  readonly #cut = new Set<string>();
  readonly #slow = new Map<string, number>();
  readonly #activeSince = new Map<string, number>();

  constructor(world: World) {
    this.#world = world;
    this.#random = world.random.fork();
  }

  cut(from: MemberId, to: MemberId): void {
    this.#cut.add(linkName(from, to));
    this.#activeSince.delete(linkName(from, to));
  }

  slowDown(from: MemberId, to: MemberId, times: number): void {
    this.#slow.set(linkName(from, to), times);
  }

  /** Restores cut links, leaving other faults in place. */
  restoreLinks(): void {
    this.#cut.clear();
  }

  heal(): void {
    this.#cut.clear();
    this.#slow.clear();
    this.faults = noFaults;
  }

  isCut(from: MemberId, to: MemberId): boolean {
    return this.#cut.has(linkName(from, to));
  }

  detach(id: MemberId): void {
    this.#endpoints.delete(id);
    for (const link of this.#activeSince.keys())
      if (link.endsWith(`>${String(id)}`)) this.#activeSince.delete(link);
  }

  transportOf(id: MemberId, process: Process): Transport {
    let known: readonly Peer[] = [];
    return {
      start: (_self, handlers) => {
        const listening = this.#endpoints.get(id);
        if (listening?.process === process) {
          listening.handlers = handlers;
          return Promise.resolve();
        }
        this.#endpoints.set(id, { process, handlers, removed: [], peers: [] });
        this.#dial(id, () => known, firstDialMs);
        return Promise.resolve();
      },
      setPeers: (peers, removed) => {
        known = peers;
        const endpoint = this.#endpoints.get(id);
        if (endpoint) Object.assign(endpoint, { peers, removed });
      },
      send: (messages) => {
        if (process.isAlive) for (const message of messages) this.#send(message);
      },
      forward: (leader, payload, term) =>
        this.#call<ForwardOutcome>(id, leader, ({ handlers }) =>
          Promise.resolve(handlers.forwarded(Uint8Array.from(payload), term, id)),
        ),
      sendSnapshot: (message, chunks) => this.#sendSnapshot(message, chunks, process),
      request: (member, request, timeoutMs) => this.#request(id, member, request, timeoutMs),
      requestUrl: () => Promise.reject(new StoreError('timeout')),
      activeSince: (member) => this.#activeSince.get(linkName(id, member)),
      stop: () => {
        if (this.#endpoints.get(id)?.process === process) this.detach(id);
        return Promise.resolve();
      },
    };
  }

  #send(message: Message): void {
    const { from, to } = message;
    this.onSend(message);
    const { lossRate, duplicateRate, splitRate } = this.faults;
    const isLost = this.#random.chance(lossRate);
    const copies = this.#random.chance(duplicateRate) ? 2 : 1;
    if (this.isCut(from, to) || isLost) {
      this.#lose(from, to, isLost ? 0.3 : 0.7);
      return;
    }
    const caller = this.#callerOf(from);
    for (let i = 0; i < copies; i++) {
      // A leader with a smaller message size limit would have sent two messages.
      const parts = this.#random.chance(splitRate) ? halvesOf(message) : [message];
      for (const part of parts) {
        const copy = copyOf(part);
        this.#world.schedule(this.#delayMs(from, to), () => {
          this.#arrive(copy, caller);
        });
      }
    }
  }

  #callerOf(id: MemberId): Caller {
    const endpoint = this.#endpoints.get(id);
    const isEmpty = endpoint?.handlers.isEmpty() === true;
    return { id, endpoint, isEmpty, historyId: endpoint?.handlers.historyId() };
  }

  /** Applies the real listener's checks for lost data and for a different history. */
  #admit({ id, endpoint, isEmpty, historyId }: Caller, to: MemberId, target: Endpoint): boolean {
    const tellCaller = (tell: (handlers: TransportHandlers) => void): void => {
      this.#deliver(to, id, (current) => {
        if (current === endpoint) tell(current.handlers);
      });
    };
    if (isEmpty && target.peers.some((peer) => peer.id === id && peer.isStarted)) {
      tellCaller((handlers) => {
        handlers.lostData();
      });
      return false;
    }
    if (
      endpoint?.peers.some((peer) => peer.id === to && peer.isStarted) &&
      target.handlers.isEmpty()
    ) {
      target.handlers.lostData();
      return false;
    }
    if (!historiesConflict(historyId, target.handlers.historyId())) return true;
    this.onHistoryConflict(id, to);
    tellCaller((handlers) => {
      handlers.historyConflict(to);
    });
    target.handlers.historyConflict(id);
    return false;
  }

  #arrive(message: Message, caller: Caller): void {
    const { from, to } = message;
    const target = this.#endpoints.get(to);
    if (!target?.process.isAlive || this.isCut(from, to)) {
      this.#lose(from, to, 0.7);
      return;
    }
    this.#noteActive(from, to);
    target.process.later(0, () => {
      if (!this.#admit(caller, to, target)) return;
      this.#world.trace(messageText(message));
      // As in the real transport, a receiver error closes the stream and is not propagated.
      try {
        target.handlers.messages([message]);
      } catch {
        this.#lose(from, to, 1);
      }
    });
  }

  /**
   * Drops a message. With probability `noticed`, the sender learns that the peer is unreachable.
   */
  #lose(from: MemberId, to: MemberId, noticed: number): void {
    this.#activeSince.delete(linkName(from, to));
    if (!this.#random.chance(noticed)) return;
    const sender = this.#endpoints.get(from);
    sender?.process.later(this.#random.between(0, 50), () => {
      sender.handlers.unreachable(to);
    });
  }

  #noteActive(from: MemberId, to: MemberId): void {
    const link = linkName(from, to);
    const clock = this.#endpoints.get(from)?.process.clock;
    if (clock && !this.#activeSince.has(link)) this.#activeSince.set(link, clock.monotonic());
  }

  /** Dials the peers periodically. A peer that knows this member was removed reports that. */
  #dial(id: MemberId, peers: () => readonly Peer[], afterMs = dialEveryMs): void {
    const endpoint = this.#endpoints.get(id);
    endpoint?.process.later(afterMs, () => {
      const isRemoved = peers().some((peer) => {
        const isOpen = !this.isCut(id, peer.id) && !this.isCut(peer.id, id);
        const other = isOpen ? this.#endpoints.get(peer.id) : undefined;
        if (
          other?.process.isAlive &&
          peer.id !== id &&
          this.#admit(this.#callerOf(id), peer.id, other)
        )
          this.#noteActive(id, peer.id);
        return other?.removed.includes(id);
      });
      if (isRemoved) endpoint.handlers.removed();
      else this.#dial(id, peers);
    });
  }

  /** Simulates an RPC. If the request or the response is lost, the caller times out. */
  #call<T>(
    from: MemberId,
    to: MemberId,
    handle: (target: Endpoint) => Promise<T>,
    timeoutMs = 2_000,
  ): Promise<T> {
    const caller = this.#endpoints.get(from);
    if (!caller) return Promise.reject(new StoreError('stopped'));
    return new Promise((resolve, reject) => {
      const fail = (error: unknown): void => {
        reject(asError(error));
      };
      const cancel = caller.process.later(timeoutMs, () => {
        fail(new StoreError('timeout'));
      });
      const back = (settle: () => void): void => {
        this.#deliver(to, from, () => {
          cancel();
          settle();
        });
      };
      const announced = this.#callerOf(from);
      this.#deliver(from, to, (target) => {
        if (!this.#admit(announced, to, target)) return;
        const pending = handle(target);
        pending.then(
          (value) => {
            back(() => {
              resolve(value);
            });
          },
          (error: unknown) => {
            back(() => {
              fail(error);
            });
          },
        );
      });
    });
  }

  #deliver(from: MemberId, to: MemberId, arrive: (target: Endpoint) => void): void {
    if (this.isCut(from, to) || this.#random.chance(this.faults.lossRate)) return;
    this.#world.schedule(this.#delayMs(from, to), () => {
      const target = this.#endpoints.get(to);
      if (!target || this.isCut(from, to)) return;
      target.process.later(0, () => {
        arrive(target);
      });
    });
  }

  #request(
    from: MemberId,
    to: MemberId,
    request: PeerRequest,
    timeoutMs: number,
  ): Promise<PeerReply> {
    const handle = ({ handlers }: Endpoint): Promise<PeerReply> =>
      handlers.handleRequest(request, from).catch((error) => {
        // As in the real transport, a peer's disk error is not the caller's. A bug still fails the run.
        throw diskErrorOf(error) === '' ? error : new StoreError('timeout');
      });
    return this.#call(from, to, handle, timeoutMs);
  }

  async #sendSnapshot(
    message: SnapshotMessage,
    chunks: AsyncIterable<Uint8Array>,
    process: Process,
  ): Promise<void> {
    const { from, to } = message;
    this.onSend(message);
    this.#world.trace(`stream ${messageText(message)}`);
    const transfer = (): AsyncIterable<Uint8Array> => this.#streamChunks(chunks, from, to, process);
    await this.#call(
      from,
      to,
      ({ handlers }) => handlers.snapshot(copyOf(message), transfer()),
      snapshotTimeoutMs,
    );
  }

  /** Streams chunks over a link, failing if the link is cut. */
  async *#streamChunks(
    chunks: AsyncIterable<Uint8Array>,
    from: MemberId,
    to: MemberId,
    process: Process,
  ): AsyncIterable<Uint8Array> {
    for await (const chunk of chunks) {
      await new Promise<void>((resolve) => {
        this.#world.schedule(this.#delayMs(from, to), resolve);
      });
      if (this.isCut(from, to) || !process.isAlive || this.#random.chance(this.faults.lossRate / 4))
        throw new Error('the stream broke');
      yield Uint8Array.from(chunk);
    }
  }

  #delayMs(from: MemberId, to: MemberId): number {
    const usualMs = this.faults.usualMs * (this.#slow.get(linkName(from, to)) ?? 1);
    return this.#random.delayMs(usualMs) + this.extraDelayMs;
  }
}

function linkName(from: MemberId, to: MemberId): string {
  return `${String(from)}>${String(to)}`;
}

function halvesOf(message: Message): readonly Message[] {
  if (message.type !== 'append' || message.entries.length < 2) return [message];
  const { entries } = message;
  const middle = entries.length >>> 1;
  const last = entries[middle - 1]!;
  return [
    { ...message, entries: entries.slice(0, middle) },
    { ...message, prevIndex: last.index, prevTerm: last.term, entries: entries.slice(middle) },
  ];
}

function copyOf<M extends Message>(message: M): M {
  if (message.type !== 'append') return { ...message };
  const entries = message.entries.map((entry) => ({ ...entry, data: Uint8Array.from(entry.data) }));
  return { ...message, entries };
}
