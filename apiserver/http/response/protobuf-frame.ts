// Frames one protobuf watch event: a four-byte length, then a meta.v1.WatchEvent. The event has no
// envelope, but it embeds the object with the object's own envelope.
import type { WatchEventType } from '../../storage/cache/watch-cache-types.js';
import { BackwardsWriter } from '../../schema/protobuf/wire-writer.js';

/** Space for the length prefix, the event type and the field tags. */
const maxHeaderBytes = 64;

export function protobufFrame(type: WatchEventType, body: Uint8Array): Uint8Array {
  const writer = new BackwardsWriter(body.length + maxHeaderBytes);
  writer.nested(2, () => {
    writer.raw(body);
    writer.opening(1, body.length);
  });
  writer.string(1, type);
  const length = Buffer.allocUnsafe(4);
  length.writeUInt32BE(writer.length);
  writer.raw(length);
  return writer.bytes();
}
