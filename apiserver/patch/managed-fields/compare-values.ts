// Compares two versions of a value in a single traversal, and returns the sets of added, modified
// and removed fields. The tests contain a table of all cases.
import { equalJson } from '../../apimachinery/json/json.js';
import type { Json } from '../../apimachinery/kube-object.js';
import {
  runToCompletion,
  entriesPerStep,
  runOrDefer,
  runOrDeferSteps,
  type Incremental,
} from '../../apimachinery/incremental.js';
import {
  anything,
  type ListType,
  type MapType,
  type Type,
} from '../../apimachinery/compiled-type.js';
import { emptySet, type FieldSet, type MutableFieldSet } from './field-set.js';
import { getOwnProperty } from './safe-properties.js';
import { allFields, fieldPathElement, DeferredFields } from './owned-fields.js';
import { isField } from './path-element.js';
import {
  asList,
  asMap,
  resolveValueKind,
  groupItemsIncrementally,
  definedKeys,
} from './typed-value.js';

export interface Comparison {
  readonly added: FieldSet;
  /** The fields that exist in both versions and whose own value changed. */
  readonly modified: FieldSet;
  readonly removed: FieldSet;
}

export const compareValues = (type: Type, before: Json, after: Json): Comparison =>
  runToCompletion(compareIncrementally(type, before, after));

/** Like `compareValues`, but yields while processing large values. */
export function* compareIncrementally(
  type: Type,
  before: Json,
  after: Json,
): Incremental<Comparison> {
  const root = new DiffPosition();
  yield* new ComparisonWalker({ position: root, type, before, after }).run();
  return root.comparison;
}

/** Compares two values as if they were a field with the given path element. */
export function compareField(element: string, type: Type, before: Json, after: Json): Comparison {
  const root = new DiffPosition();
  runToCompletion(
    new ComparisonWalker({ position: new DiffPosition(root, element), type, before, after }).run(),
  );
  return root.comparison;
}

/**
 * A position in both versions. Its nodes in the result sets, and their ancestors, are created on
 * the first difference. Deferred work on a large map then reaches them in constant time at any
 * depth.
 */
class DiffPosition {
  readonly #parent: DiffPosition | undefined;
  readonly #element: string;
  readonly #nodes: { -readonly [Kind in keyof Comparison]?: MutableFieldSet } = {};
  /** The number of enclosing lists. */
  readonly listDepth: number;

  constructor(parent?: DiffPosition, element = '') {
    this.#parent = parent;
    this.#element = element;
    this.listDepth = parent === undefined ? 0 : parent.listDepth + (isField(element) ? 0 : 1);
  }

