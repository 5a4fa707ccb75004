// Builds the default RBAC objects from the compact table in manifests/bootstrap/rbac.json, which
// documents its own notation. Aggregated ClusterRoles have their rules filled in.
import type { JsonObject, KubeObject } from '../apimachinery/kube-object.ts';
import { readPackageFile } from '../paths.ts';
import { isGateName } from '../releases/gates.ts';
import { defaultRelease, type Release } from '../releases/release.ts';

/** [groups, resources, verbs, names?] or [urls, verbs]. */
type CompactRule = readonly string[];

interface CompactRole {
  readonly rules?: readonly CompactRule[];
  /** Aggregates the roles whose `into` is this name. */
  readonly aggregates?: string;
  readonly into?: string;
}

interface RbacTable {
  readonly clusterRoles: Record<string, CompactRole>;
  readonly clusterRoleBindings: Record<string, readonly string[]>;
  readonly roles: Readonly<Record<string, readonly CompactRule[]>>;
  /** [role, ...subjects] */
  readonly roleBindings: Readonly<Record<string, readonly string[]>>;
  readonly byGate: Readonly<Record<string, GatedRbac>>;
}

/** The rules are appended to those of a role that exists. */
interface GatedRbac {
  readonly clusterRoles: Readonly<Record<string, readonly CompactRule[]>>;
  readonly clusterRoleBindings?: Readonly<Record<string, readonly string[]>>;
}

const apiGroup = 'rbac.authorization.k8s.io';
const apiVersion = `${apiGroup}/v1`;
/** If this annotation is `false`, the object is not reconciled with the defaults. */
export const rbacAutoUpdateAnnotation = 'rbac.authorization.kubernetes.io/autoupdate';
const aggregateLabel = (roleName: string): string =>
  `rbac.authorization.k8s.io/aggregate-to-${roleName}`;

const defaultsByRelease = new WeakMap<Release, readonly KubeObject[]>();

/** The default roles and bindings. All callers share them, so they must not be modified. */
export function defaultRbac(release = defaultRelease): readonly KubeObject[] {
  const objects = defaultsByRelease.get(release) ?? buildObjects(readTable(release));
  defaultsByRelease.set(release, objects);
  return objects;
}

function readTable(release: Release): RbacTable {
  const file = 'manifests/bootstrap/rbac.json';
  // Safe because the file ships with this package.
  const table = JSON.parse(readPackageFile(file)) as RbacTable;
  for (const [gate, added] of Object.entries(table.byGate)) {
    if (!isGateName(gate) || !release.isEnabled(gate)) continue;
    for (const [name, rules] of Object.entries(added.clusterRoles)) addRules(table, name, rules);
    Object.assign(table.clusterRoleBindings, added.clusterRoleBindings);
  }
  if (!release.hasRule(35)) limitToCoreEvents(table);
  if (release.hasRule(37)) {
    addRules(table, 'system:controller:node-controller', [
      ['coordination.k8s.io', 'leases', 'read'],
    ]);
  } else if (release.isEnabled('StorageVersionMigrator')) {
    // The earlier migrators use server-side apply, which can count as a create.
    addRules(table, 'system:controller:storage-version-migrator-controller', [
      ['*', '*', 'create,watch'],
    ]);
  }
  return table;
}

function addRules({ clusterRoles }: RbacTable, name: string, rules: readonly CompactRule[]): void {
  const role = clusterRoles[name];
  clusterRoles[name] = { ...role, rules: [...(role?.rules ?? []), ...rules] };
}

/** `view` and `edit` cover events.k8s.io only since 1.35 (kubernetes/kubernetes#133740). */
function limitToCoreEvents({ clusterRoles }: RbacTable): void {
  for (const name of ['system:aggregate-to-view', 'system:aggregate-to-edit']) {
    const role = clusterRoles[name];
    const rules = (role?.rules ?? []).map((rule) =>
      rule[1] === 'events' ? rule.with(0, 'core') : rule,
    );
    clusterRoles[name] = { ...role, rules };
  }
}

