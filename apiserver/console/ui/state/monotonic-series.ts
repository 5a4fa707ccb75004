// Steps: a number that only grows (the last entry on a disk, a place on the paper), with the time of each step. Looked up both ways.

/** Index of the last item whose number is at most `limit`; -1: none. The numbers must not fall. */
export function lastUpTo<T>(
  items: readonly T[],
  limit: number,
  numberOf: (item: T) => number,
): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const item = items[middle];
    if (item !== undefined && numberOf(item) <= limit) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}

interface Step {
  at: number;
  readonly value: number;
}

const atOf = (step: Step): number => step.at;
const valueOf = (step: Step): number => step.value;

export class Steps {
  #steps: Step[] = [];

  /** What is told again, or late, changes nothing but may correct the time of the last step. */
  reach(value: number, at: number): void {
    const last = this.#steps.at(-1);
    if (last === undefined || value > last.value) {
      this.#steps.push({ at: Math.max(at, last?.at ?? at), value });
    } else if (value === last.value && at < last.at) {
      last.at = Math.max(at, this.#steps.at(-2)?.at ?? at);
    }
  }

  /** The value that holds at this time; undefined: before the first step. */
  valueAt(at: number): number | undefined {
    return this.#steps[lastUpTo(this.#steps, at, atOf)]?.value;
  }

  /** When it came to this value or passed it. */
  whenReached(value: number): number | undefined {
    const before = lastUpTo(this.#steps, value - 1, valueOf);
    return this.#steps[before + 1]?.at;
  }

  get last(): number | undefined {
    return this.#steps.at(-1)?.value;
  }

  forget(steps: number): void {
    this.#steps = this.#steps.slice(steps);
  }

  get length(): number {
    return this.#steps.length;
  }
}
