// Table cells shared by PersistentVolumes and PVCs.
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import { objectAt, scalarAt, scalarOr } from '../../columns/cells.ts';
import { isSet } from '../../../apimachinery/field-accessors.ts';

const modeNames: readonly (readonly [mode: string, short: string])[] = [
  ['ReadWriteOnce', 'RWO'],
  ['ReadOnlyMany', 'ROX'],
  ['ReadWriteMany', 'RWX'],
  ['ReadWriteOncePod', 'RWOP'],
];

/** Abbreviates access modes, for example `RWO,RWX`. */
export function formatAccessModes(modes: readonly string[]): string {
  return modeNames
    .filter(([mode]) => modes.includes(mode))
    .map(([, short]) => short)
    .join(',');
}

export const formatVolumePhase = (item: JsonObject): string =>
  isSet(item, 'metadata', 'deletionTimestamp') ? 'Terminating' : scalarAt(item, 'status', 'phase');

/** The legacy way to specify a StorageClass. It takes precedence over `spec.storageClassName`. */
export const storageClassAnnotation = 'volume.beta.kubernetes.io/storage-class';

export const getStorageClassName = (item: JsonObject): string =>
  scalarOr(
    scalarAt(item, 'spec', 'storageClassName'),
    objectAt(item, 'metadata', 'annotations'),
    storageClassAnnotation,
  );
