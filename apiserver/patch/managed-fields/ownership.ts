// Ownership: what a change from one version of an object to the next does to its managers. Whoever changes a
// field owns it alone; whoever's field disappears owns it no more. Nobody owns what names the object, nor what the server
// itself keeps in the metadata. Shared by apply.ts and update.ts.
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import type { Steps } from '../../apimachinery/incremental.js';
import type { Type } from '../../apimachinery/compiled-type.js';
import { compareInSteps, type Comparison } from './compare-values.js';
import type { Conflicts } from './conflicts.js';
import {
  difference,
  intersection,
  isEmpty,
  recursiveDifference,
  restrict,
  setOfFields,
  union,
  type FieldSet,
} from './field-set.js';
import { withFields, type Manager, type Managers } from './managers.js';

/** What both kinds of write have in common. */
export interface WriteInput {
  readonly live: KubeObject | undefined;
  readonly type: Type;
  /** Field manager's name; '' counts as "unknown". */
  readonly manager: string;
  /** RFC 3339, seconds; undefined: this write's time is not kept. */
  readonly now: string | undefined;
  readonly subresource?: string | undefined;
  /** Fields this endpoint never writes, with all below: `['status']`. Dotted paths of plain members. */
  readonly ignoreFields?: readonly string[] | undefined;
  /** The only fields this endpoint writes (a custom resource's /status): `['status']`. */
  readonly onlyFields?: readonly string[] | undefined;
  /** What the object can be converted to; undefined: whatever its managers wrote in. */
  readonly apiVersions?: ReadonlySet<string> | undefined;
}

/** Never owned by anyone: identity and what the server itself maintains. */
const unowned = setOfFields([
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

export const ownable = (fields: FieldSet): FieldSet => difference(fields, unowned);

const parsedPaths = new WeakMap<readonly string[], FieldSet>();

function pathSet(paths: readonly string[] | undefined): FieldSet | undefined {
  if (paths === undefined) return undefined;
  let set = parsedPaths.get(paths);
  if (set === undefined) parsedPaths.set(paths, (set = setOfFields(paths)));
  return set;
}

/** What of a comparison counts: not the ignored fields, and only the others when they are named. */
function filterComparison(
  { added, modified, removed }: Comparison,
  filter: (set: FieldSet) => FieldSet,
): Comparison {
  return { added: filter(added), modified: filter(modified), removed: filter(removed) };
}

/** A filter from the fields a write does not touch, or from the only ones it does. */
function fieldFilter(
  ignored: FieldSet | undefined,
  only: FieldSet | undefined,
): (set: FieldSet) => FieldSet {
  return (set) => {
    const kept = only === undefined ? set : restrict(set, only);
    return ignored === undefined ? kept : recursiveDifference(kept, ignored);
  };
}

export const filterOf = ({
  ignoreFields,
  onlyFields,
}: Pick<WriteInput, 'ignoreFields' | 'onlyFields'>): ((set: FieldSet) => FieldSet) =>
  fieldFilter(pathSet(ignoreFields), pathSet(onlyFields));

/** In which somebody wrote once, and in which nobody can see what became of his fields. */
export function goneVersion(
  managers: Managers,
  { apiVersions }: Pick<WriteInput, 'apiVersions'>,
): string | undefined {
  if (apiVersions === undefined) return undefined;
  return [...managers.values()].find(({ apiVersion }) => !apiVersions.has(apiVersion))?.apiVersion;
}

export function* changesBetween(
  type: Type,
  before: JsonObject,
  after: JsonObject,
  filter: (set: FieldSet) => FieldSet,
): Steps<Comparison> {
  return filterComparison(yield* compareInSteps(type, before, after), filter);
}

/** Fields others own that a change touches. */
export function contested(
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

/** Takes from everybody but the writer what it took over and what is gone. */
export function* dispossess(
  managers: Managers,
  changes: Comparison,
  writerId: string,
): Steps<void> {
  const written = union(changes.modified, changes.added);
  if (isEmpty(written) && isEmpty(changes.removed)) return;
  for (const [id, manager] of managers) {
    if (id === writerId) continue;
    const kept = difference(manager.fields, written);
    if (kept !== manager.fields) yield;
    const fields = difference(kept, changes.removed);
    if (fields === manager.fields) continue;
    if (isEmpty(fields)) managers.delete(id);
    else managers.set(id, withFields(manager, fields));
    yield;
  }
}

/** The object as managers see it. The rest is shared with the argument. */
export function withoutManagedFields(object: KubeObject): KubeObject {
  if (object.metadata.managedFields === undefined) return object;
  const metadata = { ...object.metadata };
  delete metadata.managedFields;
  return { ...object, metadata };
}
