// Passes the findings of a run through the filters, and turns the decisions into the report.
import { uniqueBy } from '../../runtime/collections.js';
import { causesFailure } from '../report.js';
import { isInside } from '../repository/files/root.js';
import { hideSecrets } from '../repository/secrets/hide-secrets.js';
import type { BaselineUpdate } from './baseline/baseline-file.js';
import { BaselineRun, listMissingPrograms } from './baseline/baseline-run.js';
import type { TentativeMatch, Evidence } from './baseline/evidence.js';
import type { Inputs } from './collect-inputs.js';
import { applyDecisions, countResults } from './count-results.js';
import { applyFilters, isExplained, type Decisions } from './findings/filters.js';
import { listDiagnostics, listFindings, withAdvice, type Finding } from './findings/finding.js';
import { RunFacts } from './findings/run-facts.js';
import type { IgnorePattern } from './ignore.js';
import { qualifiedKindOf, type Results } from './input.js';
import type { LoadProblems } from './load-schemas.js';
import type { Run } from './prepare-run.js';
import type { Diagnostic, NotRenderedSource, ValidateReport } from './types.js';
import {
  describeEmpty,
  findEmptyPaths,
  listPartlyCheckedFiles,
  withNotBuiltFindings,
} from './unchecked-parts.js';

export interface Checked extends LoadProblems {
  readonly results: Results;
}

export interface RunResult {
  readonly report: ValidateReport;
  /** The change that `writeBaseline` or `pruneBaseline` asks for. The caller saves it. */
  readonly baselineUpdate: BaselineUpdate | undefined;
  /** The findings behind the report's diagnostics. */
  readonly findings: readonly Finding[];
  readonly tentativeMatches: readonly TentativeMatch[];
}

export function createReport(
  checked: Checked,
  inputs: Inputs,
  run: Run,
  evidence?: Evidence,
): RunResult {
  const { options } = run;
  const notRendered = inputs.deployed.flatMap((it) => it.listNotRendered());
  const errors = listRunErrors(checked, inputs, run, notRendered);
  const results =
    options.failOnUnchecked === true
      ? withNotBuiltFindings(checked.results, notRendered, inputs)
      : checked.results;

  const acceptsAll = options.writeBaseline === true && errors.length === 0;
  const baseline =
    run.baseline && new BaselineRun(run.baseline, { run, inputs, results, evidence, acceptsAll });
  const facts = new RunFacts(run, inputs, results, baseline);
  const decisions = applyFilters(listFindings(results), facts);
  if (baseline !== undefined) matchUnrequestedWarnings(decisions, facts);

  const advise = (it: Finding): Finding =>
    advisePreprocessed(baseline?.withAcceptedCount(it) ?? it, facts);
  const diagnostics = toDiagnostics(decisions.reported.map(advise), inputs);
  const accepted = listAccepted(decisions.endedBy('baseline'), inputs);
  const newlyAccepted = acceptsAll ? listAccepted(baseline?.listNew() ?? [], inputs) : [];
  const ignored = decisions.endedBy('ignore');
  const warnings = [
    ...run.warnings,
    ...inputs.warnings,
    ...checked.warnings,
    ...describeUnusedSettings(facts.listUnusedPatterns(ignored), inputs, run),
    ...(errors.length === 0 ? describeBaseline(baseline, run) : []),
  ];
  const filtered = applyDecisions(results, decisions, inputs, facts);
  const report = {
    ok:
      errors.length === 0 && !diagnostics.some(({ severity }) => causesFailure(severity, options)),
    kubernetesVersion: run.catalog.release.name,
    diagnostics,
    ...(accepted.length > 0 && { accepted }),
    ...(newlyAccepted.length > 0 && { newlyAccepted }),
    errors,
    ...(warnings.length > 0 && { warnings }),
    files: listFiles(filtered, [...diagnostics, ...accepted], inputs),
    counts: {
      ...countResults(filtered, inputs),
      ignoredDiagnostics: listDiagnostics(ignored, []).length,
      ...(accepted.length > 0 && { acceptedDiagnostics: accepted.length }),
    },
    ...(notRendered.length > 0 && { notRendered }),
    ...listPartlyCheckedFiles(filtered, inputs, decisions),
  };
  return {
    report: hideSecrets(report, inputs.secrets),
    baselineUpdate: baseline?.planUpdate(),
    findings: decisions.reported,
    tentativeMatches: baseline?.listTentativeMatches() ?? [],
  };
}

