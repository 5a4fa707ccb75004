// Routes each HTTP/2 stream by content type, as etcd does. One connection can carry both gRPC and
// plain HTTP: curl negotiates HTTP/2 over TLS, and proxies share connections. grpc-js responds with
// 415 to other requests and has no hook for them, so this module wraps its stream listener. The
// wrapper also routes unary calls to unary-call.ts.
import type { IncomingMessage, ServerResponse } from 'node:http';
import {
  constants,
  createServer,
  type Http2Server,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from 'node:http2';
import type { Server } from '@grpc/grpc-js';
import {
  destroyOnReset,
  http2ServersOf,
  ignoreAbortedStreams,
} from '../../runtime/net/http2-aborted-streams.ts';
import { coalesceChunks } from '../../runtime/net/coalesce-chunks.ts';
import { StreamGate } from './stream-gate.ts';
import { abortOnStall, resetSlowStream } from '../../runtime/net/stalled-client.ts';
import { extendDeadline } from './grpc-deadline.ts';
import { schema } from './schema.ts';
import type { UnaryRoute } from './unary-call.ts';

export type HttpHandler = (request: IncomingMessage, response: ServerResponse) => void;

/**
 * Creates an HTTP/2 server for non-gRPC requests, which is handed connections or single streams.
 */
export const createPlainHttp2Server = (handler: HttpHandler): Http2Server =>
  ignoreAbortedStreams(
    createServer((request, response) => {
      // Safe because the handlers use only Node's HTTP/1 compatibility API.
      handler(request as unknown as IncomingMessage, response as unknown as ServerResponse);
    }),
  );

export interface RouteOptions {
  /** Serves unary calls, by path. */
  readonly unary: ReadonlyMap<string, UnaryRoute>;
  /** Serves requests that are not gRPC. */
  readonly plain: Http2Server;
  readonly slowReaderTimeoutMs: number;
}

/** Routes the streams of `grpc`, which keeps only its streaming calls and unknown services. */
export function routeStreams(grpc: Server, options: RouteOptions): void {
  const { unary, plain, slowReaderTimeoutMs } = options;
  const gate = new StreamGate();
  for (const server of http2ServersOf(grpc)) {
    const listeners = server.listeners('stream');
    server.removeAllListeners('stream');
    server.on('stream', (stream: ServerHttp2Stream, headers, ...more) => {
      coalesceChunks(stream);
      gate.enter(stream, () => {
        if (!isGrpc(headers)) {
          plain.emit('stream', stream, headers, ...more);
          return;
        }
        const route = unary.get(headers[':path'] ?? '');
        if (route) {
          route(stream, headers);
          return;
        }
        destroyOnReset(stream);
        resetOnStall(stream, headers, slowReaderTimeoutMs);
        extendDeadline(headers);
        for (const listener of listeners) listener.call(server, stream, headers, ...more);
      });
    });
  }
}

function resetOnStall(
  stream: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
  timeoutMs: number,
): void {
  const hasRequestStream = schema.methods.get(headers[':path'] ?? '')?.requestStream === true;
  // A stream of requests may be idle, but only until the server has ended the call.
  const isReceiving = (): boolean =>
    stream.writableEnded || (!hasRequestStream && !stream.readableEnded);
  const reset = (): void => {
    resetSlowStream(stream, constants.NGHTTP2_CANCEL, timeoutMs);
  };
  abortOnStall(stream, timeoutMs, reset, isReceiving);
}

/** A match anywhere in the value would accept `text/plain; a=application/grpc` from a web page. */
const isGrpc = ({ 'content-type': type = '' }: IncomingHttpHeaders): boolean =>
  type.startsWith('application/grpc');
