// Converts watch events on their way to the client, preserving their order. The watch is paused
// while a conversion is pending.
import { decodeUtf8 } from '../../../runtime/text/utf8.ts';
import { parseTrustedJson } from '../../apimachinery/json/json.ts';
import type { KubeObject, ObjectMeta } from '../../apimachinery/kube-object.ts';
import { metadataText } from '../../apimachinery/json/metadata-offsets.ts';
import type { Codec, WatchFrameEvent, WatchSink } from '../../storage/index.ts';
import type { ConvertedFields } from './field-selectors.ts';

export interface Converted {
  readonly bytes: Uint8Array;
}

/** Returns undefined if no entry needs conversion. */
export type Convert = (entries: readonly Converted[]) => Promise<readonly Converted[]> | undefined;

export interface Conversion {
  /** The codec of the requested version. */
  readonly codec: Codec;
  readonly convert: Convert;
  readonly selects: ConvertedFields['selects'];
}

export class ConvertingSink implements WatchSink {
  readonly id?: string;
  readonly connection: object | undefined;
  readonly #sink: WatchSink;
  readonly #conversion: Conversion;
  /** Resolves when the latest batch has been passed on. Undefined if no batch is pending. */
  #sent: Promise<void> | undefined;

  constructor(sink: WatchSink, conversion: Conversion) {
    if (sink.id !== undefined) this.id = sink.id;
    this.connection = sink.connection;
    this.#sink = sink;
    this.#conversion = conversion;
  }

  send(incoming: readonly WatchFrameEvent[]): boolean {
    const { convert, selects, codec } = this.#conversion;
    const events = incoming.map((event) =>
      event.type === 'BOOKMARK' ? convertBookmark(event, codec) : event,
    );
    const objects = events.filter(isObjectEvent).map(({ object }) => object);
    const converting = convert(objects);
    // The fast path, which nearly always applies to watches of the storage version.
    if (this.#sent === undefined && selects === undefined && converting === undefined)
      return this.#sink.send(events);
    const earlierBatches = this.#sent;
    const sent = this.#sendConverted(
      events,
      converting ?? Promise.resolve(objects),
      earlierBatches,
    ).finally(() => {
      if (this.#sent === sent) this.#sent = undefined;
    });
    this.#sent = sent;
    return false;
  }

  reserve(bytes: number): Promise<void> | undefined {
    return this.#sink.reserve?.(bytes);
  }

  endReservation(): void {
    this.#sink.endReservation?.();
  }

  async drained(): Promise<void> {
    if (this.#sent === undefined) await this.#sink.drained?.();
    else await this.#sent;
  }

  end(): void {
    void (this.#sent ?? Promise.resolve()).then(() => {
      this.#sink.end();
    });
  }

  async #sendConverted(
    events: readonly WatchFrameEvent[],
    converting: Promise<readonly Converted[]>,
    earlierBatches: Promise<void> | undefined,
  ): Promise<void> {
    try {
      const outgoing: WatchFrameEvent[] = [];
      const convertedObjects = [...(await converting)];
      const before = await this.#convertPrevious(events);
      await earlierBatches;
      for (const event of events) {
        const object = isObjectEvent(event) ? convertedObjects.shift() : undefined;
        const seen =
          object === undefined ? event : this.#filterEvent(event, object, before.get(event));
        if (seen !== undefined) outgoing.push(seen);
      }
      if (outgoing.length > 0 && !this.#sink.send(outgoing)) await this.#sink.drained?.();
    } catch {
      // End the watch. The client relists and receives the error from that request.
      this.#sink.end();
    }
  }

  /** Converts the previous state of modified objects, which the selector may have matched. */
  async #convertPrevious(
    events: readonly WatchFrameEvent[],
  ): Promise<ReadonlyMap<WatchFrameEvent, Converted>> {
    if (this.#conversion.selects === undefined) return new Map();
    const changed = events.flatMap((event) =>
      event.before === undefined ? [] : [{ event, was: event.before }],
    );
    const converted = (await this.#conversion.convert(changed.map(({ was }) => was))) ?? [];
    return new Map(changed.map(({ event, was }, index) => [event, converted[index] ?? was]));
  }

  /** Applies the selector, as Change.eventFor does for objects that need no conversion. */
  #filterEvent(
    { type }: WatchFrameEvent,
    object: Converted,
    before: Converted | undefined,
  ): WatchFrameEvent | undefined {
    const { selects, codec } = this.#conversion;
    const isSelected = selects === undefined || selects(object);
    if (selects === undefined || before === undefined)
      return isSelected ? { type, object, frames: new Map() } : undefined;
    const wasSelected = selects(before);
    if (isSelected) return { type: wasSelected ? type : 'ADDED', object, frames: new Map() };
    if (!wasSelected) return undefined;
    const bytes = codec.withResourceVersion(before.bytes, revisionOf(object));
    return { type: 'DELETED', object: { bytes }, frames: new Map() };
  }
}

const isObjectEvent = ({ type }: WatchFrameEvent): boolean =>
  type !== 'ERROR' && type !== 'BOOKMARK';

/**
 * Converts a bookmark to the watched version. Go clients ignore bookmarks of other versions and
 * would wait forever.
 */
function convertBookmark(bookmark: WatchFrameEvent, codec: Codec): WatchFrameEvent {
  const text = decodeUtf8(bookmark.object.bytes);
  // Safe because a bookmark has an apiVersion, a kind and metadata.
  const object = parseTrustedJson(text) as KubeObject;
  const bytes = codec.print(object, Number(object.metadata.resourceVersion));
  return { ...bookmark, object: { bytes }, frames: new Map() };
}

const revisionOf = ({ bytes }: Converted): number =>
  // Safe because the bytes are a serialized object.
  Number((parseTrustedJson(metadataText(bytes)) as ObjectMeta).resourceVersion);
