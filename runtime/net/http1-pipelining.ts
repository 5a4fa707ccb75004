// Hardens Node.js's HTTP/1 server against pipelined requests and very small writes. The problems
// were observed on Node.js 20 to 26. Every HTTP/1 server in frontdesk uses this module.
import {
  createServer,
  type Server as HttpServer,
  type IncomingMessage,
  type RequestListener,
  type ServerResponse,
} from 'node:http';
import type { Server as HttpsServer } from 'node:https';
import type { Socket } from 'node:net';
import {
  sharedBufferBudget,
  PipeliningBuffer,
  type BufferBudget,
  type QueuedResponses,
} from './pipelining-buffer.js';
import { coalesceChunks } from './coalesce-chunks.js';
import { limitKeyUpdates } from './tls-key-update-limit.js';
import { RequestGate } from '../scheduler/request-gate.js';
import type { Duplex } from 'node:stream';

/**
 * Limits queued responses on a plaintext connection, where Node.js keeps reading without bound
 * while none is written. TLS connections are limited by their PipeliningBuffer.
 */
const maxQueuedResponses = 1_000;

interface Connection extends QueuedResponses {
  backlog?: PipeliningBuffer;
  /** The last request asked for a protocol upgrade and is being parsed again as a plain request. */
  isReparsed?: boolean;
}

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

/** Adds the protections to `server`, which must have no connections yet, and returns it. */
export function withPipelining<Server extends HttpServer | HttpsServer>(
  server: Server,
  budget = sharedBufferBudget,
): Server {
  // Safe because both server classes emit these events. Only their overloads differ.
  const events = server as HttpServer;
  const gate = new RequestGate();
  const connections = new WeakMap<Socket, Connection>();
  const connectionFor = (socket: Socket): Connection => {
    let state = connections.get(socket);
    if (state === undefined) {
      state = { responses: new Set(), bodyBytesLeft: 0 };
      connections.set(socket, state);
      closeWithConnection(state.responses, socket);
    }
    return state;
  };
  events.on('setSecureContext' in server ? 'secureConnection' : 'connection', (socket: Socket) => {
    if ('encrypted' in socket) bufferTlsRecords(socket, connectionFor(socket), gate, budget);
  });
  if ('setSecureContext' in server) limitKeyUpdates(server);
  /** A request that waits for "100 Continue" is emitted twice. */
  const seen = new WeakSet<IncomingMessage>();
  const trackRequest = (request: IncomingMessage, response: ServerResponse): void => {
    if (request.headers.expect !== undefined) {
      if (seen.has(request)) return;
      seen.add(request);
    }
    if (request.headers['transfer-encoding'] !== undefined) coalesceRequestBody(request, response);
    // The active response owns the socket, and Node.js notifies it. Only queued ones need tracking.
    if (response.socket === null) {
      const connection = connectionFor(request.socket);
      queue(response, connection, request.socket);
      if (connection.isReparsed === true) assignSocketWhenFree(response, request.socket);
    }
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

/**
 * Routes TLS records through the socket's stream instead of directly to the HTTP parser, by adding
 * a 'data' listener. This fixes two problems. One-byte records can be coalesced, where a dozen
 * clients could otherwise block the event loop for seconds. Also, under backpressure Node.js pauses
 * the parser but still feeds it decrypted data ("Parse Error: Paused"), which closed the
 * connection. The socket now buffers that data.
 */
function bufferTlsRecords(
  socket: Socket,
  connection: Connection,
  gate: RequestGate,
  budget: BufferBudget,
): void {
  socket.on('data', () => undefined);
  // Earlier bytes bypassed the stream, so its pending read would never finish. An empty push ends
  // it.
  socket.push('');
  if (connection.backlog !== undefined) connection.isReparsed = true;
  connection.backlog ??= new PipeliningBuffer(socket, connection, gate, budget);
  coalesceChunks(socket);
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

/** Emits 'close' on queued responses when the connection closes, which Node.js does not do. */
function closeWithConnection(answers: ReadonlySet<ServerResponse>, socket: Socket): void {
  socket.once('close', () => {
    for (const response of answers) {
      if (response.socket !== null) continue;
      response.destroy();
      response.emit('close');
    }
  });
}

function queue(response: ServerResponse, connection: Connection, socket: Socket): void {
  const { responses, backlog } = connection;
  responses.add(response);
  connection.last = response;
  trackBodyBytes(response, connection);
  if (responses.size > maxQueuedResponses) socket.destroy();
  response.once('close', () => {
    responses.delete(response);
    if (connection.last === response) delete connection.last;
    backlog?.scheduleFlush();
  });
}

/**
 * Assigns the socket once earlier responses finish. After the connection is parsed again, Node.js
 * no longer knows that this response is queued behind them.
 */
function assignSocketWhenFree(response: ServerResponse, socket: Socket): void {
  if (socket.destroyed) return;
  const before = activeResponse(socket);
  if (before !== undefined) {
    before.once('close', () => {
      assignSocketWhenFree(response, socket);
    });
    return;
  }
  // Clear the keep-alive timeout that was set while the socket was briefly idle.
  socket.setTimeout(0);
  response.assignSocket(socket);
}

function trackBodyBytes(response: ServerResponse, connection: Connection): void {
  const { req } = response;
  connection.bodyBytesLeft = Number(req.headers['content-length'] ?? Infinity);
  if (connection.bodyBytesLeft === Infinity) return;
  const push = req.push.bind(req);
  req.push = (chunk: Buffer | null) => {
    if (chunk !== null && connection.last === response) connection.bodyBytesLeft -= chunk.length;
    return push(chunk);
  };
}
