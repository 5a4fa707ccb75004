// Builds a protobuf list from ListMeta and the encoded entries. The message starts with its length,
// so all entries are encoded, a few milliseconds at a time, before the first byte is sent. Entries
// that the cache has not kept are encoded again.
import type { Clock } from '../../../runtime/clock.js';
import { sparseBytesOf, type ListPage } from '../../storage/cache/watch-cache-types.js';
import { largeObjectBytes, yieldToEventLoop } from '../../../runtime/scheduler/yield.js';
import { encodeAs, envelopeOf, type Envelope } from '../../schema/protobuf/encode.js';
import { protobufMediaType } from '../../schema/protobuf/descriptors.js';
import type { Reply } from '../request-context.js';
import { ChunkBuilder } from './chunk-builder.js';
import { listMetadata, maxSingleWriteBytes, type ListTypeMeta } from './list-body.js';
import type { ProtobufCache } from './protobuf-cache.js';

const maxSliceMs = 8;

export interface ProtobufList extends ListTypeMeta {
  readonly page: ListPage;
  readonly entries: ProtobufCache;
}

export async function protobufListReply(list: ProtobufList, clock: Clock): Promise<Reply> {
  const { apiVersion, kind, page } = list;
  const fields = fieldNumbers(list);
  const metadata = encodeAs('meta.v1.ListMeta', listMetadata(page));
  const messageBytes = sizeOfField(metadata.length) + (await measureItems(list, clock));
  const envelope = envelopeOf(apiVersion, kind, messageBytes);
  const length = envelope.head.length + messageBytes + envelope.tail.length;
  const chunks = (reuseBuffer: boolean): Iterable<Uint8Array> =>
    encodeChunks(list, envelope, [fields, metadata], new ChunkBuilder(reuseBuffer));
  const base = { code: 200, contentType: protobufMediaType };
  return length > maxSingleWriteBytes
    ? { type: 'chunks', ...base, chunks: chunks(false), reusedChunks: chunks(true), length }
    : { type: 'bytes', ...base, body: Buffer.concat([...chunks(false)]) };
}

interface ListFields {
  readonly metadata: number;
  readonly items: number;
}

/** All lists have these two fields, but meta.k8s.io/v1beta1 swaps their numbers. */
const fieldNumbers = ({ apiVersion }: ListTypeMeta): ListFields =>
  apiVersion === 'meta.k8s.io/v1beta1' ? { metadata: 2, items: 1 } : { metadata: 1, items: 2 };

async function measureItems({ page, entries }: ProtobufList, clock: Clock): Promise<number> {
  let total = 0;
  let sinceMs = clock.monotonic();
  for (const entry of page.entries) {
    const bytes = sparseBytesOf(entry);
    const { message } =
      bytes.length > largeObjectBytes ? await entries.getIncrementally(bytes) : entries.get(bytes);
    total += sizeOfField(message.length);
    if (clock.monotonic() - sinceMs < maxSliceMs) continue;
    await yieldToEventLoop();
    sinceMs = clock.monotonic();
  }
  return total;
}

function* encodeChunks(
  { page, entries }: ProtobufList,
  envelope: Envelope,
  [fields, metadata]: readonly [ListFields, Uint8Array],
  builder: ChunkBuilder,
): Generator<Uint8Array> {
  builder.bytes(envelope.head);
  builder.field(fields.metadata, metadata);
  for (const entry of page.entries) {
    builder.field(fields.items, entries.get(sparseBytesOf(entry)).message);
    if (builder.isFull) yield builder.take();
  }
  builder.bytes(envelope.tail);
  yield builder.take();
}

/** Returns the encoded size of a field: its tag, its length prefix and `length` bytes. */
function sizeOfField(length: number): number {
  let size = 2 + length;
  for (let remaining = length; remaining >= 0x80; remaining = Math.floor(remaining / 0x80))
    size += 1;
  return size;
}
