import {
  RbacAuthorizer,
  type AuthorizerInformerDeps,
} from '../../../../../apiserver/auth/authorization/rbac/rbac-authorizer.ts';
import type { KubeObject } from '../../../../../cluster/index.ts';
import type { InformerEvent } from '../../../../../apiserver/storage/informer.ts';
import { testCluster } from '../../../../../cluster/testing/index.ts';
import { SteppedClock } from '../../../../support/clocks/stepped-clock.ts';

// Tests RBAC authorization in a cluster with the default roles.
describe('RBAC in a cluster', () => {
  const rbac = 'rbac.authorization.k8s.io';
  const apiVersion = `${rbac}/v1`;
  const secrets = { apiVersion: 'v1', kind: 'Secret' };
  const maps = { apiVersion: 'v1', kind: 'ConfigMap' };

  const role = (name: string, ...rules: object[]) => ({
    apiVersion,
    kind: 'ClusterRole',
    metadata: { name },
    rules,
  });
  const binding = (name: string, roleName: string, user: string, namespace?: string) => ({
    apiVersion,
    kind: namespace === undefined ? 'ClusterRoleBinding' : 'RoleBinding',
    metadata: { name, ...(namespace !== undefined && { namespace }) },
    roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: roleName },
    subjects: [{ kind: 'User', apiGroup: rbac, name: user }],
  });

  const cluster = testCluster({}, { afterAll, beforeAll, beforeEach });

  describe('a user', () => {
    it('without a binding is denied, with a message that describes the request', async () => {
      await expect(cluster.client('anna').list(secrets)).rejects.toMatchObject({
        code: 403,
        message:
          'secrets is forbidden: User "anna" cannot list resource "secrets" in API group "" at the cluster scope',
      });
    });

    it('has the permissions of a RoleBinding only in its namespace and until it is deleted', async () => {
      const admin = cluster.client();
      const roleBinding = await admin.create(binding('anna', 'view', 'anna', 'default'));
      const anna = cluster.client('anna');
      expect((await anna.list({ ...maps, namespace: 'default' })).items).toBeDefined();
      for (const refused of [
        anna.list({ ...maps, namespace: 'kube-system' }),
        anna.list({ ...secrets, namespace: 'default' }),
        anna.create({ ...maps, metadata: { name: 'a' } }),
      ])
        await expect(refused).rejects.toMatchObject({ code: 403 });
      await admin.delete(roleBinding);
      await expect(anna.list({ ...maps, namespace: 'default' })).rejects.toMatchObject({
        code: 403,
      });
    });

    it('gets nothing from a binding to a missing role, and keeps the other roles', async () => {
      await cluster.client().create(binding('first', 'missing', 'anna'));
      await cluster.client().create(binding('second', 'view', 'anna'));
      const anna = cluster.client('anna');
      expect((await anna.list(maps)).kind).toBe('ConfigMapList');
      await expect(anna.list(secrets)).rejects.toThrow(
        `RBAC: clusterrole.${rbac} "missing" not found`,
      );
    });

    it('needs create, not just get, on pods/exec to run a command', async () => {
      const admin = cluster.client();
      const rule = { apiGroups: [''], resources: ['pods/exec'] };
      await admin.create(role('reader', { ...rule, verbs: ['get'] }));
      await admin.create(binding('reads', 'reader', 'anna'));
      const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p', namespace: 'default' } };
      const anna = cluster.client('anna').subresource(pod, 'exec');
      await expect(anna.get()).rejects.toMatchObject({
        code: 403,
        message: 'pods "p" is forbidden: ',
      });
      await admin.create(role('maker', { ...rule, verbs: ['create'] }));
      await admin.create(binding('makes', 'maker', 'anna'));
      await expect(anna.get()).rejects.toMatchObject({ code: 404 });
    });

    it('cannot escalate privileges by writing roles or bindings', async () => {
      const admin = cluster.client();
      const roles = { apiGroups: [rbac], resources: ['clusterroles', 'clusterrolebindings'] };
      const writing = ['get', 'create', 'update', 'patch'];
      await admin.create(role('role-writer', { ...roles, verbs: writing }));
      await admin.create(binding('anna', 'role-writer', 'anna'));
      const anna = cluster.client('anna');
      const reading = { apiGroups: [''], resources: ['secrets'], verbs: ['get'] };
      await expect(anna.create(role('more', reading))).rejects.toMatchObject({
        code: 403,
        message: `clusterroles.${rbac} "more" is forbidden: user "anna" (groups=["system:authenticated"]) is attempting to grant RBAC permissions not currently held:\n{APIGroups:[""], Resources:["secrets"], Verbs:["get"]}`,
      });
      const aggregation = { aggregationRule: { clusterRoleSelectors: [{}] } };
      await expect(anna.create({ ...role('more', reading), ...aggregation })).rejects.toThrow(
        'is attempting to grant',
      );
      await expect(anna.create({ ...role('more'), ...aggregation })).rejects.toThrow(
        'is forbidden: must have cluster-admin privileges to use the aggregationRule',
      );
      const none = { aggregationRule: { clusterRoleSelectors: [] } };
      await expect(anna.create({ ...role('more'), ...none })).rejects.toMatchObject({ code: 422 });
      await expect(anna.create(binding('more', 'cluster-admin', 'anna'))).rejects.toMatchObject({
        code: 403,
      });
      const own = await anna.get<ReturnType<typeof role>>(role('role-writer'));
      await expect(anna.update({ ...own, rules: [...own.rules, reading] })).rejects.toMatchObject({
        code: 403,
      });
      expect(await anna.create(binding('same', 'role-writer', 'otto'))).toBeDefined();
      await admin.create(role('binder', { ...roles, verbs: ['bind'], resourceNames: ['view'] }));
      await admin.create(binding('binder', 'binder', 'anna'));
      expect(await anna.create(binding('allowed', 'view', 'otto'))).toBeDefined();
      // A create request has no name in its path, so resourceNames cannot match it.
      await admin.create(
        role('escalator', { ...roles, verbs: ['escalate'], resourceNames: ['x'] }),
      );
      await admin.create(binding('escalator', 'escalator', 'anna'));
      await expect(anna.create(role('x', reading))).rejects.toMatchObject({ code: 403 });
      // An apply request has the name in its path.
      expect(await anna.apply(role('x', reading), { dryRun: true })).toBeDefined();
      await expect(anna.apply(role('y', reading))).rejects.toMatchObject({ code: 403 });
      await admin.create(role('x'));
      expect(await anna.update({ ...(await anna.get(role('x'))), rules: [reading] })).toBeDefined();
    });
  });

  it('does not reveal the rules of a Role that is referenced as a ClusterRole', async () => {
    const admin = cluster.client();
    const metadata = { name: 'hidden', namespace: 'default' };
    const rules = [{ apiGroups: [''], resources: ['secrets'], verbs: ['get'] }];
    await admin.create({ apiVersion, kind: 'Role', metadata, rules });
    const writing = { apiGroups: [rbac], resources: ['clusterrolebindings'], verbs: ['create'] };
    await admin.create(role('binding-writer', writing));
    await admin.create(binding('anna', 'binding-writer', 'anna'));
    const creation = cluster.client('anna').create(binding('more', 'default/hidden', 'anna'));
    await expect(creation).rejects.toMatchObject({
      code: 422,
      message: expect.stringContaining('roleRef.name: Invalid value: "default/hidden"'),
    });
  });

  it('requires the create verb to create an object through apply or update', async () => {
    const admin = cluster.client();
    const kinds = { apiGroups: ['', 'coordination.k8s.io'], resources: ['configmaps', 'leases'] };
    await admin.create(role('changer', { ...kinds, verbs: ['get', 'patch', 'update'] }));
    await admin.create(binding('anna', 'changer', 'anna'));
    const anna = cluster.client('anna');
    const metadata = { name: 'a', namespace: 'default' };
    const refused = (plural: string) => ({
      code: 403,
      message: expect.stringContaining(`User "anna" cannot create resource "${plural}"`),
    });
    await expect(anna.apply({ ...maps, metadata })).rejects.toMatchObject(refused('configmaps'));
    // A UID refers to a deleted object, so the result is a conflict.
    const gone = { ...maps, metadata: { ...metadata, uid: 'a' } };
    await expect(anna.apply(gone)).rejects.toMatchObject({ code: 409 });
    const lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata };
    await expect(anna.update(lease)).rejects.toMatchObject(refused('leases'));
    await admin.create({ ...maps, metadata });
    expect(await anna.apply({ ...maps, metadata })).toBeDefined();
  });

  /** The API omits empty lists. */
  const rulesOf = (rules: readonly object[] | undefined): readonly object[] => rules ?? [];

  it('SelfSubjectRulesReview is marked incomplete above 2 MiB', async () => {
    const admin = cluster.client();
    const review = (): Promise<KubeObject> =>
      cluster.client('otto').create<KubeObject>({
        apiVersion: 'authorization.k8s.io/v1',
        kind: 'SelfSubjectRulesReview',
        metadata: {},
        spec: { namespace: 'default' },
      });
    expect((await review())['status']).toMatchObject({ incomplete: false });
    for (const letter of ['a', 'b', 'c']) {
      const resourceNames = Array.from({ length: 5_000 }, (_, i) => `${letter.repeat(200)}${i}`);
      const rule = { apiGroups: [''], resources: [letter], verbs: ['get'], resourceNames };
      await admin.create(role(letter, rule));
      await admin.create(binding(letter, letter, 'otto', 'default'));
    }
    const long = await review();
    expect(JSON.stringify(long).length).toBeLessThan(2.5 * 1024 * 1024);
    expect(long['status']).toMatchObject({
      incomplete: true,
      evaluationError: expect.stringMatching(/^only \d+ of \d+ rules are listed$/),
    });
  });

  describe('roles', () => {
    it('with an aggregationRule track the roles that they select', async () => {
      const admin = cluster.client();
      const labels = { 'example.com/into-all': 'true' };
      const reading = { verbs: ['get'], apiGroups: ['example.com'], resources: ['widgets'] };
      const clusterRoleSelectors = [{ matchLabels: labels }];
      const whole = await admin.create({
        ...role('all'),
        aggregationRule: { clusterRoleSelectors },
      });
      const part = { ...role('part', reading), metadata: { name: 'part', labels } };
      await admin.create(part);
      const aggregated = await cluster.until<ReturnType<typeof role>>(
        whole,
        ({ rules }) => rulesOf(rules).length > 0,
      );
      expect(aggregated.rules).toEqual([reading]);
      await admin.delete(part);
      await cluster.until<ReturnType<typeof role>>(
        whole,
        ({ rules }) => rulesOf(rules).length === 0,
      );
    });
  });

  it('limits decisions per event-loop iteration for a user with thousands of rules', async () => {
    const admin = cluster.client();
    const verbs = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete'];
    // The rules are distinct, because identical ones would be merged.
    const rules = Array.from({ length: 4_000 }, (_, at) => ({
      apiGroups: [''],
      resources: ['secrets'],
      resourceNames: ['other'],
      verbs: Array.from(at.toString(7), (digit) => verbs[Number(digit)]),
    }));
    await admin.create(role('long', ...rules));
    await admin.create(binding('anna', 'long', 'anna', 'default'));
    const anna = cluster.client('anna');
    const getSecret = () => anna.get({ ...secrets, name: 'mine', namespace: 'default' });
    await expect(getSecret()).rejects.toMatchObject({ code: 403 });
    let decided = 0;
    let maxDecided = 0;
    const requests = Array.from({ length: 40 }, () => getSecret().catch(() => decided++));
    for (let left = requests.length; left > 0; left -= decided) {
      decided = 0;
      await new Promise(setImmediate);
      maxDecided = Math.max(maxDecided, decided);
    }
    expect(maxDecided).toBeLessThan(10);
  });
});

