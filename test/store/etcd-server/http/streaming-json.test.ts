// Streamed JSON must equal the JSON that is produced in one step.
import { messageType } from '../../../../store/etcd-server/codec.ts';
import { encodeChunked } from '../../../../store/etcd-server/chunked-encoder.ts';
import { messageToJson } from '../../../../store/etcd-server/http/json-messages.ts';
import { jsonPieces } from '../../../../store/etcd-server/http/streaming-json.ts';

const name = 'etcdserverpb.TxnResponse';
const kvs = Array.from({ length: 900 }, (_, at) => ({
  key: Buffer.from(`key-${String(at)}`),
  value: new Uint8Array(at % 3),
  mod_revision: at,
}));
const header = { cluster_id: 2n ** 63n + 1n, revision: 7 };
const ranges = (count: number) => ({
  header,
  succeeded: true,
  responses: [
    { response_put: {} },
    ...Array.from({ length: count }, () => ({ response_range: { header, kvs, count: 900 } })),
    { response_txn: { responses: [{ response_range: { kvs, more: true } }] } },
  ],
});

describe('a large gateway response', () => {
  it('is streamed in small pieces that add up to the same JSON', async () => {
    const bytes = await encodeChunked(name, ranges(20));
    const type = messageType(name);
    expect(bytes.equals(type.encode(ranges(20)))).toBe(true);
    const pieces = [...jsonPieces(name, bytes)].map((piece) => piece ?? '');
    expect(pieces.join('')).toBe(JSON.stringify(messageToJson(name, type.decode(bytes))));
    expect(bytes.length).toBeGreaterThan(200_000);
    for (const piece of pieces) expect(piece.length).toBeLessThan(100_000);
  });

  it('yields to the event loop during encoding even if each list is short', async () => {
    let turns = 0;
    let isDone = false;
    const count = (): void => {
      turns++;
      if (!isDone) setImmediate(count);
    };
    setImmediate(count);
    await encodeChunked(name, ranges(60));
    isDone = true;
    expect(turns).toBeGreaterThan(20);
  });
});
