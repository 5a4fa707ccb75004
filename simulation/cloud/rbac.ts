// Permissions for the simulated cloud controllers that have no role in a default cluster.
import type { JsonObject, KubeObject } from '../../apiserver/apimachinery/kube-object.ts';

const apiGroup = 'rbac.authorization.k8s.io';
const apiVersion = `${apiGroup}/v1`;

/** Returns a ClusterRole and its binding to a ServiceAccount in kube-system. */
export function buildRoleAndBinding(serviceAccount: string, rules: JsonObject[]): KubeObject[] {
  const name = `frontdesk:${serviceAccount}`;
  const events = { verbs: ['create', 'patch', 'update'], apiGroups: [''], resources: ['events'] };
  return [
    { kind: 'ClusterRole', apiVersion, metadata: { name }, rules: [...rules, events] },
    {
      kind: 'ClusterRoleBinding',
      apiVersion,
      metadata: { name },
      subjects: [{ kind: 'ServiceAccount', name: serviceAccount, namespace: 'kube-system' }],
      roleRef: { apiGroup, kind: 'ClusterRole', name },
    },
  ];
}
