// Tests the queue for bursts of handshakes. Every other TLS server test covers the normal path.
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers';
import {
  connect as connectTls,
  createServer as createTlsServer,
  type SecureVersion,
  type Server as TlsServer,
} from 'node:tls';
import { createCa, createServerCertificate } from '../../../apiserver/pki/certificates.ts';
import { sleep, systemClock } from '../../../runtime/time/clock.ts';
import {
  maxHandshakesPerAddress,
  handshakeSlotMs,
} from '../../../runtime/net/handshake-per-address-limit.ts';
import {
  maxClientHelloBytes,
  HandshakeQueue,
  queueTimeoutMs,
  maxHandshakesPerIteration,
} from '../../../runtime/net/handshake-queue.ts';
import { defaultHandshakeTimeoutMs } from '../../../runtime/net/handshake-timeouts.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';

let server: Server;
let clock: SteppedClock;
let handshakes: HandshakeQueue;
/** The number of handshakes started in each event-loop iteration. */
let begun: number[];
let onBegin: () => void;
let serve: (socket: Socket) => void;
beforeEach(async () => {
  begun = [0];
  onBegin = () => undefined;
  serve = (socket) => socket.destroy();
  clock = new SteppedClock();
  server = createServer((socket) => {
    begun[begun.length - 1] = (begun.at(-1) ?? 0) + 1;
    onBegin();
    serve(socket);
  });
  handshakes = new HandshakeQueue(server, clock, 10_000);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
});
afterEach(() => {
  server.close();
});

async function until(predicate: () => boolean): Promise<void> {
  while (!predicate()) await new Promise(setImmediate);
}
async function client(): Promise<Socket> {
  // Safe because the server listens on TCP.
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  socket.on('error', () => undefined).resume();
  await once(socket, 'connect');
  return socket;
}
async function sendHello(): Promise<Socket> {
  const socket = await client();
  socket.write('hello');
  return socket;
}
const closed = (socket: Socket): Promise<unknown> => once(socket, 'close');

it('spreads a burst of handshakes over several event-loop iterations', async () => {
  const clients = await Promise.all(Array.from({ length: 4 * maxHandshakesPerIteration }, client));
  let isOver = false;
  const count = (): void => {
    begun.push(0);
    if (!isOver) setImmediate(count);
  };
  count();
  const all = Promise.all(clients.map(closed));
  for (const socket of clients) socket.write('hello');
  await all;
  isOver = true;
  expect(begun.reduce((sum, some) => sum + some)).toBe(clients.length);
  expect(Math.max(...begun)).toBeLessThanOrEqual(2 * maxHandshakesPerIteration);
});

it('accepts pending connections before it starts more handshakes', async () => {
  let taken = 0;
  const takenBefore: number[] = [];
  server.on('connection', () => taken++);
  onBegin = () => {
    takenBefore.push(taken);
    clock.advance(10);
  };
  const clients = await Promise.all(
    Array.from({ length: 6 * maxHandshakesPerIteration }, sendHello),
  );
  await Promise.all(clients.map(closed));
  expect(takenBefore).toHaveLength(clients.length);
  expect(Math.min(...takenBefore.slice(maxHandshakesPerIteration))).toBe(clients.length);
});

it('closes silent connections after the timeout and when the server closes', async () => {
  const silent = await client();
  const accepted = once(server, 'connection');
  const late = await client();
  await accepted;
  clock.advance(10_000);
  await Promise.all([closed(silent), closed(late)]);
  const last = once(server, 'connection');
  const other = await client();
  await last;
  handshakes.close();
  await closed(other);
  expect(Math.max(...begun)).toBe(0);
});

it('keeps a connection whose first bytes arrived while the event loop was blocked', async () => {
  const accepted = once(server, 'connection');
  const socket = await client();
  await accepted;
  await new Promise(setImmediate);
  socket.write('hello');
  clock.advance(10_000);
  await closed(socket);
  expect(begun).toEqual([1]);
});

