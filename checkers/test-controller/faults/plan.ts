// Asks each fault for its runs at each step, and decides in which order they start.
import type { StuckStep } from '../clean-runs/stuck-steps.js';
import type { Baseline } from '../compare/baseline.js';
import type { Step } from '../model/scenario.js';
import type { Fault, PlanContext, PlannedRun } from './fault.js';
import { findWrites } from './write-points.js';

/** Returns the runs in the order of the steps. */
export function planRuns(
  baseline: Baseline,
  steps: readonly Step[],
  faults: readonly Fault[],
  stuckSteps: readonly StuckStep[] = [],
): PlannedRun[] {
  return steps.flatMap((step, index) => {
    const writes = findWrites(baseline, index);
    const isBlocked = stuckSteps.some((it) => it.step === step && it.sign.type === 'blocked');
    const context = { baseline, steps, step, index, writes, isBlocked };
    const runs = faults
      .filter((fault) => isPlannedAt(fault, context))
      .flatMap((fault) => planFault(fault, context));
    // The faults at writes come first, and those at the same write stay together.
    const { points } = context.writes;
    const rankOf = ({ fault, write }: PlannedRun): number =>
      fault.isAtWrite === true && write ? points.indexOf(write.point) : points.length;
    return runs.sort((a, b) => rankOf(a) - rankOf(b));
  });
}

function isPlannedAt(fault: Fault, { step, index }: PlanContext): boolean {
  // Step 0 starts the controller, so it has no events, and no earlier state.
  if (index === 0) return fault.isAtWrite === true;
  return step.isRecreation !== true || fault.isPlannedAtRecreation === true;
}

function planFault(fault: Fault, context: PlanContext): PlannedRun[] {
  const { step, index } = context;
  return fault.plan(context).map(({ idSuffix, ...fields }) => {
    const id = `${step.number}/${fault.name}${idSuffix ? `/${idSuffix}` : ''}`;
    return { id, fault, step, index, endIndex: index, ...fields };
  });
}

export const targetsLaterWrite = ({ write }: PlannedRun): boolean =>
  (write?.target?.earlierWrites ?? 0) > 0;

/**
 * Orders the runs in rounds, each with one run of every fault, so that a sweep whose time budget
 * ends early has still tried all faults. All runs of a slow fault start by the second round.
 */
export function interleave(runs: readonly PlannedRun[]): PlannedRun[] {
  const counts = new Map<Fault, number>();
  const scheduled = runs.map((planned) => {
    const { fault } = planned;
    const round = counts.get(fault) ?? 0;
    counts.set(fault, round + 1);
    return { planned, round: fault.isSlow === true ? Math.min(round, 1) : round };
  });
  return scheduled.sort((a, b) => a.round - b.round).map(({ planned }) => planned);
}
