// Passes the findings of a run through the rules, and turns the decisions into the report.
import type { FileResult } from '../../client/diagnostics/file-result.js';
import { uniqueBy } from '../../runtime/collections.js';
import { causesFailure } from '../report.js';
import { isInside } from '../repository/files/root.js';
import type { Inputs } from './collect-inputs.js';
import { applyDecisions, countResults, hasObjects } from './count-results.js';
import { hasFact } from './findings/facts.js';
import { listDiagnostics, listFindings } from './findings/finding.js';
import { applyRules } from './findings/rules.js';
import { RunFacts } from './findings/run-facts.js';
import type { IgnorePattern } from './ignore.js';
import { qualifiedKindOf, resultOf, type Input, type Results } from './input.js';
import { findingInput } from './kustomize/tree-inputs.js';
import type { LoadProblems } from './load-schemas.js';
import type { Run } from './prepare-run.js';
import type { Diagnostic, ValidateReport, NotRenderedSource } from './types.js';

export interface Checked extends LoadProblems {
  readonly results: Results;
}

export function createReport(checked: Checked, inputs: Inputs, run: Run): ValidateReport {
  const { options } = run;
  const notRendered = inputs.deployed.flatMap((it) => it.listNotRendered());
  const found =
    options.failOnUnchecked === true ? withGaps(checked.results, notRendered) : checked.results;
  const facts = new RunFacts(run, inputs, found);
  const decisions = applyRules(listFindings(found), facts);

  const results = applyDecisions(found, decisions, inputs);
  const diagnostics = mergeSchemaWarnings(
    listDiagnostics(decisions.reported, inputs.selectedNames),
  );
  const ignored = decisions.endedBy('ignore');
  const errors = [...inputs.errors, ...checked.errors, ...findEmptyGroups(inputs, checked.results)];
  const warnings = [
    ...run.warnings,
    ...inputs.warnings,
    ...checked.warnings,
    ...describeUnusedSettings(facts.listUnusedPatterns(ignored), inputs, run),
  ];
  return {
    ok:
      errors.length === 0 && !diagnostics.some(({ severity }) => causesFailure(severity, options)),
    kubernetesVersion: run.catalog.release.name,
    diagnostics,
    errors,
    ...(warnings.length > 0 && { warnings }),
    files: listFiles(results, diagnostics),
    counts: {
      ...countResults(results, inputs),
      ignoredDiagnostics: listDiagnostics(ignored, []).length,
    },
    ...(notRendered.length > 0 && { notRendered }),
    ...listFilesWithGaps(results, inputs),
  };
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
    [...results.keys()].flatMap(({ name: file, excusedBy: delivery }) =>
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
    .map(([name]) => `no Kubernetes objects in ${name}`);
}
