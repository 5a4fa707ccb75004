// Flattens an object into paths and values, so that two runs of a controller can be compared field
// by field. List items are identified by their name or type, and their order counts only where
// Kubernetes gives it a meaning. For example, `spec: {ports: [{name: http, port: 80}]}` becomes:
//
//   spec.ports[http].name  "http"
//   spec.ports[http].port  80
//
// Values that depend on chance, such as a Pod's Node, become masks.
import { joinPath } from '../../../apiserver/apimachinery/json/diff.ts';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import { append } from '../../../runtime/collections/collections.ts';
import {
  isWholeItems,
  toFieldPath,
  unnamedItem,
  wholeItemsSuffix,
  type FieldPath,
} from '../model/field-path.ts';
import { masks } from '../model/masks.ts';
import { valueAt, type Fields } from '../model/state.ts';
import { digestLargeSchema } from './large-schema.ts';

type Leaf = readonly [path: string, value: string];

export interface FlattenOptions {
  /** Is applied to each path and value, for example to replace a timestamp with `<time>`. */
  readonly rewrite?: (text: string) => string;
  /** Takes the place of `rewrite` for paths. */
  readonly rewritePath?: (path: string) => string;
  /** Selects the paths to keep. Default: all. */
  readonly isCompared?: (path: FieldPath) => boolean;
  /** Whether even a large schema of a CRD gets a path for each field. See large-schema.ts. */
  readonly expandsSchemas?: boolean;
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
/** A Pod gets this label from the Node that the scheduler happens to choose, so it is dropped. */
const zoneLabelPath = 'metadata.labels["topology.kubernetes.io/zone"]';
/** Matches `status.observedGeneration` and `status.conditions[Ready].observedGeneration`. */
const ownGenerationPath = /^status\.(?:conditions\[[^\]]*\]\.)?observedGeneration$/;

/** These replace an object's `observedGeneration`, whose number depends on the history. */
const currentGeneration = '<current>';
const outdatedGeneration = '<outdated>';

/** Merges the fields of objects that have the same key, such as the Pods of a ReplicaSet. */
export function flatten(objects: readonly KubeObject[], options: FlattenOptions = {}): Fields {
  const fields = new Map<FieldPath, string[]>();
  for (const object of objects)
    for (const [path, value] of leavesOf(object, options)) append(fields, toFieldPath(path), value);
  for (const values of fields.values()) values.sort();
  return fields;
}

/** Returns the paths and values of one object. */
function leavesOf(object: KubeObject, options: FlattenOptions): Leaf[] {
  const { rewrite = (text: string) => text, isCompared = () => true } = options;
  const { rewritePath = rewrite } = options;
  const leafIfCompared = (path: string, text: string): Leaf[] =>
    isCompared(toFieldPath(rewritePath(path))) ? [[rewritePath(path), rewrite(text)]] : [];

  function visit(path: string, value: Json | undefined): Leaf[] {
    if (value === undefined || value === null || droppedPaths.has(path)) return [];
    if (object.kind === 'Pod' && path === zoneLabelPath) return [];
    if (object.kind === 'Pod' && path === 'spec.nodeName')
      return leafIfCompared(path, `"${masks.node}"`);
    if (Array.isArray(value)) return visitList(path, value);
    if (isJsonObject(value)) return visitMap(path, value);
    if (ownGenerationPath.test(path)) {
      const isCurrent = value === object.metadata.generation;
      return leafIfCompared(path, isCurrent ? currentGeneration : outdatedGeneration);
    }
    // Elsewhere, it may be another object's generation, so nothing shows whether it is current.
    if (path.endsWith('.observedGeneration')) return leafIfCompared(path, masks.counter);
    return leafIfCompared(path, stringifyJson(value));
  }

  function visitMap(path: string, map: JsonObject): Leaf[] {
    const isSchema = object.kind === 'CustomResourceDefinition' && path.endsWith('].schema');
    const digest = isSchema && options.expandsSchemas !== true ? digestLargeSchema(map) : undefined;
    if (digest !== undefined) return leafIfCompared(path, digest);
    const members = Object.entries(map).filter(([, member]) => member !== null);
    // An empty map can have a meaning: as a rule of a NetworkPolicy, it allows everything.
    if (members.length === 0) return leafIfCompared(path, '{}');
    // An ObjectReference identifies its target by UID, and nothing keeps its version up to date.
    const isReference = 'uid' in map && 'kind' in map;
    return members.flatMap(([name, member]) =>
      isReference && name === 'resourceVersion'
        ? leafIfCompared(joinPath(path, name), masks.counter)
        : visit(joinPath(path, name), member),
    );
  }

  function visitList(path: string, items: readonly Json[]): Leaf[] {
    if (items.length === 0) return leafIfCompared(path, '[]');
    // The order of arguments matters, so their list is a single value.
    if (/\.(?:command|args)$/.test(path) && !items.some(isJsonObject))
      return leafIfCompared(`${path}[*]`, stringifyJson([...items]));
    const leavesByItem = items.map((item) => visit(`${path}[${keyOfItem(item)}]`, item));
    const leaves = leavesByItem.flat();
    // A single item has no order, and its fields cannot be mixed up with those of another.
    if (items.length === 1) return leaves;
    // Init containers run one after another, so the sequence of their names is a value too.
    if (path.endsWith('.initContainers'))
      return [...leaves, ...leafIfCompared(`${path}[*] in order`, items.map(keyOfItem).join(', '))];
    const areUnnamedMaps = items.every(
      (item) => isJsonObject(item) && keyOfItem(item) === unnamedItem,
    );
    if (!areUnnamedMaps) return leaves;
    return [...leaves, ...leavesByItem.flatMap((itemLeaves) => wholeItem(path, itemLeaves))];
  }

  /** Joins `list[*].a: 1` and `list[*].b: 2` into the value `{a: 1, b: 2}`. See `wholeItemsSuffix`. */
  function wholeItem(listPath: string, itemLeaves: readonly Leaf[]): Leaf[] {
    const prefixLength = rewritePath(`${listPath}[*].`).length;
    const members = itemLeaves.map(([path, value]) => `${path.slice(prefixLength)}: ${value}`);
    return leafIfCompared(listPath + wholeItemsSuffix, `{${members.sort().join(', ')}}`);
  }

  return visit('', object);
}

/** Returns the name or the type of a list item, or `unnamedItem` if it has neither. */
export function keyOfItem(item: Json): string {
  const key = isJsonObject(item) ? (item['name'] ?? item['type']) : undefined;
  return typeof key === 'string' ? key : unnamedItem;
}

/** Returns the paths whose values differ, apart from the extra paths for whole list items. */
export const changedPaths = (before: Fields, after: Fields): FieldPath[] =>
  [...new Set([...before.keys(), ...after.keys()])].filter(
    (path) => valueAt(before, path) !== valueAt(after, path) && !isWholeItems(path),
  );
