// Takes etcd's place while the API server has the store (see embedded-store.ts). It runs before any
// bundle is loaded, and does without node:http, so that it costs little more than Node.js's start.
import { once } from 'node:events';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { resolve } from 'node:path';
import {
  blockOtherEtcds,
  claimedMessage,
  claimPath,
  loopbackUrl,
  memberPathIn,
  storeFileIn,
  storeFileState,
} from './embedded-store.js';

/** The flags that envtest passes by default. Any other one may need the full etcd. */
const envtestFlag =
  /^--(?:advertise-client-urls|data-dir|listen-client-urls|listen-peer-urls|unsafe-no-fsync)=/;
const noEffectMessage =
  '--embedded-store has no effect, because etcd has further flags, ETCD_* variables or data';
const reconnectMs = 20;
/** gRPC clients do not retry this status. */
const failedPrecondition = 9;

interface PlaceholderSettings {
  readonly host: string;
  readonly port: number;
  readonly dataDir: string;
}

/**
 * Runs until a signal arrives or a client needs the store. In the second case the caller must start
 * the full etcd, to which the waiting clients are then connected.
 */
export async function runEtcdPlaceholder(
  args: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<'stopped' | 'needs-etcd'> {
  const settings = readSettings(args, env);
  if (settings === undefined) {
    process.stderr.write(`etcd: ${noEffectMessage}\n`);
    return 'needs-etcd';
  }
  const server = createServer();
  try {
    mkdirSync(settings.dataDir, { recursive: true, mode: 0o700 });
    await once(server.listen(settings.port, settings.host), 'listening');
  } catch {
    // The full etcd meets the same error, and reports it in the words that harnesses expect.
    return 'needs-etcd';
  }
  return new Promise((done) => {
    const stop = (): void => {
      done('stopped');
    };
    process.on('SIGTERM', stop).on('SIGINT', stop);
    const handOver = (): void => {
      process.off('SIGTERM', stop).off('SIGINT', stop);
      server.close();
      done('needs-etcd');
    };
    server.on('connection', (socket) => {
      // A client disconnect is not a server error.
      socket.on('error', () => undefined);
      socket.once('data', (firstBytes: Buffer) => {
        if (server.listening && respond(socket, firstBytes, settings.dataDir)) return;
        if (server.listening) handOver();
        forward(socket.pause(), firstBytes, settings);
      });
    });
  });
}

/** Returns undefined if the suite has configured etcd, or its directory has data. */
function readSettings(
  args: readonly string[],
  env: NodeJS.ProcessEnv,
): PlaceholderSettings | undefined {
  if (!args.every((arg) => envtestFlag.test(arg))) return undefined;
  if (Object.keys(env).some((name) => name.startsWith('ETCD_'))) return undefined;
  const valueOf = (prefix: string): string =>
    args.findLast((arg) => arg.startsWith(prefix))?.slice(prefix.length) ?? '';
  const [, host, port] = loopbackUrl.exec(valueOf('--listen-client-urls=')) ?? [];
  const dataDir = valueOf('--data-dir=');
  if (host === undefined || dataDir === '') return undefined;
  if (existsSync(memberPathIn(dataDir)) || existsSync(storeFileIn(dataDir))) return undefined;
  return { host, port: Number(port), dataDir: resolve(dataDir) };
}

/** Returns false if only the full etcd can respond. */
function respond(socket: Socket, firstBytes: Buffer, dataDir: string): boolean {
  const [method, target] = firstBytes.toString('latin1').split(/[ ?]/, 2);
  const isClaim = method === 'POST' && target === claimPath;
  const state = storeFileState(dataDir);
  if (method === 'GET' && target === '/health') {
    socket.end(httpResponse('200 OK', { health: 'true', reason: '' }));
  } else if (state === 'absent' && isClaim) {
    writeFileSync(storeFileIn(dataDir), '', { mode: 0o600 });
    blockOtherEtcds(dataDir);
    socket.write(httpResponse('200 OK', { dataDir }));
  } else if (state === 'claimed') {
    process.stderr.write(`etcd: refused a client: ${claimedMessage}\n`);
    const body = { error: claimedMessage, code: failedPrecondition, message: claimedMessage };
    // The preface of HTTP/2 starts with this method.
    if (method === 'PRI') void refuseGrpcCalls(socket.pause(), firstBytes);
    else socket.end(httpResponse('409 Conflict', body));
  } else return false;
  return true;
}

/** The body is one line. */
function httpResponse(status: string, body: object): string {
  const text = `${JSON.stringify(body)}\n`;
  const headers = `Content-Type: application/json\r\nContent-Length: ${Buffer.byteLength(text)}`;
  return `HTTP/1.1 ${status}\r\n${headers}\r\nConnection: close\r\n\r\n${text}`;
}

async function refuseGrpcCalls(socket: Socket, firstBytes: Buffer): Promise<void> {
  socket.unshift(firstBytes);
  const server = (await import('node:http2')).createServer();
  server.on('stream', (stream) => {
    stream.on('error', () => undefined).resume();
    const status = { 'grpc-status': failedPrecondition, 'grpc-message': claimedMessage };
    stream.respond({ 'content-type': 'application/grpc', ...status }, { endStream: true });
    // The client's next connection may find that the API server has stopped.
    stream.session?.close();
  });
  server.emit('connection', socket);
}

/** Connects a client that the placeholder has accepted to the full etcd, once that listens. */
function forward(client: Socket, firstBytes: Buffer, address: PlaceholderSettings): void {
  // If etcd fails to start, the waiting client must not keep the process alive.
  client.unref();
  const etcd = connect({ host: address.host, port: address.port, noDelay: true }).unref();
  const retry = (): void => {
    if (!client.destroyed) setTimeout(forward, reconnectMs, client, firstBytes, address).unref();
  };
  etcd.once('error', retry).once('connect', () => {
    etcd.off('error', retry).on('error', () => client.destroy());
    client.once('close', () => etcd.destroy());
    etcd.write(firstBytes);
    client.setNoDelay().pipe(etcd).pipe(client);
  });
}
