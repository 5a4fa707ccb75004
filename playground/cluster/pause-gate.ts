// Pauses a worker as SIGSTOP pauses a process. A browser cannot suspend a worker, but all of a
// member's work starts with a timer or a message, and the gate holds those back.
import type { Clock } from '../../runtime/time/clock.ts';

export class PauseGate {
  /** Undefined unless the gate is closed. */
  #held: (() => void)[] | undefined;

  run(task: () => void): void {
    if (this.#held) this.#held.push(task);
    else task();
  }

  pause(): void {
    this.#held ??= [];
  }

  resume(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const task of held) task();
  }

  /** Returns a clock whose timers pass through the gate. Its time goes on during a pause. */
  wrap(clock: Clock): Clock {
    return {
      ...clock,
      after: (delayMs, task) => {
        let isCanceled = false;
        const cancel = clock.after(delayMs, () => {
          this.run(() => {
            if (!isCanceled) task();
          });
        });
        return () => {
          isCanceled = true;
          cancel();
        };
      },
    };
  }
}
