// The state machine alone as a store, for tests of what stands on one.
import { systemClock, type Clock } from '../../runtime/clock.js';
import type { KeyValueStore } from '../../store/kv.js';
import { LocalStore } from '../../store/state/local-store.js';
import { StateMachine } from '../../store/state/state-machine.js';
import { memoryTables } from '../../store/backend/backend.js';

const quotaBytesDefault = 2 * 2 ** 30;

/** A store in memory without log or disk: gone with the process. Leases expire by `clock`. */
export function openInMemoryStore(
  clock: Clock = systemClock,
  quotaBytes: number = quotaBytesDefault,
): KeyValueStore {
  return new LocalStore(StateMachine.open(memoryTables(), { clock, quotaBytes }), clock);
}
