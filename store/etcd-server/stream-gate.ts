// StreamTurns: so many requests over HTTP/2 begin in one turn of the event loop. A client may send ten thousand in what is read at once,
// and everybody waited for them. While some of a connection wait for their turn nothing more is read from it.
import type { Http2Session, ServerHttp2Stream } from 'node:http2';
import { inTurn } from '../../runtime/net/coalesce-chunks.js';
import { Turnstile } from '../../runtime/scheduler/request-gate.js';

/** Of a connection that Node's HTTP/2 reads itself. */
interface Handle {
  readStop?(): void;
  readStart?(): void;
}

export class StreamTurns {
  readonly #turnstile = new Turnstile();
  /** How many wait. */
  readonly #waiting = new Map<Http2Session, number>();

  /** Runs `begin` now or in a later turn, unless the client has left by then. */
  enter(stream: ServerHttp2Stream, begin: () => void): void {
    // Its client may leave while it waits, or have left already: then its error is yet to come.
    stream.on('error', () => undefined);
    const { session } = stream;
    if (session === undefined) return;
    let hasWaited = false;
    const hasBegun = this.#turnstile.enter(session, 0, () => {
      if (hasWaited) this.#leave(session);
      if (!stream.destroyed && !stream.closed) begin();
    });
    if (hasBegun) return;
    hasWaited = true;
    this.#wait(session);
  }

  #wait(session: Http2Session): void {
    this.#waiting.set(session, (this.#waiting.get(session) ?? 0) + 1);
    // Also when it was stopped before: Node itself may have begun anew.
    handleOf(session)?.readStop?.();
  }

  #leave(session: Http2Session): void {
    const left = (this.#waiting.get(session) ?? 1) - 1;
    if (left > 0) {
      this.#waiting.set(session, left);
      return;
    }
    this.#waiting.delete(session);
    // A dozen that go on at once would hold up everybody with what is read first.
    inTurn(() => {
      if (!this.#waiting.has(session)) handleOf(session)?.readStart?.();
    });
  }
}

function handleOf(session: Http2Session): Handle | undefined {
  if (session.destroyed) return undefined;
  // as: Node's own field
  const { _handle: handle } = session.socket as { _handle?: Handle | null };
  return handle ?? undefined;
}
