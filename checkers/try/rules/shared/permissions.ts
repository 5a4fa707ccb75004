// Reads from the roles and bindings in a snapshot of the cluster what a Pod may do through the API.
// No container runs in `frontdesk try`, so other checks take its permissions as a sign of what it
// would do. For example, a Job that may create Secrets might create one that is missing.
// https://kubernetes.io/docs/reference/access-authn-authz/rbac/
import { getObjects, getString } from '../../../../apiserver/apimachinery/field-accessors.ts';
import { authenticatedGroup } from '../../../../apiserver/apimachinery/user-info.ts';
import { serviceAccountGroups } from '../../../../apiserver/auth/authentication/implied-groups.ts';
import type { PolicyRule } from '../../../../apiserver/auth/authorization/authorizer.ts';
import {
  readRules,
  ruleAllows,
} from '../../../../apiserver/auth/authorization/rbac/policy-rule.ts';
import type { Pod } from '../../../../apiserver/kinds/objects.ts';
import { labelOf, type AnyObject, type Snapshot } from '../../snapshot/snapshot.ts';
import type { Subject } from '../../snapshot/subject.ts';

/** A binding may name a ServiceAccount directly, by its user name, or by one of its groups. */
function bindsAccountOf({ metadata, spec }: Pod, binding: AnyObject): boolean {
  const { namespace = '' } = metadata;
  const account = spec.serviceAccountName ?? 'default';
  const groups = [...serviceAccountGroups(namespace), authenticatedGroup];
  return getObjects(binding, 'subjects').some((grantee) => {
    const name = getString(grantee, 'name');
    if (grantee['kind'] === 'Group') return groups.includes(name);
    if (grantee['kind'] === 'User') return name === `system:serviceaccount:${namespace}:${account}`;
    return name === account && (grantee['namespace'] ?? binding.metadata.namespace) === namespace;
  });
}

/** Returns the rules that apply to the Pod's ServiceAccount in a namespace. */
export function rulesOf(pod: Pod, namespace: string, snapshot: Snapshot): PolicyRule[] {
  return [...snapshot.list('RoleBinding', namespace), ...snapshot.list('ClusterRoleBinding')]
    .filter(({ object }) => bindsAccountOf(pod, object))
    .flatMap(({ object }) => {
      const kind = getString(object, 'roleRef', 'kind');
      const roleNamespace = kind === 'Role' ? namespace : undefined;
      return snapshot.named(kind, roleNamespace, getString(object, 'roleRef', 'name'));
    })
    .flatMap(({ object }) => readRules(object));
}

/** Whether the rules allow the verb on every object of a resource in the core group. */
export function allowsVerb(rules: readonly PolicyRule[], verb: string, plural: string): boolean {
  const resource = { group: '', version: 'v1', plural, subresource: '', namespace: '', name: '' };
  return rules.some((rule) => ruleAllows(rule, { verb, resource, path: '' }));
}

/**
 * Returns a workload, as in `Deployment web`, whose Pod satisfies `isCandidate` and may use one of
 * the verbs on Pods. It searches the namespace of `subject`, which is the object being checked.
 */
export function findWorkloadThatManagesPods(
  subject: Subject,
  verbs: readonly string[],
  isCandidate: (pod: Pod) => boolean,
): string | undefined {
  const { snapshot, namespace = '' } = subject;
  const hasPermission = (pod: Pod): boolean =>
    verbs.some((verb) => allowsVerb(rulesOf(pod, namespace, snapshot), verb, 'pods'));
  const pod = subject.pods(subject.namespace).find((it) => isCandidate(it) && hasPermission(it));
  const workload = snapshot.ownerOf(pod);
  return workload && labelOf(workload.object);
}
