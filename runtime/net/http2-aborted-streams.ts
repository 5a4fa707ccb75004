// What node's HTTP/2 server leaves undone for clients that leave at once: it hands on their streams when they are gone already, and an
// answer to such a stream throws where nobody catches it, in grpc-js as in node's own "100 Continue". The servers of etcd's API and of
// the members' port pass through here; the Kubernetes API has streams of its own (apiserver/http/transport/http2.ts).
import assert from 'node:assert/strict';
import type { Http2Server, ServerHttp2Stream } from 'node:http2';

/** Returns `server`, which has its listeners for streams, and not any connection yet. */
export function withoutGone(server: Http2Server): Http2Server {
  const listeners = server.listeners('stream');
  assert(listeners.length > 0, 'somebody listens for streams');
  server.removeAllListeners('stream');
  server.on('stream', (stream: ServerHttp2Stream, ...more: unknown[]) => {
    // A client that leaves in the middle is no failure of ours.
    stream.on('error', () => undefined);
    if (stream.destroyed || stream.closed) return;
    for (const listener of listeners) listener.call(server, stream, ...more);
  });
  return server;
}

/** Those that a server of grpc-js has made for its connections, or for those that are handed to it. */
export function http2ServersOf(grpc: object): readonly Http2Server[] {
  // as: private, and bundled in the version that the tests have seen.
  const { http2Servers } = grpc as { readonly http2Servers: ReadonlyMap<Http2Server, unknown> };
  assert(http2Servers.size > 0, 'grpc-js has a server for HTTP/2');
  return [...http2Servers.keys()];
}
