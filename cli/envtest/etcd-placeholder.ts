// Takes etcd's place while the API server has the store (see embedded-store.ts). It runs before any
// bundle is loaded, and does without node:http, so that it costs little more than Node.js's start.
import { once } from 'node:events';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import type { ServerHttp2Stream } from 'node:http2';
import { connect, createServer, type Socket } from 'node:net';
import { resolve } from 'node:path';
import {
  blockOtherEtcds,
  claimedMessage,
  claimPath,
  listenRequest,
  loopbackUrl,
  memberPathIn,
  storeFileIn,
  storeFileState,
} from './embedded-store.ts';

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
  hasFlagVariables = false,
): Promise<'stopped' | 'needs-etcd'> {
  const settings = hasFlagVariables ? undefined : readSettings(args);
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
    let claim: Claim | undefined;
    const onClaim = (connection: Socket): void => {
      claim = new Claim(connection);
    };
    const serve = async (socket: Socket, firstBytes: Buffer): Promise<void> => {
      if (classify(firstBytes) === 'other' && (await claim?.forward(socket, firstBytes))) return;
      if (server.listening && respond(socket, firstBytes, settings.dataDir, onClaim)) return;
      if (server.listening) handOver();
      forward(socket, firstBytes, settings);
    };
    server.on('connection', (socket) => {
      // A client disconnect is not a server error.
      socket.on('error', () => undefined);
      socket.once('data', (firstBytes: Buffer) => void serve(socket.pause(), firstBytes));
    });
  });
}

/** Returns undefined if the suite has configured etcd, or its directory has data. */
function readSettings(args: readonly string[]): PlaceholderSettings | undefined {
  if (!args.every((arg) => envtestFlag.test(arg))) return undefined;
  const valueOf = (prefix: string): string =>
    args.findLast((arg) => arg.startsWith(prefix))?.slice(prefix.length) ?? '';
  const [, host, port] = loopbackUrl.exec(valueOf('--listen-client-urls=')) ?? [];
  const dataDir = valueOf('--data-dir=');
  if (host === undefined || dataDir === '') return undefined;
  if (existsSync(memberPathIn(dataDir)) || existsSync(storeFileIn(dataDir))) return undefined;
  return { host, port: Number(port), dataDir: resolve(dataDir) };
}

/** The connection to the API server that has claimed the store. */
class Claim {
  readonly #connection: Socket;
  readonly #closed: Promise<undefined>;
  #port: Promise<number> | undefined;

  constructor(connection: Socket) {
    this.#connection = connection;
    this.#closed = new Promise((done) => {
      connection.once('close', () => {
        done(undefined);
      });
    });
  }

  /** Connects a client to the API server's store. Returns false once that server has exited. */
  async forward(client: Socket, firstBytes: Buffer): Promise<boolean> {
    this.#port ??= this.#requestPort();
    const port = await Promise.race([this.#closed, this.#port]);
    if (port === undefined) return false;
    const store = connect({ host: '127.0.0.1', port, noDelay: true });
    try {
      await once(store, 'connect');
    } catch {
      // The API server has stopped listening, and is saving the data.
      await this.#closed;
      return false;
    }
    join(client, firstBytes, store);
    return true;
  }

  #requestPort(): Promise<number> {
    this.#connection.write(listenRequest);
    return new Promise((done) => {
      this.#connection.once('data', (text: Buffer) => {
        done(Number(text.toString()));
      });
    });
  }
}

function classify(firstBytes: Buffer): 'health' | 'claim' | 'other' {
  const [method, target] = firstBytes.toString('latin1').split(/[ ?]/, 2);
  if (method === 'GET' && target === '/health') return 'health';
  return method === 'POST' && target === claimPath ? 'claim' : 'other';
}

/** Returns false if only the full etcd can respond. */
function respond(
  socket: Socket,
  firstBytes: Buffer,
  dataDir: string,
  onClaim: (connection: Socket) => void,
): boolean {
  const request = classify(firstBytes);
  const state = storeFileState(dataDir);
  if (request === 'health') {
    socket.resume().end(httpResponse('200 OK', { health: 'true', reason: '' }));
  } else if (state === 'absent' && request === 'claim') {
    writeFileSync(storeFileIn(dataDir), '', { mode: 0o600 });
    blockOtherEtcds(dataDir);
    socket.resume().write(httpResponse('200 OK', { dataDir }));
    onClaim(socket);
  } else if (state === 'claimed') {
    process.stderr.write(`etcd: refused a client: ${claimedMessage}\n`);
    const body = { error: claimedMessage, code: failedPrecondition, message: claimedMessage };
    // The preface of HTTP/2 starts with this method.
    if (firstBytes.toString('latin1').startsWith('PRI ')) void refuseGrpcCalls(socket, firstBytes);
    else socket.resume().end(httpResponse('409 Conflict', body));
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
  server.on('stream', (stream: ServerHttp2Stream) => {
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
    join(client, firstBytes, etcd.off('error', retry));
  });
}

function join(client: Socket, firstBytes: Buffer, store: Socket): void {
  store.on('error', () => client.destroy());
  client.once('close', () => store.destroy());
  store.write(firstBytes);
  client.setNoDelay().pipe(store).pipe(client);
}
