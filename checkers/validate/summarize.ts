// Combines the results of the inputs into the diagnostics and the counts of the report.
import type { FileResult } from '../../client/diagnostics/file-result.js';
import type { KindCatalog } from '../../client/diagnostics/kind-catalog.js';
import { isError } from '../../client/diagnostics/problem.js';
import { groupBy } from '../../runtime/collections.js';
import { compareAscending } from '../../runtime/compare.js';
import type { Inputs } from './collect-inputs.js';
import { resultOf, type Input, type Results } from './input.js';
import { findingInput } from './kustomize/tree-inputs.js';
import type { Diagnostic, DiagnosticCode, NotRenderedSource, ValidateCounts } from './types.js';

/** A diagnostic, and the input whose check has found it. */
interface Found {
  readonly diagnostic: Diagnostic;
  readonly input: Input;
}

/** Kustomize cannot read or patch a file with one of these, and says so less clearly. */
const buildStoppers: ReadonlySet<DiagnosticCode> = new Set([
  'syntax',
  'encoding',
  'repeated-key',
  'not-an-object',
  'wrong-type',
]);

export const hasObjects = (result: FileResult | undefined): boolean =>
  result !== undefined && result.objects + result.skippedObjects > 0;

/** Removes the diagnostics that the user has not asked for. */
export function selectResults(
  results: Results,
  { selectedNames, isExcluded }: Inputs,
  catalog: KindCatalog,
): Results {
  const selected = new Set(selectedNames);
  // An overlay can break an object of an excluded file, such as a vendored base.
  const isCausedByBuild = ({ code, range }: Diagnostic, { checkOrigin }: Input): boolean =>
    checkOrigin?.(catalog, {}).diagnostics.some(
      (own) => own.code === code && own.range?.line === range?.line,
    ) === false;
  const wanted = keepDiagnostics(results, (diagnostic, input) => {
    // A failed or a missing build concerns each file of its root.
    if (input.role === 'kustomize' && input.root !== undefined) return true;
    if (diagnostic.code === 'not-built') return true;
    // A generated value can show a mistake in a helper, which no search selects.
    const isGenerated = diagnostic.command !== undefined;
    if (!isExcluded(diagnostic.file))
      return isError(diagnostic) || isGenerated || selected.has(diagnostic.file);
    return isError(diagnostic) && isCausedByBuild(diagnostic, input);
  });
  for (const [input, { diagnostics }] of wanted)
    if (diagnostics.length === 0 && isExcluded(input.name)) wanted.delete(input);
  return wanted;
}

/** Gives each chart, root and delivery that was not rendered an error, in place of any warning. */
export function withUncheckedAsErrors(
  results: Results,
  sources: readonly NotRenderedSource[],
): Results {
  const isGap = ({ code }: Diagnostic): boolean => code === 'not-built';
  const warnings = listFound(results).filter(({ diagnostic }) => isGap(diagnostic));
  const failed = keepDiagnostics(results, (it) => !isGap(it));
  const add = (diagnostic: Omit<Diagnostic, 'severity'>, root?: string): void => {
    const error = { ...diagnostic, severity: 'error' } as const;
    failed.set(findingInput(error, root), resultOf([error]));
  };
  for (const { diagnostic, input } of warnings) add(diagnostic, input.root);
  for (const { type, name, file, reason } of sources) {
    if (warnings.some(({ diagnostic }) => diagnostic.file === file)) continue;
    const message = `${type === 'chart' ? 'the chart ' : ''}${name} was not fully checked, because ${reason}`;
    add({ file, code: 'not-built', message });
  }
  return failed;
}

/** Removes each failed build that another error explains. */
export function dropExplainedBuilds(results: Results): Results {
  const errors = listFound(results)
    .filter(({ diagnostic, input }) => isError(diagnostic) && input.explainedBy === undefined)
    .map(({ diagnostic }) => diagnostic);
  const isExplained = (failure: Diagnostic, files: ReadonlySet<string>): boolean =>
    errors.some(
      ({ file, code }) => file === failure.file || (buildStoppers.has(code) && files.has(file)),
    );
  return keepDiagnostics(
    results,
    (diagnostic, { explainedBy }) =>
      explainedBy === undefined || !isExplained(diagnostic, explainedBy),
  );
}

export function keepDiagnostics(
  results: Results,
  isKept: (diagnostic: Diagnostic, input: Input) => boolean,
): Map<Input, FileResult> {
  const keep = (input: Input, result: FileResult): FileResult => {
    const diagnostics = result.diagnostics.filter((it) => isKept(it, input));
    if (diagnostics.length === result.diagnostics.length) return result;
    const invalidObjects = Math.min(result.invalidObjects, diagnostics.filter(isError).length);
    // A kustomization counts as an object only if it has an error.
    const objects = input.role === 'kustomize' ? invalidObjects : result.objects;
    return { ...result, diagnostics, objects, invalidObjects };
  };
  return new Map([...results].map(([input, result]) => [input, keep(input, result)]));
}

