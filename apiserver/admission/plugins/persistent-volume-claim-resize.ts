// The PersistentVolumeClaimResize plugin. A PVC may grow only if its StorageClass sets
// allowVolumeExpansion.
import { quantityOf } from '../../kinds/validation/quantities.js';
import { flag, text, valueAt } from '../../kinds/validation/field-accessors.js';
import { forbidden } from '../../apimachinery/api-error.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { unchanged } from '../../storage/preconditions.js';
import { shownName, type AdmissionPlugin } from '../chain.js';
import type { Lookup } from '../listers.js';
import { objectOf } from '../new-object.js';

const storageClasses = { group: 'storage.k8s.io', version: 'v1', plural: 'storageclasses' };

export const persistentVolumeClaimResize = (look: Lookup): AdmissionPlugin => ({
  name: 'PersistentVolumeClaimResize',
  validate: async (request) => {
    const claim = objectOf(request, '', 'persistentvolumeclaims', ['UPDATE']);
    if (claim === undefined || !grows(claim, request.oldObject)) return;
    const name =
      claim.metadata.annotations?.['volume.beta.kubernetes.io/storage-class'] ??
      text(claim, 'spec', 'storageClassName');
    const found = name === '' ? undefined : await look(storageClasses, name);
    if (found !== undefined && flag(found.read(), 'allowVolumeExpansion')) {
      request.guards.push(unchanged(found));
      return;
    }
    throw forbidden(
      request.resource,
      shownName(request),
      'only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support resize',
    );
  },
});

function grows(claim: KubeObject, old: KubeObject | undefined): boolean {
  const [now, before] = [claim, old].map((each) =>
    quantityOf(valueAt(each, ['spec', 'resources', 'requests', 'storage'])),
  );
  return now !== undefined && now.nano > (before?.nano ?? 0n);
}
