// Tests the content of audit events and the evaluation of audit policies.
import { readFile, writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { join } from 'node:path';
import { parseAuditPolicy } from '../../../apiserver/http/audit/policy.ts';
import { parseRequestInfo } from '../../../apiserver/http/filters/request-info.ts';
import { configmaps, TestServer } from '../../support/servers/running-server.ts';
import { until } from '../../support/until.ts';
import { startWebhook } from '../../support/mock-servers/webhook-server.ts';

type Event = Readonly<Record<string, unknown>>;

let server: TestServer;
let serial = 0;
beforeAll(async () => {
  server = await TestServer.start();
});
afterAll(() => server.stop());

/** Starts a server, runs `work` against it and returns the audit events. */
async function collectAuditEvents(
  flags: readonly string[],
  work: (other: TestServer) => Promise<unknown>,
): Promise<readonly Event[]> {
  const path = join(server.folder, `audit-${serial++}.log`);
  const other = await TestServer.start([`--audit-log-path=${path}`, ...flags]);
  await work(other);
  await other.stop();
  const lines = (await readFile(path, 'utf8')).trimEnd().split('\n');
  // Safe because each line is one audit event.
  return lines.map((line) => JSON.parse(line) as Event);
}

const post = (other: TestServer, path: string, body: string) =>
  other.request(path, { method: 'POST', body });

describe('without a policy', () => {
  it('logs a history request as a get, and logs requests that are rejected early', async () => {
    const [past, odd] = [`/inspect/v1/changes?of=${configmaps}/a`, `${configmaps}?timeout=x`];
    const events = await collectAuditEvents([], (other) =>
      Promise.all([other.request(past), other.request(odd)]),
    );
    const last = (uri: string) => events.findLast(({ requestURI }) => requestURI === uri);
    const objectRef = { resource: 'configmaps', namespace: 'default', name: 'a' };
    expect(last(past)).toMatchObject({ level: 'Metadata', verb: 'get', objectRef });
    expect(last(odd)).toMatchObject({ verb: 'list', responseStatus: { code: 400 } });
  });

  it('logs bodies except those of Secrets and ConfigMaps', async () => {
    const pods = '/api/v1/namespaces/default/pods';
    const spec = '{\n "containers": [{"name": "c", "image": "i"}]\n}';
    const events = await collectAuditEvents([], async (other) => {
      await post(other, pods, `{"metadata": {"name": "a"},\r\n "spec": ${spec}}`);
      await post(other, configmaps, '{"metadata": {"name": "a"}, "data": {"a": "hidden"}}');
      await post(other, pods, '{"metadata": \n oops');
      await post(other, pods, '{"apiVersion": "v1", "kind": "Secret", "data": {"a": "aGlkZGVu"}}');
      await other.request(`${pods}/none`);
    });
    const [created, hidden, unread, misplaced, missing] = events.filter(
      ({ requestURI }) =>
        requestURI === pods || requestURI === configmaps || String(requestURI).endsWith('none'),
    );
    expect(created).toMatchObject({
      kind: 'Event',
      apiVersion: 'audit.k8s.io/v1',
      level: 'RequestResponse',
      verb: 'create',
      stage: 'ResponseComplete',
      requestObject: { metadata: { name: 'a' }, spec: { containers: [{ image: 'i' }] } },
      responseObject: { kind: 'Pod', metadata: { uid: expect.any(String) } },
      responseStatus: { metadata: {}, code: 201 },
      annotations: {
        'authorization.k8s.io/decision': 'allow',
        'authorization.k8s.io/reason': '',
        'pod-security.kubernetes.io/enforce-policy': 'privileged:latest',
      },
    });
    const ofMap = { resource: 'configmaps', namespace: 'default', name: 'a', apiVersion: 'v1' };
    expect(hidden).toMatchObject({
      level: 'Metadata',
      responseStatus: { code: 201 },
      objectRef: { ...ofMap, uid: expect.any(String) },
    });
    expect(JSON.stringify(hidden)).not.toContain('hidden');
    for (const rejected of [unread, misplaced])
      expect(rejected).toMatchObject({ responseStatus: { code: 400, reason: 'BadRequest' } });
    expect(misplaced).not.toHaveProperty('requestObject');
    expect(missing).toMatchObject({
      responseObject: { kind: 'Status', code: 404 },
      responseStatus: { status: 'Failure', reason: 'NotFound', message: 'pods "none" not found' },
    });
  });
});

it('logs the same credential ID when a token is issued and when it is used', async () => {
  const path = '/api/v1/namespaces/default/serviceaccounts/default/token';
  let token = '';
  const events = await collectAuditEvents([], async (other) => {
    const { text } = await other.post(path, {});
    // Safe because the response is a TokenRequest.
    ({ token } = (JSON.parse(text) as { status: { token: string } }).status);
    await other.request('/api', { asAdmin: false, headers: { Authorization: `Bearer ${token}` } });
  });
  const [issued, used] = [path, '/api'].map((uri) =>
    events.find(({ requestURI }) => requestURI === uri),
  );
  const claims = Buffer.from(token.split('.')[1] ?? '', 'base64url').toString();
  // Safe because every token has a jti claim.
  const id = `JTI=${(JSON.parse(claims) as { jti: string }).jti}`;
  const key = 'authentication.kubernetes.io/';
  expect(issued).toMatchObject({ annotations: { [`${key}issued-credential-id`]: id } });
  expect(used).toMatchObject({ user: { extra: { [`${key}credential-id`]: [id] } } });
});

it('logs the annotations that a policy gives to a TokenRequest', async () => {
  const path = '/api/v1/namespaces/default/serviceaccounts/default/token';
  const group = '/apis/admissionregistration.k8s.io/v1';
  const metadata = { name: 'tokens' };
  const rule = { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'] };
  const events = await collectAuditEvents([], async (other) => {
    await other.post(`${group}/validatingadmissionpolicies`, {
      metadata,
      spec: {
        matchConstraints: { resourceRules: [{ ...rule, resources: ['serviceaccounts/token'] }] },
        validations: [{ expression: 'false' }],
        auditAnnotations: [{ key: 'account', valueExpression: 'string(request.name)' }],
      },
    });
    await other.post(`${group}/validatingadmissionpolicybindings`, {
      metadata,
      spec: { policyName: 'tokens', validationActions: ['Deny'] },
    });
    await until(async () => (await other.post(path, {})).code === 422);
  });
  expect(events.findLast(({ requestURI }) => requestURI === path)).toMatchObject({
    annotations: { 'tokens/account': 'default' },
  });
});

it('annotates a rejected Pod with its Pod Security audit violations', async () => {
  const key = 'pod-security.kubernetes.io/';
  const pods = '/api/v1/namespaces/team/pods';
  const events = await collectAuditEvents([], async (other) => {
    const labels = { [`${key}enforce`]: 'baseline', [`${key}audit`]: 'restricted' };
    await other.post('/api/v1/namespaces', { metadata: { name: 'team', labels } });
    const containers = [{ name: 'c', image: 'i', securityContext: { privileged: true } }];
    await other.post(pods, { metadata: { name: 'a' }, spec: { containers } });
  });
  expect(events.find(({ requestURI }) => requestURI === pods)).toMatchObject({
    responseStatus: { code: 403 },
    annotations: {
      [`${key}enforce-policy`]: 'baseline:latest',
      [`${key}audit-violations`]: expect.stringMatching(/^would violate PodSecurity "restricted:/),
    },
  });
});

it.each([
  ['merge-patch', '{"data": {"pin": "not base64"}}'],
  ['strategic-merge-patch', '{"data": {"pin": "not base64"}}'],
  ['strategic-merge-patch', '{"data": {"pin": "not base64"}, "metadata": {"labels": "none"}}'],
])('redacts Secret data from the error for an invalid %s: %s', async (type, body) => {
  const secrets = '/api/v1/namespaces/default/secrets';
  const headers = { 'Content-Type': `application/${type}+json` };
  const events = await collectAuditEvents([], async (other) => {
    await other.post(secrets, { metadata: { name: 'a' }, data: { word: 'aGlkZGVu' } });
    const { code, text } = await other.request(`${secrets}/a`, { method: 'PATCH', headers, body });
    expect([code, text]).toEqual([422, expect.stringContaining('<secret contents redacted>')]);
  });
  expect(JSON.stringify(events)).toContain('<secret contents redacted>');
  expect(JSON.stringify(events)).not.toMatch(/aGlkZGVu|not base64/);
});

it('does not log a numeric Secret value from a failed apply', async () => {
  const path = '/api/v1/namespaces/default/secrets/a?fieldManager=me';
  const headers = { 'Content-Type': 'application/apply-patch+yaml' };
  const body = '{apiVersion: v1, kind: Secret, metadata: {name: a}, stringData: {pin: 271828}}';
  const events = await collectAuditEvents([], async (other) => {
    const { code, text } = await other.request(path, { method: 'PATCH', headers, body });
    expect([code, text]).toEqual([
      400,
      expect.stringContaining('.stringData.pin: expected string'),
    ]);
    expect(text).not.toContain('271828');
  });
  expect(JSON.stringify(events)).toContain('.stringData.pin: expected string');
  expect(JSON.stringify(events)).not.toContain('271828');
});

it('logs a request that fails authentication', async () => {
  const headers = { Authorization: 'Bearer guessed' };
  const events = await collectAuditEvents([], (other) =>
    other.request(configmaps, { asAdmin: false, headers }),
  );
  const ofRequest = events.filter(({ requestURI }) => requestURI === configmaps);
  expect(ofRequest).toMatchObject([
    {
      stage: 'ResponseStarted',
      user: {},
      responseStatus: { code: 401, reason: 'Unauthorized' },
    },
  ]);
});

it.each([
  [{ 'X-Forwarded-For': '192.0.2.7, nowhere, 2001:db8::1' }, ['192.0.2.7', '2001:db8::1']],
  [{ 'X-Forwarded-For': '192.0.2.7', 'X-Real-Ip': '192.0.2.8' }, ['192.0.2.7', '192.0.2.8']],
  [{ 'X-Real-Ip': '::ffff:192.0.2.8' }, ['192.0.2.8']],
])(
  'lists forwarded addresses before the peer address in sourceIPs: %j',
  async (headers, collected) => {
    const events = await collectAuditEvents([], (other) => other.request('/api', { headers }));
    expect(events.find(({ requestURI }) => requestURI === '/api')).toMatchObject({
      sourceIPs: [...collected, '127.0.0.1'],
    });
  },
);

it('truncates long headers', async () => {
  const headers = {
    'User-Agent': 'a'.repeat(1_025),
    'X-Forwarded-For': `${'192.0.2.7,'.repeat(5_000)}192.0.2.8`,
  };
  const events = await collectAuditEvents([], (other) => other.request('/api', { headers }));
  const event = events.find(({ requestURI }) => requestURI === '/api');
  expect(event?.['userAgent']).toBe(`${'a'.repeat(1_024)}...TRUNCATED`);
  const ips = event?.['sourceIPs'] as string[]; // Safe because every event has sourceIPs.
  expect(ips.length).toBeLessThan(500);
  expect(new Set(ips.slice(0, -2))).toEqual(new Set(['192.0.2.7']));
  expect(ips.slice(-2)).toEqual(['192.0.2.8', '127.0.0.1']);
});

it('truncates a long path unless the request is authorized', async () => {
  const path = `/api/v1/namespaces/${'%01'.repeat(5_000)}/pods`;
  const events = await collectAuditEvents([], async (other) => {
    await other.request(path);
    await other.request(path, { asAdmin: false });
    await other.request(path, { asAdmin: false, headers: { Authorization: 'Bearer guessed' } });
    await other.request(path, { headers: { 'Impersonate-User': 'eve' } });
  });
  const [whole, ...rejected] = events.filter(({ requestURI }) =>
    String(requestURI).includes('%01'),
  );
  expect(whole).toMatchObject({ requestURI: path });
  expect(rejected).toHaveLength(3);
  for (const event of rejected) expect(JSON.stringify(event).length).toBeLessThan(30_000);
});

it('logs the impersonated user', async () => {
  const events = await collectAuditEvents([], async (other) => {
    await other.request('/api', { headers: { 'Impersonate-User': 'anna' } });
  });
  expect(events.find(({ requestURI }) => requestURI === '/api')).toMatchObject({
    user: { groups: ['system:masters', 'system:authenticated'] },
    impersonatedUser: { username: 'anna', groups: ['system:authenticated'] },
  });
});

it('logs the outcome of a write whose client disconnected', async () => {
  const hook = await startWebhook(() => undefined);
  const events = await collectAuditEvents([], async (other) => {
    await other.post('/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', {
      metadata: { name: 'a' },
      webhooks: [
        {
          name: 'a.example.com',
          sideEffects: 'None',
          admissionReviewVersions: ['v1'],
          clientConfig: { url: hook.url, caBundle: hook.caBundle },
          rules: [
            { apiGroups: [''], apiVersions: ['v1'], operations: ['*'], resources: ['services'] },
          ],
        },
      ],
    });
    const path = '/api/v1/namespaces/default/services';
    const sent = request(other.options(path, { method: 'POST' }));
    const disconnected = new Promise((resolve) => sent.once('error', resolve));
    hook.respond = () => {
      sent.destroy();
      return undefined;
    };
    sent.end('{"metadata": {"name": "a"}, "spec": {"ports": [{"port": 80}]}}');
    await disconnected;
    const isInFlight = async (): Promise<boolean> =>
      !/inflight_requests\{request_kind="mutating"\} 0/.test(
        (await other.request('/metrics')).text,
      );
    while (await isInFlight());
  });
  await hook.close();
  expect(events.find(({ requestURI }) => String(requestURI).endsWith('services'))).toMatchObject({
    sourceIPs: ['127.0.0.1'],
    requestObject: { metadata: { name: 'a' } },
    responseStatus: { code: 504, message: 'Timeout: the request was aborted' },
  });
});

it('logs the resourceVersion of an update and the status of a forbidden watch', async () => {
  const events = await collectAuditEvents([], async (other) => {
    await post(other, configmaps, '{"metadata": {"name": "a"}}');
    const body = '{"metadata": {"name": "a", "resourceVersion": "1"}}';
    await other.request(`${configmaps}/a`, { method: 'PUT', body });
    const headers = { 'Impersonate-User': 'anna' };
    await other.request('/api/v1/pods?watch=true', { headers });
    // When impersonation is denied, the name of the user must not end up in objectRef.
    await other.request('/api/v1/nodes', { method: 'POST', body: '{}', headers, asAdmin: false });
  });
  const of = (verb: string) => events.filter((event) => event['verb'] === verb);
  expect(of('update')).toMatchObject([
    { responseStatus: { code: 409 }, objectRef: { name: 'a', resourceVersion: '1' } },
  ]);
  const rejected = { responseObject: { kind: 'Status', code: 403 } };
  expect(of('watch')).toMatchObject([
    { stage: 'ResponseStarted', ...rejected },
    { stage: 'ResponseComplete', ...rejected },
  ]);
  const created = events.find(({ requestURI }) => requestURI === '/api/v1/nodes');
  expect(created).toMatchObject({ responseStatus: { details: { kind: 'users', name: 'anna' } } });
  expect(created?.['objectRef']).toEqual({ resource: 'nodes', apiVersion: 'v1' });
});

describe('a policy', () => {
  const policy = (rules: string): string =>
    `apiVersion: audit.k8s.io/v1\nkind: Policy\nomitStages: [RequestReceived]\nrules:\n${rules}`;

  it('uses the first matching rule', async () => {
    const file = join(server.folder, 'policy.yaml');
    await writeFile(file, policy('- {level: None, verbs: [get]}\n- {level: Metadata}\n'));
    const events = await collectAuditEvents([`--audit-policy-file=${file}`], async (other) => {
      await other.request(`${configmaps}/a`);
      await post(other, configmaps, '{"metadata": {"name": "a"}}');
    });
    const seen = events.filter(({ requestURI }) => String(requestURI).startsWith(configmaps));
    expect(seen).toEqual([expect.objectContaining({ level: 'Metadata', verb: 'create' })]);
  });

  it('with resourceNames matches a list that selects that name', async () => {
    const file = join(server.folder, 'named.yaml');
    const resources = '[{group: "", resources: [configmaps], resourceNames: [a]}]';
    await writeFile(file, policy(`- {level: Metadata, resources: ${resources}}\n`));
    const events = await collectAuditEvents([`--audit-policy-file=${file}`], async (other) => {
      for (const name of ['a', 'b'])
        await other.request(`${configmaps}?fieldSelector=metadata.name%3D${name}`);
    });
    expect(events).toEqual([
      expect.objectContaining({ verb: 'list', objectRef: expect.objectContaining({ name: 'a' }) }),
    ]);
  });

  const anna = { name: 'anna', uid: '', groups: ['dev'], extra: {} };
  it.each([
    ['users: [anna]', 'GET /api/v1/nodes', true],
    ['userGroups: [ops]', 'GET /api/v1/nodes', false],
    ['resources: [{group: "", resources: [pods]}]', 'GET /api/v1/namespaces/a/pods/b', true],
    ['resources: [{group: "", resources: [pods]}]', 'GET /api/v1/namespaces/a/pods/b/log', false],
    ['resources: [{group: "", resources: ["*/log"]}]', 'GET /api/v1/namespaces/a/pods/b/log', true],
    [
      'resources: [{group: "", resources: ["pods/*"]}]',
      'GET /api/v1/namespaces/a/pods/b/log',
      true,
    ],
    ['resources: [{group: "", resources: ["pods/*"]}]', 'GET /api/v1/namespaces/a/pods/b', true],
    ['resources: [{group: "", resources: ["*/log"]}]', 'GET /api/v1/namespaces/a/pods/b', false],
    ['resources: [{group: "*", resources: [pods]}]', 'GET /api/v1/namespaces/a/pods/b', true],
    ['resources: [{group: "*"}]', 'GET /apis/apps/v1/namespaces/a/deployments', true],
    ['resources: [{group: "*"}]', 'GET /apis', false],
    ['resources: [{group: apps}]', 'GET /apis/apps/v1/namespaces/a/deployments', true],
    [
      'resources: [{group: "", resources: [pods], resourceNames: [c]}]',
      'GET /api/v1/namespaces/a/pods/b',
      false,
    ],
    ['namespaces: [a]', 'GET /api/v1/namespaces/a/pods', true],
    ['nonResourceURLs: ["/healthz*"]', 'GET /healthz/ping', true],
    ['nonResourceURLs: [/metrics]', 'GET /api/v1/nodes', false],
  ])('with %s: %s', (rule, request, matches) => {
    const [method = '', path = ''] = request.split(' ');
    const { level } = parseAuditPolicy(policy(`- {level: Request, ${rule}}`))(
      anna,
      parseRequestInfo(method, path, ''),
    );
    expect(level).toBe(matches ? 'Request' : 'None');
  });

  it('reports and ignores unknown fields', () => {
    const collected: string[] = [];
    const evaluatePolicy = parseAuditPolicy(policy('- {level: Request, user: [bob]}'), (issues) => {
      collected.push(...issues);
    });
    expect(collected).toEqual(['unknown field "rules[0].user"']);
    expect(evaluatePolicy(anna, parseRequestInfo('GET', '/api/v1/nodes', '')).level).toBe(
      'Request',
    );
  });

  it.each([
    ['resources: [{group: apps/v1}]', '.resources.group: Invalid value: "apps/v1": a lowercase'],
    ['resources: [{group: "*.k8s.io"}]', 'Invalid value: "*.k8s.io": a lowercase RFC 1123'],
    ['resources: [{resourceNames: [a]}]', 'using resourceNames requires at least one resource'],
    ['namespaces: [a], nonResourceURLs: [/a]', '[0].nonResourceURLs: Invalid value: ["/a"]: rules'],
    ['nonResourceURLs: [a]', 'nonResourceURLs[0]: Invalid value: "a": non-resource URL rules must'],
    ['nonResourceURLs: ["/a*b"]', "wildcards '*' must be the final character of the rule"],
    ['omitStages: [All]', 'rules[0].omitStages[0]: Invalid value: "All": allowed stages are Req'],
    ['verbs: get', 'cannot unmarshal string into field rules[0].verbs of type list'],
  ])('with %s is rejected', (rule, why) => {
    expect(() => parseAuditPolicy(policy(`- {level: None, ${rule}}`))).toThrow(why);
  });

  it('that is invalid fails startup', async () => {
    const file = join(server.folder, 'wrong.yaml');
    await writeFile(file, policy('- {level: All}'));
    for (const log of [['--audit-log-path=-'], []])
      await expect(TestServer.start([`--audit-policy-file=${file}`, ...log])).rejects.toThrow(
        'rules[0].level: Unsupported value: "All": supported values: "None", "Metadata", "Request", "RequestResponse"',
      );
  });
});
