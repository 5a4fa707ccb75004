// The StorageObjectInUseProtection plugin. Adds a protection finalizer to new PVCs,
// PersistentVolumes and VolumeAttributesClasses. The storage protection controller removes it once
// the object is no longer in use.
import { storageProtectionFinalizers } from '../../kinds/storage/protection-finalizers.ts';
import type { AdmissionPlugin } from '../chain.ts';

export const storageObjectInUseProtection: AdmissionPlugin = {
  name: 'StorageObjectInUseProtection',
  resources: [
    'persistentvolumeclaims',
    'persistentvolumes',
    'volumeattributesclasses.storage.k8s.io',
  ],
  mutate: ({ resource, operation, object }) => {
    if (operation !== 'CREATE' || object === undefined) return;
    const finalizer = storageProtectionFinalizers[resource.plural];
    const { finalizers = [] } = object.metadata;
    if (finalizer !== undefined && !finalizers.includes(finalizer))
      object.metadata.finalizers = [...finalizers, finalizer];
  },
};
