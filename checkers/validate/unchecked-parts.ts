// Tells the user what a run could not check, such as a chart that needs values or a kustomization
// with a remote base:
// - `listPartlyCheckedFiles` lists the files in the report.
// - `withNotBuiltFindings` prepares the warnings that --fail-on-unchecked turns into errors.
// - `describeUncheckedPaths` yields an error for a path in which nothing was checked.
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import type { FileResult } from '../../client/diagnostics/file-result.ts';
import { uniqueBy } from '../../runtime/collections/collections.ts';
import { splitPathPattern } from '../repository/files/path-pattern.ts';
import { isInside } from '../repository/files/root.ts';
import type { Inputs } from './collect-inputs.ts';
import { hasObjects } from './count-results.ts';
import type { Decisions } from './findings/filters.ts';
import { stopsCheck, type Finding } from './findings/finding.ts';
import { findingInput, resultOf, type Input, type Results } from './input.ts';
import type { Diagnostic, NotRenderedSource, UncheckedFile, ValidateReport } from './types.ts';

/** Returns the report's lists of files that were not checked in full. It omits the empty lists. */
export function listPartlyCheckedFiles(
  results: Results,
  inputs: Inputs,
  decisions: Decisions,
): Partial<ValidateReport> {
  const { unlisted, unusedValuesFiles } = inputs.leftOut;
  const unrenderedTemplates = inputs.deployed
    .flatMap((it) => it.listUnrenderedTemplates())
    .filter((it) => !inputs.isExcluded(it));
  // These files may lack required fields, because a Flux or Argo CD object that could not be
  // rendered may patch them in.
  const excusedFiles = uniqueBy(
    [...results.keys()].flatMap(({ name: file, completingDelivery: delivery }) =>
      delivery === undefined ? [] : { file, delivery },
    ),
    ({ file }) => file,
  );
  const unlistedFiles = unlisted
    .filter((input) => hasObjects(results.get(input)))
    .map(({ name }) => name);
  const uncheckedFiles = listUncheckedFiles(decisions);
  const partialSchemas = inputs.deployed.flatMap((it) => [...it.partialSchemas]).sort();
  return {
    ...(unrenderedTemplates.length > 0 && { unrenderedTemplates }),
    ...(excusedFiles.length > 0 && { excusedFiles }),
    ...(unlistedFiles.length > 0 && { unlistedFiles }),
    ...(unusedValuesFiles.length > 0 && { unusedValuesFiles }),
    ...(partialSchemas.length > 0 && { partialSchemas }),
    ...(uncheckedFiles.length > 0 && { uncheckedFiles }),
  };
}

/**
 * Returns the files whose check was cut short by a finding that is not reported. For example, the
 * baseline may accept a syntax error. The file then passes, but its objects remain unchecked.
 */
function listUncheckedFiles({ endedBy }: Decisions): UncheckedFile[] {
  const pathOf = ({ diagnostic, input }: Finding): string => {
    // A failed build leaves its whole kustomization unchecked, so the root is listed instead of the
    // file with the mistake.
    const isFailedBuild = input.explainedBy !== undefined;
    return isFailedBuild ? (input.root ?? diagnostic.file) : diagnostic.file;
  };
  const list = (cause: UncheckedFile['cause'], findings: readonly Finding[]): UncheckedFile[] =>
    [...new Set(findings.map(pathOf))].sort().map((file) => ({ file, cause }));
  return [
    // The setting `preprocessed` names the files that another tool, such as envsubst, fills in. In
    // those, neither template syntax nor a value such as `$HOST` is reported.
    ...list('template', endedBy('preprocessed-template', 'preprocessed-build')),
    ...list('placeholder', endedBy('preprocessed-value')),
    ...list('accepted', endedBy('baseline').filter(stopsCheck)),
  ];
}

const isNotBuilt = ({ code }: Diagnostic): boolean => code === 'not-built';

/**
 * Gives each unrendered chart, kustomization and delivery a `not-built` warning, which the filter
 * `fail-on-unchecked` turns into an error. Each warning gets a result of its own with one invalid
 * object, so that the summary counts the warning's file.
 */
export function withNotBuiltFindings(
  results: Results,
  notRendered: readonly NotRenderedSource[],
): Results {
  const notBuiltResults = new Map<Input, FileResult>();
  const addNotBuilt = (diagnostic: Diagnostic, root?: string): void => {
    notBuiltResults.set(findingInput(diagnostic, root), {
      ...resultOf([diagnostic]),
      objects: 1,
      invalidObjects: 1,
    });
  };
  // Each existing warning moves from its old result to a new one.
  const remainingResults = new Map<Input, FileResult>();
  for (const [input, result] of results) {
    for (const it of result.diagnostics.filter(isNotBuilt)) addNotBuilt(it, input.root);
    remainingResults.set(input, {
      ...result,
      diagnostics: result.diagnostics.filter((it) => !isNotBuilt(it)),
    });
  }

  // Each unrendered chart or Flux or Argo CD object gets a new warning, unless its file has one.
  const reportedFiles = new Set([...notBuiltResults.keys()].map(({ name }) => name));
  for (const source of notRendered)
    if (!reportedFiles.has(source.file)) addNotBuilt(toNotBuilt(source));
  return new Map([...remainingResults, ...notBuiltResults]);
}

const toNotBuilt = ({ file, type, name, reason }: NotRenderedSource): Diagnostic => ({
  file,
  code: 'not-built',
  message: `${type === 'chart' ? 'the chart ' : ''}${name} was not fully checked, because ${reason}`,
  severity: 'warning',
});

/**
 * Returns an error for each named directory, argument of `-k` or standard input in which no object
 * was checked. A wrong path or an empty pipe must not pass.
 */
export function describeUncheckedPaths(
  { groups }: Inputs,
  results: Results,
  notRendered: readonly NotRenderedSource[],
): string[] {
  // An object that the user has left out shows that the path is right. A kustomization that was not
  // built may have all its objects in a remote base or a chart.
  const hasContent = ({ objects, leftOutObjects, diagnostics }: FileResult): boolean =>
    objects + leftOutObjects > 0 || diagnostics.some(isNotBuilt);
  return [...groups].flatMap(([path, members]) => {
    const pathResults = members.flatMap((input) => results.get(input) ?? []);
    if (pathResults.some(hasContent)) return [];
    return describeEmpty(path, notRendered, pathResults.some(hasObjects));
  });
}

/** Returns the error for a path in which nothing was checked, with the reason. */
export function describeEmpty(
  path: string,
  notRendered: readonly NotRenderedSource[],
  hasSkippedObjects: boolean,
): string {
  // `literal` is the leading part of the path that exists: `charts/web` for `charts/web/*.yaml`,
  // and the empty string for `*.yaml`.
  const literal = existsSync(path) ? path : splitPathPattern(path).literal;
  // `file` is a Chart.yaml or the file of a Flux or Argo CD object. The path may contain that file,
  // or lie in its directory, as `web/templates` does for `web/Chart.yaml`.
  const source = notRendered.find(
    ({ file }) => literal !== '' && (isInside(literal, file) || isInside(dirname(file), literal)),
  );
  if (source !== undefined)
    return `nothing in ${path} was checked: ${source.name} was not rendered, because ${source.reason}`;
  return hasSkippedObjects
    ? `nothing in ${path} was checked: each object was skipped, because its kind is a variable, or it looks like a patch or another tool's configuration`
    : `no Kubernetes objects in ${path}`;
}
