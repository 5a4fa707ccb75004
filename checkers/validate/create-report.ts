// Passes the findings of a run through the filters, and turns the decisions into the report.
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import type { FileResult } from '../../client/diagnostics/file-result.js';
import { groupBy, uniqueBy } from '../../runtime/collections.js';
import { pluralize } from '../../runtime/pluralize.js';
import { findProgram } from '../../runtime/programs.js';
import { causesFailure } from '../report.js';
import { splitPathPattern } from '../repository/files/path-pattern.js';
import { isInside } from '../repository/files/root.js';
import { hideSecrets } from '../repository/secrets/hide-secrets.js';
import type { Baseline } from './baseline/baseline-file.js';
import { BaselineMatcher } from './baseline/baseline-matcher.js';
import { CheckedScope } from './baseline/checked-scope.js';
import type { Entry } from './baseline/entry.js';
import type { Inputs } from './collect-inputs.js';
import { applyDecisions, countResults, hasObjects } from './count-results.js';
import { hasFact } from './findings/facts.js';
import { listDiagnostics, listFindings, stopsCheck, type Finding } from './findings/finding.js';
import { applyFilters, isExplained, type Decisions } from './findings/filters.js';
import { RunFacts } from './findings/run-facts.js';
import type { IgnorePattern } from './ignore.js';
import { findingInput, qualifiedKindOf, resultOf, type Input, type Results } from './input.js';
import type { LoadProblems } from './load-schemas.js';
import type { Run } from './prepare-run.js';
import { realPathOf } from './survey.js';
import type { Diagnostic, ValidateReport, NotRenderedSource, UncheckedFile } from './types.js';

export interface Checked extends LoadProblems {
  readonly results: Results;
}

export interface RunResult {
  readonly report: ValidateReport;
  /** With `writeBaseline`, the baseline that accepts the run's findings. */
  readonly newBaseline: Baseline | undefined;
}

export function createReport(checked: Checked, inputs: Inputs, run: Run): RunResult {
  const { options } = run;
  const notRendered = inputs.deployed.flatMap((it) => it.listNotRendered());
  const found =
    options.failOnUnchecked === true ? withGaps(checked.results, notRendered) : checked.results;
  const errors = [
    ...inputs.errors,
    ...checked.errors,
    ...findEmptyGroups(inputs, checked.results).map((it) => describeEmpty(it, notRendered)),
    ...(options.writeBaseline === true ? describeMissingPrograms(inputs) : []),
  ];
  const isWriting = options.writeBaseline === true && errors.length === 0;
  const matcher = run.baseline && new BaselineMatcher(run.baseline, inputs.secrets, { isWriting });
  const facts = new RunFacts(run, inputs, found, matcher);
  const decisions = applyFilters(listFindings(found), facts);
  // A hook names the files of a chart, so the baseline must also have the warnings that it then gets.
  matcher?.match(listIfRequested(decisions, new RunFacts(run, inputs, found, undefined)));
  const { outdated, unchecked } = partitionUnusedEntries(matcher, run, inputs, found);

  const results = applyDecisions(found, decisions, inputs, facts);
  const list = (findings: readonly Finding[]): Diagnostic[] =>
    mergeSchemaWarnings(listDiagnostics(findings, inputs.selectedNames));
  const diagnostics = list(decisions.reported.map((it) => advisePreprocessed(it, facts)));
  // A run without the baseline would not have shown an explained build either.
  const accepted = list(
    decisions.endedBy('baseline').filter((it, _, all) => !isExplained(it, all)),
  );
  const uncheckedFiles = listUncheckedFiles(decisions);
  const ignored = decisions.endedBy('ignore');
  const warnings = [
    ...run.warnings,
    ...inputs.warnings,
    ...checked.warnings,
    ...describeUnusedSettings(facts.listUnusedPatterns(ignored), inputs, run),
    ...(isWriting || errors.length > 0 ? [] : describeOutdated(outdated)),
  ];
  const report = {
    ok:
      errors.length === 0 && !diagnostics.some(({ severity }) => causesFailure(severity, options)),
    kubernetesVersion: run.catalog.release.name,
    diagnostics,
    ...(accepted.length > 0 && { accepted }),
    errors,
    ...(warnings.length > 0 && { warnings }),
    files: listFiles(results, [...diagnostics, ...accepted]),
    counts: {
      ...countResults(results, inputs),
      ignoredDiagnostics: listDiagnostics(ignored, []).length,
      ...(accepted.length > 0 && { acceptedDiagnostics: accepted.length }),
    },
    ...(notRendered.length > 0 && { notRendered }),
    ...listFilesWithGaps(results, inputs),
    ...(uncheckedFiles.length > 0 && { uncheckedFiles }),
  };
  return {
    report: hideSecrets(report, inputs.secrets),
    newBaseline: options.writeBaseline === true ? matcher?.toBaseline(unchecked) : undefined,
  };
}

