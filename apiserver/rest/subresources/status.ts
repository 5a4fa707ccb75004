// /status updates an object's status. As in kube-apiserver, most built-in kinds also accept some
// metadata changes here, while custom resources do not.
import type { KubeObject } from '../../apimachinery/kube-object.js';
import type { Resource } from '../../kinds/resource.js';
import type { RestDeps } from '../rest-deps.js';
import { metadataFields, metadataLeftAlone } from '../status-fields.js';
import type { UpdateRules } from '../update-pipeline.js';

export function statusRules(rest: RestDeps, resource: Resource): UpdateRules {
  const kept = rest.types.isBuiltIn(resource.schema)
    ? metadataLeftAlone(resource.plural)
    : metadataFields;
  const taken = metadataFields.filter((field) => !kept.includes(field));
  return {
    isolate: (next, old) => {
      keepAllBut(next, old, ['status']);
      const { metadata } = next;
      keepMetadata(next, old);
      for (const field of taken) settle(next, field, metadata[field]);
    },
    prepare: ({ context }, next, old) =>
      resource.strategy.prepareForStatusUpdate?.(next, old, context),
    validate: (_write, next, old) => resource.strategy.validateStatusUpdate?.(next, old) ?? [],
    isMain: false,
    ownership: 'record',
  };
}

/** Resets every top-level field except metadata and `fields` to its old value. */
export function keepAllBut(next: KubeObject, old: KubeObject, members: readonly string[]): void {
  for (const name of new Set([...Object.keys(next), ...Object.keys(old)])) {
    if (name === 'metadata' || members.includes(name)) continue;
    if (old[name] === undefined) Reflect.deleteProperty(next, name);
    else next[name] = old[name];
  }
}

/** Resets the metadata to its old value, except for managedFields. */
export function keepMetadata(next: KubeObject, old: KubeObject): void {
  const { managedFields } = next.metadata;
  next.metadata = { ...old.metadata };
  delete next.metadata.resourceVersion;
  settle(next, 'managedFields', managedFields);
}

function settle(
  { metadata }: KubeObject,
  name: keyof KubeObject['metadata'] & string,
  value: KubeObject['metadata'][string],
): void {
  if (value === undefined) Reflect.deleteProperty(metadata, name);
  else metadata[name] = value;
}
