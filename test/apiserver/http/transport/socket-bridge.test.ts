import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { connect as connectTcp, Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import type { Output } from '../../../../apiserver/http/request-context.ts';
import { Listener } from '../../../../apiserver/http/transport/listener.ts';
import { bridgeSocket } from '../../../../apiserver/http/transport/socket-bridge.ts';
import { createCa } from '../../../../apiserver/pki/certificates.ts';
import { systemClock } from '../../../../runtime/time/clock.ts';
import { Memory } from '../../../../runtime/memory/memory.ts';

const nowMs = systemClock.now();
const config = {
  bindAddress: '127.0.0.1',
  port: 0,
  serving: createCa('test', { notBeforeMs: nowMs - 60_000, notAfterMs: nowMs + 86_400_000 }),
  clientCas: [],
  memory: new Memory(),
  connectionLimits: { maxConnections: 10, maxStreams: 10 },
  requestTimeoutMs: 600_000,
  maxHttp2Streams: 10,
};

it('ends an HTTP/2 watch when a write is the first to meet the reset connection', async () => {
  let output!: Output;
  const writeBody = (started: Output) => (output = started);
  const listener = await Listener.listen(
    config,
    () => Promise.resolve({ type: 'stream', code: 200, contentType: 'text/plain', writeBody }),
    systemClock,
    () => undefined,
  );
  const socket = connectTcp(listener.port, '127.0.0.1');
  const session = connectHttp2('https://127.0.0.1', {
    createConnection: () =>
      connectTls({ socket, rejectUnauthorized: false, ALPNProtocols: ['h2'] }),
    settings: { initialWindowSize: 1 << 24 },
  });
  session.on('error', () => undefined);
  await once(session, 'connect');
  session.setLocalWindowSize(1 << 24);
  const watch = session.request().on('error', () => undefined);
  await once(watch, 'response');

  let isClosed = false;
  output.onClose(() => (isClosed = true));
  socket.resetAndDestroy();
  output.write(Buffer.alloc(500_000));
  await output.drained();

  expect(isClosed).toBe(true);
  await listener.close();
});

describe('bridgeSocket', () => {
  it('splits the first large writes of a connection, and sends every byte in order', async () => {
    const writes = [];
    const socket = new Duplex({
      read: () => undefined,
      writev(chunks, callback) {
        writes.push(Buffer.concat(chunks.map(({ chunk }) => chunk)));
        setImmediate(callback);
      },
    });
    const bridge = bridgeSocket(socket);
    const sent = [];
    const send = async (sizes) => {
      const frames = sizes.map((size) => randomBytes(size));
      sent.push(Buffer.concat(frames));
      const before = writes.length;
      bridge.cork();
      const written = frames.map((frame) => new Promise((resolve) => bridge.write(frame, resolve)));
      bridge.uncork();
      await Promise.all(written);
      return writes.slice(before).map(({ length }) => length);
    };
    expect(await send([9, 15_991])).toEqual([16_000]);
    expect(await send([9, 16_384, 9, 15_598, 100])).toEqual([16_000, 16_000, 100]);
    expect(await send([9, 2 ** 20])).toEqual([9 + 2 ** 20]);
    expect(await send([9, 16_384])).toEqual([16_393]);
    expect(Buffer.concat(writes).equals(Buffer.concat(sent))).toBe(true);
  });

  it.each(['end', 'close'])(
    'closes only a few bridges at once if many sockets %s',
    async (event) => {
      const sockets = Array.from({ length: 100 }, () => new Socket());
      const bridges = sockets.map(bridgeSocket);
      for (const socket of sockets) socket.emit(event);
      expect(bridges.filter(({ destroyed }) => destroyed).length).toBeLessThanOrEqual(8);
      await Promise.all(bridges.map((bridge) => once(bridge, 'close')));
      expect(sockets.filter(({ destroyed }) => !destroyed)).toEqual([]);
    },
  );
});
