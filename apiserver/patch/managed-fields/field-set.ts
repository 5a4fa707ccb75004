// A set of field paths, stored in the FieldsV1 wire format so that untouched managedFields entries
// need no conversion. A node without children is in the set; a node with children is in it only if
// it has a "." key:
//
//   {"f:metadata":{"f:labels":{".":{},"f:app":{}}}} = {.metadata.labels, .metadata.labels.app}
//
// Invariants: every node leads to a path in the set, and path elements are canonical. Operations
// never mutate their arguments and share unchanged nodes, because every write compares its fields
// with those of every manager.
import { fieldElement, sortElements } from './path-element.ts';

export interface FieldSet {
  readonly [element: string]: FieldSet;
}

/** A set under construction. Nodes that it shares with finished sets must not be mutated. */
export interface MutableFieldSet {
  [element: string]: MutableFieldSet;
}

export type Path = readonly string[];

const self = '.';
const leaf: FieldSet = Object.freeze({});
export const emptySet: FieldSet = leaf;

/** Nodes with more children than this are cached as non-empty, because listing keys is O(n). */
const largeNodeSize = 100;
const largeNodes = new WeakSet<FieldSet>();

/** Returns true if the set is empty. The set must no longer be under construction. */
export function isEmpty(set: FieldSet): boolean {
  if (set === leaf) return true;
  if (largeNodes.has(set)) return false;
  const { length } = Object.keys(set);
  if (length > largeNodeSize) largeNodes.add(set);
  return length === 0;
}

/** Returns true if the path to this non-root node is in the set. */
export const isMember = (node: FieldSet | undefined): boolean =>
  node !== undefined && (self in node || isEmpty(node));

export function hasPath(set: FieldSet, path: Path): boolean {
  return isMember(nodeAt(set, path));
}

export function childSet(set: FieldSet, element: string): FieldSet {
  return set[element] ?? emptySet;
}

export function childElements(set: FieldSet): string[] {
  const elements = Object.keys(set);
  return self in set ? elements.filter((element) => element !== self) : elements;
}

function nodeAt(set: FieldSet, path: Path): FieldSet | undefined {
  let node: FieldSet | undefined = path.length === 0 ? undefined : set;
  for (const element of path) node = node?.[element];
  return node;
}

/** Adds a path, mutating `set`. */
export function insertPath(set: MutableFieldSet, path: Path): void {
  const last = path.at(-1);
  if (last === undefined) return;
  let parent = set;
  for (const element of path.slice(0, -1)) {
    const node = parent[element];
    // A leaf that gets its first child stays in the set through ".".
    if (node === undefined || node === leaf)
      parent[element] = node === leaf ? { [self]: leaf } : {};
    parent = parent[element] ?? parent;
  }
  const node = parent[last];
  if (node === undefined) parent[last] = leaf;
  else if (node !== leaf) node[self] = leaf;
}

/** Defines a set operation by how it combines the nodes of two sets at the same path. */
interface SetOperation {
  /** Returns true if the node's own path stays in the result, given `b`'s node at that path. */
  readonly keepsSelf: (b: FieldSet) => boolean;
  /** Combines two child nodes. Returns undefined if the result is empty. */
  readonly combine: (a: FieldSet, b: FieldSet) => FieldSet | undefined;
  /** Whether elements that are only in `a` are kept. */
  readonly keepsUnmatched: boolean;
}

/**
 * Combines two nodes. Returns `a` itself if it is unchanged, and undefined if the result is empty.
 * Lists the keys of `a` only once, because that dominates the cost for very large nodes.
 */
function combineNodes(a: FieldSet, b: FieldSet, operation: SetOperation): FieldSet | undefined {
  const elements = Object.keys(a);
  const wasInSet = elements.length === 0 || self in a;
  const inSet = wasInSet && operation.keepsSelf(b);
  let isUnchanged = inSet === wasInSet;
  let result: MutableFieldSet | undefined;
  for (const element of elements) {
    const left = a[element];
    if (element === self || left === undefined) continue;
    const right = b[element];
    const node =
      right === undefined
        ? operation.keepsUnmatched
          ? left
          : undefined
        : operation.combine(left, right);
    if (node !== left) isUnchanged = false;
    if (node !== undefined) (result ??= createNode(inSet))[element] = node;
  }
  return isUnchanged ? a : (result ?? (inSet ? leaf : undefined));
}

/** Creates a mutable node. If `inSet` is true, its own path is in the set too. */
export const createNode = (inSet: boolean): MutableFieldSet => (inSet ? { [self]: leaf } : {});