// Tests RBAC changes that occur while a decision waits for a large role to be parsed.
describe('pending RBAC decisions', () => {
  const clock = new SteppedClock(0);
  const anna = { name: 'anna', uid: '', groups: [], extra: {} };
  const about = { group: '', version: 'v1', plural: 'secrets', subresource: '', name: 'a' };
  const attributes = {
    user: anna,
    verb: 'get',
    resource: { ...about, namespace: 'team' },
    path: '',
  };

  const role = (verbs: readonly string[]) => ({
    rules: [{ verbs, apiGroups: [''], resources: ['secrets'] }],
  });
  const binding = (kind: string, name: string) => ({
    roleRef: { kind, name },
    subjects: [{ kind: 'User', name: 'anna' }],
  });

  type EmitChange = (plural: string, path: string, before?: object, after?: object) => void;

  /** Starts an RBAC authorizer on fake watch caches. */
  async function start(): Promise<{ rbac: RbacAuthorizer; tell: EmitChange }> {
    const listeners = new Map<string, (change: InformerEvent) => void>();
    const cacheOf = (plural: string) => ({
      follow: ({ changed }: { changed: (change: InformerEvent) => void }) => {
        listeners.set(plural, changed);
        return Promise.resolve({ entries: [], stop: () => undefined });
      },
    });
    const rbac = new RbacAuthorizer();
    rbac.start({
      resources: { find: (_group: string, _version: string, plural: string) => plural },
      caches: { clock, for: cacheOf },
      signal: new AbortController().signal,
    } as unknown as AuthorizerInformerDeps); // Safe because the authorizer uses only these members.
    await rbac.filterUnprivileged([]);
    const entryOf = (object: object | undefined, sizeBytes: number) =>
      object && { sizeBytes, read: () => object };
    const tell: EmitChange = (plural, path, before, after) => {
      const sizeBytes = path.endsWith('large') ? 100_000 : 100;
      const change = { path, before: entryOf(before, sizeBytes), after: entryOf(after, sizeBytes) };
      // Safe because the authorizer reads only these fields.
      listeners.get(plural)?.(change as unknown as InformerEvent);
    };
    return { rbac, tell };
  }

  it('keeps allowing a request if a new binding is created before the old one is deleted', async () => {
    const { rbac, tell } = await start();
    tell('roles', 'team/large', undefined, role(['watch']));
    for (const name of ['reader', 'other']) tell('clusterroles', name, undefined, role(['get']));
    tell('rolebindings', 'team/a', undefined, binding('Role', 'large'));
    tell('rolebindings', 'team/b', undefined, binding('ClusterRole', 'reader'));
    const decision = rbac.authorize(attributes);
    expect(decision).toBeInstanceOf(Promise);
    tell('clusterrolebindings', 'all', undefined, binding('ClusterRole', 'other'));
    tell('rolebindings', 'team/b', binding('ClusterRole', 'reader'));
    expect(await decision).toMatchObject({ allowed: true });
    tell('clusterrolebindings', 'all', binding('ClusterRole', 'other'));
    expect(await rbac.authorize(attributes)).toMatchObject({ allowed: false });
  });

  it('does not evict a large ClusterRole when Roles fill their cache', async () => {
    const { rbac, tell } = await start();
    tell('clusterroles', 'large', undefined, role(['get']));
    tell('clusterrolebindings', 'all', undefined, binding('ClusterRole', 'large'));
    expect(await rbac.authorize(attributes)).toMatchObject({ allowed: true });
    const manyVerbs = Array.from({ length: 300_000 }, (_, at) => `${at}`);
    for (const name of ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']) {
      tell('roles', `team/${name}`, undefined, role(manyVerbs));
      await rbac.rulesOfRole({ kind: 'Role', name, namespace: 'team' });
    }
    expect(rbac.authorize(attributes)).toMatchObject({ allowed: true });
  });
});

it('a member of system:masters counts as privileged without a binding', async () => {
  const users = [
    { name: 'anna', groups: [] },
    { name: 'admin', groups: ['system:masters'] },
  ];
  expect(await new RbacAuthorizer().filterUnprivileged(users)).toEqual([users[0]]);
});
