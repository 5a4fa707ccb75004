// Computes the numbers of a report, as in "2 errors in 1 of 14 objects".
//
// Each input (a file, or one object of a build) has a result with its own counts. The counts
// cannot simply be added, for two reasons:
// - A filter such as --ignore (findings/filters.ts) may have removed an error after the check. The
//   object is then no longer invalid. `applyDecisions` corrects each result.
// - One object may have several inputs, such as one for each overlay that builds it. `countResults`
//   counts that object once.
import type { FileResult } from '../../client/diagnostics/file-result.ts';
import { isError } from '../../client/diagnostics/problem.ts';
import type { Inputs } from './collect-inputs.ts';
import type { Decisions } from './findings/filters.ts';
import type { RunFacts } from './findings/run-facts.ts';
import type { Input, Results } from './input.ts';
import type { Diagnostic, ValidateCounts } from './types.ts';

export const hasObjects = (result: FileResult | undefined): boolean =>
  result !== undefined && result.objects + result.skippedObjects > 0;

/**
 * Reduces each input's result to the findings that the filters have left. A build also yields
 * inputs in files that --exclude matches. Such an input is kept only if it has a reported or an
 * accepted finding.
 */
export function applyDecisions(
  results: Results,
  { reported, endedBy }: Decisions,
  { isExcluded }: Inputs,
  runFacts: RunFacts,
): Results {
  const reportedByInput = Map.groupBy(reported, ({ input }) => input);
  // `endedBy` returns the findings that the named filters have taken out of the report.
  const inputsWithAccepted = new Set(endedBy('ignore', 'baseline').map(({ input }) => input));
  const templatedInputs = new Set(endedBy('preprocessed-template').map(({ input }) => input));
  const decided = new Map<Input, FileResult>();
  for (const [input, result] of results) {
    const diagnostics = (reportedByInput.get(input) ?? []).map(({ diagnostic }) => diagnostic);
    const hasFindings = diagnostics.length > 0 || inputsWithAccepted.has(input);
    if (!hasFindings && isExcluded(input.name)) continue;
    const templateCount = templatedInputs.has(input)
      ? runFacts.listTemplatedDocuments(input.name).length
      : 0;
    decided.set(input, recount(input, result, diagnostics, templateCount));
  }
  return decided;
}

/**
 * Returns a result whose counts agree with the diagnostics that the filters have left.
 * @param templateCount The number of documents to count as skipped instead of as checked. They are
 *   in a preprocessed file, and have template syntax such as `{{ end }}`.
 */
function recount(
  input: Input,
  result: FileResult,
  diagnostics: Diagnostic[],
  templateCount: number,
): FileResult {
  // Each invalid object needs at least one remaining error.
  const invalidObjects = Math.min(result.invalidObjects, diagnostics.filter(isError).length);
  const skippedObjects = result.skippedObjects + templateCount;
  const updated = { ...result, diagnostics, invalidObjects, skippedObjects };

  // A `findings-only` input, such as a failed build, has no real object. `resultOf` makes one up so
  // that no report says "1 error in 0 objects". The made-up object is removed with the last error.
  const hasLostFindings = diagnostics.length < result.diagnostics.length;
  if (input.role === 'findings-only' && hasLostFindings)
    return { ...updated, objects: invalidObjects };
  return { ...updated, objects: Math.max(result.objects - templateCount, invalidObjects) };
}

/** Reads one number from a result. True counts as 1. */
type Counter = (result: FileResult, input: Input) => number | boolean;

/**
 * Counts over the inputs of one file, without counting an object twice. For example, a Deployment
 * in a base has an input for each overlay that builds it, and its file may also be checked as a
 * whole. Each object counts with its highest number, so it is invalid if any overlay makes it
 * invalid. The whole file covers the same objects, so the larger of the two totals is returned.
 */
function countInFile(inputs: readonly [Input, FileResult][], counter: Counter): number {
  let wholeFileCount = 0;
  const byObject = new Map<string, number>();
  for (const [input, result] of inputs) {
    const { objectId } = input;
    const count = Number(counter(result, input));
    // Only the input for a whole file has no `objectId`.
    if (objectId === undefined) wholeFileCount = Math.max(wholeFileCount, count);
    else byObject.set(objectId, Math.max(byObject.get(objectId) ?? 0, count));
  }
  const builtObjectsCount = [...byObject.values()].reduce((a, b) => a + b, 0);
  return Math.max(wholeFileCount, builtObjectsCount);
}

/**
 * Whether an input is a whole file that has nothing to do with Kubernetes, such as a CI workflow. A
 * chart's template and a `findings-only` input may have no objects either, but are not such files.
 */
const isOtherFile: Counter = (result, { role, objectId }) =>
  objectId === undefined &&
  role !== 'chart-template' &&
  role !== 'findings-only' &&
  !hasObjects(result);

export function countResults(
  results: Results,
  { trees: { rootCount, unbuiltRootCount }, deployed }: Inputs,
): Omit<ValidateCounts, 'ignoredDiagnostics'> {
  const files = [...Map.groupBy([...results], ([{ name }]) => name).values()];
  const sum = (counter: Counter): number =>
    files.reduce((total, inputs) => total + countInFile(inputs, counter), 0);
  const chartCount = deployed.reduce((total, { charts }) => total + charts.size, 0);
  const deliveryCount = deployed.reduce((total, { deliveryCount: count }) => total + count, 0);
  return {
    objects: sum((it) => it.objects),
    invalidObjects: sum((it) => it.invalidObjects),
    incompleteObjects: sum((it, { role }) => (role === 'incomplete' ? it.objects : 0)),
    objectsWithoutSchema: sum((it) => it.objectsWithoutSchema),
    skippedObjects: sum((it) => it.skippedObjects),
    unknownValues: sum((it) => it.unknownValues),
    otherFiles: sum(isOtherFile),
    chartTemplates: sum((_, { role }) => role === 'chart-template'),
    kustomizations: rootCount,
    ...(unbuiltRootCount > 0 && { unbuiltKustomizations: unbuiltRootCount }),
    ...(chartCount > 0 && { charts: chartCount }),
    ...(deliveryCount > 0 && { deliveries: deliveryCount }),
  };
}
