// Recognizes and releases the objects in which client-go's leader election records the leader.
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { isJsonObject, type KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.ts';
import { isKind } from '../../group-kind.ts';
import type { ObjectRecord } from '../../live/recorder.ts';

export const leaseKind = { group: 'coordination.k8s.io', kind: 'Lease' };
/** Before Leases, leader election kept its record in this annotation of a ConfigMap or Endpoints. */
const leaderAnnotation = 'control-plane.alpha.kubernetes.io/leader';

/** Whether an object is a leader lock. Locks are renewed all the time, so tests ignore them. */
export function isLock(record: ObjectRecord): boolean {
  const hasLeaderRecord = ({ metadata, spec }: KubeObject): boolean =>
    isKind(record, leaseKind)
      ? isJsonObject(spec) && ('holderIdentity' in spec || 'renewTime' in spec)
      : record.group === '' && metadata.annotations?.[leaderAnnotation] !== undefined;
  // `releaseLocks` may have removed the annotation from the latest version of the object. A lock
  // gets it early, so it is enough to look at the first few versions as well.
  const firstVersions = record.writes.slice(0, 3).map(({ object }) => object);
  return hasLeaderRecord(record.latest) || firstVersions.some(hasLeaderRecord);
}

/** Releases the locks that `user` has written, which would otherwise take 15 s to expire. */
export async function releaseLocks(
  client: LocalClient,
  records: readonly ObjectRecord[],
  user: string,
): Promise<void> {
  for (const record of records.filter(isLock)) {
    if (!record.writes.some(({ request }) => request.user === user)) continue;
    const releasePatch = isKind(record, leaseKind)
      ? { spec: { holderIdentity: '' } }
      : { metadata: { annotations: { [leaderAnnotation]: null } } };
    await client.patch(record.latest, releasePatch).catch((error: unknown) => {
      // A lock that has been deleted needs no release.
      if (!(error instanceof ApiError)) throw error;
    });
  }
}
