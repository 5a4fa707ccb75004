// Limits how many HTTP/2 requests start per event-loop iteration. One socket read can contain ten
// thousand requests, which would block the event loop. A connection with a long queue is not read
// until the queue is empty.
import type { Http2Session, ServerHttp2Stream } from 'node:http2';
import { nativeHandleOf } from '../../runtime/net/socket-internals.ts';
import { maxRequestsPerIteration, RequestGate } from '../../runtime/scheduler/request-gate.ts';
import { yieldToEventLoop } from '../../runtime/scheduler/yield.ts';

/** A gRPC call costs a fraction of an API request, and larger batches share commits and writes. */
export const maxStreamsPerIteration = 3 * maxRequestsPerIteration;

export class StreamGate {
  readonly #gate = new RequestGate(maxStreamsPerIteration);
  readonly #queues = new WeakMap<Http2Session, { length: number; isPaused: boolean }>();

  /** Runs `begin` in a later batch, unless the stream has closed by then. */
  enter(stream: ServerHttp2Stream, begin: () => void): void {
    // The client may reset the stream while it is queued, or the error may already be pending.
    stream.on('error', () => undefined);
    const { session } = stream;
    if (session === undefined) return;
    const queue = this.#queues.get(session) ?? { length: 0, isPaused: false };
    this.#queues.set(session, queue);
    queue.length++;
    this.#gate.enter(session, 0, () => {
      if (--queue.length === 0 && queue.isPaused) {
        queue.isPaused = false;
        // Resumptions are spread out, because the first reads of many sessions would block the loop.
        void yieldToEventLoop().then(() => {
          if (!queue.isPaused) handleOf(session)?.readStart?.();
        });
      }
      if (stream.destroyed || stream.closed) return;
      // Node.js emits 'end' for an empty body without waiting for a reader.
      const hasEnded = stream.readableEnded;
      begin();
      if (hasEnded) stream.emit('end');
    });
    // Pausing for a short queue would make a thousand ordinary clients wait for their resumptions.
    queue.isPaused ||= queue.length >= maxStreamsPerIteration;
    // Stop reading on every call, because Node may have resumed on its own.
    if (queue.isPaused) handleOf(session)?.readStop?.();
  }
}

const handleOf = (session: Http2Session) =>
  session.destroyed ? undefined : nativeHandleOf(session.socket);
