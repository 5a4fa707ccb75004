// Flattens an object into the values of its fields, in a form that does not depend on list order.
import { joinPath } from '../../apiserver/apimachinery/json/diff.js';
import { stringifyJson } from '../../apiserver/apimachinery/json/json.js';
import {
  isJsonObject,
  type Json,
  type KubeObject,
} from '../../apiserver/apimachinery/kube-object.js';

/**
 * Maps a path such as `status.conditions[Ready].reason` to its JSON values, sorted. The items of a
 * list without names or types share the path `list[*]`, which therefore has several values.
 */
export type Fields = ReadonlyMap<string, readonly string[]>;

/** These identify the object, or depend on how many writes and rollouts led to its state. */
const droppedPaths = new Set([
  'apiVersion',
  'kind',
  ...['name', 'namespace', 'uid', 'resourceVersion', 'generation', 'managedFields'].map(
    (name) => `metadata.${name}`,
  ),
  'metadata.annotations["deployment.kubernetes.io/revision"]',
  'metadata.labels["topology.kubernetes.io/zone"]',
]);

export const isStatusPath = (path: string): boolean => /^status(?:$|[.[])/.test(path);

/** Merges the fields of the objects. `rewrite` is applied to each path and value. */
export function flatten(
  objects: readonly KubeObject[],
  rewrite: (text: string) => string = (text) => text,
): Fields {
  const fields = new Map<string, string[]>();
  const add = (path: string, value: string): void => {
    const values = fields.get(path) ?? [];
    values.push(value);
    fields.set(path, values);
  };
  const visit = (path: string, value: Json | undefined, generation: Json | undefined): void => {
    if (value === undefined || value === null || droppedPaths.has(path)) return;
    if (Array.isArray(value))
      for (const item of value) visit(`${path}[${keyOf(item)}]`, item, generation);
    else if (isJsonObject(value))
      for (const [name, member] of Object.entries(value))
        visit(joinPath(path, name), member, generation);
    else if (path === 'status.observedGeneration')
      add(path, value === generation ? '<current>' : '<outdated>');
    else if (/\.(?:observedGeneration|resourceVersion|nodePort)$/.test(path))
      add(rewrite(path), '<number>');
    else add(rewrite(path), rewrite(stringifyJson(value)));
  };
  for (const object of objects) visit('', object, object.metadata.generation);
  for (const values of fields.values()) values.sort();
  return fields;
}

function keyOf(item: Json): string {
  const key = isJsonObject(item) ? (item['name'] ?? item['type']) : undefined;
  return typeof key === 'string' ? key : '*';
}

export const valueAt = (fields: Fields, path: string): string | undefined =>
  fields.get(path)?.join(', ');

export const changedPaths = (before: Fields, after: Fields): string[] =>
  [...new Set([...before.keys(), ...after.keys()])].filter(
    (path) => valueAt(before, path) !== valueAt(after, path),
  );
