// Writes a Reply to the response. Small bodies are sent in one write with the headers, and large
// ones in chunks with backpressure. Bodies over 128 KiB are gzipped if the client accepts it.
import { Readable } from 'node:stream';
import { yieldBeforeRead } from '../../../runtime/scheduler/yield.ts';
import type { RequestContext, Headers, Reply } from '../request-context.ts';
import { minChargedBytes } from '../../../runtime/memory/response-hold.ts';
import {
  pieceBytes,
  splitIntoPieces,
  writeAndFlush,
} from '../../../runtime/net/write-in-pieces.ts';
import type { HttpResponse } from '../transport/types.ts';
import { StreamOutput, type OutputLimits } from './stream-output.ts';
import { acceptsGzip, unreadBytesOf, waitForDrain } from './util.ts';

/**
 * Node.js discards an unread request body until the request timeout, so that the client can finish
 * sending and then read the response; closing at once would reset the connection. If the body is
 * larger than this, the connection is closed instead.
 */
const maxDiscardedBytes = 64 * 1024 * 1024;

/** Below this size compression costs more than it saves (apiserver's APIResponseCompression). */
const minCompressedBytes = 128 * 1024;

const maxSingleWriteBytes = 2 * pieceBytes;
/** The state of zlib, the buffers of the streams around it, and the unread output. */
const compressorBytes = 768 * 1024;
/** The buffers of the connection to a backend. */
const backendBytes = 256 * 1024;

export async function writeReply(
  context: RequestContext,
  reply: Reply,
  limits: OutputLimits,
): Promise<void> {
  const { response } = context;
  if (response.destroyed) return;
  let allowsBody: boolean;
  switch (reply.type) {
    case 'bytes':
      if (
        reply.headers?.['Content-Encoding'] === undefined &&
        shouldCompress(context, reply.body.length)
      ) {
        return writeCompressed(context, reply.code, reply.contentType, [reply.body]);
      }
      allowsBody = writeHead(context, reply.code, bodyHeaders(reply));
      if (!allowsBody) return;
      if (reply.body.length > maxSingleWriteBytes) return writeChunks(context, [reply.body]);
      endResponse(context, reply.body);
      return;
    case 'chunks':
      if (shouldCompress(context, reply.length ?? Infinity)) {
        return writeCompressed(context, reply.code, reply.contentType, reply.chunks);
      }
      allowsBody = writeHead(context, reply.code, {
        'Content-Type': reply.contentType,
        ...(reply.length === undefined ? {} : { 'Content-Length': String(reply.length) }),
      });
      if (!allowsBody) return;
      if (reply.reusedChunks !== undefined) return writeReusedChunks(context, reply.reusedChunks);
      return writeChunks(context, reply.chunks);
    case 'relay':
      return relay(context, reply);
    case 'upgrade':
      reply.start();
      return;
    case 'stream':
      if (response.socket === null && !(await waitForSocket(response))) return;
      writeHead(context, reply.code, { 'Content-Type': reply.contentType });
      response.flushHeaders();
      // The reply now produces its body, such as watch events, and ends the output itself.
      reply.writeBody(new StreamOutput(context, limits));
  }
}

async function relay(
  context: RequestContext,
  { code, headers, body }: Reply & { type: 'relay' },
): Promise<void> {
  const { response } = context;
  if (!writeHead(context, code, headers)) return;
  response.flushHeaders();
  try {
    for await (const chunk of body) {
      // The listener ends open streams when it closes.
      if (response.destroyed || response.writableEnded) return;
      context.responseBytes += chunk.length;
      if (response.write(chunk)) continue;
      context.hold.beginWait(unreadBytesOf(response) + backendBytes);
      await waitForDrain(response);
      context.hold.endWait();
    }
    if (!response.writableEnded) response.end();
  } catch {
    // The client must not take a truncated response for a complete one.
    if (!context.isFinished) context.disconnect();
  }
}

/**
 * Waits until a pipelined response reaches the front of its connection. A watch that started
 * earlier would only buffer: one packet can hold a thousand requests, and each watch buffers up to
 * a megabyte. Resolves to false if the client disconnects.
 */
const waitForSocket = (response: HttpResponse): Promise<boolean> =>
  new Promise((resolve) => {
    response.once('socket', () => {
      resolve(true);
    });
    response.once('close', () => {
      resolve(false);
    });
  });

/** Writes the headers. Returns false if that completes the response, so that no body may follow. */
function writeHead(
  context: RequestContext,
  code: number,
  headers: Readonly<Record<string, string | string[]>>,
): boolean {
  const { request, response } = context;
  // Only HTTP/2 requests have `reset`. They can drop an unread body and keep the connection.
  const isTooLong =
    !request.complete && !request.reset && declaredBytes(context) > maxDiscardedBytes;
  const allHeaders: Record<string, string | string[]> = {
    'Audit-Id': context.auditId,
    'Cache-Control': 'no-cache, private',
  };
  const { ticket, warnings } = context;
  // A deleted mandatory APF object stays in effect, without a UID, until it is recreated.
  if (ticket !== undefined && (ticket.flow.schema.uid ?? ticket.level.uid) !== undefined) {
    allHeaders['X-Kubernetes-Pf-Flowschema-Uid'] = ticket.flow.schema.uid ?? '';
    allHeaders['X-Kubernetes-Pf-Prioritylevel-Uid'] = ticket.level.uid ?? '';
  }
  if (warnings.length > 0) allHeaders['Warning'] = warnings;
  if (isTooLong) allHeaders['Connection'] = 'close';
  response.writeHead(code, Object.assign(allHeaders, headers));
  return !response.writableEnded;
}

