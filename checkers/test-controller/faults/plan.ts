// Asks each fault for its runs at each step, and decides in which order they start.
import type { StuckStep } from '../clean-runs/stuck-steps.ts';
import type { Expectation } from '../compare/expectation.ts';
import { kindInKey } from '../model/object-key.ts';
import type { Step } from '../model/scenario.ts';
import { crash } from './catalog/write-faults.ts';
import type { Fault, PlanContext, PlannedRun } from './fault.ts';
import { findWrites } from './write-points.ts';

/** Returns the runs in the order of the steps. */
export function planRuns(
  expectation: Expectation,
  steps: readonly Step[],
  faults: readonly Fault[],
  stuckSteps: readonly StuckStep[] = [],
): PlannedRun[] {
  return steps.flatMap((step, index) => {
    const writes = findWrites(expectation, index);
    const isBlocked = stuckSteps.some((it) => it.step === step && it.sign.type === 'blocked');
    const context = { expectation, steps, step, index, writes, isBlocked };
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
    return { id, fault, step, index, endIndex: index, variant: idSuffix, ...fields };
  });
}

export const targetsLaterWrite = ({ write }: PlannedRun): boolean =>
  (write?.target?.earlierWrites ?? 0) > 0;

/**
 * Orders the runs in rounds, each with one run of every fault, so that a sweep that ends early has
 * still tried all faults. Without a time budget, all runs of a slow fault start by the second round,
 * so that the others overlap them. With one, they come last, because they can only warn, and the
 * first round also has a crash for each kind that the scenario writes.
 */
export function interleave(runs: readonly PlannedRun[], hasTimeBudget: boolean): PlannedRun[] {
  const crashes = runs.filter((planned) => planned.fault === crash && !isAtStart(planned));
  const firstCrashes = [...Map.groupBy(crashes, kindOf).values()].map(([first]) => first);
  const roundOf = (planned: PlannedRun, position: number): number => {
    if (position === 0 || (hasTimeBudget && firstCrashes.includes(planned))) return 0;
    if (planned.fault.isSlow === true) return hasTimeBudget ? 2 * runs.length + position : 1;
    return isAtStart(planned) ? runs.length + position : position;
  };
  return [...Map.groupBy(runs, ({ fault }) => fault).values()]
    .flatMap((ofFault) =>
      orderByValue(ofFault).map((planned, position) => ({
        planned,
        round: roundOf(planned, position),
      })),
    )
    .sort((a, b) => a.round - b.round)
    .map(({ planned }) => planned);
}

/** The writes of step 0, such as that of a webhook's certificate, are not the reconciler's. */
const isAtStart = ({ index }: PlannedRun): boolean => index === 0;

const kindOf = (planned: PlannedRun): string =>
  `${isAtStart(planned)} ${planned.write ? kindInKey(planned.write.point.key) : ''}`;

/** Puts the scenario's steps before the start, and one write of each kind before a second. */
function orderByValue(runs: readonly PlannedRun[]): PlannedRun[] {
  const byKind = Map.groupBy(runs, kindOf);
  const positionOf = (planned: PlannedRun): number =>
    byKind.get(kindOf(planned))?.indexOf(planned) ?? 0;
  return runs.toSorted(
    (a, b) => Number(isAtStart(a)) - Number(isAtStart(b)) || positionOf(a) - positionOf(b),
  );
}
