// A state machine whose deferred tasks the test runs itself, and enough keys to make it yield
// often.
import type { StateMachine } from '../../../store/state/state-machine.ts';
import { memoryBackend } from '../../../store/backend/backend.ts';
import { putOp } from '../../contracts/operations.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';
import { apply, command, openMachine } from './machines.ts';
import { Scheduler } from '../../../runtime/scheduler/scheduler.ts';

/** Opens a machine that yields every few keys, and returns it with its queue of deferred tasks. */
export function openSlow(backend = memoryBackend()) {
  const turns: (() => void)[] = [];
  const clock = new SteppedClock();
  const machine = openMachine(backend, {
    clock,
    sliceBudget: 100,
    scheduler: new Scheduler((task) => turns.push(task)),
  });
  return { machine, clock, turns };
}

export const keys = Array.from({ length: 50 }, (_, index) => `k${String(index).padStart(2, '0')}`);

export function fill(machine: StateMachine): void {
  for (const key of keys) apply(machine, command(putOp(key, `old ${key}`)));
}
