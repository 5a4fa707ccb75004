// Turns the results of the checked inputs into the report that the user sees.
//
// 1. List the run errors, such as a path without objects. They mean that the check is incomplete.
// 2. Pass each finding through findings/filters.ts, which reports it, drops it, or accepts it
//    because of --ignore or the baseline (the file of accepted findings).
// 3. Show each reported mistake once, count the objects, and list what was not checked.
// 4. Hide the values of Secrets.
import { uniqueBy } from '../../runtime/collections/collections.ts';
import { causesFailure } from '../report.ts';
import { isInside } from '../repository/files/root.ts';
import { hideSecrets } from '../repository/secrets/hide-secrets.ts';
import type { BaselineUpdate } from './baseline/baseline-file.ts';
import { BaselineRun } from './baseline/baseline-run.ts';
import type { TentativeMatch, Evidence } from './baseline/evidence.ts';
import type { Inputs } from './collect-inputs.ts';
import { applyDecisions, countResults } from './count-results.ts';
import { applyFilters, isExplained, type Decisions } from './findings/filters.ts';
import { listDiagnostics, listFindings, withAdvice, type Finding } from './findings/finding.ts';
import { RunFacts } from './findings/run-facts.ts';
import type { IgnorePattern } from './ignore.ts';
import { qualifiedKindOf, type Results } from './input.ts';
import type { LoadProblems } from './load-schemas.ts';
import { describeMissingPrograms } from './missing-programs.ts';
import type { Run } from './prepare-run.ts';
import { realPathOf } from './survey.ts';
import type { Diagnostic, NotRenderedSource, ValidateReport } from './types.ts';
import {
  describeUncheckedPaths,
  listPartlyCheckedFiles,
  withNotBuiltFindings,
} from './unchecked-parts.ts';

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
  /** The files with an object that the user has left out, as with --skip. */
  readonly leftOutFiles: readonly string[];
  /** The files with an object that was skipped, such as another tool's configuration. */
  readonly skippedFiles: readonly string[];
  /**
   * The findings whose match with a baseline entry is uncertain. For example, an entry names
   * `a.yaml`, but its finding is now in `b.yaml`. The entry applies if the file was renamed, but
   * not if it was copied.
   */
  readonly tentativeMatches: readonly TentativeMatch[];
}

/**
 * @param evidence What git and the files outside the run say about the `tentativeMatches` of an
 *   earlier call, such as whether `b.yaml` is a copy. The first call omits it.
 */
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
      ? withNotBuiltFindings(checked.results, notRendered)
      : checked.results;

  // --write-baseline accepts every finding, but only if the check is complete.
  const acceptsAll = options.writeBaseline === true && errors.length === 0;
  const baseline =
    run.baseline && new BaselineRun(run.baseline, { run, inputs, results, evidence, acceptsAll });
  const runFacts = new RunFacts(run, inputs, results, baseline);
  const decisions = applyFilters(listFindings(results), runFacts);

  const filtered = { results, errors, notRendered, decisions, runFacts, baseline, acceptsAll };
  const report = assembleReport(filtered, checked, inputs, run);
  return {
    report: hideSecrets(report, inputs.secrets),
    baselineUpdate: baseline?.planUpdate(),
    findings: decisions.reported,
    leftOutFiles: [...results].filter(([, it]) => it.leftOutObjects > 0).map(([{ name }]) => name),
    skippedFiles: [...results].filter(([, it]) => it.skippedObjects > 0).map(([{ name }]) => name),
    tentativeMatches: baseline?.listTentativeMatches() ?? [],
  };
}

/** The outcome of steps 1 and 2. */
interface FilteredRun {
  /** The result of each input, still with all its findings. */
  readonly results: Results;
  readonly errors: readonly string[];
  readonly notRendered: readonly NotRenderedSource[];
  /** The outcome of each finding. `endedBy(name)` lists those that the named filter took out. */
  readonly decisions: Decisions;
  /** Answers questions about the run, such as which patterns of --ignore are unused. */
  readonly runFacts: RunFacts;
  readonly baseline: BaselineRun | undefined;
  /** Whether --write-baseline adds all new findings to the baseline. */
  readonly acceptsAll: boolean;
}

