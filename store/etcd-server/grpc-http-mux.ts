// Routes each HTTP/2 stream by content type, as etcd does. One connection can carry both gRPC and
// plain HTTP: curl negotiates HTTP/2 over TLS, and proxies share connections. grpc-js responds with
// 415 to other requests and has no hook for them, so this module wraps its stream listener.
import type { IncomingMessage, ServerResponse } from 'node:http';
import { constants, createServer, type Http2Server, type IncomingHttpHeaders } from 'node:http2';
import type { Server } from '@grpc/grpc-js';
import { http2ServersOf, withoutGone } from '../../runtime/net/http2-aborted-streams.js';
import { joinChunks } from '../../runtime/net/coalesce-chunks.js';
import { StreamTurns } from './stream-gate.js';
import { cutUnread } from './slow-reader-timeout.js';

export type HttpHandler = (request: IncomingMessage, response: ServerResponse) => void;

/**
 * Creates an HTTP/2 server for non-gRPC requests, which is handed connections or single streams.
 */
export const plainHttp2 = (handler: HttpHandler): Http2Server =>
  withoutGone(
    createServer((request, response) => {
      // Safe because the handlers use only Node's HTTP/1 compatibility API.
      handler(request as unknown as IncomingMessage, response as unknown as ServerResponse);
    }),
  );

/** Routes the non-gRPC streams of `grpc` to `plain`. `unreadMs` is the slow reader timeout. */
export function splitStreams(grpc: Server, plain: Http2Server, unreadMs: number): void {
  const turns = new StreamTurns();
  for (const server of http2ServersOf(grpc)) {
    const listeners = withoutGone(server).listeners('stream');
    server.removeAllListeners('stream');
    server.on('stream', (stream, headers, ...more: unknown[]) => {
      joinChunks(stream);
      turns.enter(stream, () => {
        if (!isGrpc(headers)) {
          plain.emit('stream', stream, headers, ...more);
          return;
        }
        cutUnread(stream, unreadMs, () => {
          stream.close(constants.NGHTTP2_CANCEL);
        });
        for (const listener of listeners) listener.call(server, stream, headers, ...more);
      });
    });
  }
}

const isGrpc = ({ 'content-type': type = '' }: IncomingHttpHeaders): boolean =>
  type.includes('application/grpc');
