// Accessors for private fields of Node.js sockets that have no public equivalent. Every field is
// treated as optional, which makes the casts safe: without it, only the workaround is lost.
import type { Duplex } from 'node:stream';

interface NativeHandle {
  /** Negative on Windows. */
  readonly fd?: number;
  readStart?(): void;
  readStop?(): void;
}

/**
 * Returns the handle that TLS and HTTP/2 read from directly. `socket.pause()` does not stop those
 * reads, but `readStop` does.
 */
export const nativeHandleOf = (socket: Duplex): NativeHandle | null | undefined =>
  (socket as { _handle?: NativeHandle | null })._handle;

/** Returns the TCP socket under a TLS socket, to respond to a client that does not speak TLS. */
export const tcpSocketOf = (socket: Duplex): Duplex | undefined =>
  (socket as { _parent?: Duplex })._parent;

/** Returns the stream that an HTTP/2 session was given, if Node.js had to wrap it in a socket. */
export const wrappedStreamOf = (socket: Duplex): Duplex | undefined =>
  (socket as { stream?: Duplex }).stream;

/** Whether the peer has closed its side. `readableEnded` stays false while any data is unread. */
export const hasReceivedEnd = (socket: Duplex): boolean =>
  (socket as { _readableState?: { ended?: boolean } })._readableState?.ended === true;
