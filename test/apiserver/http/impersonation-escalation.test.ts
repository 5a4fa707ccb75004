// Constrained impersonation of an administrator must not escalate privileges: secondary checks
// (bind, escalate, approve, read) also require permission for the impersonating user.
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { certificateRequest } from '../../support/certificate-request.js';
import { TestServer, type HttpResponse } from '../../support/running-server.js';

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
  const aggregated = { metadata: { name: 'sum' }, aggregationRule: { clusterRoleSelectors: [{}] } };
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
    on('certificates.k8s.io', 'certificatesigningrequests', 'impersonate-on:arbitrary-node:create'),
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
  expect([code, json['message']]).toEqual([403, expect.stringContaining('User "eve" cannot list')]);
});
