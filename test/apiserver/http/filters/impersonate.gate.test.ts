import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { certificateRequest } from '../../../support/certificates/certificate-request.ts';
import { TestServer, type HttpResponse } from '../../../support/servers/running-server.ts';

// Tests constrained impersonation (KEP-5284). Each test uses its own ServiceAccount with the rules
// that it lists.
describe('impersonation', () => {
  const rbac = 'rbac.authorization.k8s.io';
  const pods = '/api/v1/namespaces/default/pods';
  const maps = '/api/v1/namespaces/default/configmaps';
  const selfReviews = '/apis/authentication.k8s.io/v1/selfsubjectreviews';
  const accessReviews = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';

  interface Rule {
    readonly verbs: readonly string[];
    readonly apiGroups?: readonly string[];
    readonly resources?: readonly string[];
    readonly resourceNames?: readonly string[];
    readonly nonResourceURLs?: readonly string[];
  }
  const on = (resources: string, ...verbs: string[]): Rule => ({
    apiGroups: [''],
    resources: resources.split(' '),
    verbs,
  });
  /** Builds a rule that allows impersonating an identity attribute in the given mode. */
  const as = (mode: string, resource: string, ...resourceNames: string[]): Rule => ({
    apiGroups: ['authentication.k8s.io'],
    resources: [resource],
    ...(resourceNames.length > 0 && { resourceNames }),
    verbs: [`impersonate:${mode}`],
  });

  type Headers = Record<string, string | string[]>;
  type Send = (
    path: string,
    headers: Headers,
    method?: string,
    body?: object,
  ) => Promise<HttpResponse>;

  const running: TestServer[] = [];
  async function start(...flags: string[]): Promise<TestServer> {
    const server = await TestServer.start(['--authorization-mode=Node,RBAC', ...flags]);
    running.push(server);
    const reader = { kind: 'Group', apiGroup: rbac, name: 'readers' };
    const panda = { kind: 'User', apiGroup: rbac, name: 'panda' };
    await createRbacObject(server, 'clusterrolebindings', binding('editors', 'edit', panda));
    await createRbacObject(server, 'clusterrolebindings', binding('readers', 'view', reader));
    return server;
  }
  afterAll(() => Promise.all(running.map((server) => server.stop())));

  async function createRbacObject(
    server: TestServer,
    plural: string,
    object: object,
  ): Promise<void> {
    const response = await server.post(`/apis/${rbac}/v1/${plural}`, object);
    expect([response.code, response.text]).toEqual([201, expect.anything()]);
  }

  const binding = (name: string, role: string, subject: object) => ({
    metadata: { name },
    roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: role },
    subjects: [subject],
  });

  /** Creates a ServiceAccount with exactly these rules and returns a client for it. */
  async function impersonator(
    server: TestServer,
    name: string,
    rules: readonly Rule[],
    spec: object = {},
  ): Promise<Send> {
    const accounts = '/api/v1/namespaces/default/serviceaccounts';
    await server.post(accounts, { metadata: { name } });
    await createRbacObject(server, 'clusterroles', { metadata: { name }, rules });
    const subject = { kind: 'ServiceAccount', namespace: 'default', name };
    await createRbacObject(server, 'clusterrolebindings', binding(name, name, subject));
    return tokenClient(server, name, spec);
  }

  async function tokenClient(server: TestServer, name: string, spec: object = {}): Promise<Send> {
    const path = `/api/v1/namespaces/default/serviceaccounts/${name}/token`;
    const { json } = await server.post(path, { spec });
    // Safe because the response is a TokenRequest.
    const { token } = json['status'] as { token: string };
    return (to, headers, method = 'GET', body) =>
      server.request(to, {
        method,
        asAdmin: false,
        headers: {
          'Content-Type': method === 'PATCH' ? 'application/apply-patch+yaml' : 'application/json',
          Authorization: `Bearer ${token}`,
          ...headers,
        },
        ...(body && { body: JSON.stringify(body) }),
      });
  }

  const panda = { 'Impersonate-User': 'panda' };
  const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'new' } };
  const messageOf = ({ json }: HttpResponse): unknown => json['message'];

  let server: TestServer;
  beforeAll(async () => {
    server = await start();
  });

  describe('a client allowed to impersonate one user for listing Pods', () => {
    let send: Send;
    beforeAll(async () => {
      const rules = [
        as('user-info', 'users', 'panda'),
        on('pods', 'impersonate-on:user-info:list'),
      ];
      send = await impersonator(server, 'lister', rules);
    });

    it('can list Pods as that user', async () => {
      expect(await send(pods, panda)).toMatchObject({ code: 200, json: { kind: 'PodList' } });
      expect(await send(pods, {})).toMatchObject({ code: 403 });
    });

    it('cannot make any other request', async () => {
      const review = { spec: { resourceAttributes: { verb: 'list', resource: 'pods' } } };
      const others: readonly (readonly [string, string?, object?])[] = [
        [`${pods}?watch=1`],
        ['/api/v1/watch/namespaces/default/pods'],
        ['/api/v1/proxy/namespaces/default/pods/a'],
        [`${pods}/a`],
        [`${pods}/a/log`],
        [`${pods}/a/proxy/`],
        [`${pods}/a/exec?command=sh`, 'POST'],
        [pods, 'POST', { metadata: { name: 'a' } }],
        [pods, 'DELETE'],
        [maps],
        [`${maps}/new`, 'PUT', map],
        [`${maps}/new?fieldManager=m`, 'PATCH', map],
        ['/apis/apps/v1/deployments'],
        ['/api/v1/namespaces/default'],
        [accessReviews, 'POST', review],
        [selfReviews, 'POST', {}],
        ['/api'],
        ['/metrics'],
        [`/inspect/v1/changes?of=${pods}/a`],
        ['/inspect/v1/keys'],
      ];
      for (const [path, method, body] of others) {
        const { code } = await send(path, panda, method, body);
        expect([path, method, code]).toEqual([path, method, 403]);
      }
    });

    it('cannot impersonate any other identity', async () => {
      const otherIdentities: readonly Headers[] = [
        { 'Impersonate-User': 'otto' },
        { 'Impersonate-User': ['otto', 'panda'] },
        { 'Impersonate-User': 'Panda' },
        { 'Impersonate-User': 'system:node:panda' },
        { 'Impersonate-User': 'system:serviceaccount:default:panda' },
        { 'Impersonate-User': 'system:serviceaccount:panda' },
        { ...panda, 'Impersonate-Group': 'system:masters' },
        { ...panda, 'Impersonate-Group': '' },
        { ...panda, 'Impersonate-Group': ['system:authenticated', 'system:masters'] },
        { ...panda, 'Impersonate-Uid': '1' },
        { ...panda, 'Impersonate-Extra-Scopes': 'all' },
        { ...panda, 'Impersonate-Extra-': 'all' },
        { ...panda, 'Impersonate-Extra-__proto__': 'all' },
      ];
      for (const headers of otherIdentities)
        expect([headers, (await send(pods, headers)).code]).toEqual([headers, 403]);
      // The first header value is used, as in kube-apiserver.
      expect((await send(pods, { 'Impersonate-User': ['panda', 'otto'] })).code).toBe(200);
    });

    it('gets an error that names the missing permission, or `impersonate` if both are missing', async () => {
      const who = 'User "system:serviceaccount:default:lister" cannot';
      expect(messageOf(await send(maps, panda))).toBe(
        `configmaps is forbidden: ${who} impersonate-on:user-info:list resource "configmaps" in API group "" in the namespace "default"`,
      );
      expect(messageOf(await send('/api', panda))).toBe(
        `forbidden: ${who} impersonate-on:user-info:get path "/api"`,
      );
      expect(messageOf(await send(pods, { 'Impersonate-User': 'otto' }))).toBe(
        `users.authentication.k8s.io "otto" is forbidden: ${who} impersonate:user-info resource "users" in API group "authentication.k8s.io" at the cluster scope`,
      );
      expect(messageOf(await send(maps, { 'Impersonate-User': 'otto' }))).toBe(
        `users "otto" is forbidden: ${who} impersonate resource "users" in API group "" at the cluster scope`,
      );
    });
  });

  describe('an impersonated identity', () => {
    const mayReview: Rule = {
      apiGroups: ['authentication.k8s.io'],
      resources: ['selfsubjectreviews'],
      verbs: ['impersonate-on:user-info:create', 'impersonate-on:serviceaccount:create'],
    };

    it('needs a separate permission for the user, groups, UID and extras', async () => {
      const described = {
        ...panda,
        'Impersonate-Uid': '7',
        'Impersonate-Group': ['readers', 'dev'],
        'Impersonate-Extra-example.com%2Fscope': 'a',
        'Impersonate-Extra-example.com%2Fsc%6Fpe': 'b',
      };
      const rules = [
        as('user-info', 'users', 'panda'),
        as('user-info', 'groups', 'readers', 'dev'),
        as('user-info', 'uids', '7'),
        as('user-info', 'userextras/example.com/scope', 'a', 'b'),
      ];
      const whole = await impersonator(server, 'describer', [mayReview, ...rules]);
      expect((await whole(selfReviews, described, 'POST', {})).json['status']).toEqual({
        userInfo: {
          username: 'panda',
          uid: '7',
          groups: ['readers', 'dev', 'system:authenticated'],
          extra: { 'example.com/scope': ['a', 'b'] },
        },
      });
      for (const [at] of rules.entries()) {
        const fewer = [mayReview, ...rules.filter((_, index) => index !== at)];
        const send = await impersonator(server, `describer-${at}`, fewer);
        expect((await send(selfReviews, described, 'POST', {})).code).toBe(403);
      }
    });

    it('of a ServiceAccount is specified by name only', async () => {
      const builder = { 'Impersonate-User': 'system:serviceaccount:default:builder' };
      const send = await impersonator(server, 'for-accounts', [
        ...[mayReview, as('serviceaccount', 'serviceaccounts', 'builder')],
        ...[as('user-info', 'users'), as('user-info', 'groups')],
      ]);
      expect((await send(selfReviews, builder, 'POST', {})).json['status']).toEqual({
        userInfo: {
          username: 'system:serviceaccount:default:builder',
          groups: [
            'system:serviceaccounts',
            'system:serviceaccounts:default',
            'system:authenticated',
          ],
        },
      });
      for (const headers of [
        { 'Impersonate-User': 'system:serviceaccount:default:other' },
        { 'Impersonate-User': 'system:serviceaccount:default:' },
        { ...builder, 'Impersonate-Group': 'readers' },
      ])
        expect((await send(selfReviews, headers, 'POST', {})).code).toBe(403);
    });
  });

  describe('a node', () => {
    const node = (name: string) => ({ 'Impersonate-User': `system:node:${name}` });
    const own = (name: string) => `/api/v1/pods?fieldSelector=spec.nodeName%3D${name}`;

    it('can be impersonated with arbitrary-node permission for its name', async () => {
      const send = await impersonator(server, 'for-nodes', [
        as('arbitrary-node', 'nodes', 'n1'),
        on('pods', 'impersonate-on:arbitrary-node:list', 'impersonate-on:user-info:list'),
      ]);
      expect((await send(own('n1'), node('n1'))).code).toBe(200);
      // The node itself is not allowed to list all Pods.
      expect(messageOf(await send('/api/v1/pods', node('n1')))).toContain('User "system:node:n1"');
      expect((await send(own('n2'), node('n2'))).code).toBe(403);
      const more = { ...node('n1'), 'Impersonate-Group': 'system:nodes' };
      expect((await send(own('n1'), more)).code).toBe(403);
    });

    it('can be impersonated by its own Pods with associated-node permission', async () => {
      const rules = [
        as('associated-node', 'nodes'),
        on('pods', 'impersonate-on:associated-node:list'),
      ];
      const unbound = await impersonator(server, 'agent', rules);
      expect((await unbound(own('n1'), node('n1'))).code).toBe(403);
      const spec = {
        nodeName: 'n1',
        serviceAccountName: 'agent',
        containers: [{ name: 'c', image: 'i' }],
      };
      await server.post('/api/v1/nodes', { metadata: { name: 'n1' } });
      expect((await server.post(pods, { metadata: { name: 'agent' }, spec })).code).toBe(201);
      const boundObjectRef = { apiVersion: 'v1', kind: 'Pod', name: 'agent' };
      const bound = await tokenClient(server, 'agent', { boundObjectRef });
      expect((await bound(own('n1'), node('n1'))).code).toBe(200);
      expect((await bound(own('n2'), node('n2'))).code).toBe(403);
      expect((await bound(own('n1'), panda)).code).toBe(403);
      expect((await bound('/api/v1/nodes/n1', node('n1'))).code).toBe(403);
    });
  });

  it('an apply that creates an object also needs impersonate-on create', async () => {
    const changing = ['impersonate-on:user-info:patch', 'impersonate-on:user-info:update'];
    const rules = [as('user-info', 'users', 'panda'), on('configmaps', ...changing)];
    const send = await impersonator(server, 'changer', rules);
    const apply = `${maps}/new?fieldManager=m`;
    expect(messageOf(await send(apply, panda, 'PATCH', map))).toContain(
      'cannot impersonate-on:user-info:create resource "configmaps"',
    );
    const maker = await impersonator(server, 'maker', [
      ...rules,
      on('configmaps', 'impersonate-on:user-info:create'),
    ]);
    expect((await maker(apply, panda, 'PATCH', map)).code).toBe(201);
    expect((await send(apply, panda, 'PATCH', map)).code).toBe(200);
    await server.request(`${maps}/new`, { method: 'DELETE' });
    // Unconstrained impersonation covers all verbs.
    const free = await impersonator(server, 'free', [...rules, on('users', 'impersonate')]);
    expect((await free(apply, panda, 'PATCH', map)).code).toBe(201);
  });

  it('non-resource permissions do not expose object history', async () => {
    const send = await impersonator(server, 'browser', [
      as('user-info', 'users', 'panda'),
      { nonResourceURLs: ['/api', '/inspect/*'], verbs: ['impersonate-on:user-info:get'] },
    ]);
    expect((await send('/api', panda)).code).toBe(200);
    expect((await send('/apis', panda)).code).toBe(403);
    const seer = { kind: 'User', apiGroup: rbac, name: 'panda' };
    const paths = { nonResourceURLs: ['/inspect/v1/changes'], verbs: ['get'] };
    await createRbacObject(server, 'clusterroles', { metadata: { name: 'seer' }, rules: [paths] });
    await createRbacObject(server, 'clusterrolebindings', binding('seer', 'seer', seer));
    const changes = `/inspect/v1/changes?of=${maps}/kube-root-ca.crt`;
    expect(messageOf(await send(changes, panda))).toContain(
      'cannot impersonate-on:user-info:get resource "configmaps"',
    );
  });

  it('RBAC escalation prevention applies to impersonation verbs', async () => {
    const held = as('user-info', 'users', 'panda');
    const writing = { apiGroups: [rbac], resources: ['clusterroles'], verbs: ['create'] };
    const send = await impersonator(server, 'giver', [held, writing]);
    const give = async (name: string, rule: Rule): Promise<number> =>
      (
        await send(`/apis/${rbac}/v1/clusterroles`, {}, 'POST', {
          metadata: { name },
          rules: [rule],
        })
      ).code;
    expect(await give('held', held)).toBe(201);
    for (const more of [
      as('user-info', 'users'),
      as('arbitrary-node', 'nodes'),
      on('pods', 'impersonate-on:user-info:list'),
    ])
      expect(await give('more', more)).toBe(403);
  });

  it('unconstrained impersonation reports the attribute that is not allowed', async () => {
    const send = await impersonator(server, 'known', [on('users', 'impersonate'), on('pods', '*')]);
    expect((await send(pods, panda)).code).toBe(200);
    expect(messageOf(await send(pods, { ...panda, 'Impersonate-Group': 'dev' }))).toBe(
      'groups "dev" is forbidden: User "system:serviceaccount:default:known" cannot impersonate resource "groups" in API group "" at the cluster scope',
    );
  });

  it('a revoked permission takes effect on the next request', async () => {
    const rules = [as('user-info', 'users'), on('pods', 'impersonate-on:user-info:list')];
    const send = await impersonator(server, 'dismissed', rules);
    expect((await send(pods, panda)).code).toBe(200);
    await server.request(`/apis/${rbac}/v1/clusterrolebindings/dismissed`, { method: 'DELETE' });
    expect((await send(pods, panda)).code).toBe(403);
  });

  it('with ConstrainedImpersonation=false, only the impersonate verb is honored', async () => {
    const other = await start('--feature-gates=ConstrainedImpersonation=false');
    const rules = [as('user-info', 'users'), on('pods', 'impersonate-on:user-info:list')];
    const send = await impersonator(other, 'lister', rules);
    expect(messageOf(await send(pods, panda))).toContain('cannot impersonate resource "users"');
    const plain = await impersonator(other, 'plain', [on('users', 'impersonate')]);
    expect((await plain(pods, panda)).code).toBe(200);
  });

  it('the audit log records the impersonation constraint', async () => {
    const log = join(server.folder, 'audit.log');
    const other = await start(`--audit-log-path=${log}`);
    const rules = [as('user-info', 'users'), on('pods', 'impersonate-on:user-info:list')];
    await (
      await impersonator(other, 'lister', rules)
    )(pods, panda);
    await (
      await impersonator(other, 'plain', [on('users', 'impersonate')])
    )(pods, panda);
    await other.stop();
    running.splice(running.indexOf(other), 1);
    const events = (await readFile(log, 'utf8')).trimEnd().split('\n');
    const ofPanda = events
      // Safe because each line is one audit event.
      .map((line) => JSON.parse(line) as Record<string, unknown>)
      .filter(({ impersonatedUser }) => impersonatedUser !== undefined);
    expect(ofPanda.map((event) => event['authenticationMetadata'])).toEqual([
      { impersonationConstraint: 'impersonate:user-info' },
      undefined,
    ]);
  });
});

