// Plans the faults that span two steps of the test scenario. Normally, a step begins when the
// controller has finished the previous one. If step 2 sets 3 replicas and step 3 sets 5, these runs
// do not wait in between:
//
//   skipped-step   The controller sees no event until step 3 is done, so it never sees 3 replicas.
//   overlap        Step 3 begins right after one of the controller's writes for step 2.
//   recreate       For a deletion and an apply: the objects return as soon as they are gone.
//
// The changes of each step come from the baseline, which records the clean runs (those without a
// fault).
import type { Baseline } from '../compare/baseline.js';
import { wholeObject } from '../model/field-path.js';
import type { Step } from '../model/scenario.js';
import { isDeletedByStep, isUpdatedByStep, type ObjectHistory } from '../model/snapshot.js';
import type { PlannedRun, Span, StepContext } from './planned-run.js';
import { findTargets } from './write-points.js';

/**
 * Whether a later step changes a field that an earlier step has set in the same object. A creation or
 * a deletion (`wholeObject`) counts as setting every field.
 */
const overwrites = (earlier: ObjectHistory, later: ObjectHistory): boolean =>
  earlier.latest.metadata.uid === later.latest.metadata.uid &&
  earlier.stepChanges.some((path) => path === wholeObject || later.stepChanges.includes(path));

/** Sums up the changes of a step and the next one. Returns undefined if either has none. */
function summarizeSpan(baseline: Baseline, index: number): Span | undefined {
  const first = baseline.changedByStep(index);
  const second = baseline.changedByStep(index + 1);
  if (first.length === 0 || second.length === 0) return undefined;
  return {
    startsWithCreation: first.every(({ isNew }) => isNew),
    isOverwritten: first.some((earlier) => second.some((later) => overwrites(earlier, later))),
    endsWithDeletion: second.some(isDeletedByStep),
    // There is one state for each clean run. They agree, so the first stands for all.
    intermediate: baseline.states(index)[0],
    final: baseline.states(index + 1)[0],
  };
}

/**
 * A line for the finding of a run in which the controller misses a deletion and a creation. It sees
 * only that the object with that name has changed, and both objects may have generation 1. If it
 * ignores updates with an unchanged generation, as with controller-runtime's
 * GenerationChangedPredicate, it never reconciles the new object.
 */
const replacementDetail =
  'an informer then reports each new object as an update of the old one, often with the same generation';

export function planSpans(context: StepContext): PlannedRun[] {
  const { baseline, steps, step, index, createRun } = context;
  const next = steps[index + 1];
  const span = summarizeSpan(baseline, index);
  if (next === undefined || span === undefined) return [];
  const runs: PlannedRun[] = [];
  const bothSteps = { endIndex: index + 1, span };
  const createsAgain = step.action.type === 'delete' && next.action.type === 'apply';
  // A creation gets no `skipped-step` run. A controller that misses it first sees the object as the
  // next step leaves it. If that step is an update, `planFreshCreation` already tests this.
  if (!span.startsWithCreation) {
    const description = `the controller sees nothing until step ${next.number} has followed`;
    const details = createsAgain ? [replacementDetail] : [];
    runs.push(createRun('skipped-step', { ...bothSteps, description, details }));
  }
  if (createsAgain) {
    const description = `step ${next.number} creates the objects again as soon as they are gone`;
    runs.push(createRun('recreate', { ...bothSteps, description }));
  }
  // A step with `isRecreation` is not the user's. test-controller has appended it only to test the
  // return of deleted objects, so no `overlap` runs lead into it.
  if (next.isRecreation === true) return runs;
  return [...runs, ...planOverlaps(context, next, span)];
}

/** Plans one run for each of the controller's writes, such as `create ConfigMap default/web`. */
function planOverlaps(context: StepContext, next: Step, span: Span): PlannedRun[] {
  const { baseline, index, writes, createRun } = context;
  const checkpoints = baseline.checkpoints(index);
  return writes.points.map((write) => {
    const [firstOccurrence] = findTargets(checkpoints, write.match, { isAfterCommit: true });
    return createRun('overlap', {
      idSuffix: write.path,
      endIndex: index + 1,
      span,
      description: `step ${next.number} starts right after ${write.label}`,
      write: write.label,
      target: firstOccurrence,
      // By default, only a sample of similar writes is tested.
      isSampledOut: writes.sampledOut.has(write),
    });
  });
}

/** Step 0 only starts the controller. */
const firstUserStepIndex = 1;

/**
 * If the step is an update, plans a run in which the controller sees an object for the first time in
 * its updated form. That run spans all of the user's steps up to this one.
 */
export function planFreshCreation({ baseline, index, createRun }: StepContext): PlannedRun[] {
  if (index <= firstUserStepIndex || !baseline.changedByStep(index).some(isUpdatedByStep))
    return [];
  const description = 'the controller sees only the result of all steps so far';
  return [createRun('fresh-creation', { index: firstUserStepIndex, description })];
}
