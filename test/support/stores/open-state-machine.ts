// Opens a state machine synchronously, which suits the small backends of tests.
import { runToCompletion } from '../../../runtime/scheduler/incremental.js';
import type { Backend } from '../../../store/backend/backend.js';
import { committedEntries } from '../../../store/backend/chunked-commit.js';
import { restoreIndex } from '../../../store/state/mvcc/index-restore.js';
import { StateMachine, type StateMachineOptions } from '../../../store/state/state-machine.js';
import { getSliceBudget } from '../../../store/state/state.js';

export function openStateMachine(backend: Backend, options: StateMachineOptions): StateMachine {
  const stored = runToCompletion(restoreIndex(committedEntries(backend), getSliceBudget(options)));
  return new StateMachine(backend, options, stored);
}
