// Compares the controller's requests with the RBAC rules of its ServiceAccount.
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.js';
import type { PolicyRule } from '../../apiserver/auth/authorization/authorizer.js';
import { readRules } from '../../apiserver/auth/authorization/rbac/policy-rule.js';
import type { RequestRecord } from '../../apiserver/apimachinery/test-control-types.js';
import { matchesPattern } from '../../runtime/wildcard.js';
import { resourceNameOf } from './request-records.js';
import type { ServiceAccountRef } from './settings.js';

interface Binding {
  readonly subjects?: readonly { kind: string; name: string; namespace?: string }[];
  readonly roleRef: { readonly kind: string; readonly name: string };
}

interface Grant {
  /** The role, such as `ClusterRole manager`. */
  readonly role: string;
  /** Undefined for a ClusterRoleBinding. */
  readonly namespace: string | undefined;
  readonly rule: PolicyRule;
}

const apiVersion = 'rbac.authorization.k8s.io/v1';

/** Returns kubectl's notation, such as `deployments.apps/scale`. */
const formatResource = (resource: string, group: string): string =>
  group === '' ? resource : resource.replace(/\/|$/, (end) => `.${group}${end}`);

const resourceOf = ({ resource, subresource }: RequestRecord): string =>
  subresource === '' ? resource : `${resource}/${subresource}`;

/** Returns the permission that RBAC denied, such as `create deployments.apps`. */
export function deniedPermissionOf(record: RequestRecord): string | undefined {
  const { code, message = '', verb, group, path } = record;
  // Admission also responds with 403, for example to enforce a quota.
  const denial = /forbidden: User "|attempting to grant RBAC|set blockOwnerDeletion/;
  if (code !== 403 || !denial.test(message)) return undefined;
  return `${verb} ${formatResource(resourceOf(record), group) || path}`;
}

export class PermissionUse {
  #grants: Grant[] = [];
  readonly #used = new Map<string, RequestRecord>();

  /** Reads the roles that are bound to the ServiceAccount itself, and not to one of its groups. */
  async readGrants(client: LocalClient, account: ServiceAccountRef): Promise<void> {
    const grants: Grant[] = [];
    for (const kind of ['ClusterRoleBinding', 'RoleBinding']) {
      const { items } = await client.list<Binding>({ apiVersion, kind });
      for (const { metadata, subjects = [], roleRef } of items) {
        const { namespace } = metadata;
        const isBound = subjects.some(
          (subject) =>
            subject.kind === 'ServiceAccount' &&
            subject.name === account.name &&
            (subject.namespace ?? namespace) === account.namespace,
        );
        if (!isBound) continue;
        const ref = { apiVersion, kind: roleRef.kind, name: roleRef.name, namespace };
        const rules = await client.get(ref).then(readRules, () => []);
        grants.push(...rules.map((rule) => ({ role: `${ref.kind} ${ref.name}`, namespace, rule })));
      }
    }
    this.#grants = grants;
  }

  /** @param streamedResources The resources that the controller reads with streaming lists. */
  recordUse(record: RequestRecord, streamedResources: readonly string[] = []): void {
    if (deniedPermissionOf(record) !== undefined) return;
    // An update or an apply that creates its object also needs `create`, as does a WebSocket exec.
    const needsCreate = record.code === 201 || record.subresource === 'exec';
    // A client falls back to a list if a server cannot stream it.
    const needsList = record.verb === 'watch' && streamedResources.includes(resourceNameOf(record));
    const verbs = [record.verb, ...(needsCreate ? ['create'] : []), ...(needsList ? ['list'] : [])];
    for (const verb of verbs) this.#used.set(`${verb} ${record.path}`, { ...record, verb });
  }

  /** Returns lines such as `ClusterRole manager: delete, update on secrets`. */
  unused(): string[] {
    const lines = this.#grants.flatMap((grant) =>
      grant.rule.apiGroups.flatMap((group) =>
        grant.rule.resources.flatMap((resource) => {
          const verbs = grant.rule.verbs.filter(
            (verb) => !this.#isUsed(grant, verb, group, resource),
          );
          const target = formatResource(resource, group);
          return verbs.length === 0 ? [] : `${grant.role}: ${verbs.join(', ')} on ${target}`;
        }),
      ),
    );
    return [...new Set(lines)];
  }

  #isUsed({ namespace, rule }: Grant, verb: string, group: string, resource: string): boolean {
    return [...this.#used.values()].some(
      (record) =>
        record.resource !== '' &&
        matchesPattern(verb, record.verb) &&
        matchesPattern(group, record.group) &&
        matchesPattern(resource, resourceOf(record)) &&
        matchesPattern(namespace, record.namespace) &&
        (rule.resourceNames.length === 0 || rule.resourceNames.includes(record.name)),
    );
  }
}