  /** The result. Only valid on the root. */
  get comparison(): Comparison {
    const { added = emptySet, modified = emptySet, removed = emptySet } = this.#nodes;
    return { added, modified, removed };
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

interface Pair {
  readonly position: DiffPosition;
  readonly type: Type;
  readonly before: Json;
  readonly after: Json;
}

/**
 * An unordered, iterative traversal. It uses constant stack for deep values, and defers large maps
 * and lists to the end.
 */
class ComparisonWalker {
  readonly #pairs: Pair[];
  readonly #deferred: Incremental<void>[] = [];
  /** Deferred work for large values that were added or removed entirely. */
  readonly #deferredSubtrees = new DeferredFields();
  /** The number of fields visited since the last yield. */
  #visitedCount = 0;

  constructor(pair: Pair) {
    this.#pairs = [pair];
  }

  *run(): Incremental<void> {
    for (;;) {
      const pair = this.#pairs.pop();
      const steps = pair === undefined ? this.#deferred.pop() : undefined;
      if (pair !== undefined) this.#compare(pair);
      else if (steps === undefined) break;
      else if (steps.next().done !== true) this.#deferred.push(steps);
      if (steps === undefined && this.#visitedCount < entriesPerStep) continue;
      this.#visitedCount = 0;
      yield;
    }
    yield* this.#deferredSubtrees.fill();
  }

  #compare({ position, type, before, after }: Pair): void {
    if (before === after) return;
    const { map, list } = type;
    const shape = resolveValueKind(type, before);
    const kindChanged = shape !== resolveValueKind(type, after);
    if (kindChanged) position.markModified();
    // If a map changes to or from another kind of value, its entries count as removed or added.
    if (map?.isAtomic === false && (shape === 'map' || kindChanged))
      this.#map(position, map, before, after);
    else if (list !== undefined && list.kind !== 'atomic' && shape === 'list')
      this.#list(position, list, before, after);
    else if (!kindChanged && !equalJson(before, after)) position.markModified();
  }

  #map(position: DiffPosition, map: MapType, before: Json, after: Json): void {
    const [old, current] = [asMap(before) ?? {}, asMap(after) ?? {}];
    const [oldNames, names] = [definedKeys(old), definedKeys(current)];
    if (oldNames.length === 0 && names.length === 0 && !equalJson(before, after))
      position.markModified();
    this.#visitedCount += names.length;
    const compare = (name: string): void => {
      const [oldValue, newValue] = [getOwnProperty(old, name), current[name]];
      if (oldValue !== newValue) this.#field(position, map, name, oldValue, newValue);
    };
    const checkRemoved = (name: string): void => {
      if (getOwnProperty(current, name) === undefined)
        this.#field(position, map, name, old[name], undefined);
    };
    runOrDefer(names, compare, this.#deferred);
    runOrDefer(oldNames, checkRemoved, this.#deferred);
  }

  #field(
    position: DiffPosition,
    map: MapType,
    name: string,
    before: Json | undefined,
    after: Json | undefined,
  ): void {
    const field = map.fields.get(name);
    const type = field?.type ?? map.others ?? anything;
    const element = fieldPathElement(field, name);
    const old = before === undefined ? field?.zero : before;
    const current = after === undefined ? field?.zero : after;
    if (old !== undefined && current !== undefined)
      this.#pair(position, element, type, old, current);
    else if (current !== undefined)
      position.put('added', element, allFields(type, current, this.#deferredSubtrees));
    else if (old !== undefined)
      position.put('removed', element, allFields(type, old, this.#deferredSubtrees));
  }

  #pair(parent: DiffPosition, element: string, type: Type, before: Json, after: Json): void {
    if (typeof before === 'object' || typeof after === 'object')
      this.#pairs.push({ position: new DiffPosition(parent, element), type, before, after });
    else if (!equalJson(before, after)) parent.put('modified', element);
  }

  #list(position: DiffPosition, list: ListType, before: Json, after: Json): void {
    const [old, current] = [asList(before) ?? [], asList(after) ?? []];
    const count = old.length + current.length;
    const isShort = count <= entriesPerStep && position.listDepth < maxEqualityCheckDepth;
    if (isShort && equalJson(before, after)) return;
    if (count > 0)
      runOrDeferSteps(this.#items(position, list, old, current), count, this.#deferred);
    else if (!equalJson(before, after)) position.markModified();
  }

  *#items(
    position: DiffPosition,
    list: ListType,
    before: readonly Json[],
    after: readonly Json[],
  ): Incremental<void> {
    const old = yield* groupItemsIncrementally(list, before);
    const current = yield* groupItemsIncrementally(list, after);
    let count = 0;
    for (const element of new Set([...old.keys(), ...current.keys()])) {
      this.#item(position, list.item, element, old.get(element) ?? [], current.get(element) ?? []);
      if (++count % entriesPerStep === 0) yield;
    }
  }

  /**
   * Compares the items with one key, normally one on each side. Items with a duplicate key are
   * treated as a single atomic field.
   */
  #item(position: DiffPosition, type: Type, element: string, before: Json[], after: Json[]): void {
    const [old, current] = [before[0], after[0]];
    if (before.length === 1 && after.length === 1 && old !== undefined && current !== undefined)
      this.#pair(position, element, type, old, current);
    else if (before.length > 1 && after.length > 1) {
      if (!equalJson(before, after)) position.put('modified', element);
    } else {
      if (current !== undefined) position.put('added', element, this.#fieldsOf(type, after));
      if (old !== undefined) position.put('removed', element, this.#fieldsOf(type, before));
    }
  }

  #fieldsOf(type: Type, items: readonly Json[]): FieldSet {
    const [item] = items;
    return items.length === 1 && item !== undefined
      ? allFields(type, item, this.#deferredSubtrees)
      : emptySet;
  }
}
