// The identity of a StatefulSet's Pods: their ordinals, names and PersistentVolumeClaims.
import type { KubeObject, OwnerReference } from '../../../apiserver/apimachinery/kube-object.ts';
import { semanticDeepEqual } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { ClusterView } from '../../framework/reconcile/object-cache.ts';
import {
  controllerOf,
  controllerReference,
  isTerminating,
  type Objects,
  type Pod,
} from '../../../apiserver/kinds/objects.ts';
import { normalEvent, warningEvent } from '../../framework/reconcile/reconciler.ts';
import {
  create,
  patch,
  remove,
  update,
  type Write,
  type WriteEvents,
} from '../../framework/reconcile/writes.ts';
import { buildPod, withLabels } from '../pods.ts';
import { revisionLabel, templateOf, type Revision } from '../revisions.ts';

export type StatefulSet = Objects['StatefulSet'];
type Claim = Objects['PersistentVolumeClaim'];
type ClaimTemplate = NonNullable<StatefulSet['spec']['volumeClaimTemplates']>[number];

const podNameLabel = 'statefulset.kubernetes.io/pod-name';

/** Splits a name such as `web-3`. Returns undefined if it does not end in an ordinal. */
export function parseOrdinal(name: string): { prefix: string; ordinal: number } | undefined {
  const [, prefix, digits] = /^(.+)-(0|[1-9]\d{0,9})$/.exec(name) ?? [];
  return prefix === undefined ? undefined : { prefix, ordinal: Number(digits) };
}

const claimName = (template: ClaimTemplate, podName: string): string =>
  `${template.metadata?.name ?? ''}-${podName}`;

/** Returns the names of the claims without their ordinals. */
export const claimPrefixes = ({ metadata, spec }: StatefulSet): string[] =>
  (spec.volumeClaimTemplates ?? []).map((template) => claimName(template, metadata.name));

const identityLabels = (name: string): Record<string, string> => ({
  [podNameLabel]: name,
  'apps.kubernetes.io/pod-index': name.slice(name.lastIndexOf('-') + 1),
});

function eventsFor(set: StatefulSet, verb: 'Create' | 'Delete', subject: string): WriteEvents {
  const action = `${verb.toLowerCase()} ${subject} in StatefulSet ${set.metadata.name}`;
  // kube-controller-manager's Events use different words for claims and Pods.
  const outcome = subject.startsWith('Claim') ? 'success' : 'successful';
  return {
    onSuccess: () => normalEvent(set, `Successful${verb}`, `${action} ${outcome}`),
    onFailure: ({ message }) =>
      warningEvent(set, `Failed${verb}`, `${action} failed error: ${message}`),
  };
}

export const deleteMember = (set: StatefulSet, pod: Pod): Write =>
  remove(pod, eventsFor(set, 'Delete', `Pod ${pod.metadata.name}`));

/** Creates a Pod and its missing claims. Returns nothing while a claim is about to be deleted. */
export function createMember(
  cluster: ClusterView,
  set: StatefulSet,
  ordinal: number,
  revision: Revision,
): Write[] {
  const name = `${set.metadata.name}-${ordinal}`;
  const willBeDeleted = (claim: Claim): boolean =>
    isTerminating(claim) || (claim.metadata.ownerReferences ?? []).some(refersTo('Pod', name));
  if (findClaims(cluster, set, name).some(willBeDeleted)) return [];
  return [
    ...createClaims(cluster, set, name),
    create(buildMember(set, name, revision), eventsFor(set, 'Create', `Pod ${name}`)),
  ];
}

function buildMember(set: StatefulSet, name: string, revision: Revision): KubeObject {
  const labels = { ...identityLabels(name), [revisionLabel]: revision.metadata.name };
  const template = withLabels(templateOf(revision), labels);
  const claimed = (set.spec.volumeClaimTemplates ?? []).map((claim) => ({
    name: claim.metadata?.name,
    persistentVolumeClaim: { claimName: claimName(claim, name) },
  }));
  const others = (template.spec?.volumes ?? []).filter((volume) =>
    claimed.every((claim) => claim.name !== volume.name),
  );
  const pod = buildPod(set, template);
  return {
    ...pod,
    metadata: { ...pod.metadata, name },
    spec: {
      ...template.spec,
      hostname: name,
      subdomain: set.spec.serviceName,
      volumes: [...claimed, ...others],
    },
  };
}

const findClaims = (cluster: ClusterView, set: StatefulSet, podName: string): Claim[] =>
  (set.spec.volumeClaimTemplates ?? []).flatMap(
    (template) =>
      cluster.get('PersistentVolumeClaim', set.metadata.namespace, claimName(template, podName)) ??
      [],
  );

function createClaims(cluster: ClusterView, set: StatefulSet, podName: string): Write[] {
  const { namespace = '' } = set.metadata;
  return (set.spec.volumeClaimTemplates ?? []).flatMap((template) => {
    const name = claimName(template, podName);
    if (cluster.get('PersistentVolumeClaim', namespace, name) !== undefined) return [];
    const { labels, annotations = {}, finalizers = [] } = template.metadata ?? {};
    const metadata = {
      name,
      namespace,
      labels: { ...labels, ...set.spec.selector.matchLabels },
      annotations,
      finalizers,
      ownerReferences: claimOwners(set),
    };
    const claim = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata,
      spec: template.spec,
    };
    return create(claim, eventsFor(set, 'Create', `Claim ${name} Pod ${podName}`));
  });
}

/** The garbage collector carries out the retention policy, by deleting a claim with its owner. */
function claimOwners(set: StatefulSet, surplusPod?: Pod): OwnerReference[] {
  const { whenDeleted, whenScaled } = set.spec.persistentVolumeClaimRetentionPolicy ?? {};
  if (surplusPod !== undefined && whenScaled === 'Delete') return [controllerReference(surplusPod)];
  return whenDeleted === 'Delete' ? [controllerReference(set)] : [];
}

const refersTo =
  (kind: string, name: string) =>
  (owner: OwnerReference): boolean =>
    owner.kind === kind && owner.name === name;

/** Restores an existing Pod's labels and claims, and applies the retention policy to the claims. */
export function repairMember(
  cluster: ClusterView,
  set: StatefulSet,
  pod: Pod,
  isSurplus: boolean,
): Write[] {
  const { name, labels } = pod.metadata;
  const writes: Write[] = [];
  if (labels?.[podNameLabel] !== name)
    writes.push(patch(pod, { metadata: { labels: identityLabels(name) } }));
  if (pod.status.phase === 'Pending' && !isSurplus && !isTerminating(pod))
    writes.push(...createClaims(cluster, set, name));
  const isManaged = (owner: OwnerReference): boolean =>
    refersTo('Pod', name)(owner) || refersTo('StatefulSet', set.metadata.name)(owner);
  for (const claim of findClaims(cluster, set, name)) {
    const { ownerReferences: owners = [] } = claim.metadata;
    const controller = controllerOf(claim);
    // The policy does not apply to a claim that has another controller.
    const isForeign = controller !== undefined && !isManaged(controller);
    const wanted = isForeign ? [] : claimOwners(set, isSurplus ? pod : undefined);
    if (semanticDeepEqual(owners.filter(isManaged), wanted)) continue;
    const ownerReferences = [...owners.filter((owner) => !isManaged(owner)), ...wanted];
    writes.push(update({ ...claim, metadata: { ...claim.metadata, ownerReferences } }));
  }
  return writes;
}
