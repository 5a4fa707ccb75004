// Builds a protobuf list from ListMeta and the encoded entries. The message starts with its length,
// so all entries are encoded, a few milliseconds at a time, before the first byte is sent. Entries
// evicted from the cache in the meantime are encoded again.
import type { Clock } from '../../../store/index.js';
import type { ListPage } from '../../storage/cache/watch-cache-types.js';
import { largeBytes, laterTurn } from '../../../runtime/scheduler/yield.js';
import { encodeAs, envelopeOf, type Envelope } from '../../schema/protobuf/encode.js';
import { protobufMediaType } from '../../schema/protobuf/descriptors.js';
import type { Reply } from '../request-context.js';
import { ChunkBuilder } from './chunk-builder.js';
import { listMetadata, type ListHead } from './list-body.js';
import type { EncodedEntries } from './protobuf-cache.js';

const sliceMsMax = 8;

/** Lists up to this size are sent in one write. */
const wholeBytesMax = 64 * 1024;

export interface ProtobufList extends ListHead {
  readonly page: ListPage;
  readonly entries: EncodedEntries;
}

export async function protobufListReply(list: ProtobufList, clock: Clock): Promise<Reply> {
  const { apiVersion, kind, page } = list;
  const fields = fieldsOf(list);
  const metadata = encodeAs('meta.v1.ListMeta', listMetadata(page));
  const messageBytes = sizeOfField(metadata.length) + (await itemsBytes(list, clock));
  const envelope = envelopeOf(apiVersion, kind, messageBytes);
  const length = envelope.head.length + messageBytes + envelope.tail.length;
  const chunks = (isLent: boolean): Iterable<Uint8Array> =>
    chunksOf(list, envelope, [fields, metadata], new ChunkBuilder(isLent));
  const answer = { code: 200, contentType: protobufMediaType };
  return length > wholeBytesMax
    ? { type: 'chunks', ...answer, chunks: chunks(false), lentChunks: chunks(true), length }
    : { type: 'bytes', ...answer, body: Buffer.concat([...chunks(false)]) };
}

interface ListFields {
  readonly metadata: number;
  readonly items: number;
}

/** All lists have these two fields, but meta.k8s.io/v1beta1 swaps their numbers. */
const fieldsOf = ({ apiVersion }: ListHead): ListFields =>
  apiVersion === 'meta.k8s.io/v1beta1' ? { metadata: 2, items: 1 } : { metadata: 1, items: 2 };

async function itemsBytes({ page, entries }: ProtobufList, clock: Clock): Promise<number> {
  let total = 0;
  let sinceMs = clock.monotonic();
  for (const { bytes } of page.entries) {
    const { message } =
      bytes.length > largeBytes ? await entries.getInTurns(bytes) : entries.get(bytes);
    total += sizeOfField(message.length);
    if (clock.monotonic() - sinceMs < sliceMsMax) continue;
    await laterTurn();
    sinceMs = clock.monotonic();
  }
  return total;
}

function* chunksOf(
  { page, entries }: ProtobufList,
  envelope: Envelope,
  [fields, metadata]: readonly [ListFields, Uint8Array],
  builder: ChunkBuilder,
): Generator<Uint8Array> {
  builder.bytes(envelope.head);
  builder.field(fields.metadata, metadata);
  for (const entry of page.entries) {
    builder.field(fields.items, entries.get(entry.bytes).message);
    if (builder.isFull || entry.isGrown === true) yield builder.take();
  }
  builder.bytes(envelope.tail);
  yield builder.take();
}

/** Returns the encoded size of a field: its tag, its length prefix and `length` bytes. */
function sizeOfField(length: number): number {
  let size = 2 + length;
  for (let rest = length; rest >= 0x80; rest = Math.floor(rest / 0x80)) size += 1;
  return size;
}
