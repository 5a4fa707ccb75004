// Flattens an object into the values of its fields, in a form that depends on the order of a list
// only where Kubernetes gives the order a meaning.
import { joinPath } from '../../apiserver/apimachinery/json/diff.js';
import { stringifyJson } from '../../apiserver/apimachinery/json/json.js';
import {
  isJsonObject,
  type Json,
  type KubeObject,
} from '../../apiserver/apimachinery/kube-object.js';
import { append } from '../append.js';

/**
 * Maps a path such as `status.conditions[Ready].reason` to its JSON values, sorted. The items of a
 * list without names or types share the path `list[*]`, which therefore has several values.
 */
export type Fields = ReadonlyMap<string, readonly string[]>;
type Leaf = readonly [path: string, value: string];

export interface FlattenOptions {
  /** Is applied to each path and value. */
  readonly rewrite?: (text: string) => string;
  readonly isCompared?: (path: string) => boolean;
}

/** These identify the object, or depend on how many writes and rollouts led to its state. */
const droppedPaths = new Set([
  'apiVersion',
  'kind',
  ...['name', 'namespace', 'uid', 'resourceVersion', 'generation', 'managedFields'].map(
    (name) => `metadata.${name}`,
  ),
  'metadata.annotations["deployment.kubernetes.io/revision"]',
]);
/** A Pod gets this label when it is scheduled. */
const zoneLabelPath = 'metadata.labels["topology.kubernetes.io/zone"]';
const ownGenerationPath = /^status\.(?:conditions\[[^\]]*\]\.)?observedGeneration$/;

/** These replace an object's `observedGeneration`, whose number depends on the history. */
export const currentGeneration = '<current>';
export const outdatedGeneration = '<outdated>';

/** The path of a list with this suffix holds each unnamed item with all of its fields. */
export const wholeItemsSuffix = '[*] as a whole';

export const isStatusPath = (path: string): boolean => /^status(?:$|[.[])/.test(path);

/** Merges the fields of the objects. */
export function flatten(objects: readonly KubeObject[], options: FlattenOptions = {}): Fields {
  const fields = new Map<string, string[]>();
  for (const object of objects)
    for (const [path, value] of leavesOf(object, options)) append(fields, path, value);
  for (const values of fields.values()) values.sort();
  return fields;
}

function leavesOf(object: KubeObject, options: FlattenOptions): Leaf[] {
  const { rewrite = (text: string) => text, isCompared = () => true } = options;
  const leaf = (path: string, text: string): Leaf[] =>
    isCompared(rewrite(path)) ? [[rewrite(path), rewrite(text)]] : [];

  function visit(path: string, value: Json | undefined): Leaf[] {
    if (value === undefined || value === null || droppedPaths.has(path)) return [];
    if (path === zoneLabelPath && object.kind === 'Pod') return [];
    if (Array.isArray(value)) return visitList(path, value);
    if (isJsonObject(value)) {
      const members = Object.entries(value).filter(([, member]) => member !== null);
      // An empty object can have a meaning: as a rule of a NetworkPolicy, it allows everything.
      if (members.length === 0) return leaf(path, '{}');
      return members.flatMap(([name, member]) => visit(joinPath(path, name), member));
    }
    if (ownGenerationPath.test(path))
      return leaf(
        path,
        value === object.metadata.generation ? currentGeneration : outdatedGeneration,
      );
    const isCounter = /\.(?:observedGeneration|resourceVersion)$/.test(path);
    return leaf(path, isCounter ? '<number>' : stringifyJson(value));
  }

  function visitList(path: string, items: readonly Json[]): Leaf[] {
    if (items.length === 0) return leaf(path, '[]');
    if (/\.(?:command|args)$/.test(path) && !items.some(isJsonObject))
      return leaf(`${path}[*]`, stringifyJson([...items]));
    const leaves = items.map((item) => visit(`${path}[${keyOfItem(item)}]`, item));
    const all = leaves.flat();
    if (items.length === 1) return all;
    if (path.endsWith('.initContainers'))
      return [...all, ...leaf(`${path}[*] in order`, items.map(keyOfItem).join(', '))];
    if (!items.every((item) => isJsonObject(item) && keyOfItem(item) === '*')) return all;
    // The merged fields do not show which values belong to the same item.
    const prefixLength = rewrite(`${path}[*].`).length;
    const describe = ([at, text]: Leaf): string => `${at.slice(prefixLength)}: ${text}`;
    const wholes = leaves.map((each) => `{${each.map(describe).sort().join(', ')}}`);
    return [...all, ...wholes.flatMap((text) => leaf(path + wholeItemsSuffix, text))];
  }

  return visit('', object);
}

export function keyOfItem(item: Json): string {
  const key = isJsonObject(item) ? (item['name'] ?? item['type']) : undefined;
  return typeof key === 'string' ? key : '*';
}

export const valueAt = (fields: Fields, path: string): string | undefined =>
  fields.get(path)?.join(', ');

export const changedPaths = (before: Fields, after: Fields): string[] =>
  [...new Set([...before.keys(), ...after.keys()])].filter(
    (path) => valueAt(before, path) !== valueAt(after, path) && !path.endsWith(wholeItemsSuffix),
  );
