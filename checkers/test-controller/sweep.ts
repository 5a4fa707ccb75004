// The entry point of test-controller, for the command and the library. README.md defines the terms.
import { keepProcessAlive } from '../../runtime/process/keep-process-alive.ts';
import { adviseOnStuckObject } from './clean-runs/stuck-finalizers.ts';
import type { Expectation } from './compare/expectation.ts';
import { performFaultRuns } from './fault-runs.ts';
import type { PlannedRun } from './faults/fault.ts';
import { planRuns } from './faults/plan.ts';
import { reduceToQuickPlan } from './faults/quick.ts';
import { selectRuns } from './faults/selection.ts';
import { readInputs } from './input/read-inputs.ts';
import { DiagnosisError, diagnosisOf } from './model/errors.ts';
import type { SweepDiagnosis, TestControllerReport } from './model/types.ts';
import { redactReport } from './report/redact.ts';
import type { Invocation } from './report/replay-command.ts';
import { assembleReport } from './report/sweep-report.ts';
import { cleanRunId } from './run/settings.ts';
import { seconds } from './run/stopwatch.ts';
import { BudgetError, SweepContext, type SweepHooks } from './sweep-context.ts';

/**
 * @param invocation The options, and the arguments from which a finding's replay command is built.
 * @throws UsageError if an input is invalid.
 */
export async function performSweep(
  invocation: Invocation,
  hooks: SweepHooks,
): Promise<TestControllerReport> {
  const inputs = await readInputs(invocation.options, hooks.signal);
  const sweep = new SweepContext(invocation, inputs, hooks);
  try {
    const report = await keepProcessAlive(performStages(sweep));
    await hooks.onReport?.(report);
    if (sweep.pool.kept !== undefined) await hooks.inspectFailedRun?.(sweep.pool.kept);
    return report;
  } finally {
    await sweep.close();
  }
}

/** The results of the stages that have finished. A sweep that ends early reports them too. */
interface StageResults {
  expectation?: Expectation;
  cleanRunsDurationMs: number;
  plan: readonly PlannedRun[];
}

async function performStages(sweep: SweepContext): Promise<TestControllerReport> {
  const { selection } = sweep.options;
  const { steps } = sweep.settings.scenario;
  const done: StageResults = { cleanRunsDurationMs: 0, plan: [] };
  const error = await sweep.performWithinBudget(async () => {
    done.expectation = await sweep.cleanRuns.createExpectation();
    await reportStuckFinalizers(sweep, done.expectation);
    done.cleanRunsDurationMs = sweep.elapsedMs;
    const allRuns = planRuns(
      done.expectation,
      steps,
      selection.available,
      sweep.cleanRuns.stuckSteps,
    );
    done.plan = selectRuns(allRuns, selection);
    if (selection.isQuick) done.plan = reduceToQuickPlan(done.plan, done.expectation, steps);
    if (selection.replay !== cleanRunId) await performFaultRuns(sweep, done.expectation, done.plan);
  });
  return redactReport(createReport(sweep, done, error), sweep.secrets);
}

async function reportStuckFinalizers(sweep: SweepContext, expectation: Expectation): Promise<void> {
  for (const stuck of await sweep.cleanRuns.findStuckFinalizers(expectation))
    sweep.results.addFinding(cleanRunId, {
      type: 'stuck-finalizer',
      summary: `a finalizer was not removed within ${seconds(sweep.settings.timeoutMs)}`,
      differences: [stuck.message],
      subjects: [{ object: stuck.key }],
      hint: adviseOnStuckObject(stuck),
      ...stuck.evidence,
    });
}

/** @param error What has ended the sweep, or undefined if it has run to its end. */
function createReport(
  sweep: SweepContext,
  done: StageResults,
  error: unknown,
): TestControllerReport {
  const { selection } = sweep.options;
  const { scenario, setupNotes } = sweep.settings;
  const { expectation, plan, cleanRunsDurationMs } = done;
  // A permission counts as unused only if all runs have had the chance to use it.
  const knowsAllUses = error === undefined && selection.replay === undefined && !selection.isQuick;
  const report = assembleReport(sweep.results, {
    expectation,
    stuckSteps: sweep.cleanRuns.stuckSteps,
    plan,
    selection,
    scenario,
    setupNotes,
    areCleanRunsUnfit: error instanceof DiagnosisError,
    diagnosis: error === undefined ? undefined : diagnose(sweep, done, error),
    unusedPermissions: knowsAllUses ? sweep.permissions?.unused() : undefined,
  });
  return { ...report, cleanRunsDurationMs, durationMs: sweep.elapsedMs };
}

/** Says why the sweep ended early. Rethrows an error that is not a result, such as a UsageError. */
function diagnose(sweep: SweepContext, done: StageResults, error: unknown): SweepDiagnosis {
  const diagnosis = diagnosisOf(error);
  if (!(error instanceof BudgetError)) return diagnosis;
  if (done.expectation === undefined)
    return { ...diagnosis, ...sweep.cleanRuns.explainSpentBudget() };
  const advice = `The runs without a fault took ${seconds(done.cleanRunsDurationMs)} of it. Raise --time-budget, or select fewer --faults.`;
  const quickAdvice =
    'For a pull request, --quick performs fewer runs, and exits with 0 if those pass.';
  return {
    ...diagnosis,
    details: sweep.options.selection.isQuick ? [advice] : [advice, quickAdvice],
  };
}
