// Exposes the bare state machine as a store, for tests of code that depends on one.
import { systemClock, type Clock } from '../../../runtime/time/clock.ts';
import type { KeyValueStore } from '../../../store/kv.ts';
import { LocalStore } from './local-store.ts';
import { memoryBackend } from '../../../store/backend/backend.ts';
import { openStateMachine } from './open-state-machine.ts';

const quotaBytesDefault = 2 * 2 ** 30;

/** Opens an in-memory store without a WAL or persistence. Leases expire according to `clock`. */
export function openInMemoryStore(
  clock: Clock = systemClock,
  quotaBytes: number = quotaBytesDefault,
): KeyValueStore {
  return new LocalStore(openStateMachine(memoryBackend(), { clock, quotaBytes }), clock);
}
