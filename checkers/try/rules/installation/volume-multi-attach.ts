// Finds volumes that a Pod would not get as its author meant: a `subPath` that names no key of its
// ConfigMap or Secret, and a ReadWriteOnce claim that Pods on several Nodes need. The `subject` is
// the object under test, together with a way to look up the other objects of the installation.
import { posix } from 'node:path';
import {
  getBool,
  getInt,
  getObject,
  getObjects,
  getString,
} from '../../../../apiserver/apimachinery/field-accessors.js';
import type { JsonObject } from '../../../../apiserver/apimachinery/kube-object.js';
import { isPodFinished, type Pod } from '../../../../apiserver/kinds/objects.js';
import { claimNamesOf, isSingleAttach } from '../../../../simulation/kubelet/attachment.js';
import { allContainersOf } from '../../snapshot/pods.js';
import { labelOf, type AnyObject, type Snapshot } from '../../snapshot/snapshot.js';
import type { Subject } from '../../snapshot/subject.js';
import type { RuleProblem } from '../rule.js';
import { dataKeysOf, isInSubPath } from '../shared/config-uses.js';
import { predictKeys } from '../shared/creators.js';
import { suggest } from '../shared/suggest.js';

/** Returns the files that a volume or one of its projections has, or undefined if they are unknown. */
function filesOfSource(subject: Subject, source: JsonObject): string[] | undefined {
  const token = getObject(source, 'serviceAccountToken');
  if (token !== undefined) return [getString(token, 'path')];
  const configMap = getObject(source, 'configMap');
  const reference = configMap ?? getObject(source, 'secret') ?? getObject(source, 'downwardAPI');
  // The files of any other kind of volume are written at run time.
  if (reference === undefined) return undefined;
  // `items` lists the files. Without it, each key of the ConfigMap or Secret becomes a file.
  const items = getObjects(reference, 'items');
  if (items.length > 0) return items.map((item) => getString(item, 'path'));
  // An optional ConfigMap or Secret may lack the file on purpose.
  if (getBool(reference, 'optional')) return undefined;

  const { namespace } = subject;
  const kind = configMap === undefined ? 'Secret' : 'ConfigMap';
  const name = getString(reference, 'name') || getString(reference, 'secretName');
  const config = subject.find(kind, namespace, name);
  // A controller that does not run here may add keys, as cert-manager adds `tls.crt`.
  const predictedKeys = predictKeys(subject, { kind, namespace, name });
  // Another check reports the missing object, so it is not reported again here.
  if (config === undefined && predictedKeys.length === 0) return undefined;
  return [...dataKeysOf(config), ...predictedKeys];
}

function filesOfVolume(subject: Subject, name: string): string[] | undefined {
  const volume = subject.pod?.spec.volumes?.find((it) => it.name === name);
  // The volume of a StatefulSet's claim template is not in the Pod template.
  if (volume === undefined) return undefined;
  const filesPerSource = (volume.projected?.sources ?? [volume]).map((it) =>
    filesOfSource(subject, it),
  );
  return filesPerSource.every((files) => files !== undefined) ? filesPerSource.flat() : undefined;
}

/** See https://kubernetes.io/docs/concepts/storage/volumes/#using-subpath. */
export function* checkSubPaths(subject: Subject): Iterable<RuleProblem> {
  for (const container of allContainersOf(subject.pod))
    for (const { name, subPath = '', mountPath } of container.volumeMounts ?? []) {
      // This is true for an empty `subPath`, and for `.` and `./`.
      const isWholeVolume = posix.join('.', subPath, '.') === '.';
      if (isWholeVolume) continue;
      const files = filesOfVolume(subject, name);
      if (files === undefined || files.some((file) => isInSubPath(file, subPath))) continue;
      const message =
        `volume ${name} has no key "${subPath}" (subPath in container ${container.name}), so an ` +
        `empty directory is mounted at ${mountPath}${suggest(subPath, files, 'it has')}`;
      yield { rule: 'missing-key', message };
    }
}

/** Whether the claim is bound to a volume that only one Node can attach. */
export function isSingleNodeClaim(claim: AnyObject | undefined, snapshot: Snapshot): boolean {
  const volumeName = getString(claim, 'spec', 'volumeName');
  return isSingleAttach(snapshot.latest('PersistentVolume', undefined, volumeName)?.object);
}

/** See https://kubernetes.io/docs/concepts/storage/persistent-volumes/#access-modes. */
export function* checkMultiAttach(subject: Subject): Iterable<RuleProblem> {
  const { snapshot } = subject;
  const claim = subject.as('PersistentVolumeClaim');
  if (claim === undefined || subject.entry.isGone || !isSingleNodeClaim(claim, snapshot)) return;
  // Safe because the list holds Pods.
  const pods = (subject.list('Pod', subject.namespace) as Pod[]).filter(
    (pod) => !isPodFinished(pod) && claimNamesOf(pod).includes(claim.metadata.name),
  );
  const nodes = new Set(pods.flatMap(({ spec }) => spec.nodeName ?? []));
  if (nodes.size < 2) return;
  const workloads = [...new Set(pods.flatMap((pod) => snapshot.ownerOf(pod)?.object ?? []))];
  // A single replica has two Pods only during a rollout, which the rule `rollout-stuck` covers.
  if (workloads.length === 1 && getInt(workloads[0], 'spec', 'replicas') === 1) return;
  const message =
    `the claim is ReadWriteOnce, but ${workloads.map(labelOf).join(' and ')} would use it on ` +
    `${nodes.size} Nodes; a real volume attaches to only one`;
  yield { rule: 'volume-multi-attach', message };
}
