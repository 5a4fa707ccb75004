// The NodeRestriction plugin. A kubelet may modify only its own Node and the Pods bound to it, and
// not in ways that would attract other workloads or expose Secrets. The Node authorizer restricts
// what it may read.
import { nodeNameOfUser } from '../../../../auth/authorization/node/identity.ts';
import { qualifiedName, quote } from '../../../../apimachinery/api-error.ts';
import type { AdmissionPlugin } from '../../../chain.ts';
import { admissionForbidden } from '../../../plugin-helpers.ts';
import {
  checkPvcStatus,
  checkCsiNode,
  checkLease,
  checkCsr,
  checkResourceSlice,
} from './other-resources.ts';
import { checkNode } from './node.ts';
import { checkPodCertificateRequest } from './pod-certificates.ts';
import { checkPod } from './pods.ts';
import type { NodeRuleContext, NodeRestrictionDeps, NodeRule } from './types.ts';
import { checkToken } from './tokens.ts';

const rules: Readonly<Record<string, NodeRule>> = {
  pods: checkPod,
  nodes: checkNode,
  persistentvolumeclaims: checkPvcStatus,
  serviceaccounts: checkToken,
  'leases.coordination.k8s.io': checkLease,
  'csinodes.storage.k8s.io': checkCsiNode,
  'resourceslices.resource.k8s.io': checkResourceSlice,
  'certificatesigningrequests.certificates.k8s.io': checkCsr,
  'podcertificaterequests.certificates.k8s.io': checkPodCertificateRequest,
};

export const nodeRestriction = (deps: NodeRestrictionDeps): AdmissionPlugin => ({
  name: 'NodeRestriction',
  mutate: async (request) => {
    const node = nodeNameOfUser(request.user);
    if (node === undefined || request.operation === 'CONNECT') return;
    if (node === '')
      throw admissionForbidden(
        request,
        `could not determine node from user ${quote(request.user.name)}`,
      );
    const context: NodeRuleContext = {
      ...deps,
      request,
      node,
      deny: (message) => admissionForbidden(request, message),
    };
    await rules[qualifiedName(request.resource)]?.(context);
  },
});
