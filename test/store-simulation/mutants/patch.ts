// Builds mutants by replacing methods in this process for the duration of their runs.
import type { NetworkFaults } from '../network.ts';
import type { Focus } from '../run.ts';

export interface Mutant {
  readonly name: string;
  /** The rule that the mutant breaks. */
  readonly how: string;
  /** Installs the mutant and returns a function that restores the original. */
  readonly install: () => () => void;
  /** The faults that expose the mutant soonest. */
  readonly focus?: Focus;
  /** Exposes the mutant in place of the random runs. */
  readonly scenario?: () => Promise<void>;
  /** The default number of runs does not trigger the mutant, so it runs only on request. */
  readonly isRare?: boolean;
}

export const lossyNetwork: NetworkFaults = {
  lossRate: 0.2,
  duplicateRate: 0,
  splitRate: 0.9,
  usualMs: 10,
};

/** Replaces a method with `wrap(original)` and returns a function that restores it. */
export function patch<T extends object, K extends keyof T>(
  prototype: T,
  name: K,
  wrap: (original: T[K]) => T[K],
): () => void {
  const original = prototype[name];
  prototype[name] = wrap(original);
  return () => {
    prototype[name] = original;
  };
}
