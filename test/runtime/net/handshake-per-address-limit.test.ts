// Tests the limit on concurrent TLS handshakes per client address.
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { connect as connectTls, createServer as createTlsServer } from 'node:tls';
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import {
  createAuthority,
  createClientCertificate,
  createServerCertificate,
} from '../../../apiserver/pki/certificates.js';
import {
  Greeters,
  greetersMax,
  greetingBytesMax,
  networkOf,
  patienceMs,
  restMs,
  usualCertificates,
} from '../../../runtime/net/handshake-per-address-limit.js';
import { createIntermediate } from '../../support/intermediate-authority.js';
import { ManualClock } from '../../store/state/manual-clock.js';

const here = '127.0.0.1';

let server: Server;
let clock: ManualClock;
let greeters: Greeters;
let rooms: number;
let accepted: Socket[];
let late: Socket[];
beforeEach(async () => {
  rooms = 0;
  accepted = [];
  clock = new ManualClock();
  server = createServer();
  late = [];
  greeters = new Greeters(
    server,
    clock,
    () => rooms++,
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
async function greeter(text = 'hello'): Promise<Socket> {
  const connection = once(server, 'connection');
  // Safe because the server listens on TCP.
  const client = connect((server.address() as AddressInfo).port, here);
  client.on('error', () => undefined).resume();
  client.write(text);
  // Safe because the socket is the event's only argument.
  const [socket] = (await connection) as [Socket];
  accepted.push(socket);
  greeters.add(socket);
  return socket;
}

async function hear(socket: Socket, bytesMin: number): Promise<void> {
  let bytes = 0;
  for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
    // Safe because no encoding is set.
    bytes += (chunk as Buffer).length;
    if (bytes >= bytesMin) return;
  }
}

it('limits concurrent handshakes per address until one completes or times out', async () => {
  const first = await greeter();
  for (let i = 1; i < greetersMax; i++) {
    expect(greeters.hasRoom(here)).toBe(true);
    await greeter();
  }
  expect(greeters.hasRoom(here)).toBe(false);
  expect(greeters.hasRoom('192.0.2.1')).toBe(true);
  const closed = once(first, 'close');
  first.destroy();
  await closed;
  expect(rooms).toBe(1);
  const last = await greeter();
  expect(greeters.hasRoom(here)).toBe(false);
  clock.advance(patienceMs);
  expect(greeters.hasRoom(here)).toBe(true);
  expect(last.destroyed).toBe(false);
  expect(late).toHaveLength(greetersMax);
});

it('closes an oversized handshake and blocks its address for a while', async () => {
  const long = await greeter('a'.repeat(greetingBytesMax + 1));
  await hear(long, greetingBytesMax + 1);
  expect(greeters.hasRoom(here)).toBe(false);
  expect(long.destroyed).toBe(true);
  clock.advance(1_000);
  expect(greeters.hasRoom(here)).toBe(false);
  clock.advance(1_000);
  expect(greeters.hasRoom(here)).toBe(true);
});

it('charges the bytes of a handshake once, however often it is paused', async () => {
  const slow = await greeter('a'.repeat(greetingBytesMax / 2));
  await hear(slow, greetingBytesMax / 2);
  clock.advance(patienceMs);
  expect(greeters.hasRoom(here)).toBe(false);
  clock.advance(1_000);
  expect(greeters.hasRoom(here)).toBe(true);
  greeters.add(slow);
  clock.advance(patienceMs);
  expect(greeters.hasRoom(here)).toBe(true);
  expect(late).toEqual([slow, slow]);
});

it('delays the next handshake longer for a longer certificate chain', async () => {
  const valid = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(2040, 0) };
  let above = { ...createAuthority('0', valid), commonName: '0' };
  const served = createServerCertificate(above, '0', 'server', [here], valid);
  let shown = '';
  for (let count = 1; count < 3 * usualCertificates; count++) {
    above = { ...createIntermediate(`${count}`, above, valid), commonName: `${count}` };
    shown = above.certificate + shown;
  }
  const user = createClientCertificate(above, above.commonName, { commonName: 'eve' }, valid);
  const secure = createTlsServer({
    ...{ cert: served.certificate, key: served.key },
    ...{ requestCert: true, rejectUnauthorized: false },
  });
  greeters = new Greeters(
    secure,
    clock,
    () => undefined,
    () => undefined,
  );
  secure.on('connection', (socket: Socket) => {
    greeters.add(socket);
  });
  secure.listen(0, here);
  await once(secure, 'listening');
  const { port } = secure.address() as AddressInfo; // Safe because the server listens on TCP.
  const greeted = once(secure, 'secureConnection');
  const options = { port, host: here, rejectUnauthorized: false, key: user.key };
  const client = connectTls({ ...options, cert: user.certificate + shown });
  await greeted;
  clock.advance(2 * usualCertificates * restMs - 1);
  expect(greeters.hasRoom(here)).toBe(false);
  clock.advance(1);
  expect(greeters.hasRoom(here)).toBe(true);
  client.destroy();
  secure.close();
});

it.each([
  ['192.0.2.1', '192.0.2.1'],
  ['::ffff:192.0.2.1', '::ffff:192.0.2.1'],
  ['2001:db8:1:2:3:4:5:6', '2001:db8:1:2'],
  ['2001:db8::1', '2001:db8:0:0'],
  ['1::4:5:6:7:8', '1:0:0:4'],
  ['fe80::', 'fe80:0:0:0'],
  [undefined, ''],
])('groups %s under the network %s', (address, network) => {
  expect(networkOf(address)).toBe(network);
});
