// A finding is a diagnostic together with its origin: the checked input, and the tags of facts.ts.
import { isError } from '../../../client/diagnostics/problem.js';
import { compareAscending } from '../../../runtime/compare.js';
import { getOrCompute, groupBy } from '../../../runtime/collections.js';
import type { Input, Results } from '../input.js';
import type { Diagnostic, DiagnosticCode } from '../types.js';
import type { Fact, FoundDiagnostic } from './facts.js';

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
 * A chart's warning may be shown at a value or in a helper. This returns it with the file of the
 * template that renders its object, and the line that prints the field. Other findings stay the same.
 */
export function asInTemplate(finding: Finding): Finding {
  const { diagnostic, input, facts } = finding;
  if (!facts.includes('placed-outside-template')) return finding;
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
  if (diagnostic.code === 'syntax') return isError(diagnostic) || input.isChartOutput === true;
  // Any error in a kustomization itself, such as an unknown field, stops its build.
  return isError(diagnostic) && input.role === 'findings-only' && diagnostic.object === undefined;
}

/**
 * Groups the findings that show the same mistake. For example, three overlays of one base each find
 * a typo in that base, which the report shows once.
 */
export function groupByMistake(findings: readonly Finding[]): Finding[][] {
  const counts = new Map<Input, Map<string, number>>();
  // One input can have two different findings with the same key, such as a name that is both too
  // long and malformed. To keep them apart, the findings of each input and key are numbered, and
  // only those with the same number are grouped.
  const identify = ({ diagnostic, input }: Finding): string => {
    const key = deduplicationKeyOf(diagnostic);
    const countsOfInput = getOrCompute(counts, input, () => new Map());
    const count = (countsOfInput.get(key) ?? 0) + 1;
    countsOfInput.set(key, count);
    // All objects of a remote base are reported at the line that includes it, so they need their
    // ID.
    return [count, key, input.isExternal === true ? input.objectId : ''].join('\n');
  };
  return [...groupBy(findings, identify).values()];
}

/**
 * Identifies a mistake by its position and code. The message is used only as a last resort, because
 * it has the object's name, which each overlay may change.
 */
function deduplicationKeyOf({ file, range, severity, code, field, message }: Diagnostic): string {
  // A `not-built` without a field has a general cause, such as that kustomize is not installed. It
  // is reported once, and not for each root.
  if (code === 'not-built' && !field) return message;
  if (range === undefined) return [file, code, field, message].join('\n');
  // All missing fields of a map are reported at that map, so their names must tell them apart.
  const missingKey = code === 'missing-field' ? field?.replace(/.*\./, '') : '';
  return [file, range.line, range.column, severity, code, missingKey].join('\n');
}

/**
 * Returns each mistake once, with the roots and cases that have it, by file and then by position.
 * @param selectedNames The files that come first, in their order.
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
  return groupByMistake(sorted).flatMap((same) => {
    const roots = [...new Set(same.flatMap(({ input }) => input.root ?? []))].sort();
    const cases = [...new Set(same.flatMap(({ input }) => input.chartCase ?? []))].sort();
    return same.slice(0, 1).map(({ diagnostic }) => ({
      ...diagnostic,
      ...(roots.length > 0 && { roots }),
      ...(cases.length > 0 && { cases }),
    }));
  });
}
