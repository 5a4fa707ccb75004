import { once } from 'node:events';
import { readFile, rm } from 'node:fs/promises';
import { connect } from 'node:http2';
import { PassThrough } from 'node:stream';
import { encodeGrpcFrame } from '../../../store/consensus/peers/connection.ts';
import { AuthorityRepairStream } from '../../../store/etcd-server/authority-repair-stream.ts';
import { methodType } from '../../../store/etcd-server/codec.ts';
import { findInvalidAuthority, preface } from '../../../store/etcd-server/http2-authority.ts';
import { makeEtcdTls } from '../../support/certificates/etcd-tls.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';
import { until } from '../../support/until.ts';
import { runApi } from './running-api.ts';

const initially = '#initially=[127.0.0.1:2379]';
const key = Buffer.from('a');

async function open(scheme, options = {}) {
  const { folder, server, client } = await makeEtcdTls();
  const [cert, tlsKey] = await Promise.all([readFile(server.cert), readFile(server.key)]);
  await rm(folder, { recursive: true });
  const tls = { cert, key: tlsKey, trustedCa: client.ca, clientCertAuth: true };
  const running = await runApi(
    {},
    { listenClientUrls: [`${scheme}://127.0.0.1:0`], tls, ...options },
  );
  const session = connect(running.url, client);
  onTestFinished(() => {
    session.destroy();
    return running.close();
  });
  await once(session, 'remoteSettings');
  return { session, metrics: running.api.metrics };
}

const ping = (session) => new Promise((resolve) => session.ping(resolve));

function begin(session, method, request, headers = {}) {
  const path = `etcdserverpb.${method}`;
  const grpc = { ':method': 'POST', ':path': `/${path}`, 'content-type': 'application/grpc' };
  return session
    .request({ ...grpc, ':authority': initially, ...headers })
    .end(encodeGrpcFrame(methodType(path).request.encode(request)));
}

/** Returns the gRPC status. */
async function call(...args) {
  let status;
  const onHeaders = (headers) => (status = headers['grpc-status']);
  await once(
    begin(...args)
      .on('response', onHeaders)
      .on('trailers', onHeaders)
      .resume(),
    'close',
  );
  return Number(status);
}

describe.each(['http', 'https'])('a client over %s', (scheme) => {
  it.each([
    initially,
    '#initially=[https://a.example:2379;https://[::1]:2379]',
    'http://127.0.0.1:2379',
    '/run/etcd.sock',
    '#{}',
  ])('is served with the authority %s, also after HPACK has evicted it', async (authority) => {
    const { session } = await open(scheme);
    for (let i = 0; i < 12; i++) {
      const headers = { ':authority': authority, filler: String(i).padEnd(1000, 'x') };
      expect(await call(session, 'KV/Put', { key }, headers)).toBe(0);
    }
  });

  it('is served after it has been idle', async () => {
    const clock = new SteppedClock();
    const { session } = await open(scheme, { clock });
    // The server reads the acknowledgment of its settings before it accepts another connection.
    await open(scheme);
    const handedOver = once(session, 'localSettings');
    await clock.advance(60_000);
    await handedOver;
    expect(await call(session, 'KV/Put', { key })).toBe(0);
  });

  it('is served after a ping', async () => {
    const { session } = await open(scheme);
    await ping(session);
    expect(await call(session, 'KV/Put', { key, value: Buffer.alloc(1_000_000) })).toBe(0);
    expect(await call(session, 'KV/Range', { key })).toBe(0);
  });

  it('leaves no watch or connection when it disconnects', async () => {
    const { session, metrics } = await open(scheme);
    await once(begin(session, 'Watch/Watch', { create_request: { key } }), 'data');
    expect(metrics).toMatchObject({ connections: 1, watchStreams: 1 });
    session.destroy();
    await until(() => metrics.connections === 0 && metrics.watchStreams === 0);
  });

  it('is the user of its certificate, if it has one, in unary and streaming calls', async () => {
    const { session } = await open(scheme);
    await call(session, 'Auth/RoleAdd', { name: 'root' });
    for (const name of ['root', 'client']) {
      await call(session, 'Auth/UserAdd', { name, options: { no_password: true } });
      await call(session, 'Auth/UserGrantRole', { user: name, role: 'root' });
    }
    expect(await call(session, 'Auth/AuthEnable', {})).toBe(0);
    const status = scheme === 'https' ? 0 : 3;
    expect(await call(session, 'KV/Range', { key })).toBe(status);
    expect(await call(session, 'Maintenance/Snapshot', {})).toBe(status);
  });

  it('needs a listed host only without TLS', async () => {
    const { session } = await open(scheme, { hostWhitelist: ['listed.example'] });
    await ping(session);
    const [headers] = await once(session.request({ ':path': '/version' }), 'response');
    expect(headers[':status']).toBe(scheme === 'https' ? 200 : 421);
  });
});

const frame = (type, payload, flags = 0) =>
  Buffer.from([0, 0, payload.length, type, flags, 0, 0, 0, 1, ...payload]);
const literal = (text) => [0x41, text.length, ...Buffer.from(text)];

it.each([1, 2, 7, 1000])('changes only invalid authorities in chunks of %d bytes', async (size) => {
  const frames = (authority) =>
    Buffer.concat([
      preface,
      frame(1, literal(authority)),
      frame(0, frame(1, literal('#data'))),
      frame(1, literal('[::1]:2379')),
      // This frame has padding and a priority.
      frame(1, [1, 0, 0, 0, 0, 16, ...literal(authority), 0], 0x28),
    ]);
  const socket = new PassThrough({ autoDestroy: false });
  const received = new AuthorityRepairStream(socket).toArray();
  const sent = frames('#a/');
  for (let at = 0; at < sent.length; at += size) socket.write(sent.subarray(at, at + size));
  socket.end();
  expect(Buffer.concat(await received)).toEqual(frames('XXX'));
});

// These are the examples of RFC 7541, appendices C.4 and C.6.
it.each([
  ['www.example.com', true, 'f1e3c2e5f23a6ba0ab90f4ff'],
  ['custom-value', true, '25a849e95bb8e8b4bf'],
  ['https://www.example.com', false, '9d29ad171863c78f0b97c8e9ae82ae43d3'],
])('the validity of %s in Huffman code is %s', (_text, isValid, hex) => {
  const bytes = Buffer.from(hex, 'hex');
  const found = findInvalidAuthority(frame(1, [0x41, 0x80 | bytes.length, ...bytes]));
  expect(found?.bytes).toEqual(isValid ? undefined : bytes);
});
