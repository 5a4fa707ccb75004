// The StorageObjectInUseProtection plugin. Adds a protection finalizer to new PVCs,
// PersistentVolumes and VolumeAttributesClasses. The storage protection controller removes it once
// the object is no longer in use.
import { storageProtectionFinalizers } from '../../kinds/storage/protection-finalizers.js';
import type { AdmissionPlugin } from '../chain.js';

export const storageObjectInUseProtection: AdmissionPlugin = {
  name: 'StorageObjectInUseProtection',
  mutate: ({ resource, subresource, operation, object }) => {
    if (operation !== 'CREATE' || subresource !== undefined || object === undefined) return;
    const isStorageGroup = resource.group === '' || resource.group === 'storage.k8s.io';
    const finalizer = isStorageGroup ? storageProtectionFinalizers[resource.plural] : undefined;
    const { finalizers = [] } = object.metadata;
    if (finalizer !== undefined && !finalizers.includes(finalizer))
      object.metadata.finalizers = [...finalizers, finalizer];
  },
};
