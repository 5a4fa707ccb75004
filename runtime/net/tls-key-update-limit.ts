// limitKeyChanges: a client of TLS 1.3 may ask for new keys at any time, in 27 bytes that cost the server some 30 µs. Neither OpenSSL nor
// Node counts how often: one connection with a megabyte a second kept everybody waiting for two seconds.
import { setImmediate } from 'node:timers';
import type { Server, TLSSocket } from 'node:tls';

/** A handshake makes five; TLS wants others after hundreds of gigabytes. */
const keysMax = 200;

/** Cuts connections with more keys than anybody needs. `server` has no connection yet. */
export function limitKeyChanges(server: Server): void {
  const made = new WeakMap<TLSSocket, number>();
  server.on('keylog', (_, socket) => {
    const keys = (made.get(socket) ?? 0) + 1;
    made.set(socket, keys);
    if (keys !== keysMax) return;
    // as: Node's own field. Half a megabyte more would be read in this turn.
    const { _handle: handle } = socket as { _handle?: { readStop?(): void } | null };
    handle?.readStop?.();
    // OpenSSL is at work on this connection.
    setImmediate(() => socket.destroy());
  });
}
