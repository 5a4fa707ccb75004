// The controller is restarted when it has finished a step, so it has no reason to write anything.
import { writesBetween } from '../../compare/compare-work.ts';
import type { Difference } from '../../model/difference.ts';
import { isOwnAnnotation, isStatusPath } from '../../model/field-path.ts';
import { masks } from '../../model/masks.ts';
import { groupOf, hasSameValue, valueAt } from '../../model/state.ts';
import { expectPromptReaction } from '../fault-context.ts';
import { defineFault, type Circumstances } from '../fault.ts';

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
      explain: ({ type, object, field }, { expectation }) =>
        type === 'write' &&
        expectation.periodicWrites.some((it) => it.object === object && it.field === field) &&
        'this is the write that a clean run also repeats from time to time',
    },
    {
      name: 'status-after-restart',
      severity: 'warning',
      summary:
        "After a restart, the operator changed the Database's status, or only the time in an annotation.",
      explain: (difference, circumstances) =>
        difference.type === 'write' &&
        (isStatusPath(difference.field) || isRenewedTime(difference, circumstances)) &&
        `${difference.message} after a restart`,
    },
  ],
});

/** An annotation such as `last-sync` serves as a status. One in a Pod template would start a rollout. */
function isRenewedTime(difference: Difference, { before, state }: Circumstances): boolean {
  const { object, field } = difference;
  if (field === undefined || !isOwnAnnotation(field)) return false;
  const hasTime = valueAt(groupOf(state, object).fields(), field)?.includes(masks.time) === true;
  return hasTime && hasSameValue(difference, before, state);
}
