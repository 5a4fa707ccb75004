// The faults that span two steps. Normally, a step begins when the controller has finished the
// previous one. If step 2 sets 3 replicas and step 3 sets 5, these runs do not wait in between:
//
//   skipped-step   The controller sees no event until step 3 is done, so it never sees 3 replicas.
//   overlap        Step 3 begins right after one of the controller's writes for step 2.
//   recreate       For a deletion and an apply: the objects return as soon as they are gone.
import type { Expectation } from '../../compare/expectation.ts';
import { isIrreversible, isOnSide, type Difference } from '../../model/difference.ts';
import { isAnnotation, isStatusPath, wholeObject } from '../../model/field-path.ts';
import type { Step } from '../../model/scenario.ts';
import { isDeletedByStep, type ObjectHistory } from '../../model/snapshot.ts';
import { countExisting, groupOf, hasSameValue, type State } from '../../model/state.ts';
import { isDeleting } from '../../run/actions.ts';
import { Stopwatch } from '../../run/stopwatch.ts';
import {
  expectPromptReaction,
  MissedFaultError,
  passIdleTime,
  performEarly,
  reactionMs,
  waitWhile,
  type ActiveFault,
  type FaultContext,
} from '../fault-context.ts';
import { defineFault, type Fault, type PlanContext, type RunPlan } from '../fault.ts';
import { injectAtWrite } from '../shared/at-write.ts';
import { hideSteps } from '../shared/suspension.ts';
import { findTargets } from '../write-points.ts';

/** The facts about the two steps. */
interface Span {
  /** Whether the first step only creates objects. */
  readonly startsWithCreation: boolean;
  /** Whether the second step replaces a value of the first, which the controller may never see. */
  readonly isOverwritten: boolean;
  readonly endsWithDeletion: boolean;
  /** The state of a clean run after the first step. */
  readonly intermediate: State | undefined;
  /** The state of a clean run after the second step. */
  readonly final: State | undefined;
}

/**
 * A line for the finding of a run in which the controller misses a deletion and a creation. It sees
 * only that the object with that name has changed, and both objects may have generation 1. If it
 * ignores updates with an unchanged generation, as with controller-runtime's
 * GenerationChangedPredicate, it never reconciles the new object.
 */
const replacementDetail =
  'an informer then reports each new object as an update of the old one, often with the same generation';

/** The members that say how these faults' runs are judged. */
const judgedAsSpan: Pick<Fault<Span>, 'differences' | 'assumptions'> = {
  // If one step starts before the previous one is finished, less work may be needed.
  differences: ({ found }) => [...found],
  assumptions: [
    {
      name: 'deleted-before-seen',
      severity: 'note',
      summary:
        'The Database was deleted early, so the operator never created a Secret that the clean runs leave behind.',
      explain: (difference, { params: span }) =>
        span.endsWithDeletion &&
        difference.type === 'count' &&
        difference.side === 'missing' &&
        'nothing needs it after the deletion',
    },
    {
      name: 'depends-on-history',
      severity: 'warning',
      summary:
        'Two steps followed each other quickly, and a status or an annotation ends with another value than in the clean runs.',
      explain: (difference, { params: span }) =>
        canDependOnHistory(difference, span) &&
        `${difference.message}, if a step follows before the controller has finished the previous one`,
    },
  ],
};

export const skippedStep = defineFault<Span>({
  name: 'skipped-step',
  set: 'all',
  summary: 'The operator gets no events between steps 2 and 3, so it never sees the resize.',
  needsRecreation: true,
  plan: (context) =>
    planSpan(context, (next, span) => {
      // A controller that misses a creation first sees the object as the next step leaves it. If
      // that step is an update, `fresh-creation` already tests this.
      if (span.startsWithCreation) return [];
      const description = `the controller sees nothing until step ${next.number} has followed`;
      return [
        { description, faultDetails: createsAgain(context.step, next) ? [replacementDetail] : [] },
      ];
    }),
  apply: hideSteps,
  ...judgedAsSpan,
});