/**
 * Returns a mutable shallow copy. Object spread is five times slower for nodes with tens of
 * thousands of children.
 */
export function copyNode(node: FieldSet): MutableFieldSet {
  const copy = createNode(self in node);
  for (const element of Object.keys(node)) copy[element] = childSet(node, element);
  return copy;
}

export function union(a: FieldSet, b: FieldSet): FieldSet {
  if (isEmpty(a)) return b;
  return isEmpty(b) ? a : unionNode(a, b);
}

function unionNode(a: FieldSet, b: FieldSet): FieldSet {
  if (a === b) return a;
  const left = Object.keys(a);
  const right = Object.keys(b);
  const result = createNode(left.length === 0 || right.length === 0 || self in a || self in b);
  for (const element of left)
    if (element !== self) result[element] = unionChild(childSet(a, element), b[element]);
  for (const element of right) if (element !== self) result[element] ??= childSet(b, element);
  return left.length === 0 && right.length === 0 ? leaf : result;
}

const unionChild = (a: FieldSet, b: FieldSet | undefined): FieldSet =>
  b === undefined ? a : unionNode(a, b);

/**
 * Returns the union of many sets. Merges pairwise, because a sequential fold would be quadratic.
 */
export function unionOf(sets: readonly FieldSet[]): FieldSet {
  if (sets.length <= 1) return sets[0] ?? emptySet;
  const half = sets.length >> 1;
  return union(unionOf(sets.slice(0, half)), unionOf(sets.slice(half)));
}

const intersectionOp: SetOperation = {
  keepsSelf: (b) => isMember(b),
  combine: (a, b) => combineNodes(a, b, intersectionOp),
  keepsUnmatched: false,
};

export const intersection = (a: FieldSet, b: FieldSet): FieldSet =>
  combineNodes(a, b, intersectionOp) ?? emptySet;

const differenceOp: SetOperation = {
  keepsSelf: (b) => !isMember(b),
  combine: (a, b) => combineNodes(a, b, differenceOp),
  keepsUnmatched: true,
};

/** Returns the paths of `a` that are not in `b`. Ancestors and descendants of `b`'s paths stay. */
export const difference = (a: FieldSet, b: FieldSet): FieldSet =>
  isEmpty(b) ? a : (combineNodes(a, b, differenceOp) ?? emptySet);

const recursiveDifferenceOp: SetOperation = {
  keepsSelf: () => true,
  combine: (a, b) => (isMember(b) ? undefined : combineNodes(a, b, recursiveDifferenceOp)),
  keepsUnmatched: true,
};

/** Like `difference`, but also removes all descendants of the paths in `b`. */
export const recursiveDifference = (a: FieldSet, b: FieldSet): FieldSet =>
  isEmpty(b) ? a : (combineNodes(a, b, recursiveDifferenceOp) ?? emptySet);

const restrictOp: SetOperation = {
  keepsSelf: () => true,
  combine: (a, b) => (isMember(b) ? a : combineNodes(a, b, restrictOp)),
  keepsUnmatched: false,
};

/** Keeps only the paths of `pattern`, their ancestors and their descendants. */
export const restrict = (set: FieldSet, pattern: FieldSet): FieldSet =>
  combineNodes(set, pattern, restrictOp) ?? emptySet;

export function equalSets(a: FieldSet, b: FieldSet): boolean {
  if (a === b) return true;
  const elements = Object.keys(a);
  if (elements.length !== Object.keys(b).length) return false;
  return elements.every((element) => {
    const right = b[element];
    return right !== undefined && equalSets(a[element] ?? leaf, right);
  });
}

export const countPaths = (set: FieldSet): number =>
  childElements(set).reduce(
    (sum, element) => sum + Number(isMember(set[element])) + countPaths(childSet(set, element)),
    0,
  );

/** Yields every path in canonical order, with each level's own paths before deeper ones. */
export function* pathsOf(set: FieldSet, prefix: Path = []): Generator<Path> {
  const elements = sortElements(childElements(set));
  for (const element of elements) if (isMember(set[element])) yield [...prefix, element];
  for (const element of elements) {
    const node = childSet(set, element);
    if (!isEmpty(node)) yield* pathsOf(node, [...prefix, element]);
  }
}

/** Builds a set from dotted field paths such as `spec.replicas`. */
export function fieldSetFromPaths(dottedPaths: readonly string[]): FieldSet {
  const set: MutableFieldSet = {};
  for (const path of dottedPaths) insertPath(set, path.split('.').map(fieldElement));
  return set;
}
