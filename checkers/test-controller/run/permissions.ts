// Compares the controller's requests with the RBAC rules of its ServiceAccount, in both directions.
// `judgeDenial` decides whether a denied request shows that a permission such as `list namespaces`
// is missing. `PermissionUse` finds the permissions that are granted but never used.
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.ts';
import type { RequestRecord } from '../../../apiserver/apimachinery/test-control-types.ts';
import type { PolicyRule } from '../../../apiserver/auth/authorization/authorizer.ts';
import {
  deniedPermissionOf,
  formatPermission,
  formatResource,
} from '../../../apiserver/auth/authorization/denial.ts';
import { readRules } from '../../../apiserver/auth/authorization/rbac/policy-rule.ts';
import { matchesPattern } from '../../../runtime/text/wildcard.ts';
import type { ClusterRecorder } from '../../live/recorder.ts';
import type { SweepNote } from '../model/remark-types.ts';
import { resourceNameOf } from '../model/request-records.ts';
import type { ServiceAccountRef } from './settings.ts';

interface Binding {
  readonly subjects?: readonly { kind: string; name: string; namespace?: string }[];
  readonly roleRef: { readonly kind: string; readonly name: string };
}

/** One rule of a role that is bound to the controller's ServiceAccount. */
interface Grant {
  /** The role, such as `ClusterRole manager`. */
  readonly role: string;
  /** Undefined for a ClusterRoleBinding. */
  readonly namespace: string | undefined;
  readonly rule: PolicyRule;
}

const apiVersion = 'rbac.authorization.k8s.io/v1';

/** Returns the request's resource as an RBAC rule names it, such as `pods` or `pods/status`. */
const rbacResourceOf = ({ resource, subresource }: RequestRecord): string =>
  subresource === '' ? resource : `${resource}/${subresource}`;

/** The verdict on a request. A finding fails the test, and a note by default does not. */
export type Denial =
  | { readonly type: 'none' }
  | { readonly type: 'finding'; readonly permission: string }
  | { readonly type: 'note'; readonly note: SweepNote };

/** Whether the user expects RBAC to deny the request. */
export function isOptionalRequest(
  { deniedPermission, verb, group, resource, subresource, path }: RequestRecord,
  optionalPermissions: readonly string[],
): boolean {
  // An apply of a missing Secret is a patch that needs `create secrets`. The user may list either
  // that or `patch secrets` as optional.
  const target = resource === '' ? path : { group, plural: resource, subresource };
  const spellings = [deniedPermission, formatPermission(verb, target)];
  return optionalPermissions.some((permission) => spellings.includes(permission));
}

/**
 * Decides whether a request shows that the controller lacks a permission.
 * @param recorder Has the requests of all users, and so shows who has deleted an object.
 * @param optionalPermissions The permissions that the user expects to be denied.
 */
export function judgeDenial(
  record: RequestRecord,
  recorder: ClusterRecorder,
  optionalPermissions: readonly string[],
): Denial {
  const { deniedPermission: permission, verb } = record;
  if (permission === undefined || isOptionalRequest(record, optionalPermissions))
    return { type: 'none' };
  if (!wouldRestoreDeletedObject(record, recorder)) return { type: 'finding', permission };
  const message = `RBAC denied "${permission}" to a ${verb} of ${record.kind} ${record.name} after its deletion; assuming that the controller must not create it again`;
  return { type: 'note', note: { assumption: 'object-stays-deleted', message } };
}

/**
 * Whether a write was denied only because it lost a race with a deletion. For example, the
 * controller may apply changes to a Secret but not create one. Once another user has deleted the
 * Secret, an apply needs `create`. A denial that also occurred before the deletion is no such race.
 */
function wouldRestoreDeletedObject(record: RequestRecord, recorder: ClusterRecorder): boolean {
  const isImplicitCreate =
    ['patch', 'update'].includes(record.verb) && record.deniedPermission?.startsWith('create ');
  if (isImplicitCreate !== true) return false;
  const requestsForObject = recorder.requests.filter(
    ({ resource, namespace = '', name }) =>
      resource.group === record.group &&
      resource.plural === record.resource &&
      namespace === record.namespace &&
      name === record.name,
  );
  const firstDenied = requestsForObject.find(
    ({ error }) => error !== undefined && deniedPermissionOf(error) === record.deniedPermission,
  );
  if (firstDenied === undefined) return false;
  return requestsForObject.some(
    ({ verb, user, error, startedAtMs }) =>
      verb === 'delete' &&
      user !== record.user &&
      error === undefined &&
      startedAtMs < firstDenied.endedAtMs,
  );
}

/** Collects the requests of all runs, and lists the granted permissions that none of them needed. */
export class PermissionUse {
  #grants: Grant[] = [];
  /** One request for each verb and path. */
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
    if (record.deniedPermission !== undefined) return;
    // An update or an apply that creates its object also needs `create`, as does a WebSocket exec.
    const needsCreate = record.code === 201 || record.subresource === 'exec';
    // A streaming list is sent as a watch, but needs `list` on a server that cannot stream.
    const needsList = record.verb === 'watch' && streamedResources.includes(resourceNameOf(record));
    const verbs = [record.verb, ...(needsCreate ? ['create'] : []), ...(needsList ? ['list'] : [])];
    for (const verb of verbs) this.#used.set(`${verb} ${record.path}`, { ...record, verb });
  }

  /** Returns lines such as `ClusterRole manager: delete, update on secrets`. */
  unused(): string[] {
    return [...new Set(this.#grants.flatMap((grant) => this.#describeUnused(grant)))];
  }

  #describeUnused(grant: Grant): string[] {
    const { role, rule } = grant;
    const lines: string[] = [];
    for (const group of rule.apiGroups) {
      for (const resource of rule.resources) {
        const verbs = rule.verbs.filter((verb) => !this.#isUsed(grant, verb, group, resource));
        if (verbs.length === 0) continue;
        const [plural = '', subresource = ''] = resource.split('/');
        const target = formatResource({ group, plural, subresource });
        lines.push(`${role}: ${verbs.join(', ')} on ${target}`);
      }
    }
    return lines;
  }

  #isUsed({ namespace, rule }: Grant, verb: string, group: string, resource: string): boolean {
    return [...this.#used.values()].some(
      (record) =>
        record.resource !== '' &&
        matchesPattern(verb, record.verb) &&
        matchesPattern(group, record.group) &&
        matchesPattern(resource, rbacResourceOf(record)) &&
        matchesPattern(namespace, record.namespace) &&
        (rule.resourceNames.length === 0 || rule.resourceNames.includes(record.name)),
    );
  }
}