export const overlap = defineFault<Span>({
  name: 'overlap',
  set: 'all',
  summary:
    'Step 2 starts while the operator is still waiting for the response to a write of step 1.',
  plan: (context) => planSpan(context, (next) => planOverlaps(context, next)),
  apply: overlapSteps,
  ...judgedAsSpan,
});

export const recreate = defineFault<Span>({
  name: 'recreate',
  set: 'all',
  summary:
    'Step 4 creates the Database as soon as the old one is gone, without waiting for the operator.',
  needsRecreation: true,
  plan: (context) =>
    planSpan(context, (next) => {
      const description = `step ${next.number} creates the objects again as soon as they are gone`;
      return createsAgain(context.step, next) ? [{ description }] : [];
    }),
  apply: recreateAtOnce,
  ...judgedAsSpan,
});

const createsAgain = (step: Step, next: Step): boolean =>
  step.action.type === 'delete' && next.action.type === 'apply';

/** Calls `plan` if this step and the next both change objects, and extends its runs to both. */
function planSpan(
  { expectation, steps, index }: PlanContext,
  plan: (next: Step, span: Span) => RunPlan[],
): RunPlan<Span>[] {
  const next = steps[index + 1];
  const span = summarizeSpan(expectation, index);
  if (next === undefined || span === undefined) return [];
  return plan(next, span).map((run) => ({ ...run, endIndex: index + 1, params: span }));
}

/**
 * Whether a later step changes a field that an earlier step has set in the same object. A creation or
 * a deletion (`wholeObject`) counts as setting every field.
 */
const overwrites = (earlier: ObjectHistory, later: ObjectHistory): boolean =>
  earlier.latest.metadata.uid === later.latest.metadata.uid &&
  earlier.stepChanges.some((path) => path === wholeObject || later.stepChanges.includes(path));

/** Sums up the changes of a step and the next one. Returns undefined if either has none. */
function summarizeSpan(expectation: Expectation, index: number): Span | undefined {
  const first = expectation.changedByStep(index);
  const second = expectation.changedByStep(index + 1);
  if (first.length === 0 || second.length === 0) return undefined;
  return {
    startsWithCreation: first.every(({ isNew }) => isNew),
    isOverwritten: first.some((earlier) => second.some((later) => overwrites(earlier, later))),
    endsWithDeletion: second.some(isDeletedByStep),
    // There is one state for each clean run. They agree, so the first stands for all.
    intermediate: expectation.states(index)[0],
    final: expectation.states(index + 1)[0],
  };
}

/** Plans one run for each of the controller's writes. */
function planOverlaps({ expectation, index, writes }: PlanContext, next: Step): RunPlan[] {
  // The recreation step only tests the return of deleted objects, so no overlap leads into it.
  if (next.isRecreation === true) return [];
  const checkpoints = expectation.checkpoints(index);
  return writes.points.map((point) => {
    const [target] = findTargets(checkpoints, point.match, { isAfterCommit: true });
    return {
      idSuffix: point.path,
      description: `step ${next.number} starts right after ${point.label}`,
      write: { point, label: point.label, target },
      isSampledOut: writes.sampledOut.has(point),
    };
  });
}

/** Starts the next step while the controller waits for the response to the write. */
async function overlapSteps(context: FaultContext): Promise<ActiveFault> {
  const { run, planned, cleanIdleMs } = context;
  const getFiredRule = injectAtWrite(context, { type: 'hold', at: 'after-commit' });
  const releaseResponse = (): void => getFiredRule()?.release();
  // The step itself may need the controller, for example to answer a webhook. If the step is
  // blocked, `perform` calls `releaseResponse`, so that the two do not wait for each other.
  await run.perform(planned.step, releaseResponse);
  // Without a fault, the write comes within `cleanIdleMs`, so the wait for it ends there.
  await waitWhile(context, ({ idleMs }) => getFiredRule() === undefined && idleMs < cleanIdleMs);
  if (getFiredRule() === undefined)
    throw new MissedFaultError({ type: 'never-fired', isOptional: false });

  await performSecondStep(context, releaseResponse);
  // The controller's informers get time to see the second step before the response arrives.
  await passIdleTime(context, reactionMs);
  releaseResponse();
  // The controller was silent because it was held, so the wait for it to settle starts again.
  run.restartQuietPeriod();
  return expectPromptReaction(context);
}

