// A ReadWriteOnce volume attaches to one Node at a time. A Pod on another Node waits for it, as it
// would for the attach-detach controller of kube-controller-manager.
import { getObject, getString, getStrings } from '../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.ts';
import { keyFor } from '../../apiserver/apimachinery/object-key.ts';
import { isPodFinished, type Pod } from '../../apiserver/kinds/objects.ts';
import type { ClusterView, Index } from '../../controllers/framework/reconcile/object-cache.ts';
import { provisionedByAnnotation } from '../../controllers/volumes/matching.ts';

export const claimNamesOf = ({ spec }: Pod): string[] =>
  (spec.volumes ?? []).flatMap((volume) => volume.persistentVolumeClaim?.claimName ?? []);

const byClaim: Index<Pod> = (pod) =>
  pod.spec.nodeName === undefined || isPodFinished(pod)
    ? []
    : claimNamesOf(pod).map((name) => keyFor(pod.metadata.namespace, name));

/** Returns the scheduled, unfinished Pods that share a claim with the Pod. */
export const podsSharingClaims = (pod: Pod, cluster: ClusterView): Pod[] =>
  byClaim(pod).flatMap((key) => cluster.byIndex('Pod', byClaim, key));

/** The volumes of these drivers are shared file systems, or never leave their Node. */
const unattachedDriver = /nfs|efs|smb|file|cephfs|local|host-?path|lvm/i;

/** Whether a PersistentVolume is attached to the Node that uses it, and to only one. */
export function isSingleAttach(volume: JsonObject | undefined): boolean {
  const drivers = [
    getString(volume, 'spec', 'csi', 'driver'),
    getString(volume, 'metadata', 'annotations', provisionedByAnnotation),
  ];
  return (
    getStrings(volume, 'spec', 'accessModes').join() === 'ReadWriteOnce' &&
    !['nfs', 'hostPath', 'local'].some((type) => getObject(volume, 'spec', type)) &&
    !drivers.some((driver) => unattachedDriver.test(driver))
  );
}

const hasStarted = ({ status }: Pod): boolean =>
  status.conditions?.some(
    (it) => it.type === 'PodReadyToStartContainers' && it.status === 'True',
  ) ?? false;

/** A Pod that has got its volumes keeps them. Among those that wait, the oldest is next. */
const byPrecedence =
  (attachedUids: ReadonlySet<string>) =>
  (a: Pod, b: Pod): number =>
    Number(hasStarted(b) || attachedUids.has(b.metadata.uid)) -
      Number(hasStarted(a) || attachedUids.has(a.metadata.uid)) ||
    a.metadata.creationTimestamp.localeCompare(b.metadata.creationTimestamp) ||
    a.metadata.name.localeCompare(b.metadata.name);

/**
 * Returns the message of the FailedAttachVolume Event for each volume that another Node holds.
 * @param attachedUids The Pods that have got their volumes, although their status may not show it yet.
 */
export function findAttachErrors(
  pod: Pod,
  cluster: ClusterView,
  attachedUids: ReadonlySet<string>,
): string[] {
  const { namespace } = pod.metadata;
  return claimNamesOf(pod).flatMap((name) => {
    const { volumeName = '' } = cluster.get('PersistentVolumeClaim', namespace, name)?.spec ?? {};
    if (!isSingleAttach(cluster.get('PersistentVolume', undefined, volumeName))) return [];
    const users = cluster
      .byIndex('Pod', byClaim, keyFor(namespace, name))
      .sort(byPrecedence(attachedUids));
    const nodeName = users[0]?.spec.nodeName ?? pod.spec.nodeName;
    if (nodeName === pod.spec.nodeName) return [];
    const holders = users.filter(({ spec }) => spec.nodeName === nodeName);
    const names = holders.map(({ metadata }) => metadata.name).join(', ');
    return `Multi-Attach error for volume "${volumeName}" Volume is already used by pod(s) ${names}`;
  });
}
