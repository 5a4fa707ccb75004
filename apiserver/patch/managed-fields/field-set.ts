// FieldSet: a set of field paths, kept in the very form FieldsV1 has on the wire, so that entries nobody touches
// cost nothing. A node without members is itself in the set; one with members is when it has ".":
//   {"f:metadata":{"f:labels":{".":{},"f:app":{}}}} = {.metadata.labels, .metadata.labels.app}
// Invariant: every node leads to a path in the set; elements are canonical (path-element.ts). All operations leave
// their arguments alone and share what they can: each write compares its fields with those of every manager.
import { displayPath, fieldElement, sortElements } from './path-element.js';

export interface FieldSet {
  readonly [element: string]: FieldSet;
}

/** A set under construction. Nodes it shares with finished sets are never grown further. */
export interface GrowingSet {
  [element: string]: GrowingSet;
}

export type Path = readonly string[];

const self = '.';
const leaf: FieldSet = Object.freeze({});
export const emptySet: FieldSet = leaf;

/** Nodes with so many members are remembered, as the question costs a step for each member. */
const crowd = 100;
const crowded = new WeakSet<FieldSet>();

/** Of a finished set. */
export function isEmpty(set: FieldSet): boolean {
  if (set === leaf) return true;
  if (crowded.has(set)) return false;
  const { length } = Object.keys(set);
  if (length > crowd) crowded.add(set);
  return length === 0;
}

/** Whether the path to this node (not a root) is in the set. */
export const isMember = (node: FieldSet | undefined): boolean =>
  node !== undefined && (self in node || isEmpty(node));

export function has(set: FieldSet, path: Path): boolean {
  return isMember(nodeAt(set, path));
}

/** What the set says below one element, as a set of its own. */
export function below(set: FieldSet, element: string): FieldSet {
  return set[element] ?? emptySet;
}

export const hasElement = (set: FieldSet, element: string): boolean => isMember(set[element]);

export function childElements(set: FieldSet): string[] {
  const elements = Object.keys(set);
  return self in set ? elements.filter((element) => element !== self) : elements;
}

function nodeAt(set: FieldSet, path: Path): FieldSet | undefined {
  let node: FieldSet | undefined = path.length === 0 ? undefined : set;
  for (const element of path) node = node?.[element];
  return node;
}

