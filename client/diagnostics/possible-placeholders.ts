// Finds the problems that a value such as `__HOST__` causes. Unlike `${HOST}`, such a value may also be
// meant literally, so its problems are only marked, and the caller decides.
import { stringOrEmpty, type JsonObject } from '../../apiserver/apimachinery/kube-object.ts';
import { checkObject, type ObjectContext } from './check-object.ts';
import type { DiagnosticCode } from './diagnostic.ts';
import { findPaths, isSamePath, memberAt, type Problem } from './problem.ts';
import type { Subject } from './wording.ts';

export type PlaceholderTest = (text: string, options?: { mustBeWhole: boolean }) => boolean;

/** These mistakes remain whatever replaces the value. */
const independentCodes: readonly DiagnosticCode[] = [
  'duplicate-value',
  'duplicate-object',
  'missing-schema',
];

const mark = (problem: Problem): Problem =>
  independentCodes.includes(problem.code) ? problem : { ...problem, dependsOnPlaceholder: true };

/** Marks a problem whose own key or value is a placeholder. */
export function markAtPlaceholder(
  problem: Problem,
  object: JsonObject,
  isPlaceholder: PlaceholderTest | undefined,
): Problem {
  const { path, isAtKey = false } = problem;
  const text = stringOrEmpty(isAtKey ? path.at(-1) : memberAt(object, path));
  // Text around a placeholder can become a number, but not a list or a map.
  return isPlaceholder?.(text, { mustBeWhole: problem.needsCollection === true }) === true
    ? mark(problem)
    : problem;
}

/** Marks the problems of `checkObject` whose rule reads a placeholder, as a selector's reads a label. */
export function markReadingPlaceholders(
  problems: Problem[],
  subject: Subject,
  context: ObjectContext,
  isPlaceholder: PlaceholderTest | undefined,
): Problem[] {
  if (isPlaceholder === undefined || problems.every(({ code }) => code === 'unknown-field'))
    return problems;
  const paths = findPaths(subject.object, [], (it) => typeof it === 'string' && isPlaceholder(it));
  if (paths.length === 0) return problems;
  const remaining = checkObject(subject, {
    ...context,
    placeholders: [...context.placeholders, ...paths],
  });
  const remains = ({ code, path }: Problem): boolean =>
    remaining.some((it) => it.code === code && isSamePath(it.path, path));
  return problems.map((it) => (remains(it) ? it : mark(it)));
}
