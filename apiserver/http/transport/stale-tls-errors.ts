// Keeps a connection open after OpenSSL has found a wrong signature in the client's chain, as it
// does when it tries the wrong one of two CAs with the same subject. OpenSSL marks the certificate
// as unverified and continues, but leaves an entry in its error queue, which Node.js takes for a
// failure of the next read. The socket stays unauthorized, so authentication verifies the chain.
import type { Server, TLSSocket } from 'node:tls';

interface SocketInternals {
  readonly _handle?: { onerror?: (error: Error) => void } | null;
}

/** Call it after HTTP/2 is attached, so that it sees the connections of both protocols. */
export function discardStaleTlsErrors(server: Server): void {
  const states = new WeakMap<TLSSocket, 'handshaking' | 'established'>();
  server.prependListener('secureConnection', (socket) => {
    states.set(socket, 'established');
    // Reading the certificate empties the queue.
    if (!socket.authorized) socket.getPeerCertificate();
  });
  // A read can also end between the certificate and the rest of the handshake. No other event
  // provides the socket by then, and with TLS 1.2, this one can be too late. The keys are not used.
  server.on('keylog', (_line, socket) => {
    if (states.has(socket)) return;
    states.set(socket, 'handshaking');
    // Safe because every step is optional. Without these internals, the connection is closed.
    const handle = (socket as SocketInternals)._handle;
    const onError = handle?.onerror;
    if (!handle || onError === undefined) return;
    handle.onerror = (error): void => {
      // If the error is fatal after all, as for a client that lacks its certificate's key, OpenSSL
      // sends an alert and never completes the handshake, which then times out.
      const mayBeStale =
        states.get(socket) === 'handshaking' && !error.message.includes('SSL routines');
      if (!mayBeStale) onError.call(handle, error);
    };
  });
}
