// Reconciles a PVC's legacy `dataSource` field with its replacement, `dataSourceRef`.
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import { child, isSet, text } from '../../validation/field-accessors.js';

/**
 * Applies only to PVCs. Templates stay as written, and the PVCs created from them are normalized.
 */
export function settleSources(spec: JsonObject): void {
  dropOtherSources(spec);
  mirrorDataSource(spec);
}

/**
 * Drops a `dataSource` that is neither a PVC nor a VolumeSnapshot, unless `dataSourceRef` is set.
 */
function dropOtherSources(spec: JsonObject): void {
  const source = child(spec, 'dataSource');
  if (source === undefined) return;
  const type = `${text(source, 'apiGroup')}/${text(source, 'kind')}`;
  if (type === '/PersistentVolumeClaim' || type === 'snapshot.storage.k8s.io/VolumeSnapshot')
    return;
  if (!isSet(spec, 'dataSourceRef')) Reflect.deleteProperty(spec, 'dataSource');
}

/** Fills `dataSource` and `dataSourceRef` from each other, unless the reference has a namespace. */
function mirrorDataSource(spec: JsonObject): void {
  const source = child(spec, 'dataSource');
  const reference = child(spec, 'dataSourceRef');
  if (source !== undefined && reference === undefined) spec['dataSourceRef'] = { ...source };
  if (source !== undefined || reference === undefined || text(reference, 'namespace') !== '')
    return;
  if (text(reference, 'name') === '' || text(reference, 'kind') === '') return;
  const local = { ...reference };
  delete local['namespace'];
  spec['dataSource'] = local;
}
