// Assembles the report at the end of a sweep. It adds the notes that concern no single run, and
// decides whether the sweep has passed, has failed, or is inconclusive.
import { pluralize } from '../../../runtime/text/pluralize.ts';
import type { Coverage } from '../../report.ts';
import { findLeftovers, findUnwrittenKinds } from '../clean-runs/clean-remarks.ts';
import { toStuckNote, withDistinctCauses, type StuckStep } from '../clean-runs/stuck-steps.ts';
import type { Expectation } from '../compare/expectation.ts';
import type { PlannedRun } from '../faults/fault.ts';
import type { SweepDiagnosis, TestControllerReport } from '../model/types.ts';
import type { Inputs } from '../run/settings.ts';
import { describeCoverage, type CoverageInput } from './coverage.ts';
import type { Results } from './results.ts';

interface ReportInput extends Pick<CoverageInput, 'scenario' | 'selection'> {
  readonly plan: readonly PlannedRun[];
  /** The results of the clean runs. Undefined if the sweep ended before they were finished. */
  readonly expectation: Expectation | undefined;
  readonly stuckSteps: readonly StuckStep[];
  /**
   * Whether the clean runs have proved unfit as the expected result, as when a step ended before the
   * controller was done. Then no difference is confirmed, and the coverage is left out.
   */
  readonly areCleanRunsUnfit: boolean;
  /** Why the sweep ended early. Undefined if it ran to its end. */
  readonly diagnosis: SweepDiagnosis | undefined;
  readonly setupNotes: Inputs['setupNotes'];
  readonly unusedPermissions: readonly string[] | undefined;
}

type UntimedReport = Omit<TestControllerReport, 'cleanRunsDurationMs' | 'durationMs'>;

const noCoverage = (): Coverage => ({ checked: [], notChecked: [] });

/** @param results The findings, warnings and notes of the runs. This function adds to them. */
export function assembleReport(results: Results, input: ReportInput): UntimedReport {
  const {
    expectation,
    areCleanRunsUnfit,
    diagnosis,
    scenario,
    selection,
    plan,
    setupNotes = [],
  } = input;
  if (areCleanRunsUnfit) results.withdrawFindings();
  const runsByPlan = new Map(plan.map((planned) => [planned, results.describeRun(planned)]));
  const runs = [...runsByPlan.values()];

  const stuckSteps = withDistinctCauses(input.stuckSteps);
  for (const stuck of stuckSteps) results.addNote(toStuckNote(stuck));
  for (const note of setupNotes) results.addNote(note);
  if (expectation !== undefined) {
    // A stuck finalizer that is a finding needs no warning as well.
    const reported = results.findings(plan).flatMap(({ differences }) => differences);
    for (const warning of findLeftovers(expectation, scenario.steps))
      if (!reported.includes(warning.message)) results.addWarning(warning);
    for (const note of findUnwrittenKinds(expectation)) results.addNote(note);
    addSamplingNote(results, plan);
  }

  const findings = results.findings(plan);
  const hasCoverage = expectation !== undefined && !areCleanRunsUnfit;
  return {
    result: decideResult({ findings, diagnosis, runs }, results),
    diagnosis,
    stuckReason: stuckSteps.find((it) => !results.isAcceptedNote(toStuckNote(it)))?.sign.reason,
    ...(hasScriptedCommands(expectation) && { hasScriptedCommands: true }),
    findings,
    warnings: results.warnings,
    acceptPatterns: results.acceptPatterns,
    notes: results.notes,
    coverage: hasCoverage
      ? describeCoverage({
          expectation,
          scenario,
          selection,
          runs: runsByPlan,
          differing: results.differing,
        })
      : noCoverage(),
    unusedPermissions: input.unusedPermissions,
    runs,
  };
}

const hasScriptedCommands = (expectation: Expectation | undefined): boolean =>
  expectation?.runs.flat().some(({ snapshot }) => snapshot.commands.length > 0) === true;

function decideResult(
  { findings, diagnosis, runs }: Pick<TestControllerReport, 'findings' | 'diagnosis' | 'runs'>,
  results: Results,
): TestControllerReport['result'] {
  if (findings.length > 0) return 'failed';
  if (diagnosis !== undefined) return 'inconclusive';
  // A warning or a note fails the test only with --fail-on-warning or --fail-on-note.
  if (results.hasFailingRemark) return 'failed';
  return runs.some(({ result }) => result === 'inconclusive') ? 'inconclusive' : 'passed';
}

/** Only three of many similar writes, as to `shard-0` to `shard-99`, get faults by default. */
function addSamplingNote(results: Results, plan: readonly PlannedRun[]): void {
  const omitted = plan.filter((it) => it.isSampledOut === true && it.notApplicable === undefined);
  const [example] = omitted;
  if (example === undefined) return;
  const message = `sampled the first, middle and last of similar writes, and left out ${pluralize(omitted.length, 'run')} such as ${example.id}; assuming that they end alike (--faults every-write adds them)`;
  results.addNote({ assumption: 'similar-writes', message });
}