/** Adds a path; `set` is the caller's own. */
export function insertPath(set: GrowingSet, path: Path): void {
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

/** How the nodes that two sets have at one path become one. */
interface Rule {
  /** Whether the path itself stays in the set, if `a` has it, beside this node of `b`. */
  readonly stays: (b: FieldSet) => boolean;
  /** Undefined: nothing is left. */
  readonly combine: (a: FieldSet, b: FieldSet) => FieldSet | undefined;
  /** Whether elements that only `a` has are kept. */
  readonly keepsOthers: boolean;
}

/**
 * Asks for the names of `a` once: of a node with tens of thousands of members nothing costs more. `a` itself when all of
 * it is left, undefined when nothing is.
 */
function combineNodes(a: FieldSet, b: FieldSet, rule: Rule): FieldSet | undefined {
  const elements = Object.keys(a);
  const wasInSet = elements.length === 0 || self in a;
  const inSet = wasInSet && rule.stays(b);
  let isWhole = inSet === wasInSet;
  let result: GrowingSet | undefined;
  for (const element of elements) {
    const left = a[element];
    if (element === self || left === undefined) continue;
    const right = b[element];
    const node =
      right === undefined ? (rule.keepsOthers ? left : undefined) : rule.combine(left, right);
    if (node !== left) isWhole = false;
    if (node !== undefined) (result ??= startNode(inSet))[element] = node;
  }
  return isWhole ? a : (result ?? (inSet ? leaf : undefined));
}

/** A node to grow; `inSet`: its own path counts too, if it gets members at all. */
export const startNode = (inSet: boolean): GrowingSet => (inSet ? { [self]: leaf } : {});

/** A copy to grow. Spreading a node with tens of thousands of members takes five times as long. */
export function copyNode(node: FieldSet, inSet = self in node): GrowingSet {
  const copy = startNode(inSet);
  for (const element of Object.keys(node)) copy[element] = below(node, element);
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
  const result = startNode(left.length === 0 || right.length === 0 || self in a || self in b);
  for (const element of left)
    if (element !== self) result[element] = joined(below(a, element), b[element]);
  for (const element of right) if (element !== self) result[element] ??= below(b, element);
  return left.length === 0 && right.length === 0 ? leaf : result;
}

const joined = (a: FieldSet, b: FieldSet | undefined): FieldSet =>
  b === undefined ? a : unionNode(a, b);

/** Of any number of sets: one after the other, the last would be joined with all before it. */
export function unionOf(sets: readonly FieldSet[]): FieldSet {
  if (sets.length <= 1) return sets[0] ?? emptySet;
  const half = sets.length >> 1;
  return union(unionOf(sets.slice(0, half)), unionOf(sets.slice(half)));
}

const intersecting: Rule = {
  stays: (b) => isMember(b),
  combine: (a, b) => combineNodes(a, b, intersecting),
  keepsOthers: false,
};

export const intersection = (a: FieldSet, b: FieldSet): FieldSet =>
  combineNodes(a, b, intersecting) ?? emptySet;

const subtracting: Rule = {
  stays: (b) => !isMember(b),
  combine: (a, b) => combineNodes(a, b, subtracting),
  keepsOthers: true,
};

/** Paths of `a` that are not in `b`; a path above or below one of `b` stays. */
export const difference = (a: FieldSet, b: FieldSet): FieldSet =>
  isEmpty(b) ? a : (combineNodes(a, b, subtracting) ?? emptySet);

const cutting: Rule = {
  stays: () => true,
  combine: (a, b) => (isMember(b) ? undefined : combineNodes(a, b, cutting)),
  keepsOthers: true,
};

/** As difference, but a path in `b` takes everything below it along. */
export const recursiveDifference = (a: FieldSet, b: FieldSet): FieldSet =>
  isEmpty(b) ? a : (combineNodes(a, b, cutting) ?? emptySet);

const restricting: Rule = {
  stays: () => true,
  combine: (a, b) => (isMember(b) ? a : combineNodes(a, b, restricting)),
  keepsOthers: false,
};

/** Only what is at, above or below the paths of `pattern`. */
export const restrict = (set: FieldSet, pattern: FieldSet): FieldSet =>
  combineNodes(set, pattern, restricting) ?? emptySet;

export function equalSets(a: FieldSet, b: FieldSet): boolean {
  if (a === b) return true;
  const elements = Object.keys(a);
  if (elements.length !== Object.keys(b).length) return false;
  return elements.every((element) => {
    const right = b[element];
    return right !== undefined && equalSets(a[element] ?? leaf, right);
  });
}

/** How many paths are in the set. */
export const sizeOf = (set: FieldSet): number =>
  childElements(set).reduce(
    (sum, element) => sum + Number(isMember(set[element])) + sizeOf(below(set, element)),
    0,
  );

/** Every path in the set, a level's own before what is deeper, in canonical order. */
export function* pathsOf(set: FieldSet, prefix: Path = []): Generator<Path> {
  const elements = sortElements(childElements(set));
  for (const element of elements) if (isMember(set[element])) yield [...prefix, element];
  for (const element of elements) {
    const node = below(set, element);
    if (!isEmpty(node)) yield* pathsOf(node, [...prefix, element]);
  }
}

/** One path a line, for tests and logs. */
export const describeSet = (set: FieldSet): string => [...pathsOf(set)].map(displayPath).join('\n');

/** `spec.replicas` style paths of plain members. */
export function setOfFields(dottedPaths: readonly string[]): FieldSet {
  const set: GrowingSet = {};
  for (const path of dottedPaths) insertPath(set, path.split('.').map(fieldElement));
  return set;
}
