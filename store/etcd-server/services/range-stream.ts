// Implements KV.RangeStream of etcd 3.7. It counts the range, which fixes the revision, and then reads
// one message at a time. Nothing is held in the store while the client reads, so a slow client does
// not delay compaction. As in etcd, its stream fails if the revision is compacted meanwhile.
import assert from 'node:assert/strict';
import type { KeyValue, RangeQuery } from '../../kv.ts';
import type { MemberApi, MemberKeyValueStore } from '../../member-api.ts';
import { withCurrentAuthRevision } from '../caller-identity.ts';
import { messageType, type PartialMessage } from '../codec.ts';
import type { Call } from '../handler-types.ts';
import type { RangeRequest, RangeResponse } from '../messages.ts';
import { responseHeader } from './headers.ts';
import type { KvCalls } from './kv-calls.ts';
import { parseRangeStreamRequest } from './kv-requests.ts';
import { toWireKeyValue } from './kv-responses.ts';
import { sizeOfKeyValues } from './response-size.ts';

/** Only a message with a single key-value is larger. gRPC clients accept 4 MiB by default. */
const maxMessageBytes = 2 ** 20;

const rangeStreamResponse = messageType('etcdserverpb.RangeStreamResponse');

/** Yields encoded responses. Only the last one has the header, `more` and `count`. */
export async function* rangeStream(
  node: MemberApi,
  calls: KvCalls,
  call: Call,
  request: RangeRequest,
): AsyncGenerator<Buffer> {
  // Each read is authorized, so a user who loses the permission gets no further slice.
  const read = <T>(run: (store: MemberKeyValueStore) => Promise<T>): Promise<T> =>
    withCurrentAuthRevision(call, async (attempt) => run(node.storeFor(await attempt.caller())));

  const query = parseRangeStreamRequest(request);
  const { revision, count } = await read((store) => store.range({ ...query, countOnly: true }));
  let remaining = request.limit > 0 ? Math.min(request.limit, count) : count;
  const summary = { header: responseHeader(node, revision), more: remaining < count, count };
  if (request.count_only || count === 0) {
    yield encode([], { ...summary, more: false });
    return;
  }

  const readRevision = request.revision > 0 ? request.revision : revision;
  let { key } = query;
  let limit = remaining;
  const readMessage = async (): Promise<Buffer> => {
    // The count has already waited for this member to apply the revision.
    const rest = { ...query, key, revision: readRevision, linearizable: false };
    const slice = await read((store) =>
      readFirstSlice(store, { ...rest, limit: Math.min(limit, remaining) }),
    );
    const kvs = firstMessageOf(slice);
    const bytes = sizeOfKeyValues(kvs);
    call.hold.resize(bytes);
    const last = kvs.at(-1);
    assert(last, 'a range has the same keys in each read of one revision');
    key = Buffer.concat([last.key, Uint8Array.of(0)]);
    limit = Math.max(1, Math.floor((kvs.length * maxMessageBytes) / bytes));
    remaining -= kvs.length;
    return encode(kvs, remaining === 0 ? summary : {});
  };
  while (remaining > 0) yield await calls.respond(call, readMessage);
}

/** Aborts a read that has produced its first slice. */
class SliceComplete extends Error {}

/** The store limits a slice by work, which amounts to about 600 keys or 6 MB of values. */
async function readFirstSlice(
  store: MemberKeyValueStore,
  query: RangeQuery,
): Promise<readonly KeyValue[]> {
  let slice: readonly KeyValue[] = [];
  try {
    await store.rangeTo(query, (kvs) => {
      slice = kvs;
      throw new SliceComplete();
    });
  } catch (error) {
    if (!(error instanceof SliceComplete)) throw error;
  }
  return slice;
}

function firstMessageOf(kvs: readonly KeyValue[]): readonly KeyValue[] {
  let bytes = 0;
  const end = kvs.findIndex((kv) => (bytes += sizeOfKeyValues([kv])) > maxMessageBytes);
  return end < 0 ? kvs : kvs.slice(0, Math.max(1, end));
}

/** The transport applies backpressure by size only to a message that is already encoded. */
function encode(kvs: readonly KeyValue[], summary: PartialMessage<RangeResponse>): Buffer {
  return rangeStreamResponse.encode({
    range_response: { ...summary, kvs: kvs.map(toWireKeyValue) },
  });
}