/** Performs a step that deletes objects, and creates them again as soon as they are gone. */
async function recreateAtOnce(context: FaultContext): Promise<ActiveFault> {
  await context.run.perform(context.planned.step);
  await performSecondStep(context);
  return expectPromptReaction(context);
}

/**
 * Performs the second of a fault's two steps. If the first was a deletion and the second is not, it
 * waits until the objects are gone. It calls `releaseResponse` if a finalizer or a webhook needs
 * the controller to go on.
 */
async function performSecondStep(
  context: FaultContext,
  releaseResponse = (): void => undefined,
): Promise<void> {
  const { planned, steps } = context;
  const secondStep = steps.at(-1) ?? planned.step;
  if (secondStep.action.type !== 'delete') await waitForDeletions(context, releaseResponse);
  await performEarly(context, secondStep, releaseResponse);
}

/** Waits until the objects that the first step has deleted, if any, are gone. */
async function waitForDeletions(
  { run, planned, cleanIdleMs }: FaultContext,
  releaseResponse: () => void,
): Promise<void> {
  const stopwatch = new Stopwatch(run);
  while (await isDeleting(run, planned.step)) {
    // A deletion that hangs needs no error here, because the comparison after the second step
    // shows it.
    if (stopwatch.idleMs > cleanIdleMs + run.settings.timeoutMs) return;
    // The controller may have to remove a finalizer, which it cannot do while its write is held.
    releaseResponse();
    await run.tick();
    // A controller that is never idle would not reach the limit above.
    stopwatch.throwIfBusyTooLong(run.settings.timeoutMs);
  }
}

/**
 * Whether a correct controller can end differently, because it saw fewer intermediate states. If two
 * steps set 3 and then 5 replicas in quick succession, for example, it may never see the 3.
 */
function canDependOnHistory(difference: Difference, span: Span): boolean {
  const { type, field } = difference;
  // An irreversible difference, such as an additional creation, concerns the controller's actions.
  // Those may differ if it never saw the first step.
  if (isIrreversible(difference)) return true;
  // A status or an annotation often counts generations, or records the last transition.
  if (isStatusPath(field) || isAnnotation(field)) return true;
  // The deletion may have come before the controller acted on the first step. An object that
  // outlives the deletion then has a field's older value, or lacks the field.
  if (span.endsWithDeletion) return type === 'field' && !isOnSide(difference, 'extra');
  if (span.startsWithCreation) return isKeptFromFirstStep(difference, span);
  // A missing field or object may result from the first step's value, which the controller never saw.
  return span.isOverwritten && isOnSide(difference, 'missing');
}

/**
 * Whether the clean runs got the field or object in the first step, and kept it in the second. A
 * controller may set a volume's size only at its creation, for example. If it first sees the spec of
 * the second step, it then ends with another size than in the clean runs.
 */
function isKeptFromFirstStep(difference: Difference, span: Span): boolean {
  const { type, object } = difference;
  const { intermediate, final, isOverwritten } = span;
  if (type === 'field') return hasSameValue(difference, intermediate, final);
  // A whole object may be missing if only the first spec asks for it: the clean runs created it and
  // never deleted it, while in this run the second step overwrote that spec before it was seen.
  const isObjectMissing = type === 'count' && isOnSide(difference, 'missing');
  const wasKept =
    countExisting(groupOf(intermediate, object)) === countExisting(groupOf(final, object));
  return isObjectMissing && wasKept && isOverwritten;
}
