// One HTTP/2 connection may carry gRPC and plain requests: curl asks for HTTP/2 wherever TLS offers it, and proxies send
// both down one connection. As in etcd each request's content type decides. grpc-js answers 415 to what is not gRPC and
// has no door for others, so its own listener for streams is called for gRPC's alone.
import type { IncomingMessage, ServerResponse } from 'node:http';
import { constants, createServer, type Http2Server, type IncomingHttpHeaders } from 'node:http2';
import type { Server } from '@grpc/grpc-js';
import { http2ServersOf, withoutGone } from '../../runtime/net/http2-aborted-streams.js';
import { joinChunks } from '../../runtime/net/coalesce-chunks.js';
import { StreamTurns } from './stream-gate.js';
import { cutUnread } from './slow-reader-timeout.js';

export type HttpHandler = (request: IncomingMessage, response: ServerResponse) => void;

/** A server for plain requests over HTTP/2, to be given connections or single streams. */
export const plainHttp2 = (handler: HttpHandler): Http2Server =>
  withoutGone(
    createServer((request, response) => {
      // as: Node promises the members of HTTP/1's, and the handlers use no others.
      handler(request as unknown as IncomingMessage, response as unknown as ServerResponse);
    }),
  );

/** From now on `plain` serves what is not gRPC on all connections of `grpc`. `unreadMs`: see slow-reader-timeout.ts. */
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
