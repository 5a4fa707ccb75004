// A child process that should exit immediately. It breaks an HTTP/2 connection, which also carries
// a watch, just as a compressed response starts. Node.js could be made to send empty frames for
// that response forever, in which case the test kills this process.
import { connect } from 'node:http2';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Listener } from '../../../../apiserver/http/transport/listener.ts';
import type { RequestContext, Reply } from '../../../../apiserver/http/request-context.ts';
import { createCa } from '../../../../apiserver/pki/certificates.ts';
import { systemClock } from '../../../../runtime/time/clock.ts';
import { Memory } from '../../../../runtime/memory/memory.ts';

const nowMs = systemClock.now();
const day = { notBeforeMs: nowMs - 60_000, notAfterMs: nowMs + 86_400_000 };
const config = {
  bindAddress: '127.0.0.1',
  port: 0,
  serving: createCa('test', day),
  clientCas: [],
  memory: new Memory(),
  connectionLimits: { maxConnections: 10, maxStreams: 10 },
  requestTimeoutMs: 60_000,
  maxHttp2Streams: 10,
};

const type = { code: 200, contentType: 'text/plain' };
const large: Reply = { type: 'bytes', ...type, body: Buffer.alloc(1_000_000) };
const watch: Reply = { type: 'stream', ...type, writeBody: () => undefined };

/**
 * Node.js reports the broken connection after this event-loop iteration and before the next, in
 * which the response headers would be sent.
 */
async function handleRequest({ request }: RequestContext): Promise<Reply> {
  if (request.url === '/watch') return watch;
  await nextTurn();
  request.socket.destroy();
  return large;
}

// Preloads the modules that the response needs, because loading them would change the timing.
await Promise.all([import('node:zlib'), import('node:stream/promises')]);
const listener = await Listener.listen(config, handleRequest, systemClock, () => undefined);
const session = connect(`https://127.0.0.1:${listener.port}`, { rejectUnauthorized: false });
session.on('error', () => undefined);
for (const path of ['/large', '/watch']) {
  const stream = session.request({ ':path': path, 'accept-encoding': 'gzip' });
  stream.on('error', () => undefined);
}
await new Promise((resolve) => session.on('close', resolve));
process.stdout.write('ended\n', () => process.exit());
