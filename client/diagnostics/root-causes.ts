// Leaves out the violations that only follow from another mistake, from a value that is not known
// yet, or from a field that kustomize may still add.
import { stringifyJson } from '../../apiserver/apimachinery/json/json.js';
import type { Json } from '../../apiserver/apimachinery/kube-object.js';
import { mayReadField } from './cel-rules.js';
import {
  hasPlaceholder,
  isSamePath,
  isWithin,
  memberAt,
  parentOf,
  type FieldPath,
} from './problem.js';
import {
  findUnmatchedLabel,
  findVolumesOf,
  isSelectorMismatch,
  type Violation,
} from './violation.js';
import { hasType } from './violation-types.js';

/**
 * A `partial` object may get more fields, from a kustomization's patches or from the stored object
 * of an apply. A `patch` is only a part of another object.
 */
export type Completeness = 'complete' | 'partial' | 'patch';

interface CauseContext {
  readonly object: Json;
  readonly unknownValues: readonly FieldPath[];
  readonly completeness: Completeness;
  /** Whether `${NAME}` is only text. */
  readonly isLiteral: boolean;
}

export function selectRootCauses(
  violations: readonly Violation[],
  context: CauseContext,
): Violation[] {
  const { object, unknownValues } = context;
  // The message of a CEL rule may contain `${NAME}` although the object does not.
  const isLiteral = context.isLiteral || !hasPlaceholder(stringifyJson(object));
  const causes = violations.filter(
    (violation) =>
      (isLiteral || !hasPlaceholder(violation.quoted + violation.detail)) &&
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
const isMissing = ({ reason }: Violation): boolean => reason === 'FieldValueRequired';
/** Whether the violated rule applies only for some values of another field. */
const isConditional = (violation: Violation): boolean =>
  violation.reason === 'FieldValueForbidden' || hasType(violation, 'conditional');
const isOmitted = (object: Json, path: FieldPath): boolean =>
  (memberAt(object, path) ?? null) === null;

/** Whether the violation may disappear once the value at `unknown` is known. */
function dependsOnUnknown(violation: Violation, unknown: FieldPath, object: Json): boolean {
  if (isWithin(violation.path, unknown)) return !violation.isAtKey;
  if (violation.isCelRule) return mayReadField(violation, unknown);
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
  if (value === undefined || hasType(violation, 'junctor')) return true;
  if (!isOmitted(object, unknown)) return false;
  return isMissing(violation) || hasType(violation, 'empty') || isSamePath(parentOf(unknown), path);
}

/** The server fills in an omitted map, such as `spec.template`, and then misses the fields in it. */
function isInOmittedMap({ path }: Violation, unknown: FieldPath, object: Json): boolean {
  const ancestors = unknown.map((_, index) => unknown.slice(0, index + 1));
  return ancestors.some((ancestor) => isWithin(path, ancestor) && isOmitted(object, ancestor));
}

/** An omitted field may get its default from a sibling, as `targetPort` does from `port`. */
const isDefaultFromSibling = ({ path, value, quoted }: Violation, sibling: FieldPath): boolean =>
  value === undefined && quoted === '0' && isSamePath(parentOf(path), parentOf(sibling));

type FollowOnRule = (violation: Violation, cause: Violation) => boolean;

/** Each rule recognizes one way in which a mistake causes a violation at another field. */
const followOnRules: Readonly<Record<string, FollowOnRule>> = {
  /** The server copies the name of a Namespace or a Job into labels. */
  nameInLabel: ({ path, quoted }, cause) =>
    isSamePath(cause.path, ['metadata', 'name']) &&
    quoted === cause.quoted &&
    path.at(-1) === 'labels',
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
    violation.quoted === cause.quoted &&
    violation.detail === cause.detail,
  /** A Service port without a `port` also gets the `targetPort` 0. */
  copiedZero: (violation, cause) => isDefaultFromSibling(violation, cause.path),
  /** The default in a CRD's schema cannot fit a type that does not exist, such as `int`. */
  defaultOfInvalidType: ({ path }, cause) =>
    path.at(-1) === 'default' && isSamePath(cause.path, [...parentOf(path), 'type']),
  /** An error about a whole map, such as "invalid label selector", repeats the one inside it. */
  summary: (violation, cause) =>
    isWithin(cause.path, violation.path) && hasType(violation, 'summary'),
};

function followsFrom(violation: Violation, cause: Violation, object: Json): boolean {
  if (hasType(violation, 'skipped-rules')) return true;
  if (violation.isCelRule) return breaksCelRule(cause, violation);
  // One error is enough for a scalar, but a map or a list can have several mistakes.
  if (isSamePath(violation.path, cause.path) && violation.isAtKey === cause.isAtKey)
    return !isCollection(violation.value) || violation.detail === cause.detail;
  // A duplicate stays one, whatever else is corrected.
  if (violation.reason === 'FieldValueDuplicate') return false;
  return (
    Object.values(followOnRules).some((rule) => rule(violation, cause)) ||
    readsField(violation, cause.path, object)
  );
}

/** A CEL rule assumes that the fields that it reads fit the schema. */
function breaksCelRule(cause: Violation, rule: Violation): boolean {
  if (cause.isCelRule || !mayReadField(rule, cause.path)) return false;
  // A bad value further down is probably unrelated, unless it keeps the rule from being evaluated.
  const isNear = cause.path.length <= rule.path.length + 1;
  return isNear || isMissing(cause) || cause.reason === 'FieldValueTypeInvalid';
}

/** Whether the violated rule reads another field, so that correcting that field may satisfy it. */
function readsField(violation: Violation, field: FieldPath, object: Json): boolean {
  const { path, detail } = violation;
  const overlaps = (other: FieldPath): boolean => isWithin(field, other) || isWithin(other, field);
  if (isSelectorMismatch(violation)) {
    const label = findUnmatchedLabel(object, path);
    return (
      overlaps(label?.inSelector ?? [...path.slice(0, -3), 'selector']) ||
      overlaps(label?.inTemplate ?? path)
    );
  }
  const volumes = findVolumesOf(violation);
  if (volumes !== undefined) {
    // A mount may name a StatefulSet's claim template instead of a volume.
    if (field.includes('volumeClaimTemplates'))
      return field.length <= 3 || field.includes('metadata');
    // The server does not find a volume that has a bad name, or any other mistake.
    const name = [...field.slice(0, volumes.length + 1), 'name'];
    return overlaps(volumes) && (overlaps(name) || memberAt(object, name) === violation.value);
  }
  // The `kind` of an Azure disk decides the format of its URI.
  if (path.at(-1) === 'diskURI') return isSamePath(field, [...parentOf(path), 'kind']);
  // Some messages name the other field by its whole path.
  if (field.length > 1 && detail.includes(field.join('.'))) return true;
  // The type of a Service, a strategy or a metric decides which of its siblings are allowed.
  const key = String(field.at(-1));
  const isNamed = key === 'type' || detail.includes(`\`${key}\``);
  return isNamed && isConditional(violation) && isWithin(path, parentOf(field));
}

/** Whether fields that are added later may satisfy the violated rule. */
function mayBeCompleted(violation: Violation, { object, completeness }: CauseContext): boolean {
  if (completeness === 'complete') return false;
  const { path, value, reason } = violation;
  if (value === undefined || isMissing(violation) || reason === 'FieldValueNotFound') return true;
  if (isSelectorMismatch(violation)) {
    const label = findUnmatchedLabel(object, path);
    return label === undefined || memberAt(object, label.inTemplate) === undefined;
  }
  // A patch with a target may have any name.
  if (completeness === 'patch')
    return (
      isCollection(value) || isConditional(violation) || isSamePath(path, ['metadata', 'name'])
    );
  // The `namespace` of a kustomization renames a Namespace, which often has a dummy name such as `_`.
  if (memberAt(object, ['kind']) === 'Namespace' && isSamePath(path, ['metadata', 'name']))
    return /^"[^a-z\d]/i.test(violation.quoted);
  if (!isCollection(value)) return false;
  // A merge patch replaces the lists of a custom resource, so their items are complete.
  if (violation.isCelRule && path.some((key) => typeof key === 'number'))
    return hasType(violation, 'missing-key');
  return hasType(violation, 'missing-key') || hasType(violation, 'incomplete');
}
