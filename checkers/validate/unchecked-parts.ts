// Describes what a run has not checked: as lists in the report, as findings for --fail-on-unchecked,
// and as an error for a path in which nothing was checked.
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import type { FileResult } from '../../client/diagnostics/file-result.js';
import { uniqueBy } from '../../runtime/collections.js';
import { splitPathPattern } from '../repository/files/path-pattern.js';
import { isInside } from '../repository/files/root.js';
import type { Inputs } from './collect-inputs.js';
import { hasObjects } from './count-results.js';
import { hasFact } from './findings/facts.js';
import type { Decisions } from './findings/filters.js';
import { stopsCheck, type Finding } from './findings/finding.js';
import { findingInput, resultOf, type Input, type Results } from './input.js';
import type { Diagnostic, NotRenderedSource, UncheckedFile, ValidateReport } from './types.js';

/** Returns the report's lists of files that were not checked in full. It omits the empty lists. */
export function listPartlyCheckedFiles(
  results: Results,
  inputs: Inputs,
  decisions: Decisions,
): Partial<ValidateReport> {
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
  const uncheckedFiles = listUncheckedFiles(decisions);
  return {
    ...(unrenderedTemplates.length > 0 && { unrenderedTemplates }),
    ...(excusedFiles.length > 0 && { excusedFiles }),
    ...(unlistedFiles.length > 0 && { unlistedFiles }),
    ...(unusedValuesFiles.length > 0 && { unusedValuesFiles }),
    ...(uncheckedFiles.length > 0 && { uncheckedFiles }),
  };
}

/** Returns the files that pass only because `preprocessed` or the baseline hides what stopped their check. */
function listUncheckedFiles({ endedBy }: Decisions): UncheckedFile[] {
  const pathOf = ({ diagnostic, input }: Finding): string => {
    // A failed build leaves its whole root unchecked, wherever the mistake is.
    const isFailedBuild = input.explainedBy !== undefined;
    return isFailedBuild ? (input.root ?? diagnostic.file) : diagnostic.file;
  };
  const list = (cause: UncheckedFile['cause'], findings: readonly Finding[]): UncheckedFile[] =>
    [...new Set(findings.map(pathOf))].sort().map((file) => ({ file, cause }));
  return [
    ...list('template', endedBy('preprocessed-template', 'preprocessed-build')),
    ...list('placeholder', endedBy('preprocessed-value')),
    ...list('accepted', endedBy('baseline').filter(stopsCheck)),
  ];
}

const isReportedAsNotBuilt = (diagnostic: Diagnostic): boolean =>
  diagnostic.code === 'not-built' && !hasFact(diagnostic, 'unrequested-chart');

/**
 * For --fail-on-unchecked, gives each chart, root and delivery that was not rendered a `not-built`
 * finding. Each gets a result of its own, so that the summary counts it as one invalid object.
 */
export function withNotBuiltFindings(
  results: Results,
  notRendered: readonly NotRenderedSource[],
  { inFileOrder }: Inputs,
): Results {
  const added = new Map<Input, FileResult>();
  const add = (diagnostic: Diagnostic, root?: string): void => {
    added.set(findingInput(diagnostic, root), {
      ...resultOf([diagnostic]),
      objects: 1,
      invalidObjects: 1,
    });
  };
  const others = new Map<Input, FileResult>();
  for (const input of inFileOrder)
    for (const it of results.get(input)?.diagnostics ?? [])
      if (isReportedAsNotBuilt(it)) add(it, input.root);
  for (const [input, result] of results) {
    others.set(input, {
      ...result,
      diagnostics: result.diagnostics.filter((it) => !isReportedAsNotBuilt(it)),
    });
  }
  const reportedFiles = new Set([...added.keys()].map(({ name }) => name));
  for (const source of notRendered) if (!reportedFiles.has(source.file)) add(toNotBuilt(source));
  return new Map([...others, ...added]);
}

const toNotBuilt = ({ file, type, name, reason }: NotRenderedSource): Diagnostic => ({
  file,
  code: 'not-built',
  message: `${type === 'chart' ? 'the chart ' : ''}${name} was not fully checked, because ${reason}`,
  severity: 'warning',
});

/** Returns the directories and streams without any object. A wrong path or an empty pipe must not pass. */
export function findEmptyPaths({ groups }: Inputs, results: Results): string[] {
  // A root that was not built may have all its objects in a remote base or a chart.
  const hasContent = (result: FileResult | undefined): boolean =>
    hasObjects(result) || result?.diagnostics.some(isReportedAsNotBuilt) === true;
  return [...groups]
    .filter(([, members]) => !members.some((input) => hasContent(results.get(input))))
    .map(([name]) => name);
}

/** Returns the error for a path without objects. It names an unrendered source there, if there is one. */
export function describeEmpty(path: string, notRendered: readonly NotRenderedSource[]): string {
  // A glob is compared by the part before its first wildcard.
  const literal = existsSync(path) ? path : splitPathPattern(path).literal;
  // The path may contain the chart, or lie inside it, as `web/templates` does.
  const source = notRendered.find(
    ({ file }) => literal !== '' && (isInside(literal, file) || isInside(dirname(file), literal)),
  );
  return source === undefined
    ? `no Kubernetes objects in ${path}`
    : `nothing in ${path} was checked: ${source.name} was not rendered, because ${source.reason}`;
}
