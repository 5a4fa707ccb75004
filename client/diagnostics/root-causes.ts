// Leaves out the violations that only follow from another mistake, from a value that is not known
// yet, or from a field that kustomize may still add. It never reads the message of an error.
import type { Type } from '../../apiserver/apimachinery/compiled-type.ts';
import { isZero } from '../../apiserver/apimachinery/field-accessors.ts';
import { equalJson, stringifyJson } from '../../apiserver/apimachinery/json/json.ts';
import { stringOrEmpty, type Json } from '../../apiserver/apimachinery/kube-object.ts';
import type { Origin } from '../../apiserver/apimachinery/validation/field-error.ts';
import { mayReadField, readsOmittedField } from './cel-rules.ts';
import {
  hasPlaceholder,
  isSamePath,
  isWithin,
  memberAt,
  parentOf,
  type FieldPath,
} from './problem.ts';
import { findUnmatchedLabel, findVolumesOf, type Violation } from './violation.ts';

/**
 * A `partial` object may get more fields, from a kustomization's patches or from the stored object
 * of an apply. A `patch` is only a part of another object. In both, a violation that an added field
 * could cure is left out.
 */
export type Completeness = 'complete' | 'partial' | 'patch';

interface CauseContext {
  readonly object: Json;
  readonly type: Type;
  readonly unknownValues: readonly FieldPath[];
  readonly completeness: Completeness;
  /** Whether `${NAME}` is only text. */
  readonly isLiteral: boolean;
}

export function selectRootCauses(
  violations: readonly Violation[],
  context: CauseContext,
): Violation[] {
  const { object, unknownValues, isLiteral } = context;
  const causes = violations.filter(
    (violation) =>
      (isLiteral || !hasPlaceholder(stringifyJson(violation.error.value ?? null))) &&
      !mayBeCompleted(violation, context) &&
      !unknownValues.some((path) => dependsOnUnknown(violation, path, object)),
  );
  // Each removal leaves the cause in the list, so an invalid object keeps at least one violation.
  for (const violation of causes.toReversed())
    if (causes.some((other) => other !== violation && followsFrom(violation, other, object)))
      causes.splice(causes.indexOf(violation), 1);
  return causes;
}

const isCollection = (value: Json | undefined): boolean => typeof value === 'object';
const isMissing = ({ error }: Violation): boolean => error.reason === 'FieldValueRequired';
const hasOrigin = ({ error }: Violation, ...origins: Origin[]): boolean =>
  error.origin !== undefined && origins.includes(error.origin);
const isOmitted = (object: Json, path: FieldPath): boolean =>
  (memberAt(object, path) ?? null) === null;

/** Whether the violation may disappear once the value at `unknown` is known. */
function dependsOnUnknown(violation: Violation, unknown: FieldPath, object: Json): boolean {
  const { celRule } = violation.error;
  if (isWithin(violation.path, unknown)) return !violation.isAtKey;
  if (celRule !== undefined) return mayReadField(celRule, unknown, object);
  return (
    needsUnknownMember(violation, unknown, object) ||
    isInOmittedMap(violation, unknown, object) ||
    isDefaultFromSibling(violation, unknown) ||
    readsField(violation, unknown, object)
  );
}

/** A rule about a whole map, such as "empty selector", may fail because decoding removed a member. */
function needsUnknownMember(violation: Violation, unknown: FieldPath, object: Json): boolean {
  const { path, value } = violation;
  if (!isWithin(unknown, path)) return false;
  if (value === undefined || hasOrigin(violation, 'summary', 'no-alternative', 'excluded'))
    return true;
  if (!isOmitted(object, unknown)) return false;
  return (
    isMissing(violation) ||
    hasOrigin(violation, 'incomplete') ||
    isSamePath(parentOf(unknown), path)
  );
}

/** The server fills in an omitted map, such as `spec.template`, and then misses the fields in it. */
function isInOmittedMap({ path }: Violation, unknown: FieldPath, object: Json): boolean {
  const ancestors = unknown.map((_, index) => unknown.slice(0, index + 1));
  return ancestors.some((ancestor) => isWithin(path, ancestor) && isOmitted(object, ancestor));
}

/** An omitted field may get its default from a sibling, as `targetPort` does from `port`. */
const isDefaultFromSibling = ({ path, value, error }: Violation, sibling: FieldPath): boolean =>
  value === undefined && error.value === 0 && isSamePath(parentOf(path), parentOf(sibling));

const namePath = ['metadata', 'name'];

/** The server copies the name of a Namespace or a Job into labels. */
const isNameInLabel = ({ path, error }: Violation, name: unknown): boolean =>
  error.value === name && path.at(-1) === 'labels';

type FollowOnRule = (violation: Violation, cause: Violation) => boolean;

