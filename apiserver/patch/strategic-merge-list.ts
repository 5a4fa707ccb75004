// Merges lists in a strategic merge patch. Objects are identified by their merge key, and scalars
// by value. A key can have several items: a Service may list port 53 for both UDP and TCP.
import { badRequest } from '../apimachinery/api-error.js';
import { isJsonObject, type Json } from '../apimachinery/kube-object.js';
import { eachInSteps, type Steps } from '../apimachinery/incremental.js';
import { goType, goValue } from './managed-fields/go-format.js';
import { getMember } from './managed-fields/safe-properties.js';
import { goText, unknownDirective } from './strategic-merge-directives.js';
import { unclassified, unfitPatch } from './patch-errors.js';

export interface ListChange {
  readonly before: readonly Json[];
  /** The patch's items, including their `$patch` directives. */
  readonly items: readonly Json[];
  /** The `$setElementOrder` list. Without it, `items` determines the order. */
  readonly order: readonly Json[] | undefined;
  /** The merge key, or '' for a list of scalars. */
  readonly key: string;
}

/**
 * Merges a patch item into the existing item, if any, yielding periodically. `isRepeated` is true
 * if the patch has already addressed this key.
 */
export type ChangeItem = (
  before: Json | undefined,
  change: Json,
  isRepeated: boolean,
) => Steps<Json>;

export function* mergeList(change: ListChange, changeItem: ChangeItem): Steps<readonly Json[]> {
  const { before, items, key } = change;
  yield* assertAlike(before, items, key);
  const { deleted, changes, isWhole } = yield* readItems(items, key);
  const order = change.order && (yield* orderedIdentities(change.order, key));
  if (isWhole) return changes;
  const list = yield* byIdentity(before, key);
  let places = 0;
  yield* eachInSteps(deleted, (identity) => {
    places += list.get(identity)?.length ?? 0;
    list.delete(identity);
  });
  const oldCount = list.size;
  const named = new Set<Json>();
  for (const item of changes) {
    const identity = identityOf(item, key);
    const same = list.get(identity) ?? [];
    same[0] = yield* changeItem(same[0], item, named.has(identity));
    list.set(identity, same);
    named.add(identity);
  }
  const identities = [...list.keys()];
  const [old, added] = [identities.slice(0, oldCount), identities.slice(oldCount)];
  // As in kube-apiserver, with `$setElementOrder` new items take the slots that deleted items freed
  // at the end of the list.
  const atEnd = order === undefined ? 0 : places;
  const stood = added.slice(atEnd).concat(old, added.slice(0, atEnd));
  const merged: Json[] = [];
  yield* eachInSteps(yield* arranged(stood, order ?? named), (identity) => {
    for (const item of list.get(identity) ?? []) merged.push(item);
  });
  return merged;
}

function* byIdentity(items: readonly Json[], key: string): Steps<Map<Json, Json[]>> {
  const list = new Map<Json, Json[]>();
  yield* eachInSteps(items, (item) => {
    const identity = identityOf(item, key);
    const same = list.get(identity);
    if (same === undefined) list.set(identity, [item]);
    else if (key !== '') same.push(item);
  });
  return list;
}

interface ReadItems {
  readonly deleted: readonly Json[];
  readonly changes: readonly Json[];
  /** True for `$patch: replace`, where `changes` is the whole new list. */
  readonly isWhole: boolean;
}

function* readItems(items: readonly Json[], key: string): Steps<ReadItems> {
  const deleted: Json[] = [];
  const changes: Json[] = [];
  let isWhole = false;
  yield* eachInSteps(items, (item) => {
    const directive = directiveOf(item);
    if (!isJsonObject(item) || directive === undefined) changes.push(item);
    else if (directive === 'replace') isWhole = true;
    else if (directive === 'delete') deleted.push(identityOf(item, key));
    else if (directive === 'merge')
      throw unclassified('merging lists cannot yet be specified in the patch');
    else throw unknownDirective(item);
  });
  return { deleted, changes, isWhole };
}

const directiveOf = (item: Json): Json | undefined =>
  isJsonObject(item) ? getMember(item, '$patch') : undefined;

/**
 * Orders the items in `desiredOrder` as it specifies. Every other item stays before the first of
 * them that it preceded: `a x b` with the order `b a` becomes `x b a`.
 */
function* arranged(stood: readonly Json[], wanted: ReadonlySet<Json>): Steps<readonly Json[]> {
  const places = new Map<Json, number>();
  const others: Json[] = [];
  yield* eachInSteps(stood, (identity) => {
    places.set(identity, places.size);
    if (!wanted.has(identity)) others.push(identity);
  });
  const result: Json[] = [];
  let taken = 0;
  yield* eachInSteps(wanted, (identity) => {
    const place = places.get(identity) ?? 0;
    for (; taken < others.length; taken++) {
      const other = others[taken] ?? null;
      if ((places.get(other) ?? 0) > place) break;
      result.push(other);
    }
    result.push(identity);
  });
  return result.concat(others.slice(taken));
}

/** Throws unless the patch's items appear in `$setElementOrder`, in the same order. */
export function assertOrdered(items: readonly Json[], order: readonly Json[], key: string): void {
  if (order.length === 0) return;
  let at = 0;
  for (const item of items) {
    const directive = directiveOf(item);
    if (directive === 'delete' || (directive === 'replace' && at < order.length)) continue;
    const identity = at < order.length ? identityOf(item, key) : undefined;
    while (at < order.length && identityOf(order[at] ?? null, key) !== identity) at++;
    if (at++ < order.length) continue;
    throw unclassified(
      `The order in patch list:\n${goValue([...items])}\n doesn't match $setElementOrder list:\n${goValue([...order])}\n`,
    );
  }
}

function* orderedIdentities(order: readonly Json[], key: string): Steps<ReadonlySet<Json>> {
  const identities = new Set<Json>();
  yield* eachInSteps(order.entries(), ([index, item]) => {
    if (key !== '' && !isJsonObject(item))
      throw unclassified(`value for key ${index} is not a map`);
    identities.add(identityOf(item, key));
  });
  return identities;
}

function identityOf(item: Json, key: string): Json {
  if (key === '') return item;
  if (!isJsonObject(item))
    throw unclassified(`expected a map[string]interface {}, but received a ${typeText(item)}`);
  const identity = getMember(item, key);
  if (identity !== undefined) return identity;
  throw unclassified(`map: ${goValue(item)} does not contain declared merge key: ${key}`);
}

/** Throws unless all items are maps and there is a merge key, or all are scalars of one type. */
function* assertAlike(before: readonly Json[], items: readonly Json[], key: string): Steps<void> {
  const types = new Set<string>();
  for (const list of [before, items])
    yield* eachInSteps(list, (item) => {
      types.add(typeText(item));
    });
  if (types.size > 1)
    throw unclassified(
      `list element types are not identical: ${goValue([[...before], [...items]])}`,
    );
  const first = before[0] ?? items[0];
  if (first === undefined) return;
  if (first === null) throw badRequest('list elements may not be null');
  if (Array.isArray(first)) throw unfitPatch('lists of lists are not supported');
  if (isJsonObject(first) && key === '') throw unclassified('cannot merge lists without merge key');
}

/** Formats a value's type as Go does, including its output for a nil type. */
export const typeText = (value: Json): string => (value === null ? goText(value) : goType(value));