/** Performs step 3. */
function assembleReport(
  { results, errors, notRendered, decisions, runFacts, baseline, acceptsAll }: FilteredRun,
  schemaProblems: LoadProblems,
  inputs: Inputs,
  run: Run,
): ValidateReport {
  // A hint says why a baseline entry does not apply, for example because its count is too low.
  const withHints = decisions.reported
    .map((it) => baseline?.withReason(it) ?? it)
    .map((it) => advisePreprocessed(it, runFacts));
  const diagnostics = toDiagnostics(withHints, inputs);
  const accepted = listAccepted(decisions.endedBy('baseline'), inputs);
  const newlyAccepted = acceptsAll ? listAccepted(baseline?.listNew() ?? [], inputs) : [];
  const ignored = decisions.endedBy('ignore');

  const warnings = [
    ...run.misplacedSettings,
    ...inputs.problems.warnings,
    ...schemaProblems.warnings,
    ...(namesDirectory(run) ? [] : describeUnusedValues(inputs, run)),
    ...describeUnusedIgnores(runFacts.listUnusedPatterns(ignored), run),
    // An incomplete check misses findings, whose baseline entries would then seem outdated.
    ...(errors.length === 0 ? describeOutdatedBaseline(baseline, run) : []),
  ];

  const finalResults = applyDecisions(results, decisions, inputs, runFacts);
  const hasFailure = diagnostics.some(({ severity }) => causesFailure(severity, run.options));
  return {
    ok: errors.length === 0 && !hasFailure,
    kubernetesVersion: run.catalog.release.name,
    diagnostics,
    ...(accepted.length > 0 && { accepted }),
    ...(newlyAccepted.length > 0 && { newlyAccepted }),
    errors,
    ...(warnings.length > 0 && { warnings }),
    files: listFiles(finalResults, [...diagnostics, ...accepted]),
    counts: {
      ...countResults(finalResults, inputs),
      ignoredDiagnostics: listDiagnostics(ignored, []).length,
      ...(accepted.length > 0 && { acceptedDiagnostics: accepted.length }),
    },
    ...(notRendered.length > 0 && { notRendered }),
    ...listPartlyCheckedFiles(finalResults, inputs, decisions),
  };
}

/** Returns the reasons why the check is incomplete, each of which means exit code 2. */
function listRunErrors(
  checked: Checked,
  inputs: Inputs,
  run: Run,
  notRendered: readonly NotRenderedSource[],
): string[] {
  // An editor marks each affected file instead, and shows no message at each save.
  const missingPrograms = isEditor(run) ? [] : inputs.problems.missingPrograms;
  return [
    ...inputs.problems.errors,
    ...checked.errors,
    ...describeUncheckedPaths(inputs, checked.results, notRendered),
    ...describeMissingPrograms(missingPrograms),
    ...(namesDirectory(run) ? describeUnusedValues(inputs, run) : []),
  ];
}

/** The command and the library always set `searchedDirectories`, so only an editor's run lacks it. */
const isEditor = (run: Run): boolean => run.searchedDirectories === undefined;

/** Lists each mistake once, and each kind without a schema once. */
const toDiagnostics = (findings: readonly Finding[], { selectedNames }: Inputs): Diagnostic[] =>
  uniqueBy(listDiagnostics(findings, selectedNames), (it) =>
    it.code === 'missing-schema' && it.object !== undefined ? qualifiedKindOf(it.object) : it,
  );

/**
 * Lists the findings that the baseline accepts. As with reported findings, a failed build is left
 * out if the list has its cause, such as a syntax error.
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
function advisePreprocessed(finding: Finding, runFacts: RunFacts): Finding {
  const wouldSettingApply =
    finding.facts.includes('from-placeholder') ||
    (finding.diagnostic.code === 'syntax' && runFacts.isInTemplatedDocument(finding));
  const advice = 'if another tool fills in this file, add it to the setting "preprocessed"';
  return wouldSettingApply ? withAdvice(finding, advice) : finding;
}

/**
 * Warns about baseline entries that no longer match, unless this run updates the baseline anyway.
 */
function describeOutdatedBaseline(baseline: BaselineRun | undefined, run: Run): string[] {
  const { writeBaseline = false, pruneBaseline = false } = run.options;
  // An editor shows no such warning, because a finding comes and goes while the user types.
  return writeBaseline || pruneBaseline || isEditor(run)
    ? []
    : (baseline?.describeOutdated() ?? []);
}

/**
 * A pattern of the settings may be meant for unselected files. It is therefore reported as unused
 * only if the run covers the whole directory to which it is relative.
 */
const isWholeRun = ({ settings, directories }: Run): boolean =>
  settings.paths.some((it) => isInside(it, directories.ignore ?? '.'));

/** A pre-commit hook names only the changed files, which need not belong to a chart. */
const namesDirectory = ({ settings, searchedDirectories = [] }: Run): boolean =>
  settings.paths.some((it) => searchedDirectories.includes(realPathOf(it)));

/** Describes the globs of `eachValues` that match nothing. */
function describeUnusedValues({ deployed }: Inputs, run: Run): string[] {
  // A glob of the flag --each-values is always reported, because it is meant for the paths on the
  // same command line. `bounds` has an entry only for an option that comes from the settings file.
  const areGlobsFromFlag = run.bounds?.eachValues === undefined;
  if (!areGlobsFromFlag && !isWholeRun(run)) return [];
  return run.settings.eachValues
    .filter((glob) => !deployed.some(({ usedPatterns }) => usedPatterns.has(glob)))
    .map(
      (glob) => `the values ${glob} match no file; the glob is relative to each chart's directory`,
    );
}

const describeUnusedIgnores = (unused: readonly IgnorePattern[], run: Run): string[] =>
  isWholeRun(run) ? unused.map(({ text }) => `the ignore pattern ${text} matches nothing`) : [];

/** Returns the files that have objects or diagnostics. */
function listFiles(results: Results, diagnostics: readonly Diagnostic[]): string[] {
  const withObjects = [...results]
    .filter(([, { objects }]) => objects > 0)
    .map(([{ name }]) => name);
  return [...new Set([...withObjects, ...diagnostics.map(({ file }) => file)])];
}
