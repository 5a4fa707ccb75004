// Builds a protobuf list from ListMeta and the encoded entries. The message starts with its length,
// so all entries are encoded, a few milliseconds at a time, before the first byte is sent. Entries
// that the cache has not kept are encoded again.
import assert from 'node:assert/strict';
import type { Clock } from '../../../runtime/time/clock.ts';
import { sparseBytesOf, type ListPage } from '../../storage/cache/watch-cache-types.ts';
import { largeObjectBytes, yieldBeforeRead } from '../../../runtime/scheduler/yield.ts';
import { encodeAs, envelopeOf, type Envelope } from '../../schema/protobuf/encode.ts';
import { protobufMediaType } from '../../schema/protobuf/descriptors.ts';
import type { Reply } from '../request-context.ts';
import { ChunkBuilder } from './chunk-builder.ts';
import {
  listMetadata,
  maxSingleWriteBytes,
  maxSliceMs,
  throwReadError,
  type ListTypeMeta,
} from './list-body.ts';
import type { ProtobufCache } from './protobuf-cache.ts';

export interface ProtobufList extends ListTypeMeta {
  readonly page: ListPage;
  readonly entries: ProtobufCache;
}

export async function protobufListReply(list: ProtobufList, clock: Clock): Promise<Reply> {
  const { apiVersion, kind, page, entries } = list;
  const fields = fieldNumbers(list);
  const metadata = encodeAs('meta.v1.ListMeta', listMetadata(page));
  const { items, sizeBytes } = await measureItems(list, clock);
  const messageBytes = sizeOfField(metadata.length) + sizeBytes;
  const envelope = envelopeOf(apiVersion, kind, messageBytes);
  const length = envelope.head.length + messageBytes + envelope.tail.length;
  const chunks = (reuseBuffer: boolean): Iterable<Uint8Array> => {
    const builder = new ChunkBuilder(reuseBuffer, length);
    return encodeChunks({ items, entries }, envelope, [fields, metadata], builder);
  };
  const base = { code: 200, contentType: protobufMediaType };
  if (length > maxSingleWriteBytes)
    return { type: 'chunks', ...base, chunks: chunks(false), reusedChunks: chunks(true), length };
  const [body] = chunks(false);
  assert(body?.length === length, 'a short list fits into one chunk');
  return { type: 'bytes', ...base, body };
}

interface ListFields {
  readonly metadata: number;
  readonly items: number;
}

/** All lists have these two fields, but meta.k8s.io/v1beta1 swaps their numbers. */
const fieldNumbers = ({ apiVersion }: ListTypeMeta): ListFields =>
  apiVersion === 'meta.k8s.io/v1beta1' ? { metadata: 2, items: 1 } : { metadata: 1, items: 2 };

interface MeasuredItems {
  /** The JSON that was measured. An entry's `sparseBytes` can change before the list is sent. */
  readonly items: readonly Uint8Array[];
  readonly sizeBytes: number;
}

async function measureItems({ page, entries }: ProtobufList, clock: Clock): Promise<MeasuredItems> {
  const items: Uint8Array[] = [];
  let sizeBytes = 0;
  let sinceMs = clock.monotonic();
  for (const entry of page.entries) {
    const bytes = sparseBytesOf(entry);
    items.push(bytes);
    try {
      const { message } =
        bytes.length > largeObjectBytes
          ? await entries.getIncrementally(bytes)
          : entries.get(bytes);
      sizeBytes += sizeOfField(message.length);
    } catch (error) {
      throwReadError(entry, error);
    }
    if (clock.monotonic() - sinceMs < maxSliceMs) continue;
    await yieldBeforeRead();
    sinceMs = clock.monotonic();
  }
  return { items, sizeBytes };
}

function* encodeChunks(
  { items, entries }: Pick<MeasuredItems & ProtobufList, 'items' | 'entries'>,
  envelope: Envelope,
  [fields, metadata]: readonly [ListFields, Uint8Array],
  builder: ChunkBuilder,
): Generator<Uint8Array> {
  builder.bytes(envelope.head);
  builder.field(fields.metadata, metadata);
  for (const json of items) {
    builder.field(fields.items, entries.get(json).message);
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
