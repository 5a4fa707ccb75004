// Maps ownership of the replicas field between an object and its /scale subresource, so that an
// apply of the object conflicts with an autoscaler that sets replicas. No other field is mapped,
// and the Scale itself is not stored.
import type { ManagedFieldsEntry } from '../../apimachinery/kube-object.ts';
import {
  difference,
  hasPath,
  insertPath,
  isEmpty,
  fieldSetFromPaths,
  union,
  type MutableFieldSet,
} from './field-set.ts';
import {
  managerId,
  decodeStoredManagers,
  withFields,
  encodeManagers,
  type Managers,
} from './managers.ts';
import { fieldElement } from './path-element.ts';

const scaleVersion = 'autoscaling/v1';
const pathInScale = ['f:spec', 'f:replicas'];
const replicasInScale = fieldSetFromPaths(['spec.replicas']);

/** Returns the Scale's managedFields. `replicasPath` is the parent's, such as `.spec.replicas`. */
export function scaleManagedFields(
  parent: readonly ManagedFieldsEntry[] | undefined,
  replicasPath: string,
): ManagedFieldsEntry[] | undefined {
  const path = elementsOf(replicasPath);
  const managers: Managers = new Map();
  for (const manager of decodeStoredManagers(parent).values()) {
    if (!hasPath(manager.fields, path)) continue;
    const inScale = { ...withFields(manager, replicasInScale), apiVersion: scaleVersion };
    managers.set(managerId(inScale), { ...inScale, entry: undefined });
  }
  return encodeManagers(managers);
}

/** Returns the parent's managedFields after a write to /scale resulted in the entries `scale`. */
export function parentManagedFields(
  parent: readonly ManagedFieldsEntry[] | undefined,
  scale: readonly ManagedFieldsEntry[] | undefined,
  { replicasPath, apiVersion }: { readonly replicasPath: string; readonly apiVersion: string },
): ManagedFieldsEntry[] | undefined {
  const replicas: MutableFieldSet = {};
  insertPath(replicas, elementsOf(replicasPath));
  const managers: Managers = new Map();
  const before = decodeStoredManagers(parent);
  for (const [id, manager] of before) {
    const fields = difference(manager.fields, replicas);
    if (!isEmpty(fields)) managers.set(id, withFields(manager, fields));
  }
  for (const manager of decodeStoredManagers(scale).values()) {
    if (!hasPath(manager.fields, pathInScale)) continue;
    const id = managerId({ ...manager, apiVersion });
    const fields = union(managers.get(id)?.fields ?? {}, replicas);
    // Like kube-apiserver, this records no timestamp for a write to /scale.
    const { time } = before.get(id) ?? { time: undefined };
    managers.set(id, { ...manager, apiVersion, time, fields, entry: undefined });
  }
  return encodeManagers(managers);
}

const elementsOf = (dottedPath: string): string[] =>
  dottedPath.replace(/^\./, '').split('.').map(fieldElement);
