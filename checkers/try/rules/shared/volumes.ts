// Helpers for the rules about volumes.
import { getString } from '../../../../apiserver/apimachinery/field-accessors.ts';
import { isSingleAttach } from '../../../../simulation/kubelet/attachment.ts';
import type { AnyObject, Snapshot } from '../../snapshot/snapshot.ts';

/** Whether the claim is bound to a volume that only one Node can attach. */
export function isSingleNodeClaim(claim: AnyObject | undefined, snapshot: Snapshot): boolean {
  const volumeName = getString(claim, 'spec', 'volumeName');
  return isSingleAttach(snapshot.latest('PersistentVolume', undefined, volumeName)?.object);
}
