// respond: writes a Reply. Head and small bodies leave in one write, big ones in chunks at the pace the
// client reads, bigger than 128 KiB compressed when asked. Read next: watch-stream.ts (open-ended replies).
import { Readable } from 'node:stream';
import { laterTurn } from '../../../runtime/scheduler/yield.js';
import type { Call, Headers, Reply } from '../request-context.js';
import type { HttpResponse } from '../transport/types.js';
import type { Ticket } from '../flow-control/priority-level.js';
import { acceptsGzip } from './accepts-gzip.js';
import { drained } from './wait-for-drain.js';
import { WatchOutput, type OutputLimits } from './watch-stream.js';

/**
 * The rest of a body that nobody reads is dropped by node up to the request timeout, so that the client sends
 * it all and then finds the answer: closing at once would reset the connection under it. Not for more than this.
 */
const droppedBytesMax = 64 * 1024 * 1024;

/** Below this size compression costs more than it saves (apiserver's APIResponseCompression). */
const compressedBytesMin = 128 * 1024;

/** Who does not read has no more than this in memory: bytes are encrypted, and so copied, for each reader. */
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
        // A 304 speaks of a body it does not carry; a 204 has none.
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
 * Behind another answer of its connection a watch would only fill memory: a thousand may have been sent in one packet, and each keeps a
 * megabyte for its reader. False: the client has gone.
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

/** False: the response is whole, a body would have no place in it. */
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

/** A mandatory object that was deleted counts on, without a uid, until it is made anew. */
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
    // A chunk may be short and yet have taken long to make.
    if (response.write(chunk)) await laterTurn();
    else await taken(call, drained(response));
  }
  end(call);
}

/** The callback comes when the bytes are with the system, or when the connection is gone. */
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
    // Hundreds of lists would each have their next chunk made and encrypted in the same turn.
    await laterTurn();
  }
  end(call);
}

/** `piece`: until the client has it. Meanwhile it may be left for the sake of others. */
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

/** A stream takes many short chunks at once, and each may take long to make. */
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
  // One after the other: jest's loader fails where two ask for the same module at once.
  const { createGzip, constants } = await import('node:zlib');
  const { pipeline } = await import('node:stream/promises');
  const takesBody = writeHead(call, code, {
    'Content-Type': contentType,
    'Content-Encoding': 'gzip',
    Vary: 'Accept-Encoding',
  });
  if (!takesBody) return;
  const source = Readable.from(inTurns(chunks), { objectMode: false });
  // Level 1, as upstream: most of the gain at a fraction of the time.
  const gzip = createGzip({ level: constants.Z_BEST_SPEED });
  // Without the response: the pipeline would destroy it while node tells that it was aborted. Over HTTP/2 the stream is then never
  // reset, and node sends empty frames for it without end.
  await pipeline(source, gzip, (zipped) => writeChunks(call, zipped));
}
