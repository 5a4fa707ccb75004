// The controller is restarted when it has finished a step, so it has no reason to write anything.
import { writesBetween } from '../../compare/compare-work.js';
import { isStatusPath } from '../../model/field-path.js';
import { expectPromptReaction } from '../fault-context.js';
import { defineFault } from '../fault.js';

export const restart = defineFault({
  name: 'restart',
  set: 'default',
  summary: 'The controller finishes the step, and is restarted.',
  // A new process may lack something that the old one kept in memory for later steps. With --quick,
  // this run tests that for all faults that restart the controller.
  hasDelayedEffect: true,
  plan: () => [{ description: 'restart when the step is finished' }],
  async apply(context) {
    await context.finishStep();
    await context.recordState();
    await context.run.restart();
    return expectPromptReaction(context);
  },
  differences: ({ before, state, found, findSkippedWork }) => [
    ...(before ? writesBetween(before, state) : []),
    ...found,
    ...findSkippedWork(),
  ],
  assumptions: [
    {
      name: 'periodic-write',
      severity: 'note',
      summary:
        'After a restart, the operator wrote a field that it also writes at intervals in the clean runs.',
      explain: ({ type, object, field }, { baseline }) =>
        type === 'write' &&
        baseline.periodicWrites.some((it) => it.object === object && it.field === field) &&
        'this is the write that a clean run also repeats from time to time',
    },
    {
      name: 'status-after-restart',
      severity: 'warning',
      summary: "After a restart, the operator changed the Database's status.",
      explain: ({ type, field, message }) =>
        type === 'write' && isStatusPath(field) && `${message} after a restart`,
    },
  ],
});
