// NodeRestriction rules for Pods. A kubelet may create mirror Pods that reference no API objects,
// and may update the status of, delete and evict the Pods bound to it.
import { isMirror, mirrorAnnotation } from '../../../../kinds/core/pod/annotations.js';
import { referencesOf } from '../../../../kinds/core/pod/references.js';
import { children, isSet, sameMeaning, text, valueAt } from '../../../../kinds/validation/field-accessors.js';
import { quote } from '../../../../apimachinery/api-error.js';
import { ownValue } from '../../../../apimachinery/json/json.js';
import type { JsonObject, KubeObject } from '../../../../apimachinery/kube-object.js';
import { unchanged } from '../../../../storage/preconditions.js';
import type { Operation } from '../../../chain.js';
import { found, type Rule } from './types.js';

export const checkPod: Rule = (asked) => {
  const { request, node, no } = asked;
  const { subresource = '', operation } = request;
  const allowed = ownValue(rules, subresource);
  if (allowed === undefined)
    throw no(
      `unexpected pod subresource ${quote(subresource)}, only 'status' and 'eviction' are allowed`,
    );
  const rule = allowed[operation];
  if (rule !== undefined) return rule(asked);
  const unexpected = `unexpected operation ${quote(operation)}`;
  throw no(
    subresource === ''
      ? `${unexpected}, node ${quote(node)} can only create and delete mirror pods`
      : unexpected,
  );
};

const isOn = (pod: KubeObject | undefined, node: string): boolean =>
  text(pod, 'spec', 'nodeName') === node;

const checkDeletion: Rule = ({ request, node, no }) => {
  if (!isOn(request.oldObject, node))
    throw no(`node ${quote(node)} can only delete pods with spec.nodeName set to itself`);
};

/** The fields that a kubelet may not change through pods/status, with the error text for each. */
const foreign = [
  { path: ['metadata', 'labels'], why: 'update labels through pod status' },
  { path: ['status', 'resourceClaimStatuses'], why: 'update resource claim statues' },
  {
    path: ['status', 'extendedResourceClaimStatus'],
    why: 'update extended resource claim status',
  },
] as const;

const checkStatus: Rule = ({ request: { object, oldObject }, node, no }) => {
  const who = `node ${quote(node)}`;
  if (!isOn(oldObject, node))
    throw no(`${who} can only update pod status for pods with spec.nodeName set to itself`);
  for (const { path, why } of foreign) {
    const [now, before] = [object, oldObject].map((pod) => valueAt(pod, path));
    if (!sameMeaning(now, before)) throw no(`${who} cannot ${why}`);
  }
};

const checkEviction: Rule = async (asked) => {
  const { request, node, no } = asked;
  const entry = await found(asked, 'pods', `${request.namespace ?? ''}/${request.name}`);
  if (!isOn(entry.read(), node))
    throw no(`node ${node} can only evict pods with spec.nodeName set to itself`);
  request.guards.push(unchanged(entry));
};

const checkMirror: Rule = async (asked) => {
  const { request, node, no } = asked;
  const { object: pod } = request;
  if (pod === undefined) return;
  const why = strangeness(pod, node);
  if (why !== undefined) throw no(why);
  const entry = await found(asked, 'nodes', node);
  const { uid = '' } = entry.read().metadata;
  const given = pod.metadata.ownerReferences?.[0]?.uid ?? '';
  if (given !== uid) throw no(`node ${node} UID mismatch: expected ${given} got ${uid}`);
  request.guards.push(unchanged(entry));
  const needed = needOf(pod);
  if (needed !== undefined)
    throw no(`node ${quote(node)} can not create pods that reference ${needed}`);
};

const rules: Readonly<Record<string, Partial<Record<Operation, Rule>>>> = {
  '': { CREATE: checkMirror, DELETE: checkDeletion },
  status: { UPDATE: checkStatus },
  eviction: { CREATE: checkEviction },
};

/** Returns an error message if the Pod is not a valid mirror Pod for this node. */
function strangeness(pod: KubeObject, node: string): string | undefined {
  const who = `node ${quote(node)}`;
  const { ownerReferences: owners = [] } = pod.metadata;
  const [owner] = owners;
  const isOwner = owner?.apiVersion === 'v1' && owner.kind === 'Node' && owner.name === node;
  const mustHold: readonly (readonly [boolean, string])[] = [
    [
      isMirror(pod),
      `pod does not have ${quote(mirrorAnnotation)} annotation, ${who} can only create mirror pods`,
    ],
    [isOn(pod, node), `${who} can only create pods with spec.nodeName set to itself`],
    [owners.length < 2, `${who} can only create pods with a single owner reference set to itself`],
    [isOwner, `${who} can only create pods with an owner reference set to itself`],
    [
      owner?.controller === true,
      `${who} can only create pods with a controller owner reference set to itself`,
    ],
    [
      owner?.blockOwnerDeletion !== true,
      `${who} must not set blockOwnerDeletion on an owner reference`,
    ],
  ];
  return mustHold.find(([holds]) => !holds)?.[1];
}

const volumeNeeds: Readonly<Record<string, string>> = {
  csi: 'csidrivers (via CSI volumes)',
  glusterfs: 'endpoints (via glusterFS volumes)',
  persistentVolumeClaim: 'persistentvolumeclaims',
  ephemeral: 'persistentvolumeclaims (via ephemeral volumes)',
  configMap: 'configmaps (via configmap volumes)',
  secret: 'secrets (via secret volumes)',
  azureFile: 'secrets (via azureFile volumes)',
};
const projectedNeeds: Readonly<Record<string, string>> = {
  serviceAccountToken: 'serviceaccounts (via projected volumes)',
  clusterTrustBundle: 'clustertrustbundles',
  podCertificate: 'podcertificates',
  configMap: 'configmaps (via projected volumes)',
  secret: 'secrets (via projected volumes)',
};

/** Describes the first API object that the Pod references, if any. */
function needOf(pod: KubeObject): string | undefined {
  const named = new Set<string>();
  referencesOf(pod, (plural) => named.add(plural));
  if (children(pod, 'spec', 'resourceClaims').length > 0) named.add('resourceclaims');
  const first = ['serviceaccounts', 'secrets', 'configmaps', 'resourceclaims'].find((plural) =>
    named.has(plural),
  );
  if (first !== undefined) return first;
  for (const volume of children(pod, 'spec', 'volumes')) {
    const parts: readonly (readonly [JsonObject, Readonly<Record<string, string>>])[] = [
      [volume, volumeNeeds],
      ...children(volume, 'projected', 'sources').map(
        (source) => [source, projectedNeeds] as const,
      ),
    ];
    for (const [part, needs] of parts)
      for (const [source, need] of Object.entries(needs)) if (isSet(part, source)) return need;
  }
  return undefined;
}
