// A finding is a diagnostic together with its origin: the input that was checked, such as one built
// object, and the tags of facts.ts. filters.ts needs that origin to decide what to report.
//
// `listFindings` creates the findings from the results of the checks. After the filters,
// `listDiagnostics` turns them back into diagnostics, sorted and with each mistake only once.
import { isError } from '../../../client/diagnostics/problem.ts';
import { compareAscending } from '../../../runtime/collections/compare.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import type { Input, Results } from '../input.ts';
import type { Diagnostic, DiagnosticCode } from '../types.ts';
import type { Fact, FoundDiagnostic } from './facts.ts';

export interface Finding {
  readonly diagnostic: Diagnostic;
  readonly input: Input;
  /** The facts of the diagnostic, followed by those of its input. */
  readonly facts: readonly Fact[];
}

export const listFindings = (results: Results): Finding[] =>
  [...results].flatMap(([input, { diagnostics }]) =>
    diagnostics.map(({ facts = [], ...diagnostic }: FoundDiagnostic) => ({
      diagnostic,
      input,
      facts: [...facts, ...(input.facts ?? [])],
    })),
  );

/** Appends advice to a finding's hint. */
export function withAdvice(finding: Finding, advice: string): Finding {
  const { hint } = finding.diagnostic;
  const joined = hint ? `${hint}${hint.endsWith('?') ? '' : ';'} ${advice}` : advice;
  return { ...finding, diagnostic: { ...finding.diagnostic, hint: joined } };
}

/**
 * Moves a chart's warning from `values.yaml` or `_helpers.tpl` back to the template that renders
 * the object. A pattern such as `--exclude templates/pod.yaml` can then match the warning. Any
 * other finding is returned unchanged.
 */
export function asInTemplate(finding: Finding): Finding {
  const { diagnostic, input, facts } = finding;
  if (!facts.includes('placed-outside-template')) return finding;
  // `through` is the template line that prints the value.
  const line = diagnostic.through?.line ?? diagnostic.range?.line ?? 1;
  const range = { line, column: 1, endColumn: 2 };
  return { ...finding, diagnostic: { ...diagnostic, file: input.name, range } };
}

const stoppingCodes: readonly DiagnosticCode[] = [
  'not-an-object',
  'unknown-kind',
  'too-large',
  'missing-file',
  'build-failed',
  'not-built',
];

/** Whether the mistake keeps a document, an object or a build from being checked. */
export function stopsCheck({ diagnostic, input }: Finding): boolean {
  if (stoppingCodes.includes(diagnostic.code)) return true;
  // A `syntax` warning usually leaves the document readable. In a chart's output, it may be an
  // error that a filter has turned into a warning, and the document was then not read.
  if (diagnostic.code === 'syntax') return isError(diagnostic) || input.isChartOutput === true;
  // This is an error in a kustomization itself, such as an unknown field, which stops the build.
  return isError(diagnostic) && input.role === 'findings-only' && diagnostic.object === undefined;
}

/**
 * Groups the findings that show the same mistake. For example, three overlays of one base each find
 * a typo in that base, which the report shows once.
 */
export function groupByMistake(findings: readonly Finding[]): Finding[][] {
  const countsByInput = new Map<Input, Map<string, number>>();
  const identify = ({ diagnostic, input }: Finding): string => {
    const key = deduplicationKeyOf(diagnostic);
    // One input can have two mistakes with the same key, such as a name that is both too long and
    // malformed. `occurrence` numbers those findings, so that they stay in separate groups.
    const countsByKey = getOrCompute(countsByInput, input, () => new Map());
    const occurrence = (countsByKey.get(key) ?? 0) + 1;
    countsByKey.set(key, occurrence);
    // All objects of a remote base are reported at the line that includes the base, so only their
    // IDs tell them apart.
    const externalId = input.isExternal === true ? input.objectId : '';
    return [occurrence, key, externalId].join('\n');
  };
  return [...Map.groupBy(findings, identify).values()];
}

/**
 * Identifies a mistake by its position and code. The message is only a last resort, because it has
 * the object's name, which each overlay may change.
 */
function deduplicationKeyOf({ file, range, severity, code, field, message }: Diagnostic): string {
  // A `not-built` without a field has a general cause, such as that kustomize is not installed. It
  // is reported once, and not for each kustomization.
  if (code === 'not-built' && !field) return message;
  if (range === undefined) return [file, code, field, message].join('\n');
  // All missing fields of a map have the map's position. The last key tells them apart: `image` for
  // `spec.containers[0].image`.
  const missingKey = code === 'missing-field' ? field?.replace(/.*\./, '') : '';
  return [file, range.line, range.column, severity, code, missingKey].join('\n');
}

/**
 * Returns each mistake once, sorted by file and then by position. Each diagnostic lists the `roots`
 * (the built kustomizations) and the `cases` (the values of a chart) that show the mistake.
 * @param selectedNames The files that the user has selected. They come first, in this order.
 */
export function listDiagnostics(
  findings: readonly Finding[],
  selectedNames: readonly string[],
): Diagnostic[] {
  const ranks = new Map([...new Set(selectedNames)].map((name, index) => [name, index]));
  const rankOf = ({ file }: Diagnostic): number => ranks.get(file) ?? ranks.size;
  const sorted = findings.toSorted(
    ({ diagnostic: a }, { diagnostic: b }) =>
      rankOf(a) - rankOf(b) ||
      compareAscending(a.file, b.file) ||
      (a.range?.line ?? 0) - (b.range?.line ?? 0) ||
      (a.range?.column ?? 0) - (b.range?.column ?? 0),
  );
  return groupByMistake(sorted).flatMap((group) => {
    const roots = [...new Set(group.flatMap(({ input }) => input.root ?? []))].sort();
    const cases = [...new Set(group.flatMap(({ input }) => input.chartCase ?? []))].sort();
    // The first finding stands for its whole group.
    return group.slice(0, 1).map(({ diagnostic }) => ({
      ...diagnostic,
      ...(roots.length > 0 && { roots }),
      ...(cases.length > 0 && { cases }),
    }));
  });
}
