// Tests HTTP/2 clients that reset a stream immediately after opening it.
import { connect } from 'node:net';
import { runApi, type RunningApi } from '../../store/etcd-server/running-api.ts';

const frameTypes = { headers: 1, reset: 3, settings: 4, ping: 6 } as const;

function frame(type: keyof typeof frameTypes, flags: number, stream: number, body = ''): Buffer {
  const header = Buffer.alloc(9);
  header.writeUIntBE(body.length, 0, 3);
  header.writeUInt8(frameTypes[type], 3);
  header.writeUInt8(flags, 4);
  header.writeUInt32BE(stream, 5);
  return Buffer.concat([header, Buffer.from(body, 'latin1')]);
}

const text = (value: string): string => String.fromCharCode(value.length) + value;
/** The HPACK headers of a POST over http. RFC 7541, appendix A, lists the static table indexes. */
const post = (path: string): string => `\x83\x86\x01${text('a')}\x04${text(path)}`;
const asGrpc = `\x0f\x10${text('application/grpc')}`;
const expectContinue = `\x0f\x14${text('100-continue')}`;

let running: RunningApi;
beforeAll(async () => {
  running = await runApi();
});
afterAll(() => running.close());

it.each([
  ['an unknown method of gRPC', () => running.url, post('/none') + asGrpc],
  ['a page, with Expect', () => running.url, post('/metrics') + expectContinue],
  [
    'a page of the port for metrics',
    () => running.api.metricsUrls[0]!,
    post('/metrics') + expectContinue,
  ],
])('survives a stream reset before the response: %s', async (_, url, headers) => {
  const socket = connect(Number(new URL(url()).port), '127.0.0.1');
  const endOfHeaders = 4;
  const acknowledged = 1;
  socket.write(
    Buffer.concat([
      Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'),
      ...[frame('settings', 0, 0), frame('settings', acknowledged, 0)],
      ...[frame('headers', endOfHeaders, 1, headers), frame('reset', 0, 1, '\0\0\0\x08')],
      frame('ping', 0, 0, 'as usual'),
    ]),
  );
  let received = '';
  for await (const bytes of socket) {
    received += String(bytes);
    if (received.includes('as usual')) break;
  }
  expect(received).toContain('as usual');
  expect((await fetch(`${url()}/health`)).status).toBe(200);
});
