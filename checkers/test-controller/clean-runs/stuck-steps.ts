// Finds the steps that end in a failure even in the clean runs. For example, a database operator
// may wait forever for a connection to its Pods, in which no container runs. The faults are then
// tested against that failure, and "Passed" says little about the code that comes after it, so the
// progress and the report say so.
import { groupBy } from '../../append.js';
import type { Checkpoint } from '../compare/checkpoint.js';
import type { SweepNote } from '../model/remark-types.js';
import { describeStep, type Step } from '../model/scenario.js';
import { shapeOfLine } from '../run/evidence.js';
import { findSigns, type Sign, type StepEnd } from './signs.js';

export interface StuckStep {
  readonly step: Step;
  readonly sign: Sign;
}

/**
 * Returns the steps that are stuck in all of the runs, each with its first sign in the first run.
 * @param runs The checkpoints, as `runs[run][step]`.
 */
export function findStuckSteps(
  runs: readonly (readonly Checkpoint[])[],
  scenario: StepEnd['scenario'],
): StuckStep[] {
  const lastWaitIndex = scenario.steps.findLastIndex(hasWait);
  return scenario.steps.flatMap((step, index) => {
    const signs = runs.map((run) => {
      const checkpoint = run[index];
      const harmlessLog = run[lastWaitIndex]?.log ?? [];
      // A step has a checkpoint only if its wait conditions hold.
      const context = { step, scenario, harmlessLog, hasMetWait: hasWait(step) };
      return checkpoint && findSigns({ ...checkpoint, ...context })[0];
    });
    const [sign] = signs;
    return sign === undefined || signs.includes(undefined) ? [] : [{ step, sign }];
  });
}

const hasWait = ({ conditions }: Step): boolean => conditions.length > 0;

/** Keeps the first step with each cause. `shapeOfLine` removes the numbers and IDs from a cause. */
export const withDistinctCauses = (stuckSteps: readonly StuckStep[]): StuckStep[] =>
  [...groupBy(stuckSteps, ({ sign }) => shapeOfLine(sign.reason)).values()].flatMap((same) =>
    same.slice(0, 1),
  );

export const toStuckNote = ({ step, sign }: StuckStep): SweepNote => ({
  assumption: 'clean-runs-stuck',
  message: `the clean runs look stuck in ${describeStep(step)}: ${sign.evidence}; assuming that this is the intended result. ${sign.advice}`,
});

export const describeSign = ({ evidence, advice }: Sign): string[] => [
  `Cause: ${evidence}`,
  `Try: ${advice}`,
];
