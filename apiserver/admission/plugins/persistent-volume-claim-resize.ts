// The PersistentVolumeClaimResize plugin. A PVC may grow only if its StorageClass sets
// allowVolumeExpansion.
import { asQuantity } from '../../kinds/validation/quantities.ts';
import { getBool, getString, valueAt } from '../../apimachinery/field-accessors.ts';
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import { requireInput } from '../inputs.ts';
import type { AdmissionPlugin } from '../chain.ts';
import type { EntryGetter } from '../listers.ts';
import { matchObject, admissionForbidden } from '../plugin-helpers.ts';

const storageClasses = { group: 'storage.k8s.io', version: 'v1', plural: 'storageclasses' };

export const persistentVolumeClaimResize = (getEntry: EntryGetter): AdmissionPlugin => ({
  name: 'PersistentVolumeClaimResize',
  resources: ['persistentvolumeclaims'],
  validate: async (request) => {
    const pvc = matchObject(request, '', 'persistentvolumeclaims', ['UPDATE']);
    if (pvc === undefined || !isExpanded(pvc, request.oldObject)) return;
    const name =
      pvc.metadata.annotations?.['volume.beta.kubernetes.io/storage-class'] ??
      getString(pvc, 'spec', 'storageClassName');
    const storageClass = name === '' ? undefined : await getEntry(storageClasses, name);
    if (storageClass !== undefined && getBool(storageClass.read(), 'allowVolumeExpansion')) {
      request.preconditions.push(requireInput(storageClass));
      return;
    }
    throw admissionForbidden(
      request,
      'only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support resize',
    );
  },
});

function isExpanded(pvc: KubeObject, old: KubeObject | undefined): boolean {
  const [after, before] = [pvc, old].map((version) =>
    asQuantity(valueAt(version, ['spec', 'resources', 'requests', 'storage'])),
  );
  return after !== undefined && after.nano > (before?.nano ?? 0n);
}
