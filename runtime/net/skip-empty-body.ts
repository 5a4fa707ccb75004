// Skips the stream lifecycle for requests without a body. Node.js otherwise runs five callbacks
// through the tick queue, which is a twelfth of the time of a GET. This sets the same fields as the
// `optimizeEmptyRequests` option of newer Node.js versions.
import type { IncomingMessage } from 'node:http';

interface StreamState {
  ended: boolean;
  endEmitted: boolean;
  destroyed: boolean;
  closed: boolean;
  closeEmitted: boolean;
}

/** Marks the body as fully read if the request declares none. */
export function skipEmptyBody(request: IncomingMessage): void {
  const { headers } = request;
  if (headers['content-length'] !== undefined || headers['transfer-encoding'] !== undefined) return;
  // Safe because these are Node's internal fields, and their presence is checked below.
  const internals = request as unknown as { _dumped: boolean; _readableState?: StreamState };
  const state = internals._readableState;
  // Skip the optimization if this Node.js version has different internals.
  if (state?.endEmitted !== false) return;
  internals._dumped = true;
  state.ended = true;
  state.endEmitted = true;
  state.destroyed = true;
  state.closed = true;
  state.closeEmitted = true;
}
