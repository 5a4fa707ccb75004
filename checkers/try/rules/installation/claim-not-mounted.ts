// A Pod has a persistent volume that none of its containers mounts. The claim binds and the Pod
// starts, but the data goes to the container's own file system, and is lost with it.
// https://kubernetes.io/docs/concepts/storage/persistent-volumes/#claims-as-volumes
import { getObjects, getString } from '../../../../apiserver/apimachinery/field-accessors.ts';
import type { Pod } from '../../../../apiserver/kinds/objects.ts';
import { claimNamesOf } from '../../../../simulation/kubelet/attachment.ts';
import { allContainersOf } from '../../snapshot/pods.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { Problem, Rule } from '../rule.ts';

interface Facts {
  /** An annotation of the Pod that names the volume, such as `sidecar.istio.io/userVolumeMount`. */
  readonly annotation: string | undefined;
}

export const claimNotMountedRule: Rule<Facts> = {
  name: 'claim-not-mounted',
  severity: 'warning',
  summary: "No container mounts a Pod's PersistentVolumeClaim.",
  example: 'A StatefulSet has the claim template `data`, and no `volumeMounts`.',
  fix: 'Mount it, or remove it.',
  checks: {
    *object(subject) {
      yield* checkClaims(subject);
      yield* checkEmptyDirs(subject);
    },
  },
  assumptions: [
    {
      name: 'tool-uses-volume',
      summary:
        'An injected container or a backup tool uses a volume that an annotation of the Pod names.',
      explain: ({ annotation }) => annotation && `the tool that reads ${annotation} uses it`,
    },
  ],
};

/** Returns the names of the volumes that some container has as a directory or as a block device. */
const mountedNamesOf = (pod: Pod): string[] =>
  allContainersOf(pod)
    .flatMap(({ volumeMounts = [], volumeDevices = [] }) => [...volumeMounts, ...volumeDevices])
    .map(({ name }) => name);

const mountsClaim = (pod: Pod, claimName: string): boolean =>
  (pod.spec.volumes ?? []).some(
    ({ name, persistentVolumeClaim }) =>
      persistentVolumeClaim?.claimName === claimName && mountedNamesOf(pod).includes(name),
  );

function* checkClaims(subject: Subject): Iterable<Problem<Facts>> {
  const { pod, object, namespace } = subject;
  if (pod === undefined) return;
  const templateNames = getObjects(object, 'spec', 'volumeClaimTemplates').map((it) =>
    getString(it, 'metadata', 'name'),
  );
  const mountedNames = mountedNamesOf(pod);
  for (const name of templateNames.filter((it) => !mountedNames.includes(it)))
    yield describeUnmounted(pod, name, `the claim template ${name}`);
  for (const { name, persistentVolumeClaim } of pod.spec.volumes ?? []) {
    // A claim template replaces the volume of the same name.
    if (persistentVolumeClaim === undefined || templateNames.includes(name)) continue;
    const { claimName } = persistentVolumeClaim;
    // Workloads often share one list of volumes, and each mounts only what it needs.
    if ([pod, ...subject.pods(namespace)].some((it) => mountsClaim(it, claimName))) continue;
    yield describeUnmounted(pod, name, `the claim ${claimName} (volume ${name})`);
  }
}

/**
 * Finds an `emptyDir` in the place of the workload's own claim, as when a chart tests one value for
 * the claim and another for the volume. Any other unused claim may be for Pods that come later.
 */
function* checkEmptyDirs(subject: Subject): Iterable<Problem<Facts>> {
  const { pod, object, namespace } = subject;
  if (pod === undefined) return;
  const workloadName = object.metadata.name;
  const isUnused = (claimName: string): boolean =>
    subject.find('PersistentVolumeClaim', namespace, claimName) !== undefined &&
    !subject.pods(namespace).some((it) => claimNamesOf(it).includes(claimName));
  for (const { name, emptyDir } of pod.spec.volumes ?? []) {
    if (emptyDir === undefined) continue;
    const isForData = /data|storage|persist/.test(name);
    const likelyNames = [`${workloadName}-${name}`, ...(isForData ? [workloadName, name] : [])];
    const claimName = likelyNames.find(isUnused);
    if (claimName !== undefined)
      yield {
        ...describeUnmounted(pod, name, `the claim ${claimName}`),
        advice: `; the volume ${name} is an emptyDir, whose data is lost with the Pod`,
      };
  }
}

function describeUnmounted({ metadata }: Pod, volumeName: string, claim: string): Problem<Facts> {
  const [annotation] =
    Object.entries(metadata.annotations ?? {}).find(
      ([key, value]) => /volume|mount/i.test(key) && value.split(/[^\w-]+/).includes(volumeName),
    ) ?? [];
  return {
    message: `no container mounts ${claim}, so nothing is stored in it`,
    advice: `; add ${volumeName} to the volumeMounts of a container`,
    annotation,
  };
}
