// One event of a watch in protobuf: its length in four bytes, then a meta.v1.WatchEvent, which is not wrapped as other
// objects are, with the object's whole body in it.
import type { WatchEventType } from '../../storage/cache/watch-cache-types.js';
import { BackwardsWriter } from '../../schema/protobuf/wire-writer.js';

/** Length, type and the tags of an event. */
const headBytesMax = 64;

export function protobufFrame(type: WatchEventType, body: Uint8Array): Uint8Array {
  const writer = new BackwardsWriter(body.length + headBytesMax);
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
