// The field ownership rules shared by apply and update. A manager that changes a field becomes its
// only owner, and a removed field has no owner. Identity fields and server-managed metadata are
// never owned.
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import type { Type } from '../../apimachinery/compiled-type.ts';
import { compareValues, type Comparison } from './compare-values.ts';
import type { Conflicts } from './conflicts.ts';
import {
  difference,
  intersection,
  isEmpty,
  recursiveDifference,
  restrict,
  fieldSetFromPaths,
  union,
  type FieldSet,
} from './field-set.ts';
import { withFields, type Manager, type Managers } from './managers.ts';

/** The inputs common to apply and update. */
export interface WriteInput {
  readonly live: KubeObject | undefined;
  readonly type: Type;
  /** The field manager's name. '' is recorded as "unknown". */
  readonly manager: string;
  /** An RFC 3339 time with second precision. If undefined, no timestamp is recorded. */
  readonly now: string | undefined;
  readonly subresource?: string | undefined;
  /** Dotted paths that this endpoint never writes, including their descendants: `['status']`. */
  readonly ignoreFields?: readonly string[] | undefined;
  /**
   * The only paths that this endpoint writes, such as `['status']` for a custom resource's /status.
   */
  readonly onlyFields?: readonly string[] | undefined;
  /** The API versions that the object can be converted to. If undefined, all are accepted. */
  readonly apiVersions?: ReadonlySet<string> | undefined;
  /** True if the object is large enough that its fields must be counted against the limit. */
  readonly isLarge?: boolean;
}

/** The fields that are never owned: identity and server-managed metadata. */
const unowned = fieldSetFromPaths([
  'apiVersion',
  'kind',
  'metadata',
  'metadata.name',
  'metadata.namespace',
  'metadata.creationTimestamp',
  'metadata.selfLink',
  'metadata.uid',
  'metadata.clusterName',
  'metadata.generation',
  'metadata.managedFields',
  'metadata.resourceVersion',
]);

export const stripUnownedFields = (fields: FieldSet): FieldSet => difference(fields, unowned);

const parsedPaths = new WeakMap<readonly string[], FieldSet>();

function pathSet(paths: readonly string[] | undefined): FieldSet | undefined {
  if (paths === undefined) return undefined;
  let set = parsedPaths.get(paths);
  if (set === undefined) parsedPaths.set(paths, (set = fieldSetFromPaths(paths)));
  return set;
}

/** Returns a filter that keeps the fields in `only`, if it is set, and drops those in `ignored`. */
function fieldFilter(
  ignored: FieldSet | undefined,
  only: FieldSet | undefined,
): (set: FieldSet) => FieldSet {
  return (set) => {
    const remaining = only === undefined ? set : restrict(set, only);
    return ignored === undefined ? remaining : recursiveDifference(remaining, ignored);
  };
}

export const createFieldFilter = ({
  ignoreFields,
  onlyFields,
}: Pick<WriteInput, 'ignoreFields' | 'onlyFields'>): ((set: FieldSet) => FieldSet) =>
  fieldFilter(pathSet(ignoreFields), pathSet(onlyFields));

/**
 * Returns a manager's API version that no longer exists, if any. That manager's fields cannot be
 * tracked, because the object cannot be converted to its version.
 */
export function findRemovedApiVersion(
  managers: Managers,
  { apiVersions }: Pick<WriteInput, 'apiVersions'>,
): string | undefined {
  if (apiVersions === undefined) return undefined;
  return [...managers.values()].find(({ apiVersion }) => !apiVersions.has(apiVersion))?.apiVersion;
}

export function changesBetween(
  type: Type,
  before: JsonObject,
  after: JsonObject,
  filter: (set: FieldSet) => FieldSet,
): Comparison {
  const { added, modified, removed } = compareValues(type, before, after);
  return { added: filter(added), modified: filter(modified), removed: filter(removed) };
}

/** Returns the fields that a change adds or modifies and that other managers own. */
export function findConflicts(
  managers: Managers,
  { added, modified }: Comparison,
  writerId: string,
): Conflicts {
  const result = new Map<string, { manager: Manager; fields: FieldSet }>();
  const written = union(modified, added);
  if (isEmpty(written)) return result;
  for (const [id, manager] of managers) {
    if (id === writerId) continue;
    const fields = intersection(manager.fields, written);
    if (!isEmpty(fields)) result.set(id, { manager, fields });
  }
  return result;
}

/** Removes the written and the deleted fields from every manager except the writer. */
export function removeFromOtherManagers(
  managers: Managers,
  changes: Comparison,
  writerId: string,
): void {
  const written = union(changes.modified, changes.added);
  if (isEmpty(written) && isEmpty(changes.removed)) return;
  for (const [id, manager] of managers) {
    if (id === writerId) continue;
    const fields = difference(difference(manager.fields, written), changes.removed);
    if (fields === manager.fields) continue;
    if (isEmpty(fields)) managers.delete(id);
    else managers.set(id, withFields(manager, fields));
  }
}
