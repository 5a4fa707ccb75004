// A minimal gRPC client on node:http2. Every server is measured with it, and its own overhead is
// small compared with what it measures.
import http2, { type ClientHttp2Session } from 'node:http2';
import { methodType, type PartialMessage } from '../../../store/etcd-server/codec.ts';
import type { Methods } from '../../../store/etcd-server/messages.ts';
import { methods } from '../../../store/etcd-server/rpc.ts';

const clientsPerConnection = 10;
const frameHeaderBytes = 5;

export interface Load {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

export class EtcdLoader {
  /** The token from `Authenticate` that each call sends. */
  token: string | undefined;
  readonly #clients: number;
  readonly #endpoints: readonly string[];
  #sessions: readonly ClientHttp2Session[] = [];

  /** Opens connections for `clients` concurrent requests, spread over the endpoints. */
  constructor(endpoints: readonly string[], clients: number) {
    this.#clients = clients;
    this.#endpoints = endpoints;
    this.reconnect();
  }

  /** Replaces all connections. */
  reconnect(): void {
    this.close();
    const endpoints = this.#endpoints;
    const count = Math.max(endpoints.length, Math.ceil(this.#clients / clientsPerConnection));
    this.#sessions = Array.from({ length: count }, (_, i) => {
      const session = http2.connect(endpoints[i % endpoints.length] ?? '');
      session.on('error', () => undefined); // Each request reports the error.
      return session;
    });
  }

  /** Makes a unary call. Rejects with the gRPC message if the status is not OK. */
  call<Path extends keyof Methods>(
    path: Path,
    request: PartialMessage<Methods[Path][0]>,
    client = 0,
  ): Promise<Methods[Path][1]> {
    const method = methodType(path);
    return new Promise((resolve, reject) => {
      const stream = this.#open(path, client);
      const chunks: Buffer[] = [];
      stream.on('data', (chunk: Buffer) => chunks.push(chunk));
      // The status of an error can come in the headers.
      for (const event of ['response', 'trailers'])
        stream.on(event, (headers: http2.IncomingHttpHeaders) => {
          if ((headers['grpc-status'] ?? '0') !== '0')
            reject(new Error(`${path}: ${headers['grpc-message']}`));
        });
      stream.on('end', () => {
        const bytes = chunks.length === 1 ? chunks[0] : Buffer.concat(chunks);
        if (!bytes || bytes.length < frameHeaderBytes) reject(new Error(`${path}: no answer`));
        else resolve(method.response.decode(bytes.subarray(frameHeaderBytes)));
      });
      stream.on('error', reject);
      stream.end(encodeFrame(method.request.encode(request)));
    });
  }

  /**
   * Opens a watch and resolves once it is created. `onEvents` receives each response's event count.
   */
  watch(
    key: string,
    client: number,
    onEvents: (count: number) => void,
    startRevision = 0,
  ): Promise<void> {
    const { request, response } = methodType('etcdserverpb.Watch/Watch');
    return new Promise((resolve, reject) => {
      const stream = this.#open('etcdserverpb.Watch/Watch', client);
      onFrames(stream, (frame) => {
        const message = response.decode(frame);
        if (message.created) resolve();
        if (message.events.length > 0) onEvents(message.events.length);
      });
      stream.on('error', reject);
      const create = { key: Buffer.from(key), start_revision: startRevision };
      stream.write(encodeFrame(request.encode({ create_request: create })));
    });
  }

  /** Sends one message on a stream, and reads until its end, or until `isLast` accepts a response. */
  receive<Path extends keyof Methods>(
    path: Path,
    request: PartialMessage<Methods[Path][0]>,
    isLast?: (response: Methods[Path][1]) => boolean,
  ): Promise<void> {
    const method = methodType(path);
    return new Promise((resolve, reject) => {
      const stream = this.#open(path, 0);
      onFrames(stream, (frame) => {
        if (!isLast?.(method.response.decode(frame))) return;
        resolve();
        stream.close(http2.constants.NGHTTP2_CANCEL);
      });
      stream.on('trailers', (trailers: http2.IncomingHttpHeaders) => {
        if (trailers['grpc-status'] === '0' && !isLast) resolve();
      });
      stream.on('close', () => reject(new Error(`${path} ended early`)));
      stream.on('error', reject);
      stream.write(encodeFrame(method.request.encode(request)));
      if (!methods[path][0].startsWith('stream ')) stream.end();
    });
  }

  /** Runs `count` requests with one in flight per client. */
  async run(
    count: number,
    request: (i: number, client: number) => Promise<unknown>,
  ): Promise<Load> {
    const times: number[] = [];
    let next = 0;
    const started = performance.now();
    await Promise.all(
      Array.from({ length: this.#clients }, async (_, client) => {
        while (next < count) {
          const i = next++;
          const from = performance.now();
          await request(i, client);
          times.push(performance.now() - from);
        }
      }),
    );
    const seconds = (performance.now() - started) / 1000;
    times.sort((a, b) => a - b);
    const at = (share: number): number => times[Math.floor((times.length - 1) * share)] ?? 0;
    return { perSecond: count / seconds, p50Ms: at(0.5), p99Ms: at(0.99) };
  }

  close(): void {
    for (const session of this.#sessions) session.destroy();
  }

  #open(path: string, client: number): http2.ClientHttp2Stream {
    const session = this.#sessions[client % this.#sessions.length];
    if (!session) throw new Error('no connection');
    return session.request({
      ':method': 'POST',
      ':path': `/${path}`,
      'content-type': 'application/grpc',
      te: 'trailers',
      token: this.token,
    });
  }
}

function onFrames(stream: http2.ClientHttp2Stream, onFrame: (message: Buffer) => void): void {
  let chunks: Buffer[] = [];
  let missingBytes = frameHeaderBytes;
  stream.on('data', (chunk: Buffer) => {
    chunks.push(chunk);
    missingBytes -= chunk.length;
    if (missingBytes > 0) return;
    let rest = chunks.length === 1 ? chunk : Buffer.concat(chunks);
    for (;;) {
      const end = frameHeaderBytes + (rest.length < frameHeaderBytes ? 0 : rest.readUInt32BE(1));
      missingBytes = end - rest.length;
      if (missingBytes > 0) break;
      onFrame(rest.subarray(frameHeaderBytes, end));
      rest = rest.subarray(end);
    }
    chunks = rest.length === 0 ? [] : [rest];
  });
}

function encodeFrame(message: Buffer): Buffer {
  const frame = Buffer.allocUnsafe(frameHeaderBytes + message.length);
  frame[0] = 0;
  frame.writeUInt32BE(message.length, 1);
  message.copy(frame, frameHeaderBytes);
  return frame;
}
