// NodeRestriction rules for Pods. A kubelet may create mirror Pods that reference no API objects,
// and may update the status of, delete and evict the Pods bound to it.
import { isMirrorPod, mirrorAnnotation } from '../../../../kinds/core/pod/annotations.ts';
import { visitPodReferences } from '../../../../kinds/core/pod/references.ts';
import {
  getObjects,
  isSet,
  semanticDeepEqual,
  getString,
  valueAt,
} from '../../../../apimachinery/field-accessors.ts';
import { quote } from '../../../../apimachinery/api-error.ts';
import { ownValue } from '../../../../apimachinery/json/json.ts';
import type { JsonObject, KubeObject } from '../../../../apimachinery/kube-object.ts';
import { requireInput } from '../../../inputs.ts';
import type { Operation } from '../../../chain.ts';
import { getEntryOrThrow, type NodeRule } from './types.ts';

export const checkPod: NodeRule = (context) => {
  const { request, node, deny } = context;
  const { subresource = '', operation } = request;
  const allowed = ownValue(rules, subresource);
  if (allowed === undefined)
    throw deny(
      `unexpected pod subresource ${quote(subresource)}, only 'status' and 'eviction' are allowed`,
    );
  const rule = allowed[operation];
  if (rule !== undefined) return rule(context);
  const unexpected = `unexpected operation ${quote(operation)}`;
  throw deny(
    subresource === ''
      ? `${unexpected}, node ${quote(node)} can only create and delete mirror pods`
      : unexpected,
  );
};

const isBoundTo = (pod: KubeObject | undefined, node: string): boolean =>
  getString(pod, 'spec', 'nodeName') === node;

const checkDeletion: NodeRule = ({ request, node, deny }) => {
  if (!isBoundTo(request.oldObject, node))
    throw deny(`node ${quote(node)} can only delete pods with spec.nodeName set to itself`);
};

/** The fields that a kubelet may not change through pods/status, with the error text for each. */
const forbiddenStatusFields = [
  { path: ['metadata', 'labels'], message: 'update labels through pod status' },
  { path: ['status', 'resourceClaimStatuses'], message: 'update resource claim statues' },
  {
    path: ['status', 'extendedResourceClaimStatus'],
    message: 'update extended resource claim status',
  },
] as const;

const checkStatus: NodeRule = ({ request: { object, oldObject }, node, deny }) => {
  const subject = `node ${quote(node)}`;
  if (!isBoundTo(oldObject, node))
    throw deny(`${subject} can only update pod status for pods with spec.nodeName set to itself`);
  for (const { path, message } of forbiddenStatusFields) {
    const [after, before] = [object, oldObject].map((pod) => valueAt(pod, path));
    if (!semanticDeepEqual(after, before)) throw deny(`${subject} cannot ${message}`);
  }
};

const checkEviction: NodeRule = async (context) => {
  const { request, node, deny } = context;
  const entry = await getEntryOrThrow(
    context,
    'pods',
    `${request.namespace ?? ''}/${request.name}`,
  );
  if (!isBoundTo(entry.read(), node))
    throw deny(`node ${node} can only evict pods with spec.nodeName set to itself`);
  request.preconditions.push(requireInput(entry));
};

const checkMirrorPod: NodeRule = async (context) => {
  const { request, node, deny } = context;
  const { object: pod } = request;
  if (pod === undefined) return;
  const message = validateMirrorPod(pod, node);
  if (message !== undefined) throw deny(message);
  const entry = await getEntryOrThrow(context, 'nodes', node);
  const { uid = '' } = entry.read().metadata;
  const ownerUid = pod.metadata.ownerReferences?.[0]?.uid ?? '';
  if (ownerUid !== uid) throw deny(`node ${node} UID mismatch: expected ${ownerUid} got ${uid}`);
  request.preconditions.push(requireInput(entry));
  const reference = findApiReference(pod);
  if (reference !== undefined)
    throw deny(`node ${quote(node)} can not create pods that reference ${reference}`);
};

const rules: Readonly<Record<string, Partial<Record<Operation, NodeRule>>>> = {
  '': { CREATE: checkMirrorPod, DELETE: checkDeletion },
  status: { UPDATE: checkStatus },
  eviction: { CREATE: checkEviction },
};

/** Returns an error message if the Pod is not a valid mirror Pod for this node. */
function validateMirrorPod(pod: KubeObject, node: string): string | undefined {
  const subject = `node ${quote(node)}`;
  const { ownerReferences: owners = [] } = pod.metadata;
  const [owner] = owners;
  const isOwner = owner?.apiVersion === 'v1' && owner.kind === 'Node' && owner.name === node;
  const checks: readonly (readonly [holds: boolean, message: string])[] = [
    [
      isMirrorPod(pod),
      `pod does not have ${quote(mirrorAnnotation)} annotation, ${subject} can only create mirror pods`,
    ],
    [isBoundTo(pod, node), `${subject} can only create pods with spec.nodeName set to itself`],
    [
      owners.length < 2,
      `${subject} can only create pods with a single owner reference set to itself`,
    ],
    [isOwner, `${subject} can only create pods with an owner reference set to itself`],
    [
      owner?.controller === true,
      `${subject} can only create pods with a controller owner reference set to itself`,
    ],
    [
      owner?.blockOwnerDeletion !== true,
      `${subject} must not set blockOwnerDeletion on an owner reference`,
    ],
  ];
  return checks.find(([holds]) => !holds)?.[1];
}

const volumeReferences: Readonly<Record<string, string>> = {
  csi: 'csidrivers (via CSI volumes)',
  glusterfs: 'endpoints (via glusterFS volumes)',
  persistentVolumeClaim: 'persistentvolumeclaims',
  ephemeral: 'persistentvolumeclaims (via ephemeral volumes)',
  configMap: 'configmaps (via configmap volumes)',
  secret: 'secrets (via secret volumes)',
  azureFile: 'secrets (via azureFile volumes)',
};
const projectedReferences: Readonly<Record<string, string>> = {
  serviceAccountToken: 'serviceaccounts (via projected volumes)',
  clusterTrustBundle: 'clustertrustbundles',
  podCertificate: 'podcertificates',
  configMap: 'configmaps (via projected volumes)',
  secret: 'secrets (via projected volumes)',
};

/** Describes the first API object that the Pod references, if any. */
function findApiReference(pod: KubeObject): string | undefined {
  const referenced = new Set<string>();
  visitPodReferences(pod, (plural) => referenced.add(plural));
  if (getObjects(pod, 'spec', 'resourceClaims').length > 0) referenced.add('resourceclaims');
  const first = ['serviceaccounts', 'secrets', 'configmaps', 'resourceclaims'].find((plural) =>
    referenced.has(plural),
  );
  if (first !== undefined) return first;
  for (const volume of getObjects(pod, 'spec', 'volumes')) {
    const candidates: readonly (readonly [JsonObject, Readonly<Record<string, string>>])[] = [
      [volume, volumeReferences],
      ...getObjects(volume, 'projected', 'sources').map(
        (source) => [source, projectedReferences] as const,
      ),
    ];
    for (const [holder, references] of candidates)
      for (const [source, description] of Object.entries(references))
        if (isSet(holder, source)) return description;
  }
  return undefined;
}
