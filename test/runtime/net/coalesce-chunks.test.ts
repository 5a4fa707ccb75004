// A body that arrives byte by byte is delivered completely, in a few chunks.
import { once } from 'node:events';
import { Readable } from 'node:stream';
import { coalesceChunks } from '../../../runtime/net/coalesce-chunks.ts';

it.each([1, 8, 9, 499, 500, 501, 11_000])(
  'coalesces all but the first 8 of %d chunks that arrive together',
  async (count) => {
    const body = new Readable({ read: () => undefined });
    coalesceChunks(body);
    const pieces: Buffer[] = [];
    body.on('data', (piece: Buffer) => pieces.push(piece));
    const sent = Buffer.from(Array.from({ length: count }, (_, at) => at % 251));
    for (let at = 0; at < count; at++) body.push(sent.subarray(at, at + 1));
    const last = Buffer.from('last');
    while (Buffer.concat(pieces).length < count) await once(body, 'data');
    expect(pieces).toHaveLength(Math.min(count, 9));
    body.push(last);
    body.push(null);
    await once(body, 'end');
    expect(Buffer.concat(pieces)).toEqual(Buffer.concat([sent, last]));
  },
);