it('starts queued handshakes when others from the same address finish', async () => {
  let open = 0;
  const openThen: number[] = [];
  serve = (socket) => {
    openThen.push(++open);
    socket.once('close', () => open--);
    setImmediate(() => socket.destroy());
  };
  const clients = await Promise.all(Array.from({ length: 5 * maxHandshakesPerAddress }, sendHello));
  await Promise.all(clients.map(closed));
  expect(openThen).toHaveLength(clients.length);
  expect(Math.max(...openThen)).toBeLessThanOrEqual(maxHandshakesPerAddress);
});

it('drops a queued connection when the client disconnects or the queue timeout passes', async () => {
  let open = 0;
  serve = () => open++;
  const accepted: Socket[] = [];
  server.on('connection', (socket: Socket) => accepted.push(socket));
  const clients = await Promise.all(Array.from({ length: maxHandshakesPerAddress + 2 }, sendHello));
  await until(
    () => open === maxHandshakesPerAddress && accepted.every(({ bytesRead }) => bytesRead > 0),
  );
  expect(handshakes.waiting).toBe(2);
  const left = clients.find(({ localPort }) => localPort === accepted.at(-1)?.remotePort);
  left?.resetAndDestroy();
  await until(() => handshakes.waiting === 1);
  clock.advance(queueTimeoutMs);
  await until(() => handshakes.waiting === 0);
  expect(open).toBe(maxHandshakesPerAddress);
  for (const socket of clients) socket.destroy();
});

it('closes a queued connection that sends too much data', async () => {
  let open = 0;
  serve = () => open++;
  const clients = await Promise.all(Array.from({ length: maxHandshakesPerAddress }, sendHello));
  await until(() => open === maxHandshakesPerAddress);
  const talkative = await client();
  talkative.write(Buffer.alloc(maxClientHelloBytes + 1));
  await closed(talkative);
  const other = await sendHello();
  await until(() => handshakes.waiting === 1);
  other.write(Buffer.alloc(maxClientHelloBytes));
  await closed(other);
  const leaving = await sendHello();
  await until(() => handshakes.waiting === 1);
  leaving.end();
  await until(() => handshakes.waiting === 0);
  expect(open).toBe(maxHandshakesPerAddress);
  for (const socket of clients) socket.destroy();
});

