// NodeRestriction rules for Leases, CSINodes, ResourceSlices, CSRs and PVC status.
import { difference } from '../../../../kinds/validation/diff.js';
import { child, text } from '../../../../kinds/validation/field-accessors.js';
import { kubeletClient } from '../../../../kinds/validation/signer-name.js';
import { quote } from '../../../../apimachinery/api-error.js';
import type { JsonObject, KubeObject } from '../../../../apimachinery/kube-object.js';
import { readCertificateRequest } from '../../../../pki/csr.js';
import type { Asked } from './types.js';

const leases = 'kube-node-lease';

const nameOf = ({ request: { name, object } }: Asked): string =>
  name || (object?.metadata.name ?? '');

export function checkLease(asked: Asked): void {
  const { request, node, no } = asked;
  if (request.namespace !== leases)
    throw no(`can only access leases in the ${quote(leases)} system namespace`);
  if (nameOf(asked) !== node)
    throw no('can only access node lease with the same name as the requesting node');
}

export function checkCsiNode(asked: Asked): void {
  if (nameOf(asked) !== asked.node)
    throw asked.no('can only access CSINode with the same name as the requesting node');
}

/** Updates are left to the Node authorizer, because spec.nodeName is immutable. */
export function checkSlice({ request, node, no }: Asked): void {
  const { operation, object, oldObject } = request;
  if (operation === 'UPDATE') return;
  const [slice, what] = operation === 'CREATE' ? [object, 'create'] : [oldObject, 'delete'];
  if (text(slice, 'spec', 'nodeName') !== node)
    throw no(`can only ${what} ResourceSlice with the same NodeName as the requesting node`);
}

const kubeletSigners = ['kubernetes.io/kubelet-serving', kubeletClient];

export function checkRequest({ request, node, no }: Asked): void {
  const { operation, object } = request;
  if (operation !== 'CREATE' || !kubeletSigners.includes(text(object, 'spec', 'signerName')))
    return;
  const pem = Buffer.from(text(object, 'spec', 'request'), 'base64').toString('latin1');
  const asked = readCertificateRequest(pem);
  if (asked === undefined)
    throw no('unable to parse csr: PEM block type must be CERTIFICATE REQUEST');
  if (asked.commonName !== `system:node:${node}`)
    throw no(`can only create a node CSR with CN=system:node:${node}`);
}

/** The PVC status fields that a kubelet updates when it expands a volume. */
const claimStatus = ['capacity', 'conditions', 'allocatedResourceStatuses', 'allocatedResources'];

export function checkClaim({ request, node, no }: Asked): void {
  const { subresource, operation, object, oldObject } = request;
  if (subresource !== 'status') throw no('may only update PVC status');
  if (operation !== 'UPDATE' || object === undefined || oldObject === undefined)
    throw no(`unexpected operation ${quote(operation)}`);
  const changes = difference(withoutOwn(oldObject), withoutOwn(object));
  if (changes !== '')
    throw no(
      `node ${quote(node)} is not allowed to update fields other than status.quantity and status.conditions: ${changes}`,
    );
}

function withoutOwn(claim: KubeObject): JsonObject {
  const [metadata, status] = [{ ...claim.metadata }, { ...child(claim, 'status') }];
  for (const field of ['resourceVersion', 'managedFields']) Reflect.deleteProperty(metadata, field);
  for (const field of claimStatus) Reflect.deleteProperty(status, field);
  return { ...claim, metadata, status };
}
