// Finds the steps that end in a failure even in the clean runs. For example, a database operator
// may wait forever for a connection to its Pods, in which no container runs. The faults are then
// tested against that failure, and "Passed" says little about the code that comes after it, so the
// progress and the report say so.
import { uniqueBy } from '../../../runtime/collections/collections.ts';
import type { Checkpoint } from '../compare/checkpoint.ts';
import type { SweepNote } from '../model/remark-types.ts';
import { describeStep, type Step } from '../model/scenario.ts';
import { shapeOfLine } from '../run/evidence.ts';
import { type Sign, type StepEnd } from './sign.ts';
import { findSigns } from './signs.ts';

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
  return scenario.steps.flatMap((step, index) => {
    const signs = runs.map((run) => findSignsOfStep(run, index, scenario)[0]);
    const [sign] = signs;
    return sign === undefined || signs.includes(undefined) ? [] : [{ step, sign }];
  });
}

/** @param run The checkpoints of one run, at least up to the step. */
export function findSignsOfStep(
  run: readonly Checkpoint[],
  index: number,
  scenario: StepEnd['scenario'],
): Sign[] {
  const checkpoint = run[index];
  const step = scenario.steps[index];
  if (checkpoint === undefined || step === undefined) return [];
  const lastWaitIndex = scenario.steps.findLastIndex(hasWait);
  const harmlessLog = run[Math.min(index, lastWaitIndex)]?.log ?? [];
  // A step has a checkpoint only if its wait conditions hold.
  const signs = findSigns({
    ...checkpoint,
    step,
    scenario,
    harmlessLog,
    hasMetWait: hasWait(step),
  });
  const isLastStep = index === scenario.steps.length - 1;
  return isLastStep && hasWrittenOnlyAtStart(run) ? [...signs, noReaction] : signs;
}

/** Such a controller would pass every fault without reconciling, if it writes a certificate, for example. */
function hasWrittenOnlyAtStart(run: readonly Checkpoint[]): boolean {
  const [atStart, ...later] = run.map(({ requests }) => requests.some(({ changed }) => changed));
  return atStart === true && later.length > 0 && !later.includes(true);
}

export const noReactionAdvice =
  'Check that it watches the namespace of the samples. If it is slow to react, raise --quiet-period.';

const noReaction: Sign = {
  type: 'symptom',
  endsSweep: true,
  reason: 'the controller does not react to the scenario',
  evidence: 'the controller has changed nothing since its start',
  advice: noReactionAdvice,
};

const hasWait = ({ conditions }: Step): boolean => conditions.length > 0;

/** Keeps the first step with each cause. `shapeOfLine` removes the numbers and IDs from a cause. */
export const withDistinctCauses = (stuckSteps: readonly StuckStep[]): StuckStep[] =>
  uniqueBy(stuckSteps, ({ sign }) => shapeOfLine(sign.reason));

export const toStuckNote = ({ step, sign }: StuckStep): SweepNote => ({
  assumption: 'clean-runs-stuck',
  message: `the clean runs look stuck in ${describeStep(step)}: ${sign.evidenceInNote ?? sign.evidence}; assuming that this is the intended result. ${sign.advice}`,
});

const labels: Readonly<Record<Sign['type'], string>> = {
  blocked: 'Cause',
  'pending-pod': 'Cause',
  'possible-cause': 'Possible cause',
  symptom: 'Symptom',
};

/** Returns the evidence of each sign, and the advice once after the signs that share it. */
export const describeSigns = (...signs: Sign[]): string[] =>
  [...Map.groupBy(signs, ({ advice }) => advice)].flatMap(([advice, same]) => [
    ...same.map((sign) => `${labels[sign.type]}: ${sign.evidence}`),
    `Try: ${advice}`,
  ]);
