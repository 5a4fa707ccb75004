// Reconciles a PVC's legacy `dataSource` field with its replacement, `dataSourceRef`.
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import { getObject, isSet, getString } from '../../../apimachinery/field-accessors.ts';

/**
 * Applies only to PVCs. Templates stay as written, and the PVCs created from them are normalized.
 */
export function normalizeDataSources(spec: JsonObject): void {
  dropUnsupportedDataSource(spec);
  mirrorDataSource(spec);
}

/**
 * Drops a `dataSource` that is neither a PVC nor a VolumeSnapshot, unless `dataSourceRef` is set.
 */
function dropUnsupportedDataSource(spec: JsonObject): void {
  const source = getObject(spec, 'dataSource');
  if (source === undefined) return;
  const type = `${getString(source, 'apiGroup')}/${getString(source, 'kind')}`;
  if (type === '/PersistentVolumeClaim' || type === 'snapshot.storage.k8s.io/VolumeSnapshot')
    return;
  if (!isSet(spec, 'dataSourceRef')) Reflect.deleteProperty(spec, 'dataSource');
}

/** Fills `dataSource` and `dataSourceRef` from each other, unless the reference has a namespace. */
function mirrorDataSource(spec: JsonObject): void {
  const source = getObject(spec, 'dataSource');
  const reference = getObject(spec, 'dataSourceRef');
  if (source !== undefined && reference === undefined) spec['dataSourceRef'] = { ...source };
  if (source !== undefined || reference === undefined || getString(reference, 'namespace') !== '')
    return;
  const local = { ...reference };
  delete local['namespace'];
  spec['dataSource'] = local;
}
