// Counts the objects and the files of a run.
import type { FileResult } from '../../client/diagnostics/file-result.js';
import { isError } from '../../client/diagnostics/problem.js';
import { groupBy } from '../../runtime/collections.js';
import type { Inputs } from './collect-inputs.js';
import type { Decisions } from './findings/filters.js';
import type { RunFacts } from './findings/run-facts.js';
import type { Input, Results } from './input.js';
import type { ValidateCounts } from './types.js';

export const hasObjects = (result: FileResult | undefined): boolean =>
  result !== undefined && result.objects + result.skippedObjects > 0;

/** Returns the results with only the reported findings, and without the excluded files that have none. */
export function applyDecisions(
  results: Results,
  { reported, endedBy }: Decisions,
  { isExcluded }: Inputs,
  facts: RunFacts,
): Results {
  const reportedByInput = groupBy(reported, ({ input }) => input);
  const withAccepted = new Set(endedBy('ignore', 'baseline').map(({ input }) => input));
  const withTemplates = new Set(endedBy('preprocessed-template').map(({ input }) => input));
  const decided = new Map<Input, FileResult>();
  for (const [input, result] of results) {
    const diagnostics = (reportedByInput.get(input) ?? []).map(({ diagnostic }) => diagnostic);
    if (diagnostics.length === 0 && !withAccepted.has(input) && isExcluded(input.name)) continue;
    const invalidObjects = Math.min(result.invalidObjects, diagnostics.filter(isError).length);
    // A kustomization counts as an object only for the sake of its error.
    const hasLostFindings = diagnostics.length < result.diagnostics.length;
    const templateCount = withTemplates.has(input) ? facts.listTemplates(input.name).length : 0;
    const objects =
      input.role === 'kustomize' && hasLostFindings
        ? invalidObjects
        : Math.max(result.objects - templateCount, invalidObjects);
    const skippedObjects = result.skippedObjects + templateCount;
    decided.set(input, { ...result, diagnostics, objects, invalidObjects, skippedObjects });
  }
  return decided;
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
