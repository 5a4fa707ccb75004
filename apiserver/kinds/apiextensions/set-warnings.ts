// From Kubernetes 1.37 on, a CRD gets a warning for a set whose items are not scalars.
import { getObject, getObjects, getString } from '../../apimachinery/field-accessors.js';
import { isJsonObject, type JsonObject, type KubeObject } from '../../apimachinery/kube-object.js';

function collectItemTypes(node: JsonObject | undefined, found: Set<string>): void {
  if (node === undefined) return;
  const type = getString(node, 'items', 'type');
  if (node['x-kubernetes-list-type'] === 'set' && (type === 'object' || type === 'array'))
    found.add(type);
  const properties = Object.values(getObject(node, 'properties') ?? {});
  for (const child of [...properties, node['items'], node['additionalProperties']])
    if (isJsonObject(child)) collectItemTypes(child, found);
}

function nonScalarItemTypes(crd: KubeObject | undefined): Set<string> {
  const found = new Set<string>();
  for (const version of getObjects(crd, 'spec', 'versions'))
    collectItemTypes(getObject(version, 'schema', 'openAPIV3Schema'), found);
  return found;
}

/** An update is only warned about the item types that it introduces. */
export function nonScalarSetWarnings(crd: KubeObject, old: KubeObject | undefined): string[] {
  const existing = nonScalarItemTypes(old);
  return [...nonScalarItemTypes(crd)]
    .filter((type) => !existing.has(type))
    .sort()
    .map(
      (type) =>
        `x-kubernetes-list-type: set for items of type "${type}" is not supported by server-side apply or CEL validation rules`,
    );
}
