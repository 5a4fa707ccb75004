// Drops HTTP/2 streams that the client has already reset. Node.js still emits them, and responding
// to one throws an uncaught exception, both in grpc-js and in Node.js's "100 Continue" handling.
// The etcd API and peer servers use this. The Kubernetes API shares only `destroyOnReset`.
import assert from 'node:assert/strict';
import { constants, type Http2Server, type ServerHttp2Stream } from 'node:http2';
import { setImmediate } from 'node:timers';

/** Wraps the stream listeners of `server`, which must have no connections yet, and returns it. */
export function ignoreAbortedStreams(server: Http2Server): Http2Server {
  const listeners = server.listeners('stream');
  assert(listeners.length > 0, 'the server has a stream listener');
  server.removeAllListeners('stream');
  server.on('stream', (stream: ServerHttp2Stream, ...more: unknown[]) => {
    // A client disconnect is not a server error.
    stream.on('error', () => undefined);
    if (stream.destroyed || stream.closed) return;
    destroyOnReset(stream);
    for (const listener of listeners) Reflect.apply(listener, server, [stream, ...more]);
  });
  return server;
}

/** After a reset with NO_ERROR, Node.js would wait forever for a pending write. */
export function destroyOnReset(stream: ServerHttp2Stream): void {
  // If the whole response is already buffered, the reset causes only 'end'.
  stream.on('aborted', destroyIfReset).on('end', destroyIfReset);
}

function destroyIfReset(this: ServerHttp2Stream): void {
  if (this.closed && this.rstCode === constants.NGHTTP2_NO_ERROR && !this.writableFinished)
    setImmediate(() => this.destroy());
}

/**
 * Returns the HTTP/2 servers that a grpc-js server has created for its own or injected connections.
 * grpc-js has no public way to reach them, and their stream listeners must be wrapped.
 */
export function http2ServersOf(grpc: object): readonly Http2Server[] {
  // Safe because this private field exists in the pinned version of grpc-js.
  const { http2Servers } = grpc as { readonly http2Servers: ReadonlyMap<Http2Server, unknown> };
  assert(http2Servers.size > 0, 'grpc-js has a server for HTTP/2');
  return [...http2Servers.keys()];
}