function buildObjects(table: RbacTable): KubeObject[] {
  const objects: KubeObject[] = [];
  for (const [name, role] of Object.entries(table.clusterRoles)) {
    objects.push(clusterRole(table, name, role));
  }
  for (const [name, subjects] of Object.entries(table.clusterRoleBindings)) {
    objects.push(binding('ClusterRoleBinding', metadataOf(name), `ClusterRole ${name}`, subjects));
  }
  for (const [path, rules] of Object.entries(table.roles)) {
    objects.push({
      kind: 'Role',
      apiVersion,
      metadata: metadataOf(path),
      rules: rules.map(expandRule),
    });
  }
  for (const [path, [role = '', ...subjects]] of Object.entries(table.roleBindings)) {
    objects.push(binding('RoleBinding', metadataOf(path), `Role ${role}`, subjects));
  }
  return objects;
}

function clusterRole(table: RbacTable, name: string, role: CompactRole): KubeObject {
  const metadata = metadataOf(name);
  if (role.into !== undefined) {
    metadata.labels = { ...metadata.labels, [aggregateLabel(role.into)]: 'true' };
  }
  const object: KubeObject = { kind: 'ClusterRole', apiVersion, metadata };
  if (role.aggregates !== undefined) {
    const matchLabels = { [aggregateLabel(role.aggregates)]: 'true' };
    object['aggregationRule'] = { clusterRoleSelectors: [{ matchLabels }] };
  }
  object['rules'] = rulesOf(table, role).map(expandRule);
  return object;
}

/**
 * Returns a role's rules, including aggregated ones. They are in the aggregation controller's
 * order, so that it has nothing to update.
 */
function rulesOf(table: RbacTable, role: CompactRole): readonly CompactRule[] {
  const { aggregates } = role;
  if (aggregates === undefined) return role.rules ?? [];
  const rules = Object.entries(table.clusterRoles)
    .filter(([, { into }]) => into === aggregates)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([, source]) => rulesOf(table, source));
  return [...new Map(rules.map((rule) => [rule.join('|'), rule])).values()];
}

const shorthands: Readonly<Record<string, readonly string[]>> = {
  read: ['get', 'list', 'watch'],
  write: ['create', 'delete', 'deletecollection', 'patch', 'update'],
  core: [''],
};

const expandList = (text: string): string[] =>
  text.split(',').flatMap((word) => shorthands[word] ?? [word]);

function expandRule(rule: CompactRule): JsonObject {
  const [first = '', second = '', third, names] = rule;
  if (third === undefined) return { verbs: expandList(second), nonResourceURLs: expandList(first) };
  return {
    verbs: [...new Set(expandList(third))].sort(),
    apiGroups: expandList(first),
    resources: expandList(second),
    ...(names === undefined ? {} : { resourceNames: expandList(names) }),
  };
}

/** Builds metadata from `namespace/name` or `name`. */
function metadataOf(path: string): KubeObject['metadata'] {
  const slash = path.indexOf('/');
  return {
    name: path.slice(slash + 1),
    ...(slash < 0 ? {} : { namespace: path.slice(0, slash) }),
    labels: { 'kubernetes.io/bootstrapping': 'rbac-defaults' },
    annotations: { [rbacAutoUpdateAnnotation]: 'true' },
  };
}

function binding(
  kind: string,
  metadata: KubeObject['metadata'],
  role: string,
  subjects: readonly string[],
): KubeObject {
  const [roleKind = '', name = ''] = role.split(' ');
  return {
    kind,
    apiVersion,
    metadata,
    ...(subjects.length === 0 ? {} : { subjects: subjects.map(parseSubject) }),
    roleRef: { apiGroup, kind: roleKind, name },
  };
}

/** Parses `Group x`, `User x` or `ServiceAccount namespace/x`. */
function parseSubject(text: string): JsonObject {
  const [kind = '', path = ''] = text.split(' ');
  if (kind !== 'ServiceAccount') return { kind, apiGroup, name: path };
  const [namespace = '', name = ''] = path.split('/');
  return { kind, name, namespace };
}
