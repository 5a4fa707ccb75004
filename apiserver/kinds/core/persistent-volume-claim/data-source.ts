// What a claim is filled from: an old field, `dataSource`, and the one that took its place.
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import { child, isSet, text } from '../../validation/field-accessors.js';

/** Of a claim's spec. Templates of claims stay as they were written, and Pods and controllers make claims of them. */
export function settleSources(spec: JsonObject): void {
  dropOtherSources(spec);
  mirrorDataSource(spec);
}

/** The old field is for claims and snapshots; what else stands there is passed over. */
function dropOtherSources(spec: JsonObject): void {
  const source = child(spec, 'dataSource');
  if (source === undefined) return;
  const type = `${text(source, 'apiGroup')}/${text(source, 'kind')}`;
  if (type === '/PersistentVolumeClaim' || type === 'snapshot.storage.k8s.io/VolumeSnapshot')
    return;
  if (!isSet(spec, 'dataSourceRef')) Reflect.deleteProperty(spec, 'dataSource');
}

/** `dataSource` and `dataSourceRef` are filled from each other while the reference stays in the namespace. */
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
