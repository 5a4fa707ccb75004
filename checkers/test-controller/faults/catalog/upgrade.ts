// The old version of --upgrade-from performs all steps so far, and then the new one takes over.
import { performCleanStep } from '../../clean-runs/clean-step.ts';
import { findRejected, findReplaced } from '../../compare/compare-work.ts';
import { isCorrectable, isOnSide, type Difference } from '../../model/difference.ts';
import { InconclusiveError } from '../../model/errors.ts';
import { isLabelOrAnnotation } from '../../model/field-path.ts';
import { describeStep } from '../../model/scenario.ts';
import { countExisting, groupOf, hasSameValue } from '../../model/state.ts';
import { cutOffLine } from '../../run/evidence.ts';
import { expectDelayedReaction, type ActiveFault, type FaultContext } from '../fault-context.ts';
import { defineFault, type Circumstances } from '../fault.ts';

const maxOldVersionLogLines = 5;

export const upgrade = defineFault({
  name: 'upgrade',
  set: 'explicit',
  summary:
    'The command of `--upgrade-from` runs until a step is finished, and then the new build takes over. The manifests stay the same.',
  selectedBy: 'upgradeFrom',
  hasDelayedEffect: true,
  plan({ step }) {
    // A deletion leaves the new version nothing to take over.
    if (step.action.type === 'delete') return [];
    return [{ index: 0, description: 'upgrade when the old version has finished the step' }];
  },
  apply: upgradeAfterSteps,
  // The new version may write whatever it needs, so it does not count how often an object was
  // created or changed. A replaced Pod or a rejected write does.
  differences: ({ expectation, cleanStates, before, state, found, requestsSinceFault }) => [
    ...(before ? findReplaced(cleanStates, before, state) : []),
    ...findRejected(requestsSinceFault, expectation.requests),
    ...found.filter(isCorrectable),
  ],
  assumptions: [
    {
      name: 'upgrade-metadata',
      severity: 'note',
      summary: 'After an upgrade, a label or an annotation differs.',
      explain: ({ field }) =>
        isLabelOrAnnotation(field) && 'nothing depends on this label or annotation',
    },
    {
      name: 'upgrade-leftover',
      severity: 'warning',
      summary:
        'The old build created a ConfigMap, which the new build neither creates nor deletes.',
      explain: (difference, circumstances) =>
        isLeftByOldVersion(difference, circumstances) &&
        `${difference.message}; the old version left it`,
    },
  ],
});

async function upgradeAfterSteps(context: FaultContext): Promise<ActiveFault> {
  const { run, steps } = context;
  run.startWithPreviousVersion();
  for (const step of steps) {
    try {
      await performCleanStep(run, step);
    } catch (error) {
      if (!(error instanceof InconclusiveError)) throw error;
      const message = `with the old version, in ${describeStep(step)}: ${error.message}`;
      const log = run.controller.log.slice(-maxOldVersionLogLines).map(cutOffLine);
      throw new InconclusiveError(message, [...error.details, ...log]);
    }
  }
  await context.recordState();
  await run.upgrade();
  return expectDelayedReaction(context);
}

/** Whether an object or a field that the clean runs lack was already there before the upgrade. */
function isLeftByOldVersion(difference: Difference, { before, state }: Circumstances): boolean {
  if (!isOnSide(difference, 'extra')) return false;
  const existedBefore = countExisting(groupOf(before, difference.object)) > 0;
  return existedBefore && hasSameValue(difference, before, state);
}
