import { builtInRegistry } from '../admission/plugins/admit.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';

/** Returns watch caches for an authorizer, and `set`, which changes or deletes an object in them. */
export function createInformerDeps() {
  const listeners = new Map();
  const cacheOf = ({ plural }) => ({
    follow({ changed }) {
      listeners.set(plural, changed);
      return Promise.resolve({ entries: [], stop: () => undefined });
    },
  });
  return {
    resources: builtInRegistry,
    caches: { clock: new SteppedClock(), for: cacheOf },
    signal: new AbortController().signal,
    set: (plural, path, object, sizeBytes = 0) =>
      listeners.get(plural)({ path, after: object && { sizeBytes, read: () => object } }),
  };
}
