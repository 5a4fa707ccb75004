// Encodes watch responses. Each event is encoded once and cached during the fan-out, and streams
// that get an identical response share its bytes.
import { BackwardsWriter } from '../../../runtime/protobuf/wire-writer.ts';
import type { WatchEvent } from '../../kv.ts';
import { messageType } from '../codec.ts';
import type { ResponseHeader } from '../messages.ts';
import { toWireEvent } from './kv-responses.ts';
import { areListsEqual } from '../../../runtime/collections/collections.ts';

const eventMessage = messageType('mvccpb.Event');
const headerMessage = messageType('etcdserverpb.ResponseHeader');

const fields = { header: 1, watchId: 2, fragment: 7, events: 11 } as const;
/** The event cache is large enough to span slow and fast streams at the same time. */
const maxCachedEvents = 1_000;
const maxCachedBytes = 4 * 2 ** 20;
/** The number of events encoded per event-loop iteration, a few milliseconds of work. */
export const eventsPerStep = 2_000;
const maxStepBytes = 8 * 2 ** 20;

interface CachedResponse {
  readonly header: Buffer;
  readonly watchId: bigint;
  readonly events: readonly WatchEvent[];
  readonly bytes: Buffer;
}

export class WatchMessages {
  readonly #events = new Map<WatchEvent, Buffer>();
  #cachedBytes = 0;
  readonly #writer = new BackwardsWriter(2 ** 14);
  #lastHeader: { readonly of: ResponseHeader; readonly bytes: Buffer } | undefined;
  #lastResponse: CachedResponse | undefined;

  /** Returns an event encoded as a WatchResponse field, including its tag and length. */
  event(event: WatchEvent): Buffer {
    const known = this.#events.get(event);
    if (known) return known;
    const bytes = this.#encode(event);
    this.#cache(event, bytes);
    return bytes;
  }

  #encode(event: WatchEvent): Buffer {
    const writer = this.#writer;
    writer.raw(eventMessage.encode(toWireEvent(event)));
    writer.opening(fields.events, writer.length);
    return writer.takeBuffer();
  }

  response(header: ResponseHeader, watchId: bigint, events: readonly WatchEvent[]): Buffer {
    const headerBytes = this.#header(header);
    const last = this.#lastResponse;
    if (
      last?.header === headerBytes &&
      last.watchId === watchId &&
      areListsEqual(last.events, events)
    )
      return last.bytes;
    const parts = events.map((event) => this.event(event));
    const bytes = this.#join(headerBytes, watchId, false, parts);
    this.#lastResponse =
      bytes.length > maxCachedBytes ? undefined : { header: headerBytes, watchId, events, bytes };
    return bytes;
  }

  /**
   * The incremental form of `response`, or of `fragments` if `maxFragmentBytes` is set. Each step
   * does a bounded amount of work and yields a message when one is complete.
   */
  *inSteps(
    header: ResponseHeader,
    watchId: bigint,
    events: readonly WatchEvent[],
    maxFragmentBytes = Infinity,
  ): Generator<Buffer | undefined, undefined> {
    const headerBytes = this.#header(header);
    const capacity = maxFragmentBytes - maxEnvelopeBytes;
    let parts: Buffer[] = [];
    let partsBytes = 0;
    let stepBytes = 0;
    let stepFrom = 0;
    const finish = (isFragment: boolean): Buffer =>
      Buffer.concat([this.#join(headerBytes, watchId, isFragment, []), ...parts]);
    for (const [index, event] of events.entries()) {
      const bytes = this.#encode(event);
      if (partsBytes > 0 && partsBytes + bytes.length > capacity) {
        yield finish(true);
        parts = [];
        partsBytes = 0;
        stepFrom = 0;
        stepBytes = 0;
      }
      parts.push(bytes);
      partsBytes += bytes.length;
      stepBytes += bytes.length;
      if (index % eventsPerStep !== eventsPerStep - 1 && stepBytes < maxStepBytes) continue;
      // Concatenating once per step leaves about a thousand times fewer buffers to join at the end.
      parts = [...parts.slice(0, stepFrom), Buffer.concat(parts.slice(stepFrom))];
      stepFrom = parts.length;
      stepBytes = 0;
      yield undefined;
    }
    yield finish(false);
    return undefined;
  }

  /** Splits the events into responses of at most `maxBytes`, unless a single event is larger. */
  fragments(
    header: ResponseHeader,
    watchId: bigint,
    events: readonly WatchEvent[],
    maxBytes: number,
  ): Buffer[] {
    const groups: Buffer[][] = [];
    let remaining = 0;
    for (const event of events) {
      const bytes = this.event(event);
      const group = groups.at(-1);
      if (group && remaining >= bytes.length) group.push(bytes);
      else {
        groups.push([bytes]);
        remaining = maxBytes - maxEnvelopeBytes;
      }
      remaining -= bytes.length;
    }
    const headerBytes = this.#header(header);
    return groups.map((group, index) =>
      this.#join(headerBytes, watchId, index < groups.length - 1, group),
    );
  }

  #header(header: ResponseHeader): Buffer {
    const last = this.#lastHeader;
    if (last?.of.revision === header.revision && last.of.raft_term === header.raft_term)
      return last.bytes;
    const bytes = headerMessage.encode(header);
    this.#lastHeader = { of: header, bytes };
    return bytes;
  }

  #join(header: Buffer, watchId: bigint, isFragment: boolean, events: readonly Buffer[]): Buffer {
    const writer = this.#writer;
    for (let i = events.length - 1; i >= 0; i--) {
      const event = events[i];
      if (event) writer.raw(event);
    }
    writer.flag(fields.fragment, isFragment);
    writer.nonZero(fields.watchId, watchId);
    writer.raw(header);
    writer.opening(fields.header, header.length);
    return writer.takeBuffer();
  }

  #cache(event: WatchEvent, bytes: Buffer): void {
    if (this.#events.size >= maxCachedEvents || this.#cachedBytes > maxCachedBytes) {
      this.#events.clear();
      this.#cachedBytes = 0;
    }
    this.#events.set(event, bytes);
    this.#cachedBytes += bytes.length;
  }
}

/** An upper bound on the size of a response's header, watch ID and fragment flag. */
const maxEnvelopeBytes = 64;
