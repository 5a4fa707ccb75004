// The outcome of each object of a file, and the sum of those outcomes.
import type { Diagnostic } from './diagnostic.ts';
import type { KindName } from './kind-catalog.ts';
import { isError } from './problem.ts';

export interface Outcome {
  /**
   * An object is `left-out` if the user has asked for that, as with --skip, and `skipped` if it
   * cannot be checked. A `configuration` is the file of another tool, and is not counted as an object.
   */
  readonly type: 'checked' | 'no-schema' | 'left-out' | 'skipped' | 'configuration';
  readonly diagnostics: readonly Diagnostic[];
  /** The number of values that are variables or encrypted. */
  readonly unknownValues?: number;
}

export interface FileResult {
  /** In the order of the text. */
  readonly diagnostics: Diagnostic[];
  /** The kinds that a CRD or a schema may still define. */
  readonly unknownKinds: KindName[];
  /** A manifest that does not parse counts as one object. */
  objects: number;
  invalidObjects: number;
  skippedObjects: number;
  /** Those of the skipped objects that the user has asked to leave out. */
  leftOutObjects: number;
  objectsWithoutSchema: number;
  unknownValues: number;
  hasCustomResources: boolean;
}

export const emptyResult = (): FileResult => ({
  diagnostics: [],
  unknownKinds: [],
  objects: 0,
  invalidObjects: 0,
  skippedObjects: 0,
  leftOutObjects: 0,
  objectsWithoutSchema: 0,
  unknownValues: 0,
  hasCustomResources: false,
});

export const isChecked = ({ type }: Outcome): boolean => type === 'checked' || type === 'no-schema';

export function addOutcome(result: FileResult, outcome: Outcome): void {
  const { type, diagnostics, unknownValues = 0 } = outcome;
  for (const diagnostic of diagnostics) result.diagnostics.push(diagnostic);
  if (isChecked(outcome)) result.objects++;
  if (diagnostics.some(isError)) result.invalidObjects++;
  if (type === 'no-schema') result.objectsWithoutSchema++;
  if (type === 'skipped' || type === 'left-out') result.skippedObjects++;
  if (type === 'left-out') result.leftOutObjects++;
  result.unknownValues += unknownValues;
}

/**
 * Attributes the mistakes of a whole document, such as its syntax errors, to its first checked
 * object. If it has none, the document itself counts as one.
 */
export function withMistakes(mistakes: readonly Diagnostic[], outcomes: Outcome[] = []): Outcome[] {
  if (mistakes.length === 0) return outcomes;
  const first = outcomes.find(isChecked);
  if (first === undefined) return [{ type: 'checked', diagnostics: mistakes }, ...outcomes];
  const diagnostics = [...mistakes, ...first.diagnostics];
  return outcomes.with(outcomes.indexOf(first), { ...first, diagnostics });
}
