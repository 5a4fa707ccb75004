// Leaves out the violations that only follow from another mistake, from a value that is not known
// yet, or from a field that kustomize may still add.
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

/** A `base` is an object that a kustomization may patch, and a `patch` is a part of an object. */
export type Completeness = 'complete' | 'base' | 'patch';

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
  const causes = violations.filter(
    (violation) =>
      (context.isLiteral || !hasPlaceholder(violation.quoted + violation.detail)) &&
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
const isConditional = ({ reason, detail }: Violation): boolean =>
  reason === 'FieldValueForbidden' ||
  /\b(?:when|unless|if|only be|must match|not match)/.test(detail);

function dependsOnUnknown(violation: Violation, unknown: FieldPath, object: Json): boolean {
  const { path, value, isAtKey } = violation;
  if (isWithin(path, unknown)) return !isAtKey;
  if (violation.isCelRule) return mayReadField(violation, unknown);
  // A rule about a whole map may fail only because the unknown value was left out of it.
  if (isWithin(unknown, path)) {
    const isRemoved = (memberAt(object, unknown) ?? null) === null;
    if (value === undefined || violation.detail.startsWith('must validate')) return true;
    if (
      isRemoved &&
      (isMissing(violation) ||
        violation.detail.startsWith('empty') ||
        unknown.length === path.length + 1)
    )
      return true;
  }
  // The server fills in an omitted map, and then misses the fields in it.
  const omitted = unknown.findIndex(
    (_, end) => (memberAt(object, unknown.slice(0, end + 1)) ?? null) === null,
  );
  if (omitted >= 0 && isWithin(path, unknown.slice(0, omitted + 1))) return true;
  // A field that the manifest omits may get its default from a sibling, as `targetPort` does.
  if (
    value === undefined &&
    violation.quoted === '0' &&
    isSamePath(parentOf(path), parentOf(unknown))
  )
    return true;
  return readsField(violation, unknown, object);
}

function followsFrom(violation: Violation, cause: Violation, object: Json): boolean {
  const { path, value, detail, quoted } = violation;
  if (detail.startsWith('some validation rules were not checked')) return true;
  if (violation.isCelRule)
    return (
      !cause.isCelRule &&
      mayReadField(violation, cause.path) &&
      (isMissing(cause) ||
        cause.path.length <= path.length + 1 ||
        cause.reason === 'FieldValueTypeInvalid')
    );
  if (isSamePath(path, cause.path) && violation.isAtKey === cause.isAtKey)
    return !isCollection(value) || detail === cause.detail;
  if (violation.reason === 'FieldValueDuplicate') return false;
  // The server copies the name of a Namespace or a Job into labels.
  if (
    isSamePath(cause.path, ['metadata', 'name']) &&
    quoted === cause.quoted &&
    path.at(-1) === 'labels'
  )
    return true;
  if (value === undefined) {
    if (cause.value === undefined && isWithin(path, cause.path)) return true;
    // A default has copied the bad value, or the server has derived the status from it.
    if (
      path[0] === 'status' ||
      (!isMissing(violation) &&
        quoted === cause.quoted &&
        detail === cause.detail &&
        cause.value !== undefined)
    )
      return true;
    if (quoted === '0' && isSamePath(parentOf(path), parentOf(cause.path))) return true;
  }
  // The default in a CRD's schema cannot fit a type that does not exist.
  if (path.at(-1) === 'default' && isSamePath(cause.path, [...parentOf(path), 'type'])) return true;
  // An error about a whole map, such as "invalid label selector", repeats the one inside it.
  if (
    isWithin(cause.path, path) &&
    /^(?:$|invalid label selector|must validate (?:at least|all))/.test(detail)
  )
    return true;
  return readsField(violation, cause.path, object);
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
    if (field.includes('volumeClaimTemplates'))
      return field.length <= 3 || field.includes('metadata');
    const name = [...field.slice(0, volumes.length + 1), 'name'];
    return overlaps(volumes) && (overlaps(name) || memberAt(object, name) === violation.value);
  }
  if (path.at(-1) === 'diskURI') return isSamePath(field, [...parentOf(path), 'kind']);
  // The type of a Service, a strategy or a metric decides which of its siblings are allowed.
  const key = String(field.at(-1));
  if (field.length > 1 && detail.includes(field.join('.'))) return true;
  const isNamed = key === 'type' || detail.includes(`\`${key}\``);
  return isNamed && isConditional(violation) && isWithin(path, parentOf(field));
}

function mayBeCompleted(violation: Violation, { object, completeness }: CauseContext): boolean {
  if (completeness === 'complete') return false;
  const { path, value, reason, detail } = violation;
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
    return detail.includes('no such key');
  return /no such key|empty|at least|either|one of|only one schema|required|must (?:specify|have|be (?:set|specified))/i.test(
    detail,
  );
}
