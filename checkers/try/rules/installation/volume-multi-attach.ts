// A ReadWriteOnce claim is needed by Pods on several Nodes.
import { getInt } from '../../../../apiserver/apimachinery/field-accessors.ts';
import { isPodFinished, type Pod } from '../../../../apiserver/kinds/objects.ts';
import { claimNamesOf } from '../../../../simulation/kubelet/attachment.ts';
import { labelOf } from '../../snapshot/snapshot.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { Problem, Rule } from '../rule.ts';
import { isSingleNodeClaim } from '../shared/volumes.ts';

export const volumeMultiAttachRule: Rule = {
  name: 'volume-multi-attach',
  severity: 'warning',
  summary: 'Pods on several Nodes use a volume that only one Node can attach.',
  example: 'Three replicas on three Nodes use one `ReadWriteOnce` claim.',
  fix: 'Use a StatefulSet or `ReadWriteMany`.',
  checks: { object: checkMultiAttach },
  blindSpots: [
    { phrase: 'whether one Node gets all Pods that use', appliesTo: isSharedSingleNodeClaim },
  ],
};

/** See https://kubernetes.io/docs/concepts/storage/persistent-volumes/#access-modes. */
function* checkMultiAttach(subject: Subject): Iterable<Problem> {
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
  yield { message };
}

/**
 * Whether several Pods or workloads use a ReadWriteOnce claim, but were on at most one Node in this
 * run. The check then reports nothing, although a real cluster may spread
 * them.
 */
function isSharedSingleNodeClaim(subject: Subject): boolean {
  const { entry, object, snapshot, namespace } = subject;
  if (entry.type !== 'PersistentVolumeClaim' || !isSingleNodeClaim(object, snapshot)) return false;
  const podsWithClaim = subject
    .pods(namespace)
    .filter((pod) => claimNamesOf(pod).includes(object.metadata.name));
  const running = podsWithClaim.filter(
    (pod) => pod.spec.nodeName !== undefined && !isPodFinished(pod),
  );
  const nodes = new Set(running.map(({ spec }) => spec.nodeName));
  const workloads = new Set(podsWithClaim.map((pod) => snapshot.ownerOf(pod)));
  return nodes.size < 2 && (workloads.size > 1 || running.length > 1);
}
