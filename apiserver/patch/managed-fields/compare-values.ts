// Compares two versions of a value in a single traversal, and returns the sets of added, modified
// and removed fields. The tests contain a table of all cases.
import { equalJson, ownValue } from '../../apimachinery/json/json.ts';
import type { Json } from '../../apimachinery/kube-object.ts';
import {
  anything,
  type ListType,
  type MapType,
  type Type,
} from '../../apimachinery/compiled-type.ts';
import { emptySet, type FieldSet, type MutableFieldSet } from './field-set.ts';
import { allFields, fieldPathElement } from './owned-fields.ts';
import { isField } from './path-element.ts';
import { asList, asMap, resolveValueKind, groupItems, definedKeys } from './typed-value.ts';

export interface Comparison {
  readonly added: FieldSet;
  /** The fields that exist in both versions and whose own value changed. */
  readonly modified: FieldSet;
  readonly removed: FieldSet;
}

export function compareValues(type: Type, before: Json, after: Json): Comparison {
  const root = new DiffPosition();
  root.compare(type, before, after);
  root.runComparisons();
  return root.comparison;
}

/** Compares two values as if they were a field with the given path element. */
export function compareField(element: string, type: Type, before: Json, after: Json): Comparison {
  const root = new DiffPosition();
  new DiffPosition(root, element).compare(type, before, after);
  root.runComparisons();
  return root.comparison;
}

type PendingComparison = readonly [position: DiffPosition, type: Type, before: Json, after: Json];

/**
 * A position in both versions. Its nodes in the result sets, and their ancestors, are created on
 * the first difference.
 */
class DiffPosition {
  readonly #parent: DiffPosition | undefined;
  readonly #element: string;
  readonly #nodes: { -readonly [Kind in keyof Comparison]?: MutableFieldSet } = {};
  /** All positions share it. Recursion would overflow the call stack within the nesting limit. */
  readonly #pending: PendingComparison[];
  /** The number of enclosing lists. */
  readonly listDepth: number;

  constructor(parent?: DiffPosition, element = '') {
    this.#parent = parent;
    this.#element = element;
    this.#pending = parent === undefined ? [] : parent.#pending;
    this.listDepth = parent === undefined ? 0 : parent.listDepth + (isField(element) ? 0 : 1);
  }

  /** The result. Only valid on the root. */
  get comparison(): Comparison {
    const { added = emptySet, modified = emptySet, removed = emptySet } = this.#nodes;
    return { added, modified, removed };
  }

  /** Queues the comparison of the two values at this position. */
  compare(type: Type, before: Json, after: Json): void {
    this.#pending.push([this, type, before, after]);
  }

  /** Runs the queued comparisons, and those that they queue. */
  runComparisons(): void {
    for (let next = this.#pending.pop(); next; next = this.#pending.pop()) compareAt(...next);
  }

  put(kind: keyof Comparison, element: string, node: FieldSet = emptySet): void {
    this.#node(kind)[element] = node;
  }

  /** Marks this position as modified. Does nothing on the root, which has no path. */
  markModified(): void {
    this.#parent?.put('modified', this.#element);
  }

  #node(kind: keyof Comparison): MutableFieldSet {
    let node = this.#nodes[kind];
    if (node === undefined) {
      this.#nodes[kind] = node = {};
      this.#parent?.put(kind, this.#element, node);
    }
    return node;
  }
}

/**
 * Lists up to this nesting depth get a deep equality check first, which is cheaper than matching
 * items by key and usually succeeds. Deeper lists skip it, because every level would scan the same
 * content again.
 */
const maxEqualityCheckDepth = 4;

function compareAt(position: DiffPosition, type: Type, before: Json, after: Json): void {
  if (before === after) return;
  const { map, list } = type;
  const kind = resolveValueKind(type, before);
  const hasKindChanged = kind !== resolveValueKind(type, after);
  if (hasKindChanged) position.markModified();
  // If a map changes to or from another kind of value, its entries count as removed or added.
  if (map?.isAtomic === false && (kind === 'map' || hasKindChanged))
    compareMaps(position, map, before, after);
  else if (list !== undefined && list.kind !== 'atomic' && kind === 'list')
    compareLists(position, list, before, after);
  else if (!hasKindChanged && !equalJson(before, after)) position.markModified();
}

/** Compares a field or list item, either version of which may be absent. */
function compareChild(
  parent: DiffPosition,
  element: string,
  type: Type,
  before: Json | undefined,
  after: Json | undefined,
): void {
  if (before === undefined) {
    if (after !== undefined) parent.put('added', element, allFields(type, after));
  } else if (after === undefined) parent.put('removed', element, allFields(type, before));
  else if (typeof before === 'object' || typeof after === 'object')
    new DiffPosition(parent, element).compare(type, before, after);
  else if (!equalJson(before, after)) parent.put('modified', element);
}

function compareMaps(position: DiffPosition, map: MapType, before: Json, after: Json): void {
  const old = asMap(before) ?? {};
  const current = asMap(after) ?? {};
  const oldNames = definedKeys(old);
  const names = definedKeys(current);
  if (oldNames.length === 0 && names.length === 0 && !equalJson(before, after))
    position.markModified();
  let sharedCount = 0;
  for (const name of names) {
    const oldValue = ownValue(old, name);
    if (oldValue !== undefined) sharedCount++;
    if (oldValue !== current[name]) compareEntry(position, map, name, oldValue, current[name]);
  }
  if (sharedCount === oldNames.length) return;
  for (const name of oldNames)
    if (ownValue(current, name) === undefined)
      compareEntry(position, map, name, old[name], undefined);
}

/** An absent field that Go always serializes is compared as its zero value. */
function compareEntry(
  position: DiffPosition,
  map: MapType,
  name: string,
  before: Json | undefined,
  after: Json | undefined,
): void {
  const field = map.fields.get(name);
  const type = field?.type ?? map.valueType ?? anything;
  const old = before === undefined ? field?.zero : before;
  const current = after === undefined ? field?.zero : after;
  compareChild(position, fieldPathElement(field, name), type, old, current);
}

function compareLists(position: DiffPosition, list: ListType, before: Json, after: Json): void {
  if (position.listDepth < maxEqualityCheckDepth && equalJson(before, after)) return;
  const oldItems = asList(before) ?? [];
  const items = asList(after) ?? [];
  if (oldItems.length + items.length === 0 && !equalJson(before, after)) position.markModified();
  const oldGroups = groupItems(list, oldItems);
  const groups = groupItems(list, items);
  for (const [element, old] of oldGroups)
    compareItems(position, list.item, element, old, groups.get(element) ?? []);
  for (const [element, added] of groups)
    if (!oldGroups.has(element)) compareItems(position, list.item, element, [], added);
}

/**
 * Compares the items with one key, normally at most one on each side. Items with a duplicate key
 * are treated as a single atomic field.
 */
function compareItems(
  position: DiffPosition,
  type: Type,
  element: string,
  before: Json[],
  after: Json[],
): void {
  if (before.length <= 1 && after.length <= 1)
    compareChild(position, element, type, before[0], after[0]);
  else if (before.length > 1 && after.length > 1) {
    if (!equalJson(before, after)) position.put('modified', element);
  } else {
    if (after.length > 0) position.put('added', element, fieldsOfItems(type, after));
    if (before.length > 0) position.put('removed', element, fieldsOfItems(type, before));
  }
}

const fieldsOfItems = (type: Type, [item, duplicate]: readonly Json[]): FieldSet =>
  item !== undefined && duplicate === undefined ? allFields(type, item) : emptySet;
