// Limits HTTP/1 pipelining, and corrects how Node.js handles pipelined requests. Every
// HTTP/1 server in frontdesk uses this module.
//
// Node.js parses every request that it reads, at 15 µs and 5 KB each, and queues their responses
// without a limit. A connection that pipelines too deeply is therefore closed.
import {
  createServer,
  type Server as HttpServer,
  type IncomingMessage,
  type RequestListener,
  type ServerResponse,
} from 'node:http';
import type { Server as HttpsServer } from 'node:https';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers';
import { coalesceChunks } from './coalesce-chunks.ts';
import { limitKeyUpdates } from './tls-key-update-limit.ts';

/** The number of requests that may wait behind the active one, on a TLS and on a plain port. */
export const maxPipelinedRequests = { tls: 32, plain: 1_000 } as const;

/** Node.js parses all of a chunk even if the socket is destroyed, so it gets small ones. */
const sliceBytes = 1024;
const headerTerminator = '\r\n\r\n';

/** Returns the response that is in progress on the socket, even if its request is still queued. */
export const activeResponse = (socket: Duplex): ServerResponse | undefined =>
  // Node.js has no public link from a socket to its response. The cast is safe because the
  // private field is treated as optional.
  (socket as { _httpMessage?: ServerResponse | null })._httpMessage ?? undefined;

/**
 * Creates a server that is handed its connections by another listener. Node.js enforces the header
 * timeout only on a listening server, so this one emits 'listening' and must be closed. Bodies have
 * no timeout, because they can be request streams.
 */
export function createUnboundHttpServer(listener: RequestListener, headersMs = 10_000): HttpServer {
  const timeouts = { headersTimeout: headersMs, requestTimeout: 0 };
  const options = { ...timeouts, connectionsCheckingInterval: headersMs / 2 };
  const server = withPipelining(createServer(options, listener));
  server.emit('listening');
  return server;
}

/** Adds the limits to `server`, which must have no connections yet, and returns it. */
export function withPipelining<Server extends HttpServer | HttpsServer>(server: Server): Server {
  // Safe because both server classes emit these events. Only their overloads differ.
  const events = server as HttpServer;
  const isTls = 'setSecureContext' in server;
  if (isTls) limitKeyUpdates(server);
  events.on(isTls ? 'secureConnection' : 'connection', (socket: Socket) => {
    if ('encrypted' in socket) readThroughStream(socket);
  });
  /** A request that waits for "100 Continue" is emitted twice. */
  const seen = new WeakSet<IncomingMessage>();
  const trackRequest = (request: IncomingMessage, response: ServerResponse): void => {
    if (request.headers.expect !== undefined) {
      if (seen.has(request)) return;
      seen.add(request);
    }
    if (request.headers['transfer-encoding'] !== undefined) coalesceRequestBody(request, response);
    // The active response owns the socket, and Node.js notifies it. Only queued ones need tracking.
    if (response.socket === null) trackQueuedResponse(response, request.socket);
  };
  events.on('request', trackRequest);
  events.on('checkContinue', (request, response) => {
    trackRequest(request, response);
    const begin = (): void => {
      response.writeContinue();
      events.emit('request', request, response);
    };
    // For a queued response, Node.js would write "100 Continue" between the headers and the body,
    // which corrupts the rest of the stream.
    if (response.socket === null) response.once('socket', begin);
    else begin();
  });
  return server;
}

const patchedSockets = new WeakSet<Socket>();

/**
 * Routes TLS records through the socket's stream instead of directly to the HTTP parser, by adding
 * a 'data' listener. They can then be merged and sliced. The stream also buffers them while the
 * parser is paused, where Node.js would close the connection with "Parse Error: Paused".
 */
function readThroughStream(socket: Socket): void {
  socket.on('data', () => undefined);
  // Earlier bytes bypassed the stream, so its pending read would never finish. An empty push ends
  // it.
  socket.push('');
  if (patchedSockets.has(socket)) {
    // The server has declined an upgrade and parses the request again. The new parser does not know
    // about earlier responses, so it could never send its own after them.
    if (activeResponse(socket) !== undefined) closeUnparsed(socket);
    return;
  }
  patchedSockets.add(socket);
  slicePipelinedRequests(socket);
  coalesceChunks(socket);
}

/** Replaces `socket.push`, because no public API acts before the parser. */
function slicePipelinedRequests(socket: Socket): void {
  const push = socket.push.bind(socket);
  socket.push = (chunk: Buffer | '' | null) => {
    if (chunk === null) {
      // Node.js closes the connection at EOF. A client that half-closes after its request gets a
      // response only if the RequestGate has started the request by then.
      setImmediate(() => {
        push(null);
        // As in node:net, this emits 'end' without a reader, which a pending upgrade lacks.
        socket.read(0);
      });
      return false;
    }
    if (chunk === '' || !mayHoldSeveralRequests(chunk)) return push(chunk);
    let wantsMore = true;
    for (let start = 0; start < chunk.length; start += sliceBytes)
      wantsMore = push(chunk.subarray(start, start + sliceBytes));
    return wantsMore;
  };
}

function mayHoldSeveralRequests(chunk: Buffer): boolean {
  if (chunk.length <= sliceBytes) return false;
  const first = chunk.indexOf(headerTerminator);
  return first >= 0 && chunk.includes(headerTerminator, first + headerTerminator.length);
}

/** Closes the connection, and keeps the data that it has buffered from reaching the parser. */
function closeUnparsed(socket: Socket): void {
  socket.removeAllListeners('data');
  socket.destroy();
}

/**
 * Also starts reading the body. Otherwise Node.js would discard it chunk by chunk after the
 * response, bypassing `coalesceChunks`.
 */
function coalesceRequestBody(request: IncomingMessage, response: ServerResponse): void {
  coalesceChunks(request);
  request.read(0);
  response.once('finish', () => request.resume());
}

/** The responses of each connection that are queued behind the active one. */
const queuedResponses = new WeakMap<Socket, Set<ServerResponse>>();

function trackQueuedResponse(response: ServerResponse, socket: Socket): void {
  const queue = queuedResponses.get(socket) ?? createQueue(socket);
  queue.add(response);
  response.once('socket', () => queue.delete(response));
  if (queue.size > maxPipelinedRequests['encrypted' in socket ? 'tls' : 'plain'])
    closeUnparsed(socket);
}

function createQueue(socket: Socket): Set<ServerResponse> {
  const queue = new Set<ServerResponse>();
  queuedResponses.set(socket, queue);
  // Node.js does not tell queued responses that their connection has closed.
  socket.once('close', () => {
    for (const response of queue) {
      response.destroy();
      response.emit('close');
    }
  });
  return queue;
}
