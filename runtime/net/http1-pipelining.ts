// What node's HTTP/1 server leaves undone for clients that send requests before they have read earlier answers, or all they send in
// very small pieces; seen on Node 20 to 26. Every HTTP/1 server of ours passes through here.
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
 * Answers that one connection in the clear may be owed: node reads on as long as none of them is written, however many there are.
 * One with TLS has its backlog.
 */
const owedMax = 1_000;

interface Connection extends Owed {
  backlog?: Backlog;
  /** Its last request asked for another protocol, and is read once more as one that does not. */
  isReadAnew?: boolean;
}

/** Whether an answer is under way there. */
export const isOwed = (socket: Socket): boolean => answerOn(socket) !== undefined;

const answerOn = (socket: Socket): ServerResponse | undefined =>
  (socket as { _httpMessage?: ServerResponse | null })._httpMessage ?? undefined; // as: Node's own field

/**
 * A server that is given its connections by who listens. Node looks for clients that take too long for a head only while a server listens, as
 * far as it knows; so this one has to be closed. A body may take any time: it may be a stream of requests.
 */
export function givenServer(listener: RequestListener, headersMs = 10_000): HttpServer {
  const timeouts = { headersTimeout: headersMs, requestTimeout: 0 };
  const options = { ...timeouts, connectionsCheckingInterval: headersMs / 2 };
  const server = withPipelining(createServer(options, listener));
  server.emit('listening');
  return server;
}

/** Returns `server`, which must not have any connection yet. */
export function withPipelining<Server extends HttpServer | HttpsServer>(
  server: Server,
  kept = allKept,
): Server {
  // as: the overloads of two classes; both take these two events.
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
  /** Those that waited for "100 Continue" come twice. */
  const seen = new WeakSet<IncomingMessage>();
  const see = (request: IncomingMessage, response: ServerResponse): void => {
    if (request.headers.expect !== undefined) {
      if (seen.has(request)) return;
      seen.add(request);
    }
    if (request.headers['transfer-encoding'] !== undefined) joinAllChunks(request, response);
    // Whose turn it is has the socket, and is told by node.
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
    // Of a queued answer node would put "100 Continue" between the head and the body, and all that follows would be misread.
    if (response.socket === null) response.once('socket', begin);
    else begin();
  });
  return server;
}

/**
 * TLS hands node's parser one record at a time, without the socket between them. With somebody listening for its data the socket has
 * them first, which mends two faults. A dozen clients that sent records of a byte each kept everybody waiting for seconds: now those
 * that arrive together are parsed as one. And while an answer waits for its reader, node stops the parser and yet hands it what is
 * decrypted already ("Parse Error: Paused"), so a body of more than one record behind it cost the connection: now the socket keeps it.
 */
function joinRecords(
  socket: Socket,
  connection: Connection,
  turnstile: Turnstile,
  kept: AllKept,
): void {
  socket.on('data', () => undefined);
  // The bytes went past the socket, which would wait for ever for those it has asked for: an empty push is its answer.
  socket.push('');
  if (connection.backlog !== undefined) connection.isReadAnew = true;
  connection.backlog ??= new Backlog(socket, connection, turnstile, kept);
  joinChunks(socket);
}

/** What nobody has begun to read node drops chunk by chunk when it is answered, past what joinChunks does. */
function joinAllChunks(request: IncomingMessage, response: ServerResponse): void {
  joinChunks(request);
  request.read(0);
  response.once('finish', () => request.resume());
}

/** An answer that is still queued when its connection closes is never told: all that waits for its end would wait for ever. */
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

/** Of answers from before the connection was read anew node does not know that this one is behind them. */
function follow(response: ServerResponse, socket: Socket): void {
  if (socket.destroyed) return;
  const before = answerOn(socket);
  if (before !== undefined) {
    before.once('close', () => {
      follow(response, socket);
    });
    return;
  }
  // It was idle for a moment.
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