/** Returns the reasons why the check is incomplete, each of which means exit code 2. */
function listRunErrors(
  checked: Checked,
  inputs: Inputs,
  { options }: Run,
  notRendered: readonly NotRenderedSource[],
): string[] {
  // A baseline that accepted "helm is not on PATH" would let every machine without Helm pass.
  const missingPrograms = options.writeBaseline === true ? listMissingPrograms(inputs) : [];
  return [
    ...inputs.errors,
    ...checked.errors,
    ...findEmptyPaths(inputs, checked.results).map((it) => describeEmpty(it, notRendered)),
    ...missingPrograms.map((it) => `the baseline needs ${it} on PATH`),
  ];
}

/**
 * `validate .` leaves out some warnings about a chart that a hook reports, because the hook names the
 * chart's files. The baseline needs entries for those too, so they pass the filters once more, as if
 * each chart had been named. Only the baseline keeps the result.
 */
function matchUnrequestedWarnings({ endedBy }: Decisions, facts: RunFacts): void {
  const asRequested = endedBy('unrequested-chart').map((finding) => ({
    ...finding,
    facts: finding.facts.filter((it) => it !== 'unrequested-chart'),
  }));
  applyFilters(asRequested, facts);
}

/** Lists each mistake once, and each kind without a schema once. */
const toDiagnostics = (findings: readonly Finding[], { selectedNames }: Inputs): Diagnostic[] =>
  uniqueBy(listDiagnostics(findings, selectedNames), (it) =>
    it.code === 'missing-schema' && it.object !== undefined ? qualifiedKindOf(it.object) : it,
  );

/** Like a run without the baseline, this leaves out a failed build if it lists the cause. */
const listAccepted = (findings: readonly Finding[], inputs: Inputs): Diagnostic[] =>
  toDiagnostics(
    findings.filter((it) => !isExplained(it, findings)),
    inputs,
  );

/** Suggests the setting `preprocessed` for a finding that it would turn into "not checked". */
function advisePreprocessed(finding: Finding, run: RunFacts): Finding {
  const wouldSettingApply =
    finding.facts.includes('from-placeholder') ||
    (finding.diagnostic.code === 'syntax' && run.isInTemplate(finding));
  const advice = 'if another tool fills in this file, add it to the setting "preprocessed"';
  return wouldSettingApply ? withAdvice(finding, advice) : finding;
}

function describeBaseline(baseline: BaselineRun | undefined, run: Run): string[] {
  const { writeBaseline = false, pruneBaseline = false } = run.options;
  // In an editor, a finding comes and goes while the user types.
  const isEditor = run.searchedDirectories === undefined;
  return writeBaseline || pruneBaseline || isEditor ? [] : (baseline?.describeOutdated() ?? []);
}

/** Warns about the patterns of `eachValues` and `ignore` that match nothing. */
function describeUnusedSettings(
  unusedIgnores: readonly IgnorePattern[],
  { deployed }: Inputs,
  { settings, directories, bounds }: Run,
): string[] {
  const aboutValues = settings.eachValues
    .filter((glob) => !deployed.some(({ usedPatterns }) => usedPatterns.has(glob)))
    .map(
      (glob) => `the values ${glob} match no file; the glob is relative to each chart's directory`,
    );
  const aboutIgnores = unusedIgnores.map(
    ({ text }) => `the ignore pattern ${text} matches nothing`,
  );
  const isWholeRun = settings.paths.some((it) => isInside(it, directories.ignore ?? '.'));
  if (isWholeRun) return [...aboutValues, ...aboutIgnores];
  // A run on a few files needs only some of the settings, but --each-values was meant for this run.
  const hasValuesFlag = bounds?.eachValues === undefined;
  return hasValuesFlag ? aboutValues : [];
}

/** Returns the files that have objects or diagnostics. */
function listFiles(
  results: Results,
  diagnostics: readonly Diagnostic[],
  { inFileOrder }: Inputs,
): string[] {
  // With --fail-on-unchecked, the results have further inputs, which come last.
  const withObjects = [...inFileOrder, ...results.keys()]
    .filter((input) => (results.get(input)?.objects ?? 0) > 0)
    .map(({ name }) => name);
  return [...new Set([...withObjects, ...diagnostics.map(({ file }) => file)])];
}