/** A baseline that accepted these gaps would let every machine without the program pass. */
function describeMissingPrograms({ trees, repositories }: Inputs): string[] {
  const hasSelectedChart = repositories.some(({ charts, selectedFiles }) =>
    charts.some((chart) => selectedFiles.some((file) => isInside(chart, realPathOf(file)))),
  );
  return [
    ...(trees.lacksProgram ? ['the baseline needs kubectl or kustomize on PATH'] : []),
    ...(hasSelectedChart && findProgram('helm') === undefined
      ? ['the baseline needs helm on PATH']
      : []),
  ];
}

/** Returns the further findings that a run reports if it names each chart. */
function listIfRequested({ endedBy }: Decisions, run: RunFacts): readonly Finding[] {
  const requested = endedBy('unrequested-chart').map((finding) => ({
    ...finding,
    facts: finding.facts.filter((it) => it !== 'unrequested-chart'),
  }));
  return applyFilters(requested, run).reported;
}

/** Divides the entries that lack findings by whether the run has looked for those. */
function partitionUnusedEntries(
  matcher: BaselineMatcher | undefined,
  run: Run,
  inputs: Inputs,
  results: Results,
): Record<'outdated' | 'unchecked', readonly Entry[]> {
  // An editor would call an entry outdated at each keystroke.
  const unused = run.searchedDirectories === undefined ? [] : (matcher?.listUnused() ?? []);
  if (matcher === undefined || unused.length === 0) return { outdated: [], unchecked: [] };
  const scope = new CheckedScope(matcher.directory, run, inputs, results);
  const byScope = groupBy(unused, (it) => scope.has(it));
  return { outdated: byScope.get(true) ?? [], unchecked: byScope.get(false) ?? [] };
}

function describeOutdated(entries: readonly Entry[]): string[] {
  const [first] = entries;
  if (first === undefined) return [];
  const count = pluralize(entries.length, 'outdated entry', 'outdated entries');
  const example = `${first.code} for ${first.file ?? first.object ?? ''}`;
  return [`the baseline has ${count}, such as ${example}; update it with --write-baseline`];
}

/** Names the setting in the hint of each finding that it would turn into "not checked". */
function advisePreprocessed(finding: Finding, run: RunFacts): Finding {
  const { diagnostic, facts } = finding;
  const wouldSettingApply =
    facts.includes('from-placeholder') ||
    (diagnostic.code === 'syntax' && run.isInTemplate(finding));
  if (!wouldSettingApply) return finding;
  const advice = 'if another tool fills in this file, add it to the setting "preprocessed"';
  const hint = diagnostic.hint ? `${diagnostic.hint.replace(/[^?]$/, '$&;')} ${advice}` : advice;
  return { ...finding, diagnostic: { ...diagnostic, hint } };
}

function listUncheckedFiles({ endedBy }: Decisions): UncheckedFile[] {
  const list = (cause: UncheckedFile['cause'], findings: readonly Finding[]): UncheckedFile[] => {
    // A failed build leaves its whole root unchecked, wherever the mistake is.
    const files = findings.map(({ diagnostic, input: { explainedBy, root } }) =>
      explainedBy === undefined ? diagnostic.file : (root ?? diagnostic.file),
    );
    return [...new Set(files)].sort().map((file) => ({ file, cause }));
  };
  return [
    ...list('template', endedBy('preprocessed-template', 'preprocessed-build')),
    ...list('placeholder', endedBy('preprocessed-value')),
    ...list('accepted', endedBy('baseline').filter(stopsCheck)),
  ];
}

const isGap = (diagnostic: Diagnostic): boolean =>
  diagnostic.code === 'not-built' && !hasFact(diagnostic, 'unrequested-chart');

