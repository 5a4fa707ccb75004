// An upgrade deletes a CRD or a PersistentVolumeClaim, or leaves a claim that no Pod uses any more,
// as when it renames a StatefulSet.
// https://helm.sh/docs/howto/charts_tips_and_tricks/#tell-helm-not-to-uninstall-a-resource
import { getInt } from '../../../../apiserver/apimachinery/field-accessors.ts';
import { keyFor } from '../../../../apiserver/apimachinery/object-key.ts';
import { controllerOf, type Pod } from '../../../../apiserver/kinds/objects.ts';
import { claimNamesOf } from '../../../../simulation/kubelet/attachment.ts';
import { livePods, podOf, runningPods } from '../../snapshot/pods.ts';
import { isLive, labelOf, nameOf, type Entry } from '../../snapshot/snapshot.ts';
import type { Upgrade } from '../moments.ts';
import type { Problem, Rule } from '../rule.ts';

interface Facts {
  /** Whether the claim's workload still exists, with fewer replicas. */
  readonly isScaledDown?: boolean;
}

export const dataLostRule: Rule<Facts> = {
  name: 'data-lost',
  severity: 'warning',
  summary: 'An upgrade deletes data, or leaves it behind.',
  example: 'A claim is renamed or loses its last user, or a CRD is removed.',
  fix: 'Keep the name, or set `helm.sh/resource-policy: keep`.',
  checks: {
    upgrade: (upgrade) => [...checkCrds(upgrade), ...checkClaims(upgrade)],
  },
  assumptions: [
    {
      name: 'change-is-intended',
      summary: 'You meant to scale a StatefulSet down.',
      explain: ({ isScaledDown }) => isScaledDown && 'you meant to scale it down',
    },
  ],
};

const moveAdvice =
  '; it has moved from templates/ to crds/, which is not part of a release: first release a version that annotates the template with helm.sh/resource-policy: keep';

const keepAnnotationByManager = new Map([
  ['kustomize-controller', 'kustomize.toolkit.fluxcd.io/prune: disabled'],
  ['argocd-controller', 'argocd.argoproj.io/sync-options: Prune=false,Delete=false'],
]);

/** Each tool reads its own annotation, and reads it from the object in the cluster. */
function adviseOnKeeping({ object }: Entry): string {
  const [annotation] = (object.metadata.managedFields ?? []).flatMap(
    ({ manager = '' }) => keepAnnotationByManager.get(manager) ?? [],
  );
  return annotation === undefined
    ? '; keep its name, or annotate it with helm.sh/resource-policy: keep'
    : `; keep its name, place and immutable fields, or first merge a change that annotates it with ${annotation}`;
}

function* checkCrds({ before, after, unappliedCrds }: Upgrade): Iterable<Problem<Facts>> {
  for (const crd of before.list('CustomResourceDefinition').filter(isLive)) {
    if (isLive(after.get(crd.object.metadata.uid))) continue;
    const message = 'the upgrade deletes this CRD, and with it every object of its kind';
    const hasMoved = unappliedCrds.some(({ object }) => object.name === crd.object.metadata.name);
    yield { object: nameOf(crd), message, advice: hasMoved ? moveAdvice : adviseOnKeeping(crd) };
  }
}

/** Maps the namespace and name of each claim that the Pods use to one of those Pods. */
function podsByClaim(pods: readonly Pod[]): Map<string, Pod> {
  const byClaim = new Map<string, Pod>();
  for (const pod of pods)
    for (const name of claimNamesOf(pod)) byClaim.set(keyFor(pod.metadata.namespace, name), pod);
  return byClaim;
}

const replicasOf = (workload: Entry | undefined): number =>
  getInt(workload?.object, 'spec', 'replicas');

function* checkClaims({ before, after }: Upgrade): Iterable<Problem<Facts>> {
  // A workload that has no Pods at present, such as a CronJob, still uses the claims of its
  // template.
  const templates = after.installed.flatMap((entry) => podOf(entry) ?? []);
  const oldPodsByClaim = podsByClaim(runningPods(before));
  const newPodsByClaim = podsByClaim([...livePods(after), ...templates]);
  for (const claim of before.list('PersistentVolumeClaim').filter(isLive)) {
    // The claim of an ephemeral volume is meant to end with its Pod.
    if (controllerOf(claim.object)?.kind === 'Pod') continue;
    const { namespace, name, uid } = claim.object.metadata;
    const key = keyFor(namespace, name);
    const oldPod = oldPodsByClaim.get(key);
    const workloadBefore = before.ownerOf(oldPod);
    // A snapshot also has the deleted objects, so this works even if the Pod is gone.
    const workloadAfter = after.ownerOf(oldPod);
    const isScaledDown =
      isLive(workloadAfter) && replicasOf(workloadAfter) < replicasOf(workloadBefore);
    const problem = { object: nameOf(claim), isScaledDown };
    if (!isLive(after.get(uid))) {
      const message = 'the upgrade deletes this claim, and with it the data';
      yield { ...problem, message, advice: adviseOnKeeping(claim) };
    } else if (workloadBefore !== undefined && !newPodsByClaim.has(key)) {
      const message = `${labelOf(workloadBefore.object)} used this claim, and after the upgrade nothing does`;
      const advice = '; the data is left behind: keep the names of the workload and its claims';
      yield { ...problem, message, advice };
    }
  }
}
