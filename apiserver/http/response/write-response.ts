// Writes a Reply to the response. Small bodies are sent in one write with the headers, and large
// ones in chunks with backpressure. Bodies over 128 KiB are gzipped if the client accepts it.
import { Readable } from 'node:stream';
import { laterTurn } from '../../../runtime/scheduler/yield.js';
import type { Call, Headers, Reply } from '../request-context.js';
import type { HttpResponse } from '../transport/types.js';
import type { Ticket } from '../flow-control/priority-level.js';
import { acceptsGzip } from './accepts-gzip.js';
import { drained } from './wait-for-drain.js';
import { WatchOutput, type OutputLimits } from './watch-stream.js';

/**
 * Node.js discards an unread request body until the request timeout, so that the client can finish
 * sending and then read the response; closing at once would reset the connection. If the body is
 * larger than this, the connection is closed instead.
 */
const droppedBytesMax = 64 * 1024 * 1024;

/** Below this size compression costs more than it saves (apiserver's APIResponseCompression). */
const compressedBytesMin = 128 * 1024;

/** Bounds the memory held for a stalled client, because TLS encrypts a copy for each connection. */
const pieceBytes = 128 * 1024;
const wholeBytesMax = 2 * pieceBytes;

function* piecesOf(body: Uint8Array): Generator<Uint8Array> {
  for (let at = 0; at < body.length; at += pieceBytes) yield body.subarray(at, at + pieceBytes);
}

export async function writeReply(call: Call, reply: Reply, limits: OutputLimits): Promise<void> {
  const { response } = call;
  if (response.destroyed) return;
  let takesBody: boolean;
  switch (reply.type) {
    case 'bytes':
      if (
        reply.headers?.['Content-Encoding'] === undefined &&
        shouldCompress(call, reply.body.length)
      ) {
        return writeCompressed(call, reply.code, reply.contentType, [reply.body]);
      }
      takesBody = writeHead(call, reply.code, {
        ...(reply.code === 204 ? {} : { 'Content-Type': reply.contentType }),
        // A 204 has no body, and the Content-Length of a 304 would describe a body that is not
        // sent.
        ...([204, 304].includes(reply.code) ? {} : { 'Content-Length': String(reply.body.length) }),
        ...reply.headers,
      });
      if (!takesBody) return;
      if (reply.body.length > wholeBytesMax) return writeChunks(call, piecesOf(reply.body));
      end(call, reply.body);
      return;
    case 'chunks':
      if (shouldCompress(call, reply.length ?? Infinity)) {
        return writeCompressed(call, reply.code, reply.contentType, reply.chunks);
      }
      takesBody = writeHead(call, reply.code, {
        'Content-Type': reply.contentType,
        ...(reply.length === undefined ? {} : { 'Content-Length': String(reply.length) }),
      });
      if (!takesBody) return;
      if (reply.lentChunks !== undefined) return writeLentChunks(call, reply.lentChunks);
      return writeChunks(call, reply.chunks);
    case 'stream':
      if (response.socket === null && !(await comesToItsTurn(response))) return;
      writeHead(call, reply.code, { 'Content-Type': reply.contentType });
      response.flushHeaders();
      reply.start(new WatchOutput(call, limits));
  }
}

/**
 * Waits until a pipelined response reaches the front of its connection. A watch that started
 * earlier would only buffer: one packet can hold a thousand requests, and each watch buffers up to
 * a megabyte. Resolves to false if the client disconnects.
 */
const comesToItsTurn = (response: HttpResponse): Promise<boolean> =>
  new Promise((resolve) => {
    response.once('socket', () => {
      resolve(true);
    });
    response.once('close', () => {
      resolve(false);
    });
  });

