// Encodes watch events as JSON, one `{"type":...,"object":...}` frame per line. A frame is cached on
// its event, so that all watchers share it. The protobuf frames are in protobuf-response.ts.
import { encodeUtf8 } from '../../../runtime/text/utf8.ts';
import { concatUnpooled } from '../../../runtime/memory/unpooled.ts';
import type { WatchFrameEvent } from '../../storage/cache/watch-cache-types.ts';

/**
 * Encodes an event as a complete frame and caches it on the event. Tables send their columns only
 * with the first.
 */
export interface WatchEncoder {
  (event: WatchFrameEvent, isFirst: boolean): Uint8Array;
  /** Encodes a large frame incrementally. Resolves once the frame is cached on the event. */
  readonly prepare?: (event: WatchFrameEvent) => Promise<unknown> | undefined;
}

const buildPrefix = (type: string): Uint8Array => encodeUtf8(`{"type":"${type}","object":`);
const prefixes: Readonly<Record<WatchFrameEvent['type'], Uint8Array>> = {
  ADDED: buildPrefix('ADDED'),
  MODIFIED: buildPrefix('MODIFIED'),
  DELETED: buildPrefix('DELETED'),
  BOOKMARK: buildPrefix('BOOKMARK'),
  ERROR: buildPrefix('ERROR'),
};
const suffix = encodeUtf8('}\n');

/** Wraps a serialized object as `{"type":"ADDED","object":...}` followed by a newline. */
export function jsonWatchFrame(type: WatchFrameEvent['type'], object: Uint8Array): Uint8Array {
  return concatUnpooled([prefixes[type], object, suffix]);
}

/** Returns the event's frame, encoding it only once per format. */
export function sharedFrame(
  event: WatchFrameEvent,
  cacheKey: string,
  encode: (object: Uint8Array) => Uint8Array,
): Uint8Array {
  let frame = event.frames.get(cacheKey);
  if (frame === undefined) {
    // An ERROR event carries a Status, which is sent unconverted.
    const { bytes } = event.object;
    frame = jsonWatchFrame(event.type, event.type === 'ERROR' ? bytes : encode(bytes));
    event.frames.set(cacheKey, frame);
  }
  return frame;
}
