// An object may be valid in its own file, and become invalid through its delivery, which is the
// Flux or Argo CD object that applies it. This file finds the part of the delivery that is at
// fault, so that the problem is reported where the user must fix it. There are two causes:
// - A Flux variable. With `replicas: ${COUNT}` in a Deployment and `COUNT: two` in
//   `postBuild.substitute`, the problem belongs at `COUNT: two`.
// - A setting of the delivery. With `targetNamespace: My_Team`, each object gets an invalid
//   namespace, and the problem belongs at `targetNamespace`.
import {
  stringOrEmpty,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import {
  findPaths,
  memberAt,
  needsQuotes,
  type FieldPath,
  type Problem,
} from '../../../client/diagnostics/problem.ts';
import type { SourceField } from '../../repository/files/source-files.ts';
import type { Trace } from '../kustomize/trace-field.ts';

/** A Flux variable. */
export interface Variable {
  readonly value: string;
  /** The field that defines the variable, if its place in a file is known. */
  readonly at: SourceField | undefined;
}

/**
 * The settings with which a delivery changes objects, apart from its patches. `kustomize` and
 * `destination` belong to Argo CD, and the others to Flux.
 */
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

/** Matches all of `${SIZE}`. */
const variableReference = /\$\{[^}]*\}/g;
/** Matches `SIZE` in `${SIZE}`. */
const variableName = /(?<=\$\{)\w+/g;
/** Matches an empty text, or a unit such as `Gi`, `m` or `%`. */
const optionalUnit = /^(?:[KMGT]i?|m|%)?$/;

/**
 * Whether a text may invalidate a name or a label that contains it, as `Prod` does in `web-Prod`.
 * A safe text has only the characters of a DNS name. It also has at most 53 of them, which is
 * Helm's limit for a release name.
 */
export const mayBreakName = (text: string): boolean => !/^[a-z\d.-]{1,53}$/.test(text);

/**
 * Returns the definition of the variable that makes a field invalid, or undefined if no variable is
 * clearly at fault. A variable is blamed in two cases:
 * - The field has nothing but variables and a unit, as in `${SIZE}Gi`.
 * - The variable's value is not valid in a name, as in `web-${ENV}` with `ENV: Prod`.
 * @param trace Where the invalid field is written, with its text before the substitution.
 */
export function findFaultyVariable(
  problem: Problem,
  trace: Trace,
  findVariable: (name: string) => Variable | undefined,
): SourceField | undefined {
  // A problem with a field's name, such as an unknown field, does not come from the variable's
  // value. Missing quotes, as in `value: ${PORT}`, are reported where the variable is used, because
  // the same variable may be valid in a field that takes a number.
  if (problem.isAtKey === true || needsQuotes(problem)) return undefined;
  const writtenText = stringOrEmpty(trace.at.value);
  const hasOnlyVariables = optionalUnit.test(writtenText.replaceAll(variableReference, ''));
  const variables = (writtenText.match(variableName) ?? []).flatMap(
    (name) => findVariable(name) ?? [],
  );
  return variables.find(({ value }) => hasOnlyVariables || mayBreakName(value))?.at;
}

/**
 * Returns the path of the delivery's setting that makes a field invalid, such as
 * `spec.targetNamespace`, or undefined if there is none. A setting is blamed if its text is the
 * whole invalid value, or a part of that value which is not valid in a name, like
 * `namePrefix: Prod_`.
 * @param owner The Flux or Argo CD object.
 * @param builtObject The object that has the problem, as the delivery would apply it.
 * @param trace Where the invalid field is written.
 */
export function findFaultySetting(
  owner: KubeObject,
  problem: Problem,
  builtObject: JsonObject,
  trace: Trace,
): FieldPath | undefined {
  const builtValue = memberAt(builtObject, problem.path);
  const isAsWritten = builtValue === trace.at.value;
  if (typeof builtValue !== 'string' || isAsWritten) return undefined;
  const isAtFault = (setting: Json | undefined, path: FieldPath): boolean => {
    if (typeof setting !== 'string' || setting === '' || !isEditingSetting(path)) return false;
    const isInvalidPart = builtValue.includes(setting) && mayBreakName(setting);
    return setting === builtValue || isInvalidPart;
  };
  return findPaths(owner['spec'], ['spec'], isAtFault)[0];
}

/**
 * Whether a path in a delivery is at or below one of `editingFields`. A patch there, as in
 * `kustomize.patches`, does not count, because `trace` already points into the patch that sets the
 * invalid field.
 */
const isEditingSetting = (path: FieldPath): boolean =>
  path.some((key) => editingFields.has(String(key))) && !path.includes('patches');
