// Merges lists in a strategic merge patch. Objects are identified by their merge key, and scalars
// by value. A key can have several items: a Service may list port 53 for both UDP and TCP.
import { badRequest } from '../apimachinery/api-error.ts';
import { ownValue } from '../apimachinery/json/json.ts';
import { isJsonObject, type Json } from '../apimachinery/kube-object.ts';
import { forEachIncrementally, type Incremental } from '../apimachinery/incremental.ts';
import { goType, goValue } from './managed-fields/go-format.ts';
import { formatGoString, unknownDirective } from './strategic-merge-directives.ts';
import { unclassifiedError, inapplicablePatchError } from './patch-errors.ts';

export interface ListPatch {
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
export type MergeItem = (
  before: Json | undefined,
  change: Json,
  isRepeated: boolean,
) => Incremental<Json>;

export function* mergeList(change: ListPatch, mergeItem: MergeItem): Incremental<readonly Json[]> {
  const { before, items, key } = change;
  yield* assertUniformItems(before, items, key);
  const { deleted, changes, isReplace } = yield* parseItems(items, key);
  const order = change.order && (yield* orderedIdentities(change.order, key));
  if (isReplace) return changes;
  const list = yield* groupByIdentity(before, key);
  let freedSlots = 0;
  yield* forEachIncrementally(deleted, (identity) => {
    freedSlots += list.get(identity)?.length ?? 0;
    list.delete(identity);
  });
  const oldCount = list.size;
  const patchedKeys = new Set<Json>();
  for (const item of changes) {
    const identity = identityOf(item, key);
    const same = list.get(identity) ?? [];
    // If several items share the key, only the first is patched.
    same[0] = yield* mergeItem(same[0], item, patchedKeys.has(identity));
    list.set(identity, same);
    patchedKeys.add(identity);
  }
  const identities = [...list.keys()];
  const [old, added] = [identities.slice(0, oldCount), identities.slice(oldCount)];
  // As in kube-apiserver, with `$setElementOrder` new items take the slots that deleted items freed
  // at the end of the list.
  const atEnd = order === undefined ? 0 : freedSlots;
  const currentOrder = added.slice(atEnd).concat(old, added.slice(0, atEnd));
  const merged: Json[] = [];
  yield* forEachIncrementally(yield* reorder(currentOrder, order ?? patchedKeys), (identity) => {
    for (const item of list.get(identity) ?? []) merged.push(item);
  });
  return merged;
}

function* groupByIdentity(items: readonly Json[], key: string): Incremental<Map<Json, Json[]>> {
  const list = new Map<Json, Json[]>();
  yield* forEachIncrementally(items, (item) => {
    const identity = identityOf(item, key);
    const same = list.get(identity);
    if (same === undefined) list.set(identity, [item]);
    // Repeated scalars are dropped, while objects that share a key are all kept.
    else if (key !== '') same.push(item);
  });
  return list;
}

interface ParsedItems {
  readonly deleted: readonly Json[];
  readonly changes: readonly Json[];
  /** True for `$patch: replace`, where `changes` is the whole new list. */
  readonly isReplace: boolean;
}

function* parseItems(items: readonly Json[], key: string): Incremental<ParsedItems> {
  const deleted: Json[] = [];
  const changes: Json[] = [];
  let isReplace = false;
  yield* forEachIncrementally(items, (item) => {
    const directive = directiveOf(item);
    if (!isJsonObject(item) || directive === undefined) changes.push(item);
    else if (directive === 'replace') isReplace = true;
    else if (directive === 'delete') deleted.push(identityOf(item, key));
    else if (directive === 'merge')
      throw unclassifiedError('merging lists cannot yet be specified in the patch');
    else throw unknownDirective(item);
  });
  return { deleted, changes, isReplace };
}

const directiveOf = (item: Json): Json | undefined =>
  isJsonObject(item) ? ownValue(item, '$patch') : undefined;

/**
 * Orders the items in `desiredOrder` as it specifies. Every other item stays before the first of
 * them that it preceded: `a x b` with the order `b a` becomes `x b a`.
 */
function* reorder(
  currentOrder: readonly Json[],
  desiredOrder: ReadonlySet<Json>,
): Incremental<readonly Json[]> {
  const positions = new Map<Json, number>();
  const others: Json[] = [];
  yield* forEachIncrementally(currentOrder, (identity) => {
    positions.set(identity, positions.size);
    if (!desiredOrder.has(identity)) others.push(identity);
  });
  const result: Json[] = [];
  let taken = 0;
  yield* forEachIncrementally(desiredOrder, (identity) => {
    const position = positions.get(identity) ?? 0;
    for (; taken < others.length; taken++) {
      const other = others[taken] ?? null;
      if ((positions.get(other) ?? 0) > position) break;
      result.push(other);
    }
    result.push(identity);
  });
  return result.concat(others.slice(taken));
}

/** Throws unless the patch's items appear in `$setElementOrder`, in the same order. */
export function assertOrdered(items: readonly Json[], order: readonly Json[], key: string): void {
  if (order.length === 0) return;
  /** The next position in `order`. It only advances, so an item out of order is not found. */
  let at = 0;
  for (const item of items) {
    const directive = directiveOf(item);
    if (directive === 'delete' || (directive !== undefined && at < order.length)) continue;
    const identity = at < order.length ? identityOf(item, key) : undefined;
    while (at < order.length && identityOf(order[at] ?? null, key) !== identity) at++;
    if (at++ < order.length) continue;
    throw unclassifiedError(
      `The order in patch list:\n${goValue([...items])}\n doesn't match $setElementOrder list:\n${goValue([...order])}\n`,
    );
  }
}

function* orderedIdentities(order: readonly Json[], key: string): Incremental<ReadonlySet<Json>> {
  const identities = new Set<Json>();
  yield* forEachIncrementally(order.entries(), ([index, item]) => {
    if (key !== '' && !isJsonObject(item))
      throw unclassifiedError(`value for key ${index} is not a map`);
    identities.add(identityOf(item, key));
  });
  return identities;
}

function identityOf(item: Json, key: string): Json {
  if (key === '') return item;
  if (!isJsonObject(item))
    throw unclassifiedError(
      `expected a map[string]interface {}, but received a ${formatGoType(item)}`,
    );
  const identity = ownValue(item, key);
  if (identity !== undefined) return identity;
  throw unclassifiedError(`map: ${goValue(item)} does not contain declared merge key: ${key}`);
}

/** Throws unless all items are maps and there is a merge key, or all are scalars of one type. */
function* assertUniformItems(
  before: readonly Json[],
  items: readonly Json[],
  key: string,
): Incremental<void> {
  const types = new Set<string>();
  for (const list of [before, items])
    yield* forEachIncrementally(list, (item) => {
      types.add(formatGoType(item));
    });
  if (types.size > 1)
    throw unclassifiedError(
      `list element types are not identical: ${goValue([[...before], [...items]])}`,
    );
  const [first] = before.length > 0 ? before : items;
  if (first === null) throw badRequest('list elements may not be null');
  if (Array.isArray(first)) throw inapplicablePatchError('lists of lists are not supported');
  if (isJsonObject(first) && key === '')
    throw unclassifiedError('cannot merge lists without merge key');
}

/** Formats a value's type as Go does, including its output for a nil type. */
export const formatGoType = (value: Json): string =>
  value === null ? formatGoString(value) : goType(value);
