// /status updates an object's status. As in kube-apiserver, most built-in kinds also accept some
// metadata changes here, while custom resources do not.
import { copyField } from '../../apimachinery/field-accessors.ts';
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import type { Resource } from '../../kinds/resource.ts';
import type { RestDeps } from '../rest-deps.ts';
import { metadataWrittenByStatus } from '../status-fields.ts';
import type { UpdateRules } from '../update-pipeline.ts';

export function statusRules(deps: RestDeps, resource: Resource): UpdateRules {
  const writable = deps.types.isBuiltIn(resource.schema)
    ? metadataWrittenByStatus(resource.plural)
    : [];
  return {
    isolate: (next, old) => {
      resetAllExcept(next, old, ['status']);
      resetMetadata(next, old, writable);
    },
    prepare: ({ context }, next, old) =>
      resource.strategy.prepareForStatusUpdate?.(next, old, context),
    validate: (_write, next, old) =>
      resource.strategy.validateStatusUpdate?.(next, old, deps.release) ?? [],
    isMain: false,
    ownership: 'record',
  };
}

/** Resets every top-level field except metadata and `fields` to its old value. */
export function resetAllExcept(next: KubeObject, old: KubeObject, fields: readonly string[]): void {
  const isReset = (name: string): boolean => name !== 'metadata' && !fields.includes(name);
  for (const name in next)
    if (old[name] === undefined && isReset(name)) Reflect.deleteProperty(next, name);
  for (const name in old) if (old[name] !== undefined && isReset(name)) next[name] = old[name];
}

/** Resets the metadata to its old value, except for managedFields and `writable`. */
export function resetMetadata(
  next: KubeObject,
  old: KubeObject,
  writable: readonly string[],
): void {
  const { metadata } = next;
  next.metadata = {};
  for (const name in old.metadata)
    if (name !== 'resourceVersion' && name !== 'managedFields')
      copyField(next.metadata, old.metadata, name);
  copyField(next.metadata, metadata, 'managedFields');
  for (const field of writable) copyField(next.metadata, metadata, field);
}
