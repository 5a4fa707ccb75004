// The stage that performs the planned runs. `Confirmation` asks for attempts at each until its
// result is certain, the pool gives each attempt a new cluster, and `Results` collects what they show.
import type { Expectation } from './compare/expectation.ts';
import type { PlannedRun } from './faults/fault.ts';
import { interleave } from './faults/plan.ts';
import { InconclusiveError } from './model/errors.ts';
import type { Run } from './run/run.ts';
import type { SweepContext } from './sweep-context.ts';
import { Attempt, type AttemptResult } from './verdict/attempt.ts';
import { Confirmation, resultIfOmitted, type RunResult } from './verdict/confirmation.ts';
import { recheck, type Suspicion } from './verdict/deviation.ts';
import type { AttemptRequest, PerformAttempt } from './verdict/repeats.ts';

const noFaultApplies = 'no selected fault applies to this controller';

/** @throws InconclusiveError if none of the runs applies. */
export async function performFaultRuns(
  sweep: SweepContext,
  expectation: Expectation,
  plan: readonly PlannedRun[],
): Promise<void> {
  const { options, settings, parallel, results, onProgress } = sweep;
  const applicable = plan.filter((planned) => resultIfOmitted(planned) === undefined);
  const selected = interleave(applicable, options.timeBudget !== undefined);
  if (selected.length === 0) throw new InconclusiveError(noFaultApplies);
  const omitted = plan.length - selected.length;
  const others = omitted === 0 ? '' : ` (and ${omitted} that are not applicable or sampled out)`;
  onProgress(`Runs with a fault: ${selected.length}${others}, ${parallel} at a time`);

  // A run's duration counts from its first attempt, and not from the time that it was queued.
  const startTimesMs = new Map<string, number>();
  const confirmation = createConfirmation(sweep, expectation, (planned, request) =>
    sweep.pool.withRun({ id: planned.id, isUrgent: request.isRepeat }, (run) => {
      if (!startTimesMs.has(planned.id)) startTimesMs.set(planned.id, sweep.elapsedMs);
      return performAttempt(sweep, run, { expectation, planned, ...request });
    }),
  );
  const finished: RunResult['result'][] = [];
  const perform = async (planned: PlannedRun): Promise<void> => {
    const { id, fault } = planned;
    const timeoutMs = options.timeout ?? fault.defaultTimeoutMs ?? settings.timeoutMs;
    const runResult = await confirmation.judge(planned, timeoutMs);
    results.addRunResult(id, runResult, sweep.elapsedMs - (startTimesMs.get(id) ?? 0));
    finished.push(runResult.result);
    // This line quotes nothing, and redacting it would learn all Secrets again after each run.
    sweep.hooks.onProgress?.(
      `[${finished.length}/${selected.length}] ${runResult.result.padEnd(6)} ${id}`,
    );
  };
  // Without parallelism, each run is judged before the next starts. Otherwise the time budget
  // could end with many runs started and few judged.
  if (parallel === 1) for (const planned of selected) await perform(planned);
  else await Promise.all(selected.map(perform));
  if (finished.every((result) => result === 'not-applicable'))
    throw new InconclusiveError(noFaultApplies);
}

function createConfirmation(
  sweep: SweepContext,
  expectation: Expectation,
  attempt: PerformAttempt,
): Confirmation {
  const { cleanRuns, results, hooks, parallel, onProgress } = sweep;
  return new Confirmation({
    attempt,
    startLongRun: (stepIndex) => {
      // If the result turns out to be needed, `addLongRun` reports the error.
      cleanRuns.startLongRun(expectation, stepIndex).catch(() => undefined);
    },
    addLongRun: (stepIndex) => cleanRuns.addLongRun(expectation, stepIndex),
    recheck: (deviation) => recheck(deviation, expectation),
    onScheduledWork: results.addScheduledWork,
    onExit: results.addExit,
    onProgress,
    // A repeat that deviates has its cluster kept for `inspectFailedRun`, but the long run may yet
    // show that the deviation is harmless. So with that hook, the repeat waits for the long run.
    startsEarly: parallel > 1 && hooks.inspectFailedRun === undefined,
  });
}

async function performAttempt(
  { options, results, pool }: SweepContext,
  run: Run,
  request: AttemptRequest & { expectation: Expectation; planned: PlannedRun },
): Promise<AttemptResult> {
  const { id } = request.planned;
  const { checksSkippedWork } = options.selection;
  const onSuspicion = (suspicion: Suspicion): void => {
    results.addUnconfirmed(id, suspicion);
    request.onSuspicion?.(suspicion);
  };
  const { accept } = options;
  const attempt = new Attempt(run, { ...request, checksSkippedWork, accept, onSuspicion });
  const result = await attempt.perform().finally(() => results.differing.push(...attempt.subjects));
  if (result.type === 'deviated') results.addUnconfirmed(id, result.deviation);
  // A repeat that passes does not refute the first attempt.
  if (result.type === 'passed' && request.confirmsIndex === undefined) results.dropUnconfirmed(id);
  if (result.type === 'passed' || result.type === 'deviated')
    results.addRemarks(id, attempt.remarks);

  // The marks decide which runs an HTML report records, and which cluster stays open.
  const hasWarning = attempt.remarks.some(({ severity }) => severity === 'warning');
  if (result.type !== 'passed' || result.exit !== undefined || hasWarning) pool.markFailed(run);
  const confirmsFinding =
    result.type === 'deviated' &&
    result.deviation.type !== 'warning' &&
    result.deviation.stepIndex === request.confirmsIndex;
  if (confirmsFinding) pool.keepFailed(run, id);
  return result;
}
