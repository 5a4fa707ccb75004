// Turns the results of the checked inputs into the report that the user sees.
//
// 1. List the run errors, such as a path without objects. They mean that the check is incomplete.
// 2. Pass each finding through findings/filters.ts, which reports it, drops it, or accepts it
//    because of --ignore or the baseline (the file of accepted findings).
// 3. Show each reported mistake once, count the objects, and list what was not checked.
// 4. Hide the values of Secrets.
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

/** The result of each input, and the problems that occurred while checking or loading schemas. */
export interface Checked extends LoadProblems {
  readonly results: Results;
}

export interface RunResult {
  readonly report: ValidateReport;
  /** The change that `writeBaseline` or `pruneBaseline` asks for. The caller saves it. */
  readonly baselineUpdate: BaselineUpdate | undefined;
  /** The findings behind the report's diagnostics. */
  readonly findings: readonly Finding[];
  /**
   * The matches of baseline entries that need evidence from git or other files, as after a move.
   */
  readonly tentativeMatches: readonly TentativeMatch[];
}

/** @param evidence Given in a second call, to decide the `tentativeMatches` of the first. */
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

  // --write-baseline accepts every finding, but only if the check is complete.
  const acceptsAll = options.writeBaseline === true && errors.length === 0;
  const baseline =
    run.baseline && new BaselineRun(run.baseline, { run, inputs, results, evidence, acceptsAll });
  const facts = new RunFacts(run, inputs, results, baseline);
  const decisions = applyFilters(listFindings(results), facts);
  if (baseline !== undefined) matchUnrequestedWarnings(decisions, facts);

  const addHints = (finding: Finding): Finding =>
    advisePreprocessed(baseline?.withAcceptedCount(finding) ?? finding, facts);
  const diagnostics = toDiagnostics(decisions.reported.map(addHints), inputs);
  const accepted = listAccepted(decisions.endedBy('baseline'), inputs);
  const newlyAccepted = acceptsAll ? listAccepted(baseline?.listNew() ?? [], inputs) : [];
  const ignored = decisions.endedBy('ignore');
  const warnings = [
    ...run.warnings,
    ...inputs.warnings,
    ...checked.warnings,
    ...describeUnusedSettings(facts.listUnusedPatterns(ignored), inputs, run),
    ...(errors.length === 0 ? describeOutdatedBaseline(baseline, run) : []),
  ];
  const filtered = applyDecisions(results, decisions, inputs, facts);
  const hasFailingDiagnostic = diagnostics.some(({ severity }) => causesFailure(severity, options));
  const report = {
    ok: errors.length === 0 && !hasFailingDiagnostic,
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
 * Lets the baseline see the warnings that the filter `unrequested-chart` has hidden. For example,
 * `validate .` hides `missing-schema` in a chart that it merely found, but a pre-commit hook names
 * the chart's files and so reports it. A baseline written by `validate .` must make that hook pass
 * too. The hidden warnings therefore pass the filters again, as if each chart had been named. The
 * result is discarded: the purpose is that the filter `baseline` records them.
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

/**
 * Lists the findings that the baseline accepts. A failed build is left out if its cause, such as a
 * syntax error, is in the list, just as it would be among the reported findings.
 */
const listAccepted = (findings: readonly Finding[], inputs: Inputs): Diagnostic[] =>
  toDiagnostics(
    findings.filter((it) => !isExplained(it, findings)),
    inputs,
  );

/**
 * Suggests the setting `preprocessed` for a finding that comes from text such as `$HOST` or
 * `{{ if }}`.
 */
function advisePreprocessed(finding: Finding, run: RunFacts): Finding {
  const wouldSettingApply =
    finding.facts.includes('from-placeholder') ||
    (finding.diagnostic.code === 'syntax' && run.isInTemplate(finding));
  const advice = 'if another tool fills in this file, add it to the setting "preprocessed"';
  return wouldSettingApply ? withAdvice(finding, advice) : finding;
}

/**
 * Warns about baseline entries that no longer match, unless this run updates the baseline anyway.
 */
function describeOutdatedBaseline(baseline: BaselineRun | undefined, run: Run): string[] {
  const { writeBaseline = false, pruneBaseline = false } = run.options;
  // An editor shows no such warning, because a finding comes and goes while the user types.
  const isEditor = run.searchedDirectories === undefined;
  return writeBaseline || pruneBaseline || isEditor ? [] : (baseline?.describeOutdated() ?? []);
}

/** Warns about the patterns of `eachValues` and `ignore` that match nothing. */
function describeUnusedSettings(
  unusedIgnores: readonly IgnorePattern[],
  { deployed }: Inputs,
  { settings, directories, bounds }: Run,
): string[] {
  const valuesWarnings = settings.eachValues
    .filter((glob) => !deployed.some(({ usedPatterns }) => usedPatterns.has(glob)))
    .map(
      (glob) => `the values ${glob} match no file; the glob is relative to each chart's directory`,
    );
  const ignoreWarnings = unusedIgnores.map(
    ({ text }) => `the ignore pattern ${text} matches nothing`,
  );
  // A pattern from the settings file may be meant for files that this run has not selected. So the
  // warnings need a run on the whole directory to which the patterns are relative.
  const isWholeRun = settings.paths.some((it) => isInside(it, directories.ignore ?? '.'));
  if (isWholeRun) return [...valuesWarnings, ...ignoreWarnings];
  // The flag --each-values was meant for this very run. Only a value from the settings has
  // `bounds`.
  const hasValuesFlag = bounds?.eachValues === undefined;
  return hasValuesFlag ? valuesWarnings : [];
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
