// A request without a body still makes Node run a readable stream through its whole life: five callbacks and as
// many trips through the tick queue, a twelfth of the time of a GET. Newer versions of Node spare it on request
// (http.createServer's optimizeEmptyRequests); this does the same, by the same fields, where that is not there.
import type { IncomingMessage } from 'node:http';

interface StreamState {
  ended: boolean;
  endEmitted: boolean;
  destroyed: boolean;
  closed: boolean;
  closeEmitted: boolean;
}

/** Marks the body of a request that declares none as read to its end. */
export function endEmptyBody(request: IncomingMessage): void {
  const { headers } = request;
  if (headers['content-length'] !== undefined || headers['transfer-encoding'] !== undefined) return;
  // as: fields of Node's own.
  const insides = request as unknown as { _dumped: boolean; _readableState?: StreamState };
  const state = insides._readableState;
  // Not the Node this was written for: it works without, only slower.
  if (state?.endEmitted !== false) return;
  insides._dumped = true;
  state.ended = true;
  state.endEmitted = true;
  state.destroyed = true;
  state.closed = true;
  state.closeEmitted = true;
}