// Constrained impersonation of an administrator must not escalate privileges: secondary checks
// (bind, escalate, approve, read) also require permission for the impersonating user.
describe('privilege escalation', () => {
  const rbac = 'rbac.authorization.k8s.io';
  const roles = `/apis/${rbac}/v1/clusterroles`;
  const bindings = `/apis/${rbac}/v1/clusterrolebindings`;
  const requests = '/apis/certificates.k8s.io/v1/certificatesigningrequests';
  const policies = '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies';

  interface Rule {
    readonly verbs: readonly string[];
    readonly apiGroups?: readonly string[];
    readonly resources?: readonly string[];
    readonly nonResourceURLs?: readonly string[];
  }
  const on = (group: string, resource: string, ...verbs: string[]): Rule => ({
    apiGroups: [group],
    resources: [resource],
    verbs,
  });
  const impersonateRule = (resource: string, mode = 'user-info') =>
    on('authentication.k8s.io', resource, `impersonate:${mode}`);
  const createVerb = 'impersonate-on:user-info:create';

  let server: TestServer;
  beforeAll(async () => {
    server = await TestServer.start(['--authorization-mode=Node,RBAC']);
    await bind('boss', 'cluster-admin', { kind: 'User', apiGroup: rbac, name: 'boss' });
  });
  afterAll(() => server.stop());

  const binding = (name: string, role: string, subject: object) => ({
    metadata: { name },
    roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: role },
    subjects: [subject],
  });

  async function bind(name: string, role: string, subject: object): Promise<void> {
    expect((await server.post(bindings, binding(name, role, subject))).code).toBe(201);
  }

  type Headers = Record<string, string>;
  const boss = { 'Impersonate-User': 'boss' };
  const master = { 'Impersonate-User': 'eve', 'Impersonate-Group': 'system:masters' };

  /** Creates a ServiceAccount with these rules and returns a client for it. */
  async function impersonator(name: string, ...rules: Rule[]) {
    const accounts = '/api/v1/namespaces/default/serviceaccounts';
    const subject = { kind: 'ServiceAccount', namespace: 'default', name };
    await server.post(accounts, { metadata: { name } });
    expect((await server.post(roles, { metadata: { name }, rules })).code).toBe(201);
    await bind(name, name, subject);
    const { json } = await server.post(`${accounts}/${name}/token`, {});
    // Safe because the response is a TokenRequest.
    const { token } = json['status'] as { token: string };
    const send = (
      path: string,
      headers: Headers,
      body?: object,
      method = 'POST',
    ): Promise<HttpResponse> =>
      server.request(path, {
        method: body === undefined ? 'GET' : method,
        asAdmin: false,
        headers: {
          'Content-Type': 'application/json',
          Authorization: `Bearer ${token}`,
          ...headers,
        },
        ...(body && { body: JSON.stringify(body) }),
      });
    return { send, subject };
  }

  it('roles and bindings can grant only permissions that the impersonator holds', async () => {
    const { send, subject } = await impersonator(
      'giver',
      ...[impersonateRule('users'), on('', 'pods', 'list')],
      ...[on(rbac, 'clusterrolebindings', createVerb), on(rbac, 'clusterroles', createVerb)],
    );
    const all = { verbs: ['*'], apiGroups: ['*'], resources: ['*'] };
    const role = (role: string, rule: Rule) => ({ metadata: { name: role }, rules: [rule] });
    expect((await send(bindings, boss, binding('all', 'cluster-admin', subject))).code).toBe(403);
    expect((await send(roles, boss, role('all', all))).code).toBe(403);
    const aggregated = {
      metadata: { name: 'sum' },
      aggregationRule: { clusterRoleSelectors: [{}] },
    };
    expect((await send(roles, boss, aggregated)).code).toBe(403);
    const lister = role('lister', on('', 'pods', 'list'));
    expect((await send(roles, boss, lister)).code).toBe(201);
  });

  it('system:masters cannot be impersonated, even with permission for all groups', async () => {
    const listing = on('', 'pods', 'impersonate-on:user-info:list');
    const { send } = await impersonator(
      'mighty',
      impersonateRule('users'),
      impersonateRule('groups'),
      listing,
    );
    const readers = { ...master, 'Impersonate-Group': 'readers' };
    const notAllowed = await send('/api/v1/pods', master);
    expect([notAllowed.code, notAllowed.json['message']]).toEqual([
      403,
      'groups.authentication.k8s.io "system:masters" is forbidden: User "system:serviceaccount:default:mighty" cannot impersonate:user-info resource "groups" in API group "authentication.k8s.io" at the cluster scope: impersonating the system:masters group is not allowed',
    ]);
    const ofReader = await send('/api/v1/pods', readers);
    expect(ofReader.json['message']).toContain('User "eve" cannot list resource "pods"');
  });

  it.each([
    ['Scopes', 'all', 'Invalid value: "scopes": must be a domain-prefixed path'],
    ['a.b%2Fc', '', 'impersonating the empty string value in extra is not allowed'],
    ['a.b%2F%43', 'x', 'impersonating a non-lowercase key in extra is not allowed: "a.b/C"'],
  ])(
    'an impersonated extra (%s: %p) needs a domain-prefixed key and a value',
    async (key, value, why) => {
      const name = `talker-${value}`;
      const listing = on('', 'pods', 'impersonate-on:user-info:list');
      const { send } = await impersonator(
        `${name}x`,
        impersonateRule('users'),
        impersonateRule('userextras/*'),
        listing,
      );
      const { code, json } = await send('/api/v1/pods', {
        ...boss,
        [`Impersonate-Extra-${key}`]: value,
      });
      expect([code, json['message']]).toEqual([403, expect.stringContaining(why)]);
    },
  );

  it('binding a role is allowed with impersonate-on bind or unconstrained impersonation', async () => {
    const baseRules = [impersonateRule('users'), on(rbac, 'clusterrolebindings', createVerb)];
    const binder = await impersonator(
      'binder',
      ...baseRules,
      on(rbac, 'clusterroles', 'impersonate-on:user-info:bind'),
    );
    const free = await impersonator('free', ...baseRules, on('', 'users', 'impersonate'));
    for (const { send, subject } of [binder, free]) {
      const newBinding = binding(`view-${subject.name}`, 'view', subject);
      expect(await send(bindings, boss, newBinding)).toMatchObject({ code: 201 });
    }
  });

  it('approving a CSR also requires permission for the signer', async () => {
    const { send } = await impersonator(
      'approver',
      impersonateRule('users'),
      on(
        'certificates.k8s.io',
        'certificatesigningrequests/approval',
        'impersonate-on:user-info:update',
      ),
    );
    const spec = {
      request: certificateRequest('eve', 'dev').request,
      signerName: 'kubernetes.io/kube-apiserver-client',
      usages: ['client auth'],
    };
    const { json } = await server.post(requests, { metadata: { name: 'eve' }, spec });
    const conditions = [{ type: 'Approved', status: 'True', reason: 'Mine', message: '' }];
    const approved = { ...json, status: { conditions } };
    const response = await send(`${requests}/eve/approval`, boss, approved, 'PUT');
    expect([response.code, response.json['message']]).toEqual([
      403,
      expect.stringContaining('not permitted to approve'),
    ]);
  });

  it('rejects a kubelet client CSR created while impersonating the node', async () => {
    const node = 'system:node:n1';
    const nodes = { kind: 'Group', apiGroup: rbac, name: 'system:nodes' };
    const ofNodes = [on('certificates.k8s.io', 'certificatesigningrequests', 'create')];
    await server.post(roles, { metadata: { name: 'ask' }, rules: ofNodes });
    await bind('ask', 'ask', nodes);
    const { send } = await impersonator(
      'agent',
      impersonateRule('nodes', 'arbitrary-node'),
      on(
        'certificates.k8s.io',
        'certificatesigningrequests',
        'impersonate-on:arbitrary-node:create',
      ),
    );
    const spec = {
      request: certificateRequest(node, 'system:nodes').request,
      signerName: 'kubernetes.io/kube-apiserver-client-kubelet',
      usages: ['digital signature', 'client auth'],
    };
    const response = await send(
      requests,
      { 'Impersonate-User': node },
      { metadata: { name: 'n1' }, spec },
    );
    expect([response.code, response.json['message']]).toEqual([
      403,
      expect.stringContaining(`may not have a certificate of "${node}"`),
    ]);
  });

  it('the selfnodeclient permission does not allow requesting the certificate of a node', async () => {
    const csr = 'certificatesigningrequests';
    const { send } = await impersonator(
      'renewer',
      impersonateRule('users'),
      on('certificates.k8s.io', csr, createVerb),
      on('certificates.k8s.io', `${csr}/selfnodeclient`, createVerb),
    );
    const spec = {
      request: certificateRequest('system:node:n2', 'system:nodes').request,
      signerName: 'kubernetes.io/kube-apiserver-client-kubelet',
      usages: ['digital signature', 'client auth'],
    };
    expect((await send(requests, boss, { metadata: { name: 'n2' }, spec })).code).toBe(403);
  });

  it('a verb that ends in * is not a wildcard', async () => {
    const { send, subject } = await impersonator(
      'starry',
      ...[impersonateRule('users'), on(rbac, 'clusterrolebindings', createVerb)],
      on('*', '*', 'impersonate-on:user-info:*'),
    );
    expect((await send('/api/v1/pods', boss)).code).toBe(403);
    const newBinding = binding('starry-all', 'cluster-admin', subject);
    expect((await send(bindings, boss, newBinding)).code).toBe(403);
  });

  const uidHeader = 'x-kubernetes-pf-flowschema-uid';

  it('impersonating an APF-exempt user does not exempt the request', async () => {
    const listing = on('', 'pods', 'impersonate-on:user-info:list');
    const { send } = await impersonator('hurried', impersonateRule('users'), listing);
    const schemas = '/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas';
    const resourceRules = [
      { verbs: ['*'], apiGroups: ['*'], resources: ['*'], clusterScope: true, namespaces: ['*'] },
    ];
    const spec = {
      priorityLevelConfiguration: { name: 'exempt' },
      rules: [{ subjects: [{ kind: 'User', user: { name: 'boss' } }], resourceRules }],
    };
    expect((await server.post(schemas, { metadata: { name: 'boss' }, spec })).code).toBe(201);
    const schemaOf = async (name: string) => {
      const path = `${schemas}/${name}`;
      // Safe because every object has a UID.
      const { metadata } = (await server.request(path)).json as { metadata: { uid: string } };
      return { code: 200, headers: { [uidHeader]: metadata.uid } };
    };
    const pods = '/api/v1/pods';
    // Wait for the new FlowSchema to take effect. An administrator is exempt anyway.
    const free = await schemaOf('exempt');
    const ofBoss = async () => (await server.request(pods, { headers: boss })).headers[uidHeader];
    while ((await ofBoss()) !== free.headers[uidHeader]);
    expect(await send(pods, boss)).toMatchObject(await schemaOf('service-accounts'));
  });

  it('a policy cannot use a paramKind that the impersonator cannot read', async () => {
    const { send } = await impersonator(
      'writer',
      impersonateRule('users'),
      on('admissionregistration.k8s.io', 'validatingadmissionpolicies', createVerb),
    );
    const spec = {
      paramKind: { apiVersion: 'v1', kind: 'Secret' },
      matchConstraints: {
        resourceRules: [
          { apiGroups: [''], apiVersions: ['v1'], resources: ['pods'], operations: ['CREATE'] },
        ],
      },
      validations: [{ expression: 'false', messageExpression: 'string(params.data)' }],
    };
    const response = await send(policies, boss, { metadata: { name: 'shows' }, spec });
    expect([response.code, response.json['message']]).toEqual([
      422,
      expect.stringContaining('must have "get" permission'),
    ]);
  });

  it('non-resource permissions do not expose /inspect/v1/keys or /debug/trace', async () => {
    const { send } = await impersonator('walker', impersonateRule('users'), {
      nonResourceURLs: ['*'],
      verbs: ['impersonate-on:user-info:get'],
    });
    expect((await send('/apis', boss)).code).toBe(200);
    expect((await send('/inspect/v1/keys', boss)).code).toBe(403);
    expect((await send('/debug/trace?seconds=1', boss)).code).toBe(403);
    expect((await server.request('/inspect/v1/keys', { headers: master })).code).toBe(200);
  });

  it('honors Impersonate-User after 1,500 other headers', async () => {
    const many = Object.fromEntries(Array.from({ length: 1_500 }, (_, at) => [`a${at}`, '']));
    const { code, json } = await server.request('/api/v1/pods', {
      headers: { ...many, 'Impersonate-User': 'eve' },
    });
    expect([code, json['message']]).toEqual([
      403,
      expect.stringContaining('User "eve" cannot list'),
    ]);
  });
});