/** Each rule recognizes one way in which a mistake causes a violation at another field. */
const followOnRules: Readonly<Record<string, FollowOnRule>> = {
  nameInLabel: (violation, cause) =>
    isSamePath(cause.path, namePath) && isNameInLabel(violation, cause.error.value),
  /** A missing `spec.template` also lacks its containers. */
  belowMissingField: ({ path, value }, cause) =>
    value === undefined && cause.value === undefined && isWithin(path, cause.path),
  /** The server derives a status, such as the `storedVersions` of a CRD, from the spec. */
  derivedStatus: ({ path, value }) => value === undefined && path[0] === 'status',
  /** A default copies the bad value, as from the limits of a container to its requests. */
  copiedValue: (violation, cause) =>
    violation.value === undefined &&
    cause.value !== undefined &&
    !isMissing(violation) &&
    isSameError(violation, cause),
  /** A Service port without a `port` also gets the `targetPort` 0. */
  copiedZero: (violation, cause) => isDefaultFromSibling(violation, cause.path),
  /** An error about a whole map, such as "invalid label selector", repeats the one inside it. */
  summary: (violation, cause) =>
    isWithin(cause.path, violation.path) && hasOrigin(violation, 'summary'),
};

const isSameError = ({ error: a }: Violation, { error: b }: Violation): boolean =>
  a.detail === b.detail && equalJson(a.value, b.value);

function followsFrom(violation: Violation, cause: Violation, object: Json): boolean {
  if (violation.error.celRule !== undefined) return breaksCelRule(cause, violation, object);
  // One error is enough for a scalar, but a map or a list can have several mistakes.
  if (isSamePath(violation.path, cause.path) && violation.isAtKey === cause.isAtKey)
    return !isCollection(violation.value) || isSameError(violation, cause);
  // A duplicate stays one, whatever else is corrected.
  if (violation.error.reason === 'FieldValueDuplicate') return false;
  return (
    Object.values(followOnRules).some((rule) => rule(violation, cause)) ||
    readsField(violation, cause.path, object)
  );
}

/** A CEL rule assumes that the fields that it reads fit the schema. */
function breaksCelRule(cause: Violation, { error, path }: Violation, object: Json): boolean {
  if (cause.error.celRule !== undefined || error.celRule === undefined) return false;
  if (!mayReadField(error.celRule, cause.path, object)) return false;
  // A bad value further down is probably unrelated, unless it keeps the rule from being evaluated.
  const isNear = cause.path.length <= path.length + 1;
  return isNear || isMissing(cause) || cause.error.reason === 'FieldValueTypeInvalid';
}

/** Whether the violated rule reads another field, so that correcting that field may satisfy it. */
function readsField(violation: Violation, field: FieldPath, object: Json): boolean {
  const { path, reads } = violation;
  const overlaps = (other: FieldPath): boolean => isWithin(field, other) || isWithin(other, field);
  if (hasOrigin(violation, 'selector')) {
    const label = findUnmatchedLabel(object, path);
    return (
      overlaps(label?.inSelector ?? [...path.slice(0, -3), 'selector']) ||
      overlaps(label?.inTemplate ?? path)
    );
  }
  const volumes = findVolumesOf(violation);
  if (volumes === undefined) return reads.some(overlaps);
  // A mount may name a StatefulSet's claim template instead of a volume.
  if (field.includes('volumeClaimTemplates'))
    return field.length <= 3 || field.includes('metadata');
  // The server does not find a volume that has a bad name, or any other mistake.
  const name = [...field.slice(0, volumes.length + 1), 'name'];
  return overlaps(volumes) && (overlaps(name) || memberAt(object, name) === violation.value);
}

/** Whether fields that are added later may satisfy the violated rule. */
function mayBeCompleted(violation: Violation, context: CauseContext): boolean {
  const { object, type, completeness } = context;
  if (completeness === 'complete') return false;
  const { error, path, value, reads } = violation;
  if (error.celRule !== undefined) return readsOmittedField(error.celRule, object, type);
  if (value === undefined || error.reason === 'FieldValueNotFound') return true;
  // The server cannot tell a zero value from a missing field.
  if (isMissing(violation) && (isCollection(value) || isZero(value))) return true;
  if (hasOrigin(violation, 'selector')) {
    const label = findUnmatchedLabel(object, path);
    return label === undefined || isOmitted(object, label.inTemplate);
  }
  const name = stringOrEmpty(memberAt(object, namePath));
  const isAboutName = isSamePath(path, namePath) || isNameInLabel(violation, name);
  if (isAboutName && mayBeRenamed(name, context)) return true;
  // The errors that a summary repeats are judged by themselves.
  return (
    hasOrigin(violation, 'incomplete', 'no-alternative', 'summary') ||
    reads.some((field) => isOmitted(object, field))
  );
}

/**
 * A patch with a target may have any name. The `namespace` of a kustomization renames a Namespace,
 * which often has a dummy name such as `_`.
 */
const mayBeRenamed = (name: string, { object, completeness }: CauseContext): boolean =>
  completeness === 'patch' ||
  (memberAt(object, ['kind']) === 'Namespace' && /^[^a-z\d]/i.test(name));
