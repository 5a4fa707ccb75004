// Routes each HTTP/2 stream by content type, as etcd does. One connection can carry both gRPC and
// plain HTTP: curl negotiates HTTP/2 over TLS, and proxies share connections. grpc-js responds with
// 415 to other requests and has no hook for them, so this module wraps its stream listener.
import type { IncomingMessage, ServerResponse } from 'node:http';
import { constants, createServer, type Http2Server, type IncomingHttpHeaders } from 'node:http2';
import type { Server } from '@grpc/grpc-js';
import { http2ServersOf, ignoreAbortedStreams } from '../../runtime/net/http2-aborted-streams.js';
import { coalesceChunks } from '../../runtime/net/coalesce-chunks.js';
import { StreamGate } from './stream-gate.js';
import { abortOnSlowReader } from './slow-reader-timeout.js';
import { extendDeadline } from './grpc-deadline.js';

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

/** Routes the non-gRPC streams of `grpc` to `plain`. */
export function routeStreams(grpc: Server, plain: Http2Server, slowReaderTimeoutMs: number): void {
  const gate = new StreamGate();
  for (const server of http2ServersOf(grpc)) {
    const listeners = ignoreAbortedStreams(server).listeners('stream');
    server.removeAllListeners('stream');
    server.on('stream', (stream, headers, ...more: unknown[]) => {
      coalesceChunks(stream);
      gate.enter(stream, () => {
        if (!isGrpc(headers)) {
          plain.emit('stream', stream, headers, ...more);
          return;
        }
        abortOnSlowReader(stream, slowReaderTimeoutMs, () => {
          // etcd's Go client repeats a canceled call, which must not happen to an applied write.
          const isWrite = /\.KV\/(Put|DeleteRange|Txn)$/.test(headers[':path'] ?? '');
          stream.close(isWrite ? constants.NGHTTP2_INTERNAL_ERROR : constants.NGHTTP2_CANCEL);
        });
        extendDeadline(headers);
        for (const listener of listeners) listener.call(server, stream, headers, ...more);
      });
    });
  }
}

const isGrpc = ({ 'content-type': type = '' }: IncomingHttpHeaders): boolean =>
  type.includes('application/grpc');
