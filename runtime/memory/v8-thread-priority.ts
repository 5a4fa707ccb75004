// V8 marks and sweeps on four threads. On two cores, they would leave the main thread less than half
// of a core for the seconds that a large heap takes, and requests would queue up.
import { readdirSync, readFileSync } from 'node:fs';
import { constants, getPriority, setPriority } from 'node:os';

/** A thread whose nice value is this much higher gets about a tenth of the CPU time. */
const niceIncrement = 10;

/**
 * Makes V8's threads yield to the main thread. It finds them by their name, which they have only on
 * Linux. The change lasts, because raising a priority needs privileges.
 */
export function lowerV8ThreadPriority(): void {
  if (process.platform !== 'linux') return;
  try {
    const priority = Math.min(getPriority() + niceIncrement, constants.priority.PRIORITY_LOW);
    for (const id of readdirSync('/proc/self/task'))
      if (readFileSync(`/proc/self/task/${id}/comm`, 'utf8').includes('V8Worker'))
        setPriority(Number(id), priority);
  } catch {
    // A sandbox may hide /proc or forbid the change, which only makes collections more noticeable.
  }
}
