// An object may be valid as written, and become invalid through its delivery. This file finds the
// Flux variable, or the setting such as `targetNamespace`, that is then at fault.
import {
  stringOrEmpty,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.js';
import {
  findPaths,
  memberAt,
  needsQuotes,
  type FieldPath,
  type Problem,
} from '../../../client/diagnostics/problem.js';
import type { SourceField } from '../../repository/files/source-files.js';
import type { Trace } from '../kustomize/trace-field.js';

/** A Flux variable, with the place of its definition. */
export interface Variable {
  readonly value: string;
  readonly at: SourceField | undefined;
}

/** The settings with which a delivery changes objects, apart from its patches. */
const editingFields = new Set([
  'targetNamespace',
  'namePrefix',
  'nameSuffix',
  'images',
  'commonMetadata',
  'kustomize',
  'destination',
  'postRenderers',
]);

const variableReference = /\$\{[^}]*\}/g;
const variableName = /(?<=\$\{)\w+/g;
const optionalUnit = /^(?:[KMGT]i?|m|%)?$/;

/** Whether a text can make a name or a label invalid, by its characters or by its length. */
export const mayBreakName = (text: string): boolean => !/^[a-z\d.-]{1,53}$/.test(text);

/**
 * Returns the definition of the variable that makes a field invalid. That is a variable which is
 * the whole value apart from a unit, as in `${SIZE}Gi`, or one that is not valid in a name.
 */
export function findFaultyVariable(
  problem: Problem,
  { at }: Trace,
  findVariable: (name: string) => Variable | undefined,
): SourceField | undefined {
  // Missing quotes are reported at the use, because the same variable may be valid elsewhere.
  if (problem.isAtKey === true || needsQuotes(problem)) return undefined;
  const text = stringOrEmpty(at.value);
  const isWholeValue = optionalUnit.test(text.replaceAll(variableReference, ''));
  return (text.match(variableName) ?? [])
    .flatMap((name) => findVariable(name) ?? [])
    .find(({ value }) => isWholeValue || mayBreakName(value))?.at;
}

/** Returns the path of the delivery's setting from which a faulty value comes. */
export function findFaultySetting(
  owner: KubeObject,
  { path }: Problem,
  object: JsonObject,
  trace: Trace,
): FieldPath | undefined {
  const built = memberAt(object, path);
  if (typeof built !== 'string' || built === trace.at.value) return undefined;
  const setsValue = (value: Json | undefined, at: FieldPath): boolean => {
    if (typeof value !== 'string' || value === '' || !isEditingSetting(at)) return false;
    const isInvalidPart = built.includes(value) && mayBreakName(value);
    return value === built || isInvalidPart;
  };
  return findPaths(owner['spec'], ['spec'], setsValue)[0];
}

const isEditingSetting = (path: FieldPath): boolean =>
  path.some((key) => editingFields.has(String(key))) && !path.includes('patches');