const listFound = (results: Results): Found[] =>
  [...results].flatMap(([input, { diagnostics }]) =>
    diagnostics.map((diagnostic) => ({ diagnostic, input })),
  );

/** Returns each mistake once, with the roots that have it, by file and then by position. */
export function listDiagnostics(results: Results, { selectedNames }: Inputs): Diagnostic[] {
  const counts = new Map<Input, Map<string, number>>();
  // Two rules may fail at one place, so the second mistake of an input joins only another second.
  const identify = ({ diagnostic, input }: Found): string => {
    const key = deduplicationKeyOf(diagnostic);
    const countsOfInput = counts.get(input) ?? new Map<string, number>();
    const count = (countsOfInput.get(key) ?? 0) + 1;
    counts.set(input, countsOfInput.set(key, count));
    return [count, key, input.isExternal === true ? input.objectId : ''].join('\n');
  };
  const ranks = new Map([...new Set(selectedNames)].map((name, index) => [name, index]));
  const rankOf = ({ file }: Diagnostic): number => ranks.get(file) ?? ranks.size;
  const sorted = listFound(results).sort(
    ({ diagnostic: a }, { diagnostic: b }) =>
      rankOf(a) - rankOf(b) ||
      compareAscending(a.file, b.file) ||
      (a.range?.line ?? 0) - (b.range?.line ?? 0) ||
      (a.range?.column ?? 0) - (b.range?.column ?? 0),
  );
  return [...groupBy(sorted, identify).values()].flatMap((same) => {
    const roots = [...new Set(same.flatMap(({ input }) => input.root ?? []))].sort();
    const cases = [...new Set(same.flatMap(({ input }) => input.chartCase ?? []))].sort();
    return same.slice(0, 1).map(({ diagnostic }) => ({
      ...diagnostic,
      ...(roots.length > 0 && { roots }),
      ...(cases.length > 0 && { cases }),
    }));
  });
}

/** The message cannot be the key, because each overlay may give the object another name. */
function deduplicationKeyOf({ file, range, severity, code, field, message }: Diagnostic): string {
  // One warning is enough for all the roots that lack a program. An obstacle is at its own field.
  if (code === 'not-built' && !field) return message;
  if (range === undefined) return [file, code, field, message].join('\n');
  const missingKey = code === 'missing-field' ? field?.replace(/.*\./, '') : '';
  return [file, range.line, range.column, severity, code, missingKey].join('\n');
}

export function countResults(
  results: Results,
  { rootCount, deployed }: Inputs,
): Omit<ValidateCounts, 'ignoredDiagnostics'> {
  const files = [...groupBy([...results], ([{ name }]) => name).values()];
  // The objects of one file may be checked in several builds, and also alone.
  const sum = (count: (result: FileResult, input: Input) => number | boolean): number => {
    let total = 0;
    for (const checks of files) {
      const largest = new Map<string | undefined, number>();
      for (const [input, result] of checks)
        largest.set(
          input.objectId,
          Math.max(largest.get(input.objectId) ?? 0, Number(count(result, input))),
        );
      const alone = largest.get(undefined) ?? 0;
      const inBuilds = [...largest.values()].reduce((a, b) => a + b) - alone;
      total += Math.max(alone, inBuilds);
    }
    return total;
  };
  const chartCount = deployed.reduce((total, { charts }) => total + charts.size, 0);
  const deliveryCount = deployed.reduce((total, { deliveryCount: count }) => total + count, 0);
  return {
    objects: sum((it) => it.objects),
    invalidObjects: sum((it) => it.invalidObjects),
    incompleteObjects: sum((it, { role }) => (role === 'incomplete' ? it.objects : 0)),
    objectsWithoutSchema: sum((it) => it.objectsWithoutSchema),
    skippedObjects: sum((it) => it.skippedObjects),
    unknownValues: sum((it) => it.unknownValues),
    otherFiles: sum(
      (it, { role, objectId }) =>
        objectId === undefined &&
        role !== 'chart-template' &&
        role !== 'kustomize' &&
        !hasObjects(it),
    ),
    chartTemplates: sum((_, { role }) => role === 'chart-template'),
    kustomizations: rootCount,
    ...(chartCount > 0 && { charts: chartCount }),
    ...(deliveryCount > 0 && { deliveries: deliveryCount }),
  };
}
