// Plans and injects a fault at one write of the controller, such as `create Secret default/db`.
import type {
  FaultAction,
  FaultHandle,
} from '../../../../apiserver/apimachinery/test-control-types.ts';
import { matchesRequest } from '../../../../cluster/test-controls/match.ts';
import {
  expectDelayedReaction,
  inject,
  type ActiveFault,
  type FaultContext,
} from '../fault-context.ts';
import type { PlanContext, RunPlan } from '../fault.ts';
import { findChangesOf, findTargets, thinOut, type WritePoint } from '../write-points.ts';

/** If a write has more later writes than this, they are sampled. */
const maxLaterWrites = 4;

interface AtWriteOptions {
  /** The words before the write in a description, such as `crash after`. */
  readonly prefix: string;
  /** Whether the fault strikes once the server has stored the write. */
  readonly isAfterCommit: boolean;
  /** Restricts the fault to writes with a resourceVersion or another precondition. */
  readonly needsPrecondition?: boolean;
}

/** Plans one run for each time that the controller makes a write in this step. */
export const planAtWrites = (context: PlanContext, options: AtWriteOptions): RunPlan[] =>
  context.writes.points.flatMap((point) => planAtWrite(context, point, options));

function planAtWrite(
  { expectation, index, writes }: PlanContext,
  point: WritePoint,
  { prefix, isAfterCommit, needsPrecondition = false }: AtWriteOptions,
): RunPlan[] {
  const match = { ...point.match, ...(needsPrecondition && { hasPrecondition: true }) };
  const checkpoints = expectation.checkpoints(index);
  const [first, ...later] = findTargets(checkpoints, match, { isAfterCommit });
  const isSampledOut = writes.sampledOut.has(point);
  const firstRun: RunPlan = {
    idSuffix: point.path,
    description: `${prefix} ${point.label}`,
    write: { point, label: point.label, target: first },
    // Every clean run has made the write, so `first` is missing only because of `hasPrecondition`.
    notApplicable: first ? undefined : 'the write has no resourceVersion or precondition',
    isSampledOut,
  };
  const sampled = thinOut(later, maxLaterWrites);
  const laterRuns = later.map((target): RunPlan => {
    const number = target.earlierWrites + 1;
    const label = `${point.label} (write ${number})`;
    const changes = findChangesOf(target, checkpoints[0]);
    return {
      idSuffix: `${point.path}:${number}`,
      description: `${prefix} ${label}`,
      faultDetails: changes.length === 0 ? [] : [`write ${number} changes ${changes.join(', ')}`],
      write: { point, label, target },
      isSampledOut: isSampledOut || !sampled.includes(target),
    };
  });
  return [firstRun, ...laterRuns];
}

/**
 * Injects a rule that applies `action` to the planned write. Returns a getter for that rule, which
 * gives undefined until the rule has fired.
 *
 * Several requests may match, so two numbers select the write. Suppose that a step updates a status
 * three times, and that the second update changes nothing. The third one then has:
 * - `earlierWrites: 1`: the rule is injected only after one update has changed the object.
 * - `skip: 1`: the rule then lets one request pass, and fires at the next.
 */
export function injectAtWrite(
  context: FaultContext,
  action: FaultAction,
): () => FaultHandle | undefined {
  const { match = {}, skip = 0, earlierWrites = 0 } = context.planned.write?.target ?? {};
  const { requestLog, user } = context.run.environment;
  const injectRule = (): FaultHandle => inject(context, action, { match, skip, times: 1 });
  let rule = earlierWrites === 0 ? injectRule() : undefined;
  let seenWrites = 0;
  requestLog.onFinished((record) => {
    const isMatchingChange = record.changed === true && matchesRequest({ ...match, user }, record);
    if (!isMatchingChange) return;
    seenWrites += 1;
    if (seenWrites === earlierWrites) rule = injectRule();
  });
  // `count` is the number of times that the rule has fired.
  return () => (rule?.count === 1 ? rule : undefined);
}

/** Answers the write with an error, before or after it is committed. */
export async function failWrite(context: FaultContext, action: FaultAction): Promise<ActiveFault> {
  const getFiredRule = injectAtWrite(context, action);
  await context.run.perform(context.planned.step);
  return expectDelayedReaction(context, () => getFiredRule() !== undefined);
}

/**
 * Performs the step, and calls `onHeld` once, while the write is held. The write may come after this
 * function has returned, so each later tick of the run polls for it.
 * @returns A function that tells whether `onHeld` has been called.
 */
export async function holdWrite(
  context: FaultContext,
  at: 'before-commit' | 'after-commit',
  onHeld: (rule: FaultHandle) => Promise<void>,
): Promise<() => boolean> {
  const { run, planned } = context;
  const getFiredRule = injectAtWrite(context, { type: 'hold', at });
  let hasFired = false;
  run.onEachTick(async () => {
    const rule = getFiredRule();
    if (hasFired || rule === undefined) return;
    hasFired = true;
    await onHeld(rule);
  });
  await run.perform(planned.step);
  return () => hasFired;
}
