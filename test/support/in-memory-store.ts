// Exposes the bare state machine as a store, for tests of code that depends on one.
import { systemClock, type Clock } from '../../runtime/clock.js';
import type { KeyValueStore } from '../../store/kv.js';
import { LocalStore } from '../../store/state/local-store.js';
import { StateMachine } from '../../store/state/state-machine.js';
import { memoryBackend } from '../../store/backend/backend.js';

const quotaBytesDefault = 2 * 2 ** 30;

/** Opens an in-memory store without a WAL or persistence. Leases expire according to `clock`. */
export function openInMemoryStore(
  clock: Clock = systemClock,
  quotaBytes: number = quotaBytesDefault,
): KeyValueStore {
  return new LocalStore(StateMachine.open(memoryBackend(), { clock, quotaBytes }), clock);
}