function bodyHeaders({ code, contentType, body, headers }: Reply & { type: 'bytes' }): Headers {
  // A 204 has no body, and the Content-Length of a 304 would describe a body that is not sent.
  if (code === 204) return headers ?? {};
  if (code === 304) return { 'Content-Type': contentType, ...headers };
  const contentHeaders = { 'Content-Type': contentType, 'Content-Length': String(body.length) };
  return headers === undefined ? contentHeaders : Object.assign(contentHeaders, headers);
}

const declaredBytes = ({ request }: RequestContext): number =>
  Number(request.headers['content-length'] ?? 0);

async function writeChunks(
  context: RequestContext,
  chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
): Promise<void> {
  const { response } = context;
  for await (const chunk of chunks) {
    if (response.destroyed) return;
    context.responseBytes += chunk.length;
    context.memory.onCopy?.(chunk.length);
    if (chunk.length > maxSingleWriteBytes) await writeLargeChunk(context, chunk);
    // Yield even without backpressure, because a short chunk may have been slow to generate.
    else if (chunk.length === 0 || response.write(chunk)) await yieldBeforeRead();
    else await waitForClient(context, waitForDrain(response));
  }
  endResponse(context);
}

/** Writes chunks that share a buffer. */
async function writeReusedChunks(
  context: RequestContext,
  chunks: Iterable<Uint8Array>,
): Promise<void> {
  const { response } = context;
  for (const chunk of chunks) {
    if (response.destroyed) return;
    context.responseBytes += chunk.length;
    if (chunk.length > maxSingleWriteBytes) await writeLargeChunk(context, chunk);
    else if (chunk.length > 0) await waitForClient(context, writeAndFlush(response, chunk));
    // Yield, so that hundreds of lists do not all build and encrypt a chunk in one iteration.
    await yieldBeforeRead();
  }
  endResponse(context);
}

/** Other responses may send the same chunk, such as a cached object or an OpenAPI document. */
async function writeLargeChunk(context: RequestContext, chunk: Uint8Array): Promise<void> {
  const { response, hold } = context;
  for (const piece of splitIntoPieces(chunk)) {
    if (response.destroyed) return;
    hold.retainShared(chunk);
    await waitForClient(context, writeAndFlush(response, piece));
  }
}

/**
 * Waits for the client to accept a chunk. Meanwhile APF may evict the request to free its seats, and
 * the response budget to free its memory.
 */
async function waitForClient(context: RequestContext, accepted: Promise<void>): Promise<void> {
  const onDone = context.beginClientWait?.(evictionCallback(context));
  context.hold.beginWait(unreadBytesOf(context.response));
  await accepted;
  context.hold.endWait();
  onDone?.();
}

function endResponse(context: RequestContext, lastChunk?: Uint8Array): void {
  const { response } = context;
  context.responseBytes += lastChunk?.length ?? 0;
  response.end(lastChunk);
  if (context.responseBytes >= minChargedBytes) context.hold.beginWait(unreadBytesOf(response));
  const onDone = context.beginClientWait?.(evictionCallback(context));
  if (onDone !== undefined) context.onFinish(onDone);
}

const evictionCallback = (context: RequestContext) => (): void => {
  context.disconnect();
};

/**
 * Yields between chunks, because a stream pulls many short chunks at once and each may be slow to
 * generate.
 */
async function* yieldBetween(
  chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    if (chunk.length > 0) yield chunk;
    await yieldBeforeRead();
  }
}

/** Compression is optional, so a response does without it instead of waiting for its memory. */
function shouldCompress({ request, memory }: RequestContext, length: number): boolean {
  if (length <= minCompressedBytes || !acceptsGzip(request.headers['accept-encoding']))
    return false;
  const { small } = memory.responses;
  return small.isOpen && !small.isHalfFull;
}

async function writeCompressed(
  context: RequestContext,
  code: number,
  contentType: string,
  chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
): Promise<void> {
  await context.hold.reserve(compressorBytes);
  // Import sequentially, because Jest's loader fails on concurrent imports of the same module.
  const { createGzip, constants } = await import('node:zlib');
  const { pipeline } = await import('node:stream/promises');
  const allowsBody = writeHead(context, code, {
    'Content-Type': contentType,
    'Content-Encoding': 'gzip',
    Vary: 'Accept-Encoding',
  });
  if (!allowsBody) return;
  const source = Readable.from(yieldBetween(chunks), { objectMode: false });
  // Use level 1, as upstream does. It gives most of the gain in a fraction of the time.
  const gzip = createGzip({ level: constants.Z_BEST_SPEED });
  // Keep the response out of the pipeline, which would destroy it while Node.js reports the abort.
  // An HTTP/2 stream is then never reset, and Node.js sends empty frames for it forever.
  await pipeline(source, gzip, (zipped) => writeChunks(context, zipped));
}
