// Grants `system:node` to the simulated kubelets, so that the Node authorizer need not be enabled.
// The binding exists only while simulated nodes are enabled.
import type { KubeObject } from '../apimachinery/kube-object.ts';

export const kubeletGroup = 'frontdesk:simulated-nodes';

const apiGroup = 'rbac.authorization.k8s.io';

export const kubeletSubject = { kind: 'Group', apiGroup, name: kubeletGroup };

export const kubeletRoleBinding: KubeObject = {
  kind: 'ClusterRoleBinding',
  apiVersion: `${apiGroup}/v1`,
  metadata: { name: kubeletGroup },
  subjects: [kubeletSubject],
  roleRef: { apiGroup, kind: 'ClusterRole', name: 'system:node' },
};
