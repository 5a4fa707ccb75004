// The controller sees an object for the first time in its updated form. The run spans all of the
// user's steps up to the update.
import { isCorrectable, type Difference } from '../../model/difference.ts';
import { isUpdatedByStep } from '../../model/snapshot.ts';
import { defineFault } from '../fault.ts';
import { hideSteps } from '../shared/suspension.ts';

/** Step 0 only starts the controller. */
const firstUserStepIndex = 1;

export const freshCreation = defineFault({
  name: 'fresh-creation',
  set: 'all',
  summary:
    'The operator first sees the Database when it has 15Gi. If the result differs from that of the resize, you get a warning.',
  stopsAfterItsStep: true,
  isSlow: true,
  plan({ expectation, index }) {
    const isUpdate =
      index > firstUserStepIndex && expectation.changedByStep(index).some(isUpdatedByStep);
    const description = 'the controller sees only the result of all steps so far';
    return isUpdate ? [{ index: firstUserStepIndex, description }] : [];
  },
  apply: hideSteps,
  // The objects have another history on purpose, so only the present state counts.
  differences: ({ found }) => found.filter(isCorrectable),
  assumptions: [
    {
      name: 'fresh-creation',
      severity: 'warning',
      summary:
        'A Database that is created with 15Gi ends differently from one that was resized to 15Gi.',
      explain: describeFreshCreation,
    },
  ],
});

/**
 * In this fault, the controller sees only the final spec, while the clean runs reached it through
 * updates. If the results differ, the clean runs are the likelier ones to be wrong.
 */
function describeFreshCreation(difference: Difference): string {
  if (difference.type !== 'field' && difference.type !== 'count')
    return `${difference.message} in a fresh creation of the same spec`;
  const { object, field, actual, expected } = difference;
  const subject = `${object}: ${field ?? 'the number of objects'}`;
  return `${subject} is ${expected} after an update, but ${actual} after a fresh creation of the same spec`;
}
