// Computes the patch of a client-side apply. The patch sets what the manifest changes in the live
// object, removes what the previous manifest had and this one lacks, and leaves the rest alone.
import { equalJson, ownValue, setKey } from '../../apiserver/apimachinery/json/json.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import { runToCompletion } from '../../apiserver/apimachinery/incremental.ts';
import { anything, type Field, type Type } from '../../apiserver/apimachinery/compiled-type.ts';
import { applyStrategicMergePatch } from '../../apiserver/patch/strategic-merge.ts';
import { getOrCompute } from '../../runtime/collections/collections.ts';

export interface Versions<T> {
  /** The manifest that was applied last. It is empty if there is none. */
  readonly previous: T;
  readonly desired: T;
  readonly live: T;
}

/**
 * Returns a strategic merge patch for a built-in type, or a JSON merge patch if `type` is
 * undefined. The patch is empty if there is nothing to change.
 */
export function createThreeWayPatch(
  { previous, desired, live }: Versions<JsonObject>,
  type: Type | undefined,
): JsonObject {
  const patch: JsonObject = {};
  for (const name of Object.keys(previous))
    if (ownValue(desired, name) === undefined) setKey(patch, name, null);
  for (const [name, value] of Object.entries(desired)) {
    if (value === undefined) continue;
    const before = ownValue(previous, name);
    const current = ownValue(live, name);
    const field = type?.map?.fields.get(name);
    const fieldType = type && (field?.type ?? type.map?.valueType ?? anything);
    if (isJsonObject(value) && isJsonObject(current) && field?.patchStrategy !== 'replace') {
      const maps = { previous: isJsonObject(before) ? before : {}, desired: value, live: current };
      const change = diffMap(maps, fieldType, field?.retainsKeys);
      if (!isEmpty(change)) setKey(patch, name, change);
    } else if (Array.isArray(value) && Array.isArray(current) && field?.patchStrategy === 'merge') {
      const lists = {
        previous: Array.isArray(before) ? before : [],
        desired: value,
        live: current,
      };
      const diffList = field.patchMergeKey === '' ? diffScalarList : diffKeyedList;
      Object.assign(patch, diffList(name, lists, field));
    } else if (value === null && type === undefined) {
      // In a custom resource, kubectl sends a null only when the manifest introduces it.
      if (before !== null) setKey(patch, name, null);
    } else if (!equalJson(value, current)) setKey(patch, name, value);
  }
  return patch;
}

const isEmpty = (map: JsonObject): boolean => Object.keys(map).length === 0;

const keysWithValues = (map: JsonObject): string[] =>
  Object.keys(map).filter((key) => map[key] !== null && map[key] !== undefined);

/**
 * If the map is a union (`retainsKeys`), the patch lists the keys to keep, which clears the rest.
 */
function diffMap(
  maps: Versions<JsonObject>,
  type: Type | undefined,
  retainsKeys = false,
): JsonObject {
  const patch = createThreeWayPatch(maps, type);
  const retained = retainsKeys ? keysWithValues(maps.desired) : [];
  if (retained.length === 0) return patch;
  const hasOtherKeys = keysWithValues(maps.live).some((key) => !retained.includes(key));
  return hasOtherKeys || !isEmpty(patch) ? { ...patch, $retainKeys: retained.sort() } : patch;
}

/** The list functions return the entries to add to the patch of the list's parent. */
function diffScalarList(name: string, { previous, desired, live }: Versions<Json[]>): JsonObject {
  const added = desired.filter((item) => !live.includes(item));
  const removed = previous.filter((item) => !desired.includes(item));
  const patch: JsonObject = {};
  if (added.length > 0) patch[name] = added;
  if (removed.length > 0) patch[`$deleteFromPrimitiveList/${name}`] = removed;
  if (desired.length > 0 && !equalJson(desired, live)) patch[`$setElementOrder/${name}`] = desired;
  return patch;
}

