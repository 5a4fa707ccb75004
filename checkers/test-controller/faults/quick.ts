// Reduces a plan for --quick: one run of each class of near-duplicates, without the later steps.
import type { Expectation } from '../compare/expectation.ts';
import type { Step } from '../model/scenario.ts';
import type { PlannedRun } from './fault.ts';
import { targetsLaterWrite } from './plan.ts';

/** Returns the same runs, of which those that another run stands for have `similarRunId`. */
export function reduceToQuickPlan(
  plan: readonly PlannedRun[],
  expectation: Expectation,
  steps: readonly Step[],
): PlannedRun[] {
  const candidates = plan.filter(
    (it) => it.notApplicable === undefined && it.isSampledOut !== true,
  );
  const classes = Map.groupBy(candidates.toSorted(byPreference), classOf);
  // A command that changes no object is the user's own check, as of state outside the cluster.
  const lastCheckIndex = steps.findLastIndex(
    ({ action }, index) => action.type === 'run' && expectation.changedByStep(index).length === 0,
  );
  return plan.map((planned) => {
    if (!candidates.includes(planned)) return planned;
    const [chosen = planned] = classes.get(classOf(planned)) ?? [];
    if (chosen !== planned) return { ...planned, similarRunId: chosen.id };
    if (planned.fault.hasDelayedEffect === true) return planned;
    return { ...planned, lastIndex: Math.max(planned.endIndex, lastCheckIndex) };
  });
}

/** The runs of a class differ only in a detail, such as an object's name or a later write's number. */
function classOf(planned: PlannedRun): string {
  const { step, fault, write, variant } = planned;
  const { verb, group, resource, subresource } = write?.point.match ?? {};
  const place = write ? [verb, group, resource, subresource, targetsLaterWrite(planned)] : variant;
  return JSON.stringify([step.number, (fault.coveredBy ?? fault).name, place]);
}

/**
 * The choice goes by ID, because the order of the controller's writes can vary between sweeps. All
 * faults thus get the same object, and so interrupt the work both before and after its write.
 */
function byPreference(a: PlannedRun, b: PlannedRun): number {
  const rankOf = ({ fault, isSecondChoice = false }: PlannedRun): number =>
    Number(isSecondChoice || fault.coveredBy !== undefined);
  return rankOf(a) - rankOf(b) || (a.id < b.id ? -1 : 1);
}
