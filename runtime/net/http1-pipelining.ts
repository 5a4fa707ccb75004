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
import { allKept, Backlog, type AllKept, type Owed } from './pipelining-buffer.js';
import { joinChunks } from './coalesce-chunks.js';
import { limitKeyChanges } from './tls-key-update-limit.js';
import { Turnstile } from '../scheduler/request-gate.js';

/**
 * Limits queued responses on a plaintext connection, where Node.js keeps reading without bound
 * while none is written. TLS connections are limited by their PipeliningBuffer.
 */
const owedMax = 1_000;

interface Connection extends Owed {
  backlog?: Backlog;
  /** The last request asked for a protocol upgrade and is being parsed again as a plain request. */
  isReadAnew?: boolean;
}

/** Whether a response is in progress on the socket. */
export const isOwed = (socket: Socket): boolean => answerOn(socket) !== undefined;

const answerOn = (socket: Socket): ServerResponse | undefined =>
  // Safe because this internal field is treated as optional.
  (socket as { _httpMessage?: ServerResponse | null })._httpMessage ?? undefined;

/**
 * Creates a server that is handed its connections by another listener. Node.js enforces the header
 * timeout only on a listening server, so this one emits 'listening' and must be closed. Bodies have
 * no timeout, because they can be request streams.
 */
export function givenServer(listener: RequestListener, headersMs = 10_000): HttpServer {
  const timeouts = { headersTimeout: headersMs, requestTimeout: 0 };
  const options = { ...timeouts, connectionsCheckingInterval: headersMs / 2 };
  const server = withPipelining(createServer(options, listener));
  server.emit('listening');
  return server;
}

/** Adds the protections to `server`, which must have no connections yet, and returns it. */
export function withPipelining<Server extends HttpServer | HttpsServer>(
  server: Server,
  kept = allKept,
): Server {
  // Safe because both server classes emit these events. Only their overloads differ.
  const events = server as HttpServer;
  const turnstile = new Turnstile();
  const owed = new WeakMap<Socket, Connection>();
  const owedTo = (socket: Socket): Connection => {
    let known = owed.get(socket);
    if (known === undefined) {
      known = { answers: new Set(), bodyBytesLeft: 0 };
      owed.set(socket, known);
      closeWithConnection(known.answers, socket);
    }
    return known;
  };
  events.on('setSecureContext' in server ? 'secureConnection' : 'connection', (socket: Socket) => {
    if ('encrypted' in socket) joinRecords(socket, owedTo(socket), turnstile, kept);
  });
  if ('setSecureContext' in server) limitKeyChanges(server);
  /** A request that waits for "100 Continue" is emitted twice. */
  const seen = new WeakSet<IncomingMessage>();
  const see = (request: IncomingMessage, response: ServerResponse): void => {
    if (request.headers.expect !== undefined) {
      if (seen.has(request)) return;
      seen.add(request);
    }
    if (request.headers['transfer-encoding'] !== undefined) joinAllChunks(request, response);
    // The active response owns the socket, and Node.js notifies it. Only queued ones need tracking.
    if (response.socket === null) {
      const connection = owedTo(request.socket);
      queue(response, connection, request.socket);
      if (connection.isReadAnew === true) follow(response, request.socket);
    }
  };
  events.on('request', see);
  events.on('checkContinue', (request, response) => {
    see(request, response);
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
function joinRecords(
  socket: Socket,
  connection: Connection,
  turnstile: Turnstile,
  kept: AllKept,
): void {
  socket.on('data', () => undefined);
  // Earlier bytes bypassed the stream, so its pending read would never finish. An empty push ends
  // it.
  socket.push('');
  if (connection.backlog !== undefined) connection.isReadAnew = true;
  connection.backlog ??= new Backlog(socket, connection, turnstile, kept);
  joinChunks(socket);
}

/**
 * Also starts reading the body. Otherwise Node.js would discard it chunk by chunk after the
 * response, bypassing `coalesceChunks`.
 */
function joinAllChunks(request: IncomingMessage, response: ServerResponse): void {
  joinChunks(request);
  request.read(0);
  response.once('finish', () => request.resume());
}

/** Emits 'close' on queued responses when the connection closes, which Node.js does not do. */
function closeWithConnection(answers: ReadonlySet<ServerResponse>, socket: Socket): void {
  socket.once('close', () => {
    for (const answer of answers) {
      if (answer.socket !== null) continue;
      answer.destroy();
      answer.emit('close');
    }
  });
}

function queue(response: ServerResponse, connection: Connection, socket: Socket): void {
  const { answers, backlog } = connection;
  answers.add(response);
  connection.last = response;
  countBody(response, connection);
  if (answers.size > owedMax) socket.destroy();
  response.once('close', () => {
    answers.delete(response);
    if (connection.last === response) delete connection.last;
    backlog?.goOn();
  });
}

/**
 * Assigns the socket once earlier responses finish. After the connection is parsed again, Node.js
 * no longer knows that this response is queued behind them.
 */
function follow(response: ServerResponse, socket: Socket): void {
  if (socket.destroyed) return;
  const before = answerOn(socket);
  if (before !== undefined) {
    before.once('close', () => {
      follow(response, socket);
    });
    return;
  }
  // Clear the keep-alive timeout that was set while the socket was briefly idle.
  socket.setTimeout(0);
  response.assignSocket(socket);
}

function countBody(response: ServerResponse, connection: Connection): void {
  const { req } = response;
  connection.bodyBytesLeft = Number(req.headers['content-length'] ?? Infinity);
  if (connection.bodyBytesLeft === Infinity) return;
  const push = req.push.bind(req);
  req.push = (chunk: Buffer | null) => {
    if (chunk !== null && connection.last === response) connection.bodyBytesLeft -= chunk.length;
    return push(chunk);
  };
}