/** Writes the headers. Returns false if that completes the response, so that no body may follow. */
function writeHead(call: Call, code: number, headers: Headers): boolean {
  const { request, response } = call;
  const isTooLong = !request.complete && !request.reset && declaredBytes(call) > droppedBytesMax;
  const { ticket } = call;
  response.writeHead(code, {
    'Audit-Id': call.auditId,
    'Cache-Control': 'no-cache, private',
    ...(ticket !== undefined && fairnessHeaders(ticket)),
    ...(call.warnings.length > 0 && { Warning: call.warnings }),
    ...(isTooLong && { Connection: 'close' }),
    ...headers,
  });
  return !response.writableEnded;
}

/**
 * Builds the APF headers. A deleted mandatory object stays in effect, without a UID, until it is
 * recreated.
 */
function fairnessHeaders({ flow, level }: Ticket): Headers {
  const [schemaUid, levelUid] = [flow.schema.uid, level.uid];
  if (schemaUid === undefined && levelUid === undefined) return {};
  return {
    'X-Kubernetes-Pf-Flowschema-Uid': schemaUid ?? '',
    'X-Kubernetes-Pf-Prioritylevel-Uid': levelUid ?? '',
  };
}

const declaredBytes = ({ request }: Call): number => Number(request.headers['content-length'] ?? 0);

async function writeChunks(
  call: Call,
  chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
): Promise<void> {
  const { response } = call;
  for await (const chunk of chunks) {
    if (response.destroyed) return;
    // Yield even without backpressure, because a short chunk may have been slow to generate.
    if (response.write(chunk)) await laterTurn();
    else await taken(call, drained(response));
  }
  end(call);
}

/**
 * Writes chunks that share a buffer. The write callback fires once the OS has the bytes or the
 * connection is closed.
 */
async function writeLentChunks(call: Call, chunks: Iterable<Uint8Array>): Promise<void> {
  const { response } = call;
  for (const chunk of chunks) {
    if (response.destroyed) return;
    const written = new Promise<void>((resolve) => {
      const done = (): void => {
        response.off('close', done);
        resolve();
      };
      response.once('close', done);
      response.write(chunk, done);
    });
    await taken(call, written);
    // Yield, so that hundreds of lists do not all build and encrypt a chunk in one iteration.
    await laterTurn();
  }
  end(call);
}

/**
 * Waits for the client to accept a chunk. Meanwhile APF may evict the request to free its seats.
 */
async function taken(call: Call, piece: Promise<void>): Promise<void> {
  const isThere = call.arrives?.(leave(call));
  await piece;
  isThere?.();
}

function end(call: Call, rest?: Uint8Array): void {
  call.response.end(rest);
  const isThere = call.arrives?.(leave(call));
  if (isThere !== undefined) call.onFinish(isThere);
}

const leave = (call: Call) => (): void => {
  call.cut();
};

/**
 * Yields between chunks, because a stream pulls many short chunks at once and each may be slow to
 * generate.
 */
async function* inTurns(chunks: Iterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for (const chunk of chunks) {
    yield chunk;
    await laterTurn();
  }
}

function shouldCompress(call: Call, length: number): boolean {
  return length > compressedBytesMin && acceptsGzip(call.request.headers['accept-encoding']);
}

async function writeCompressed(
  call: Call,
  code: number,
  contentType: string,
  chunks: Iterable<Uint8Array>,
): Promise<void> {
  // Import sequentially, because Jest's loader fails on concurrent imports of the same module.
  const { createGzip, constants } = await import('node:zlib');
  const { pipeline } = await import('node:stream/promises');
  const takesBody = writeHead(call, code, {
    'Content-Type': contentType,
    'Content-Encoding': 'gzip',
    Vary: 'Accept-Encoding',
  });
  if (!takesBody) return;
  const source = Readable.from(inTurns(chunks), { objectMode: false });
  // Use level 1, as upstream does. It gives most of the gain in a fraction of the time.
  const gzip = createGzip({ level: constants.Z_BEST_SPEED });
  // Keep the response out of the pipeline, which would destroy it while Node.js reports the abort.
  // An HTTP/2 stream is then never reset, and Node.js sends empty frames for it forever.
  await pipeline(source, gzip, (zipped) => writeChunks(call, zipped));
}
