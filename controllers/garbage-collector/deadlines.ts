// Measures how long each terminating owner has waited, and queues it again at the deadline.
import { stopOnAbort } from '../framework/leader-election.ts';
import type { ControllerContext } from '../framework/types.ts';

interface Deadline {
  hasPassed: boolean;
  readonly cancel: () => void;
}

export class Deadlines {
  readonly #context: ControllerContext;
  readonly #timeoutMs: number;
  readonly #onPassed: (uid: string) => void;
  readonly #byUid = new Map<string, Deadline>();

  constructor(context: ControllerContext, timeoutMs: number, onPassed: (uid: string) => void) {
    this.#context = context;
    this.#timeoutMs = timeoutMs;
    this.#onPassed = onPassed;
    stopOnAbort(context.signal, () => {
      for (const { cancel } of this.#byUid.values()) cancel();
    });
  }

  /** Does nothing if the owner already has a deadline. */
  start(uid: string): void {
    const { clock, signal } = this.#context;
    if (signal.aborted || this.#byUid.has(uid)) return;
    const deadline: Deadline = {
      hasPassed: false,
      cancel: clock.after(this.#timeoutMs, () => {
        deadline.hasPassed = true;
        this.#onPassed(uid);
      }),
    };
    this.#byUid.set(uid, deadline);
  }

  hasPassed(uid: string): boolean {
    return this.#byUid.get(uid)?.hasPassed === true;
  }

  clear(uid: string): void {
    this.#byUid.get(uid)?.cancel();
    this.#byUid.delete(uid);
  }
}
