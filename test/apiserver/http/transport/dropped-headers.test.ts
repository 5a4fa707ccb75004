import { DroppedHeaderDetector } from '../../../../apiserver/http/transport/dropped-headers.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { Http2Client } from '../../../support/clients/http2-client.ts';
import { configmaps, TestServer } from '../../../support/servers/running-server.ts';

const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');

function frame(type, flags, streamId, ...parts) {
  const payload = Buffer.from(parts.join(''), 'hex');
  const header = Buffer.of(0, 0, 0, type, flags, 0, 0, 0, streamId);
  header.writeUIntBE(payload.length, 0, 3);
  return Buffer.concat([header, payload]);
}

const delivered = (count) => Array.from({ length: 2 * count }, () => 'x');

function detectorAfter(frames, chunkBytes = Infinity) {
  const detector = new DroppedHeaderDetector();
  const bytes = Buffer.concat([preface, ...frames]);
  for (let at = 0; at < bytes.length; at += chunkBytes)
    detector.read(bytes.subarray(at, at + chunkBytes));
  return detector;
}

// The blocks of streams 1 and 3 are the examples C.4.1 and C.4.3 of RFC 7541.
const frames = [
  frame(4, 0, 0),
  frame(1, 0x4, 1, '828684418cf1e3c2e5f23a6ba0ab90f4ff'),
  // The body looks like a HEADERS frame, and trailers follow it.
  frame(0, 0, 1, frame(1, 0x4, 9, '82').toString('hex')),
  frame(1, 0x5, 1, '0001610162'),
  // This block has padding and a priority, and continues in the middle of a field.
  frame(1, 0x28, 3, '02', '0000000010', '828785bf408825a849', '0000'),
  frame(9, 0x4, 3, 'e95ba97d7f8925a849e95bb8e8b4bf'),
  // This block has a table size update, and a never-indexed value of 300 bytes.
  frame(1, 0x4, 5, '3fe11f', '82', '1f087fad01', '82'.repeat(300)),
];

it.each([1, 2, 7, 10, Infinity])('counts the fields of each request in chunks of %d', (size) => {
  for (const missing of [0, 1]) {
    const detector = detectorAfter(frames, size);
    const results = [
      detector.hasDropped(1, delivered(4 - missing)),
      detector.hasDropped(3, delivered(5 - missing)),
      detector.hasDropped(5, delivered(2 - missing)),
    ];
    expect(results).toEqual(Array(3).fill(missing === 1));
  }
});

it.each(['ff'.repeat(2000), '407f', `00${'ff'.repeat(200)}00`, '40'])(
  'reaches the end of the malformed block %#',
  (block) => {
    expect(detectorAfter([frame(1, 0x4, 1, block)]).hasDropped(1, [])).toBe(true);
  },
);

it('a server refuses a request with a padded or invalid identity, and keeps the connection', async () => {
  const server = await TestServer.start();
  const client = await Http2Client.connect(server);
  onTestFinished(() => {
    client.close();
    return server.stop();
  });
  const codeOf = async (headers, method = 'GET') =>
    (await client.request(configmaps, { method, headers })).code;
  for (const method of ['GET', 'HEAD', 'DELETE']) {
    for (const user of ['bob ', ' bob', 'bob\t'])
      expect(await codeOf({ 'impersonate-user': user }, method)).toBe(403);
    expect(await codeOf({ 'impersonate-user': 'bob\u0001' }, method)).toBe(400);
  }
  const large = { 'x-large': '#'.repeat(30_000) };
  for (const headers of [{}, { 'user-agent': 'a ' }, large])
    expect(await codeOf(headers)).toBe(200);
});