describe('over TLS', () => {
  let secure: TlsServer;
  let port: number;
  let open: number;
  let done: number;
  let held: (() => void)[];
  beforeEach(async () => {
    const valid = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(2040, 0) };
    const authority = createCa('ca', valid);
    const served = createServerCertificate(authority, 'server', ['127.0.0.1'], valid);
    open = 0;
    done = 0;
    held = [];
    secure = createTlsServer({ cert: served.certificate, key: served.key }, (socket) => {
      done++;
      // A client that closes its socket before it has read the session tickets resets it.
      socket.on('error', () => undefined);
    });
    secure.on('connection', () => open++);
    handshakes = new HandshakeQueue(secure, clock, 10_000);
    secure.listen(0, '127.0.0.1');
    await once(secure, 'listening');
    ({ port } = secure.address() as AddressInfo); // Safe because the server listens on TCP.
  });
  afterEach(() => {
    secure.close();
  });

  /** A client whose writes after the ClientHello are held back. */
  function slow(maxVersion: SecureVersion = 'TLSv1.3'): Socket {
    const socket = connect(port, '127.0.0.1');
    let hasSentHello = false;
    const write = (bytes: Buffer, _: string, written: () => void): void => {
      if (hasSentHello) held.push(() => socket.write(bytes));
      else socket.write(bytes);
      hasSentHello = true;
      written();
    };
    const between = new Duplex({ read: () => undefined, write });
    socket.on('data', (bytes) => between.push(bytes));
    connectTls({ socket: between, rejectUnauthorized: false, maxVersion });
    return socket;
  }

  const slowClients = (): Socket[] => Array.from({ length: maxHandshakesPerAddress }, () => slow());

  /** Sends the held writes between two polls of the event loop, so that they stay unread. */
  async function sendHeld(count: number): Promise<void> {
    await until(() => held.length >= count);
    await new Promise(setImmediate);
    for (const write of held.splice(0)) write();
  }

  it.each(['TLSv1.2', 'TLSv1.3'] as const)(
    'completes a handshake of %s whose end arrived while the event loop was blocked',
    async (version) => {
      const socket = slow(version);
      await sendHeld(1);
      clock.advance(2 * defaultHandshakeTimeoutMs);
      await until(() => done === 1 || socket.destroyed);
      clock.advance(2 * defaultHandshakeTimeoutMs);
      for (let iterations = 0; iterations < 4; iterations++) await new Promise(setImmediate);
      expect([done, socket.destroyed]).toEqual([1, false]);
      socket.destroy();
    },
  );

  it('gives a client time to respond to a ServerHello that was sent late', async () => {
    secure.once('keylog', () => {
      clock.advance(2 * defaultHandshakeTimeoutMs);
    });
    const socket = slow();
    await sendHeld(1);
    await until(() => done === 1 || socket.destroyed);
    expect(done).toBe(1);
    socket.destroy();
  });

  it.each([
    ['completes one that its client has finished', true],
    ['drops one that its client has stalled', false],
  ])('of the handshakes that are paused at their timeout, %s', async (_, isFinished) => {
    const errors: unknown[] = [];
    secure.on('tlsClientError', ({ code }: NodeJS.ErrnoException, { remoteAddress }) => {
      errors.push([code, remoteAddress]);
    });
    const first = slowClients();
    await until(() => held.length >= maxHandshakesPerAddress);
    const firstWrites = held.splice(0);
    const second = slowClients();
    await until(() => handshakes.waiting === maxHandshakesPerAddress);
    clock.advance(handshakeSlotMs);
    // The two queues alternate, so half of the first clients stay paused.
    await until(
      () =>
        held.length >= maxHandshakesPerAddress / 2 &&
        handshakes.waiting === maxHandshakesPerAddress,
    );
    // Real timers fire in this phase of the event loop, which the next poll follows.
    await sleep(systemClock, 0);
    if (isFinished) for (const write of firstWrites) write();
    clock.advance(defaultHandshakeTimeoutMs - handshakeSlotMs);
    await until(() => done + errors.length === maxHandshakesPerAddress);
    expect(errors).toEqual(
      isFinished ? [] : first.map(() => ['ERR_TLS_HANDSHAKE_TIMEOUT', '127.0.0.1']),
    );
    for (const socket of [...first, ...second]) socket.destroy();
  });

  it('drops a client that sends its handshake one byte at a time', async () => {
    const socket = connect(port, '127.0.0.1').on('error', () => undefined);
    socket.write(Buffer.of(0x16, 3, 1, 1));
    await until(() => open === 1);
    await new Promise(setImmediate);
    const failure = once(secure, 'tlsClientError');
    socket.write(Buffer.of(0));
    clock.advance(defaultHandshakeTimeoutMs);
    expect(await failure).toMatchObject([{ code: 'ERR_TLS_HANDSHAKE_TIMEOUT' }, {}]);
    socket.destroy();
  });

  it('gives the slot of a slow handshake to a queued one, and resumes it afterwards', async () => {
    const clients = slowClients();
    await until(() => held.length >= maxHandshakesPerAddress);
    clients.push(connectTls({ port, host: '127.0.0.1', rejectUnauthorized: false }));
    await until(() => handshakes.waiting === 1);
    expect(done).toBe(0);
    clock.advance(handshakeSlotMs);
    await until(() => done === 1);
    for (const write of held) write();
    await until(() => done === 1 + maxHandshakesPerAddress);
    expect(handshakes.waiting).toBe(0);
    for (const socket of clients) socket.destroy();
  });

  it('resumes a slow handshake before all later connections have started', async () => {
    const clients = slowClients();
    await until(() => held.length >= maxHandshakesPerAddress);
    const others = 20 * maxHandshakesPerAddress;
    for (let count = 0; count < others; count++) {
      const silent = connect(port, '127.0.0.1');
      silent.write(Buffer.of(0x16, 3, 1));
      clients.push(silent);
    }
    await until(() => handshakes.waiting === others);
    clock.advance(handshakeSlotMs);
    await until(() => open > maxHandshakesPerAddress);
    for (const write of held) write();
    while (done < maxHandshakesPerAddress) {
      clock.advance(handshakeSlotMs);
      for (let turns = 0; turns < 4; turns++) await new Promise(setImmediate);
    }
    expect(open).toBeLessThan(others / 2);
    for (const socket of clients) socket.destroy();
  });
});
