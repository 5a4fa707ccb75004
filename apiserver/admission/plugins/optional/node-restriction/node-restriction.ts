// The NodeRestriction plugin. A kubelet may modify only its own Node and the Pods bound to it, and
// not in ways that would attract other workloads or expose Secrets. The Node authorizer restricts
// what it may read.
import { nodeOf } from '../../../../auth/authorization/node/identity.js';
import { qualifiedName, quote } from '../../../../apimachinery/api-error.js';
import type { AdmissionPlugin } from '../../../chain.js';
import { refusal } from '../../../refusal.js';
import { checkClaim, checkCsiNode, checkLease, checkRequest, checkSlice } from './other-resources.js';
import { checkNode } from './node.js';
import { checkPod } from './pods.js';
import type { Asked, NodeParts, Rule } from './types.js';
import { checkToken } from './tokens.js';

const rules: Readonly<Record<string, Rule>> = {
  pods: checkPod,
  nodes: checkNode,
  persistentvolumeclaims: checkClaim,
  serviceaccounts: checkToken,
  'leases.coordination.k8s.io': checkLease,
  'csinodes.storage.k8s.io': checkCsiNode,
  'resourceslices.resource.k8s.io': checkSlice,
  'certificatesigningrequests.certificates.k8s.io': checkRequest,
};

export const nodeRestriction = (parts: NodeParts): AdmissionPlugin => ({
  name: 'NodeRestriction',
  mutate: async (request) => {
    const node = nodeOf(request.user);
    if (node === undefined || request.operation === 'CONNECT') return;
    if (node === '')
      throw refusal(request, `could not determine node from user ${quote(request.user.name)}`);
    const asked: Asked = { ...parts, request, node, no: (why) => refusal(request, why) };
    await rules[qualifiedName(request.resource)]?.(asked);
  },
});