/** Gives each chart, root and delivery that was not rendered a finding, which counts as an object. */
function withGaps(results: Results, sources: readonly NotRenderedSource[]): Results {
  const gaps = new Map<Input, FileResult>();
  const add = (gap: Diagnostic, root?: string): void => {
    gaps.set(findingInput(gap, root), { ...resultOf([gap]), objects: 1, invalidObjects: 1 });
  };
  const others = new Map<Input, FileResult>();
  for (const [input, result] of results) {
    for (const gap of result.diagnostics.filter(isGap)) add(gap, input.root);
    others.set(input, { ...result, diagnostics: result.diagnostics.filter((it) => !isGap(it)) });
  }
  const files = new Set([...gaps.keys()].map(({ name }) => name));
  for (const source of sources.filter(({ file }) => !files.has(file)))
    add({
      file: source.file,
      code: 'not-built',
      message: describeGap(source),
      severity: 'warning',
    });
  return new Map([...others, ...gaps]);
}

const describeGap = ({ type, name, reason }: NotRenderedSource): string =>
  `${type === 'chart' ? 'the chart ' : ''}${name} was not fully checked, because ${reason}`;

/** Keeps one warning for each kind without a schema. */
const mergeSchemaWarnings = (diagnostics: readonly Diagnostic[]): Diagnostic[] =>
  uniqueBy(diagnostics, (it) =>
    it.code === 'missing-schema' && it.object !== undefined ? qualifiedKindOf(it.object) : it,
  );

function describeUnusedSettings(
  patterns: readonly IgnorePattern[],
  inputs: Inputs,
  run: Run,
): string[] {
  // A run on a few files, as in a hook, needs only a few of the patterns.
  const isWholeRun = run.settings.paths.some((it) => isInside(it, run.directories.ignore ?? '.'));
  return [
    ...(isWholeRun || run.bounds?.eachValues === undefined ? findUnusedGlobs(inputs, run) : []),
    ...(isWholeRun ? patterns : []).map(({ text }) => `the ignore pattern ${text} matches nothing`),
  ];
}

const findUnusedGlobs = ({ deployed }: Inputs, { settings }: Run): string[] =>
  settings.eachValues
    .filter((glob) => !deployed.some(({ usedPatterns }) => usedPatterns.has(glob)))
    .map(
      (glob) => `the values ${glob} match no file; the glob is relative to each chart's directory`,
    );

/** Returns the lists of the report that name files with a gap in their check. */
function listFilesWithGaps(results: Results, inputs: Inputs): Partial<ValidateReport> {
  const { unusedValuesFiles } = inputs;
  const unrenderedTemplates = inputs.deployed
    .flatMap((it) => it.listUnrenderedTemplates())
    .filter((it) => !inputs.isExcluded(it));
  const excusedFiles = uniqueBy(
    [...results.keys()].flatMap(({ name: file, completingDelivery: delivery }) =>
      delivery === undefined ? [] : { file, delivery },
    ),
    ({ file }) => file,
  );
  const unlistedFiles = inputs.unlisted
    .filter((input) => hasObjects(results.get(input)))
    .map(({ name }) => name);
  return {
    ...(unrenderedTemplates.length > 0 && { unrenderedTemplates }),
    ...(excusedFiles.length > 0 && { excusedFiles }),
    ...(unlistedFiles.length > 0 && { unlistedFiles }),
    ...(unusedValuesFiles.length > 0 && { unusedValuesFiles }),
  };
}

function listFiles(results: Results, diagnostics: readonly Diagnostic[]): string[] {
  const withObjects = [...results]
    .filter(([, { objects }]) => objects > 0)
    .map(([{ name }]) => name);
  return [...new Set([...withObjects, ...diagnostics.map(({ file }) => file)])];
}

/** A wrong directory or a failed `helm template` must not pass. */
function findEmptyGroups({ groups }: Inputs, results: Results): string[] {
  // A root that was not built may have all its objects in a remote base or a chart.
  const hasContent = (result: FileResult | undefined): boolean =>
    hasObjects(result) || result?.diagnostics.some(isGap) === true;
  return [...groups]
    .filter(([, members]) => !members.some((input) => hasContent(results.get(input))))
    .map(([name]) => name);
}

export function describeEmpty(path: string, notRendered: readonly NotRenderedSource[]): string {
  // The path may also be a directory of a chart, or a glob.
  const literal = existsSync(path) ? path : splitPathPattern(path).literal;
  const gap = notRendered.find(
    ({ file }) => literal !== '' && (isInside(literal, file) || isInside(dirname(file), literal)),
  );
  return gap === undefined
    ? `no Kubernetes objects in ${path}`
    : `nothing in ${path} was checked: ${gap.name} was not rendered, because ${gap.reason}`;
}
