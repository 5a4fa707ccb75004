// Tests the limit on concurrent TLS handshakes per client address.
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { connect as connectTls, createServer as createTlsServer } from 'node:tls';
import {
  createCa,
  createClientCertificate,
  createServerCertificate,
} from '../../../apiserver/pki/certificates.ts';
import {
  HandshakeLimiter,
  maxHandshakesPerAddress,
  maxHandshakeBytes,
  handshakeSlotMs,
  penaltyPerCertificateMs,
  freeCertificates,
} from '../../../runtime/net/handshake-per-address-limit.ts';
import { createIntermediate } from '../../support/certificates/intermediate-ca.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';

const here = '127.0.0.1';

let server: Server;
let clock: SteppedClock;
let limiter: HandshakeLimiter;
let capacityEvents: number;
let accepted: Socket[];
let late: Socket[];
beforeEach(async () => {
  capacityEvents = 0;
  accepted = [];
  clock = new SteppedClock();
  server = createServer();
  late = [];
  limiter = new HandshakeLimiter(
    server,
    clock,
    () => capacityEvents++,
    (socket) => late.push(socket),
  );
  server.listen(0, here);
  await once(server, 'listening');
});
afterEach(() => {
  for (const socket of accepted) socket.destroy();
  server.close();
});

/** Connects, sends `text` and returns the server side of the connection. */
async function startHandshake(text = 'hello'): Promise<Socket> {
  const connection = once(server, 'connection');
  // Safe because the server listens on TCP.
  const client = connect((server.address() as AddressInfo).port, here);
  client.on('error', () => undefined).resume();
  client.write(text);
  // Safe because the socket is the event's only argument.
  const [socket] = (await connection) as [Socket];
  accepted.push(socket);
  limiter.add(socket);
  return socket;
}

async function readBytes(socket: Socket, minBytes: number): Promise<void> {
  let bytes = 0;
  for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
    // Safe because no encoding is set.
    bytes += (chunk as Buffer).length;
    if (bytes >= minBytes) return;
  }
}

it('limits concurrent handshakes per address until one completes or times out', async () => {
  const first = await startHandshake();
  for (let i = 1; i < maxHandshakesPerAddress; i++) {
    expect(limiter.hasCapacity(here)).toBe(true);
    await startHandshake();
  }
  expect(limiter.hasCapacity(here)).toBe(false);
  expect(limiter.hasCapacity('192.0.2.1')).toBe(true);
  const closed = once(first, 'close');
  first.destroy();
  await closed;
  expect(capacityEvents).toBe(1);
  const last = await startHandshake();
  expect(limiter.hasCapacity(here)).toBe(false);
  clock.advance(handshakeSlotMs);
  expect(limiter.hasCapacity(here)).toBe(true);
  expect(last.destroyed).toBe(false);
  expect(late).toHaveLength(maxHandshakesPerAddress);
});

it('closes an oversized handshake and blocks its address for a while', async () => {
  const long = await startHandshake('a'.repeat(maxHandshakeBytes + 1));
  await readBytes(long, maxHandshakeBytes + 1);
  expect(limiter.hasCapacity(here)).toBe(false);
  expect(long.destroyed).toBe(true);
  clock.advance(1_000);
  expect(limiter.hasCapacity(here)).toBe(false);
  clock.advance(1_000);
  expect(limiter.hasCapacity(here)).toBe(true);
});

it('charges the bytes of a handshake once, however often it is paused', async () => {
  const slow = await startHandshake('a'.repeat(maxHandshakeBytes / 2));
  await readBytes(slow, maxHandshakeBytes / 2);
  clock.advance(handshakeSlotMs);
  expect(limiter.hasCapacity(here)).toBe(false);
  clock.advance(1_000);
  expect(limiter.hasCapacity(here)).toBe(true);
  limiter.add(slow);
  clock.advance(handshakeSlotMs);
  expect(limiter.hasCapacity(here)).toBe(true);
  expect(late).toEqual([slow, slow]);
});

it('delays the next handshake longer for a longer certificate chain', async () => {
  const valid = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(2040, 0) };
  let issuer = { ...createCa('0', valid), commonName: '0' };
  const served = createServerCertificate(issuer, 'server', [here], valid);
  let chain = '';
  for (let count = 1; count < 3 * freeCertificates; count++) {
    issuer = { ...createIntermediate(`${count}`, issuer, valid), commonName: `${count}` };
    chain = issuer.certificate + chain;
  }
  const user = createClientCertificate(issuer, { commonName: 'eve' }, valid);
  const secure = createTlsServer({
    cert: served.certificate,
    key: served.key,
    requestCert: true,
    rejectUnauthorized: false,
  });
  limiter = new HandshakeLimiter(
    secure,
    clock,
    () => undefined,
    () => undefined,
  );
  secure.on('connection', (socket: Socket) => {
    limiter.add(socket);
  });
  secure.listen(0, here);
  await once(secure, 'listening');
  const { port } = secure.address() as AddressInfo; // Safe because the server listens on TCP.
  const secured = once(secure, 'secureConnection');
  const options = { port, host: here, rejectUnauthorized: false, key: user.key };
  const client = connectTls({ ...options, cert: user.certificate + chain });
  await secured;
  clock.advance(2 * freeCertificates * penaltyPerCertificateMs - 1);
  expect(limiter.hasCapacity(here)).toBe(false);
  clock.advance(1);
  expect(limiter.hasCapacity(here)).toBe(true);
  client.destroy();
  secure.close();
});
