// Opens a state machine synchronously, which suits the small backends of tests.
import { runToCompletion } from '../../../runtime/scheduler/incremental.ts';
import type { Backend } from '../../../store/backend/backend.ts';
import { committedEntries } from '../../../store/backend/chunked-commit.ts';
import { restoreIndex } from '../../../store/state/mvcc/index-restore.ts';
import { StateMachine, type StateMachineOptions } from '../../../store/state/state-machine.ts';
import { getSliceBudget } from '../../../store/state/state.ts';

export function openStateMachine(backend: Backend, options: StateMachineOptions): StateMachine {
  const stored = runToCompletion(restoreIndex(committedEntries(backend), getSliceBudget(options)));
  return new StateMachine(backend, options, stored);
}
