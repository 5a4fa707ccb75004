// An incomplete object or a failed build breaks nothing until something deploys it. A wrong value
// stays an error, because people also apply files by hand.
import type { Diagnostic, DiagnosticCode } from '../../client/diagnostics/diagnostic.js';
import type { FileResult } from '../../client/diagnostics/file-result.js';
import { isError } from '../../client/diagnostics/problem.js';
import { uniqueBy } from '../../runtime/collections.js';
import type { Deployed } from './deployed/deployed.js';
import type { Input, Results } from './input.js';
import type { ValidateReport } from './types.js';

const incompleteCodes: ReadonlySet<DiagnosticCode> = new Set([
  'missing-field',
  'missing-file',
  'build-failed',
]);

export const undeployedReason = 'no cluster deploys this';

export const asWarning = (diagnostic: Diagnostic, reason: string): Diagnostic => ({
  ...diagnostic,
  severity: 'warning',
  message: `${diagnostic.message} (${reason})`,
});

/** Turns the errors that an overlay could cure into warnings that give the reason. */
export function excuseIncomplete(
  result: FileResult,
  reason: string,
  applies: (diagnostic: Diagnostic) => boolean = () => true,
): FileResult {
  const incomplete = result.diagnostics.filter(({ code }) => code === 'missing-field');
  // A CEL rule often requires one of two fields.
  const isExcused = ({ code, object, range }: Diagnostic): boolean =>
    incompleteCodes.has(code) ||
    (code === 'cel-rule' &&
      incomplete.some((it) => it.object?.name === object?.name && it.range?.line === range?.line));
  const diagnostics = result.diagnostics.map((it): Diagnostic =>
    isError(it) && isExcused(it) && applies(it) ? asWarning(it, reason) : it,
  );
  const invalidObjects = Math.min(result.invalidObjects, diagnostics.filter(isError).length);
  return { ...result, diagnostics, invalidObjects };
}

export function excuseUndeployed(results: Results, repositories: readonly Deployed[]): Results {
  const isUndeployed = (path: string): boolean =>
    repositories.some((it) => it.coverage.isUndeployed(path));
  const judge = ({ deployedAs = [], root }: Input, result: FileResult): FileResult =>
    result.diagnostics.some(isError) && deployedAs.length > 0 && deployedAs.every(isUndeployed)
      ? excuseIncomplete(
          result,
          root === undefined ? undeployedReason : `no cluster deploys ${root}`,
        )
      : result;
  return new Map([...results].map(([input, result]) => [input, judge(input, result)]));
}

export const listExcusedFiles = (results: Results): NonNullable<ValidateReport['excusedFiles']> =>
  uniqueBy(
    [...results.keys()].flatMap(({ name: file, excusedBy: delivery }) =>
      delivery === undefined ? [] : { file, delivery },
    ),
    ({ file }) => file,
  );
