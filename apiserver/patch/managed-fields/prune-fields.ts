// Prunes the fields that a manager stopped applying and that no other manager owns. Only the paths
// to those fields are visited. A field that was never applied is removed only along with its
// parent.
import { ownValue, setKey } from '../../apimachinery/json/json.ts';
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.ts';
import type { ListType, MapType, Type } from '../../apimachinery/compiled-type.ts';
import {
  insertPath,
  isEmpty,
  isMember,
  type FieldSet,
  type MutableFieldSet,
  type Path,
} from './field-set.ts';
import { fieldPathElement } from './owned-fields.ts';
import {
  asList,
  asMap,
  tryItemElement,
  groupItems,
  mapFieldType,
  definedKeys,
} from './typed-value.ts';

/** The object or a value inside it, with the field sets at that path. */
export interface PruneTarget<Value extends Json = Json> {
  readonly type: Type;
  readonly value: Value;
  /** The fields in the manager's previous configuration that the new one omits. */
  readonly dropped: FieldSet;
  /** The fields that any manager owns after this apply. */
  readonly owned: FieldSet | undefined;
  /** The applied configuration's value at this path. */
  readonly applied: Json | undefined;
  readonly path: Path;
  /** Collects the paths of the maps and lists that are omitted because pruning emptied them. */
  readonly emptied: MutableFieldSet;
}

export function pruneFields(object: PruneTarget<JsonObject>): JsonObject {
  return asMap(pruneValue(object)) ?? {};
}

/** Returns the pruned value, or undefined if pruning left nothing that an apply could own. */
function pruneValue(target: PruneTarget): Json | undefined {
  const { type, value, dropped } = target;
  const { map, list } = type;
  if (isEmpty(dropped)) return value;
  if (Array.isArray(value) && list !== undefined && list.kind !== 'atomic')
    return pruneList(list, value, target);
  return isJsonObject(value) && map?.isAtomic === false ? pruneMap(map, value, target) : value;
}

function pruneMap(
  map: MapType,
  value: JsonObject,
  { dropped, owned, applied, path, emptied }: PruneTarget,
): JsonObject | undefined {
  const appliedChildren = asMap(applied) ?? {};
  const result: JsonObject = {};
  let [isAnyRemoved, isAnyEmptied] = [false, false];
  for (const name of definedKeys(value)) {
    const field = map.fields.get(name);
    const element = fieldPathElement(field, name);
    const fieldValue = value[name];
    const droppedChild = dropped[element];
    let pruned: PruneResult = fieldValue;
    if (droppedChild !== undefined && fieldValue !== undefined) {
      const context = {
        dropped: droppedChild,
        owned: owned?.[element],
        applied: ownValue(appliedChildren, name),
        path: [...path, element],
        emptied,
      };
      const target = { type: mapFieldType(map, name), value: fieldValue, ...context };
      pruned = pruneChild(target, field !== undefined);
    }
    if (pruned === removed) isAnyRemoved = true;
    else if (pruned === undefined) isAnyEmptied = true;
    else setKey(result, name, pruned);
  }
  // The map counts as emptied only if it lost a field itself and nothing ownable is left.
  return !isAnyRemoved || isAnyEmptied || hasOwnable(map, result) ? result : undefined;
}

function pruneList(
  list: ListType,
  value: readonly Json[],
  { dropped, owned, applied, path, emptied }: PruneTarget,
): Json[] | undefined {
  const appliedChildren = groupItems(list, asList(applied) ?? []);
  const result: Json[] = [];
  let removedCount = 0;
  for (const item of value) {
    const element = tryItemElement(list, item) ?? '';
    const droppedChild = dropped[element];
    let pruned: PruneResult = item;
    if (droppedChild !== undefined) {
      const context = {
        dropped: droppedChild,
        owned: owned?.[element],
        applied: appliedChildren.get(element)?.[0],
        path: [...path, element],
        emptied,
      };
      pruned = pruneChild({ type: list.item, value: item, ...context }, false);
    }
    if (pruned === removed) removedCount++;
    else if (pruned !== undefined) result.push(pruned);
  }
  return removedCount > 0 && removedCount === value.length ? undefined : result;
}

const removed = Symbol('removed');

/**
 * The result of pruning a child. Undefined means that it became empty: it is omitted, but does not
 * make its parent count as empty.
 */
type PruneResult = Json | undefined | typeof removed;

/** `isDeclared` is true for a field of a struct, and false for a map entry or a list item. */
function pruneChild(target: PruneTarget, isDeclared: boolean): PruneResult {
  const { type, value, dropped, owned, applied } = target;
  // A declared field is kept as long as any manager owns something inside it.
  const isAbandoned = isDeclared ? owned === undefined : isMember(dropped) && !isMember(owned);
  if (isAbandoned) return !isDeclared || isOwnable(type, value) ? removed : value;
  const content = pruneValue(target);
  if (content !== undefined) return content;
  insertPath(target.emptied, target.path);
  // Keeps an empty map or list from the configuration, although it owns no fields.
  return applied;
}

/**
 * Returns false for an empty non-atomic list and for a struct that contains only such lists. No
 * apply can own those.
 */
function isOwnable({ map, list }: Type, value: Json): boolean {
  if (Array.isArray(value)) return value.length > 0 || list === undefined || list.kind === 'atomic';
  if (!isJsonObject(value) || map === undefined || map.isAtomic) return true;
  return definedKeys(value).length === 0 || hasOwnable(map, value);
}

const hasOwnable = (map: MapType, value: JsonObject): boolean =>
  definedKeys(value).some((name) => {
    const type = map.fields.get(name)?.type;
    return type === undefined || isOwnable(type, value[name] ?? null);
  });
