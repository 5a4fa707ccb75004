// Limits how many HTTP/2 requests start per event-loop iteration. One socket read can contain ten
// thousand requests, which would block the event loop. A connection is not read while it has queued
// requests.
import type { Http2Session, ServerHttp2Stream } from 'node:http2';
import { nativeHandleOf } from '../../runtime/net/socket-internals.js';
import { RequestGate } from '../../runtime/scheduler/request-gate.js';
import { yieldToEventLoop } from '../../runtime/scheduler/yield.js';

export class StreamGate {
  readonly #gate = new RequestGate();
  /** The number of queued streams per session. */
  readonly #waiting = new Map<Http2Session, number>();

  /** Runs `begin` now or in a later iteration, unless the stream has closed by then. */
  enter(stream: ServerHttp2Stream, begin: () => void): void {
    // The client may reset the stream while it is queued, or the error may already be pending.
    stream.on('error', () => undefined);
    const { session } = stream;
    if (session === undefined) return;
    let hasWaited = false;
    const hasBegun = this.#gate.enter(session, 0, () => {
      if (hasWaited) this.#dequeue(session);
      if (!stream.destroyed && !stream.closed) begin();
    });
    if (hasBegun) return;
    hasWaited = true;
    this.#enqueue(session);
  }

  #enqueue(session: Http2Session): void {
    this.#waiting.set(session, (this.#waiting.get(session) ?? 0) + 1);
    // Stop reading on every call, because Node may have resumed on its own.
    handleOf(session)?.readStop?.();
  }

  #dequeue(session: Http2Session): void {
    const left = (this.#waiting.get(session) ?? 1) - 1;
    if (left > 0) {
      this.#waiting.set(session, left);
      return;
    }
    this.#waiting.delete(session);
    // Resumptions are spread out, because the first reads of many sessions would block the loop.
    void yieldToEventLoop().then(() => {
      if (!this.#waiting.has(session)) handleOf(session)?.readStart?.();
    });
  }
}

const handleOf = (session: Http2Session) =>
  session.destroyed ? undefined : nativeHandleOf(session.socket);
