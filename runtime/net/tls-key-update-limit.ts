// Limits TLS 1.3 KeyUpdate messages. Each is 27 bytes and costs the server about 30 µs, and neither
// OpenSSL nor Node.js limits them. One connection at 1 MB/s blocked the event loop for two seconds.
import { setImmediate } from 'node:timers';
import type { Server, TLSSocket } from 'node:tls';
import { nativeHandleOf } from './socket-internals.ts';

/** A handshake derives five keys, and TLS needs new ones only after hundreds of gigabytes. */
const maxKeys = 200;

/** Destroys connections that derive `maxKeys` keys. `server` must have no connections yet. */
export function limitKeyUpdates(server: Server): void {
  const keyCounts = new WeakMap<TLSSocket, number>();
  server.on('keylog', (_, socket) => {
    const keys = (keyCounts.get(socket) ?? 0) + 1;
    keyCounts.set(socket, keys);
    if (keys !== maxKeys) return;
    // Stop reading, or another 500 KB would be processed in this iteration.
    nativeHandleOf(socket)?.readStop?.();
    // Deferred, because OpenSSL is still processing this connection.
    setImmediate(() => socket.destroy());
  });
}