function diffKeyedList(name: string, lists: Versions<Json[]>, field: Field): JsonObject {
  const key = field.patchMergeKey;
  const itemType = field.type.list?.item ?? anything;
  const keyOf = (item: Json): Json | undefined =>
    isJsonObject(item) ? ownValue(item, key) : undefined;
  const previous = groupByKey(lists.previous, keyOf);
  const desired = groupByKey(lists.desired, keyOf);
  const live = groupByKey(lists.live, keyOf);
  const removedKeys = [...previous.keys()].filter((id) => !desired.has(id));
  const isAmbiguous = (id: Json | undefined): boolean =>
    id === undefined || [desired, live].some((items) => (items.get(id)?.length ?? 0) > 1);

  const previousOfDesired = pairGroups(desired, previous, field);
  const liveOfDesired = pairGroups(desired, live, field);
  const pairs = lists.desired.map((item) => {
    const id = keyOf(item);
    const occurrence = desired.get(id)?.indexOf(item) ?? 0;
    const before = previousOfDesired.get(id)?.[occurrence];
    const current = liveOfDesired.get(id)?.[occurrence];
    if (!isJsonObject(item) || !isJsonObject(current)) return { id, item };
    const maps = { previous: isJsonObject(before) ? before : {}, desired: item, live: current };
    return { id, item, current, change: diffMap(maps, itemType, field.retainsKeys) };
  });
  const changed = pairs.filter(({ change }) => change === undefined || !isEmpty(change));
  const dropsRepeatedItem = [...desired].some(
    ([id, items]) => items.length < (previous.get(id)?.length ?? 0),
  );
  const isInOrder = equalJson(
    lists.desired.map((item) => keyOf(item) ?? null),
    lists.live.map((item) => keyOf(item) ?? null),
  );
  if (changed.length + removedKeys.length === 0 && isInOrder) return {};

  // A merge key cannot address one of several items that share it, such as port 53 for TCP and for
  // UDP. Merging would change or delete the wrong item, so the whole list is replaced.
  if (
    dropsRepeatedItem ||
    changed.some(({ id }) => isAmbiguous(id)) ||
    desired.has(undefined) ||
    live.has(undefined)
  ) {
    const merged = pairs.map(({ item, current, change }) =>
      current === undefined
        ? item
        : runToCompletion(applyStrategicMergePatch(current, change, itemType)),
    );
    // Live items beyond those that either manifest has were added by other writers, and stay.
    const managed = new Set(
      [...liveOfDesired.values(), ...pairGroups(previous, live, field).values()].flat(),
    );
    const unmanaged = lists.live.filter((item) => !managed.has(item));
    return { [name]: [...merged, ...unmanaged, { $patch: 'replace' }] };
  }

  const items = [
    ...changed.map(({ id, item, change }) =>
      change === undefined ? item : { ...change, [key]: id },
    ),
    ...removedKeys.flatMap((id) => (id === undefined ? [] : [{ $patch: 'delete', [key]: id }])),
  ];
  const patch: JsonObject = items.length > 0 ? { [name]: items } : {};
  if (pairs.length > 0) patch[`$setElementOrder/${name}`] = pairs.map(({ id }) => ({ [key]: id }));
  return patch;
}

type Groups = Map<Json | undefined, Json[]>;
type Counterparts = (Json | undefined)[];

/** Returns, for each merge key of `groups`, the counterparts that its items have in `others`. */
function pairGroups(
  groups: Groups,
  others: Groups,
  field: Field,
): Map<Json | undefined, Counterparts> {
  const listKeys = field.type.list?.keys ?? [];
  const identityOf = (item: Json): Json =>
    listKeys.map(
      (it) => (isJsonObject(item) ? ownValue(item, it.name) : null) ?? it.default ?? null,
    );
  return new Map(
    [...groups].map(([id, items]) => [id, pairItems(items, others.get(id) ?? [], identityOf)]),
  );
}

/**
 * Pairs items that have the same merge key: first by their whole identity, such as a port with its
 * protocol, and then by their position.
 */
function pairItems(
  items: readonly Json[],
  others: readonly Json[],
  identityOf: (item: Json) => Json,
): Counterparts {
  const unpaired = [...others];
  const identical = items.map((item) => {
    const index = unpaired.findIndex((other) => equalJson(identityOf(other), identityOf(item)));
    return index < 0 ? undefined : unpaired.splice(index, 1)[0];
  });
  return identical.map((other) => other ?? unpaired.shift());
}

function groupByKey(items: readonly Json[], keyOf: (item: Json) => Json | undefined): Groups {
  const groups = new Map<Json | undefined, Json[]>();
  for (const item of items) getOrCompute(groups, keyOf(item), () => []).push(item);
  return groups;
}
