// NodeRestriction rules for Leases, CSINodes, ResourceSlices, CSRs and PVC status.
import { formatDiff } from '../../../../kinds/validation/diff.ts';
import { getObject, getString } from '../../../../apimachinery/field-accessors.ts';
import { kubeletClientSigner } from '../../../../kinds/validation/signer-name.ts';
import { quote } from '../../../../apimachinery/api-error.ts';
import type { JsonObject, KubeObject } from '../../../../apimachinery/kube-object.ts';
import { parseCsr } from '../../../../pki/csr.ts';
import type { NodeRuleContext } from './types.ts';

const leaseNamespace = 'kube-node-lease';

const nameOf = ({ request: { name, object } }: NodeRuleContext): string =>
  name || (object?.metadata.name ?? '');

export function checkLease(context: NodeRuleContext): void {
  const { request, node, deny } = context;
  if (request.namespace !== leaseNamespace)
    throw deny(`can only access leases in the ${quote(leaseNamespace)} system namespace`);
  if (nameOf(context) !== node)
    throw deny('can only access node lease with the same name as the requesting node');
}

export function checkCsiNode(context: NodeRuleContext): void {
  if (nameOf(context) !== context.node)
    throw context.deny('can only access CSINode with the same name as the requesting node');
}

/** Updates are left to the Node authorizer, because spec.nodeName is immutable. */
export function checkResourceSlice({ request, node, deny }: NodeRuleContext): void {
  const { operation, object, oldObject } = request;
  if (operation === 'UPDATE') return;
  const [slice, verb] = operation === 'CREATE' ? [object, 'create'] : [oldObject, 'delete'];
  if (getString(slice, 'spec', 'nodeName') !== node)
    throw deny(`can only ${verb} ResourceSlice with the same NodeName as the requesting node`);
}

const kubeletSigners = ['kubernetes.io/kubelet-serving', kubeletClientSigner];

export function checkCsr({ request, node, deny }: NodeRuleContext): void {
  const { operation, object } = request;
  if (operation !== 'CREATE' || !kubeletSigners.includes(getString(object, 'spec', 'signerName')))
    return;
  const pem = Buffer.from(getString(object, 'spec', 'request'), 'base64').toString('latin1');
  const csr = parseCsr(pem);
  if (csr === undefined)
    throw deny('unable to parse csr: PEM block type must be CERTIFICATE REQUEST');
  if (csr.commonName !== `system:node:${node}`)
    throw deny(`can only create a node CSR with CN=system:node:${node}`);
}

/** The PVC status fields that a kubelet updates when it expands a volume. */
const kubeletPvcStatusFields = [
  'capacity',
  'conditions',
  'allocatedResourceStatuses',
  'allocatedResources',
];

export function checkPvcStatus({ request, node, deny }: NodeRuleContext): void {
  const { subresource, operation, object, oldObject } = request;
  if (subresource !== 'status') throw deny('may only update PVC status');
  if (operation !== 'UPDATE' || object === undefined || oldObject === undefined)
    throw deny(`unexpected operation ${quote(operation)}`);
  const changes = formatDiff(withoutKubeletFields(oldObject), withoutKubeletFields(object));
  if (changes !== '')
    throw deny(
      `node ${quote(node)} is not allowed to update fields other than status.quantity and status.conditions: ${changes}`,
    );
}

function withoutKubeletFields(pvc: KubeObject): JsonObject {
  const [metadata, status] = [{ ...pvc.metadata }, { ...getObject(pvc, 'status') }];
  for (const field of ['resourceVersion', 'managedFields']) Reflect.deleteProperty(metadata, field);
  for (const field of kubeletPvcStatusFields) Reflect.deleteProperty(status, field);
  return { ...pvc, metadata, status };
}
