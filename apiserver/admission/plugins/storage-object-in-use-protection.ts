// StorageObjectInUseProtection: claims, volumes and their classes get a finalizer, which stays for as long as somebody uses them
// (apiserver/controllers/pvc-pv-protection.ts takes it off).
import { storageFinalizers } from '../../kinds/storage/protection-finalizers.js';
import type { AdmissionPlugin } from '../chain.js';

export const storageObjectInUseProtection: AdmissionPlugin = {
  name: 'StorageObjectInUseProtection',
  mutate: ({ resource, subresource, operation, object }) => {
    if (operation !== 'CREATE' || subresource !== undefined || object === undefined) return;
    const isOfStorage = resource.group === '' || resource.group === 'storage.k8s.io';
    const finalizer = isOfStorage ? storageFinalizers[resource.plural] : undefined;
    const { finalizers = [] } = object.metadata;
    if (finalizer !== undefined && !finalizers.includes(finalizer))
      object.metadata.finalizers = [...finalizers, finalizer];
  },
};
