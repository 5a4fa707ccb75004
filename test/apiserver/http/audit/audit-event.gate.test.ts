import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { AuditRecord } from '../../../../apiserver/http/audit/audit-event.ts';
import { parseRequestInfo } from '../../../../apiserver/http/filters/request-info.ts';
import { startCluster } from '../../../../cluster/index.ts';
import { configmaps, TestServer } from '../../../support/servers/running-server.ts';

// Tests requestObject in audit events for different encodings and with omitManagedFields.
describe('request and response bodies', () => {
  interface Event {
    readonly verb: string;
    readonly requestURI: string;
    readonly requestObject?: object;
    readonly responseStatus: { readonly code: number };
    readonly annotations: object;
  }

  const policy =
    'apiVersion: audit.k8s.io/v1\nkind: Policy\nomitManagedFields: true\nomitStages: [RequestReceived]\nrules: [{level: Request}]\n';

  const yaml = 'metadata: {name: a}\ndata: {word: plain}\n';
  const json = '{"metadata": {"name": "b"}, "data": {"word": "plain"}}';
  const spaces = ' '.repeat(1024 * 1024);
  const unknown = `{"none": "${spaces}", ${json.slice(1)}`;
  const owned = '{"metadata": {"managedFields": []}, "data": {"word": "other"}}';
  const padded = { none: spaces.repeat(2), data: { word: 'padded' } };
  const jsonPatch = '[{"op": "remove", "path": "/data/word"}]';

  const sent = [
    ['POST', '', 'application/yaml', yaml],
    ['POST', '', 'application/json', spaces + json],
    ['POST', '', 'application/json', unknown.replace('"b"', '"c"')],
    ['PATCH', '/a', 'application/apply-patch+yaml', `apiVersion: v1\nkind: ConfigMap\n${yaml}`],
    ['PATCH', '/b', 'application/merge-patch+json', owned],
    ['PATCH', '/b', 'application/merge-patch+json', JSON.stringify(padded)],
    ['PATCH', '/b', 'application/json-patch+json', jsonPatch],
    ['DELETE', '/b', 'application/json', '{"propagationPolicy": "Background"}'],
  ] as const;

  let events: readonly Event[];
  beforeAll(async () => {
    const first = await TestServer.start();
    const log = join(first.folder, 'audit.log');
    const file = join(first.folder, 'policy.yaml');
    await writeFile(file, policy);
    const server = await TestServer.start([
      `--audit-log-path=${log}`,
      `--audit-policy-file=${file}`,
    ]);
    for (const [method, name, type, body] of sent) {
      const headers = { 'Content-Type': type, 'Content-Length': `${body.length}` };
      await server.request(`${configmaps}${name}?fieldManager=test`, { method, headers, body });
    }
    await server.stop();
    const lines = (await readFile(log, 'utf8')).trimEnd().split('\n');
    events = lines
      .map((line) => JSON.parse(line) as Event) // Safe because each line is one audit event.
      .filter(({ requestURI }) => requestURI.startsWith(configmaps));
    await first.stop();
  });

  it('logs the decoded object for YAML, leading whitespace and unknown fields', () => {
    const created = events.filter(({ verb }) => verb === 'create');
    expect(created).toHaveLength(3);
    for (const [at, name] of ['a', 'b', 'c'].entries()) {
      expect(created[at]?.requestObject).toEqual({
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name },
        data: { word: 'plain' },
      });
      expect(created[at]?.annotations).not.toHaveProperty('audit.k8s.io/truncated');
    }
  });

  it('logs patches and DeleteOptions without managedFields, and the requests succeed', () => {
    const others = events.filter(({ verb }) => verb !== 'create');
    expect(others.map(({ responseStatus }) => responseStatus.code)).toEqual([
      200, 200, 200, 200, 200,
    ]);
    expect(others.map(({ requestObject }) => requestObject)).toEqual([
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' }, data: { word: 'plain' } },
      { metadata: {}, data: { word: 'other' } },
      padded,
      JSON.parse(jsonPatch),
      {
        kind: 'DeleteOptions',
        apiVersion: 'meta.k8s.io/__internal',
        propagationPolicy: 'Background',
      },
    ]);
  });
});

// Checks that the audit log has the events needed to reconstruct the history of an object.
describe('object history', () => {
  interface Event {
    readonly verb: string;
    readonly requestURI: string;
  }

  const pod = (name: string, metadata: object = {}) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, ...metadata },
    spec: { containers: [{ name: 'c', image: 'i' }] },
  });
  const pods = '/api/v1/namespaces/default/pods';

  let events: readonly Event[];
  beforeAll(async () => {
    const dir = await mkdtemp(join(tmpdir(), 'frontdesk-audit-'));
    const auditLogPath = join(dir, 'audit.log');
    const cluster = await startCluster({ auditLogPath });
    const admin = cluster.client();
    const { apiVersion, kind, metadata } = await admin.create(pod('owner', { labels: { a: 'b' } }));
    const ownerReferences = [{ apiVersion, kind, name: 'owner', uid: metadata.uid }];
    await admin.create(pod('owned', { ownerReferences }));
    await admin.create(pod('bound'));
    await admin.create(pod('bound')).catch(() => undefined);
    const target = { kind: 'Node', name: 'n' };
    await admin.create({ apiVersion, kind: 'Binding', metadata: { name: 'bound' }, target });
    await admin.deleteCollection({ apiVersion, kind }, { labelSelector: 'a=b' });
    for (let text = ''; !text.includes('"verb":"delete"');)
      text = await readFile(auditLogPath, 'utf8');
    await cluster.stop();
    const lines = (await readFile(auditLogPath, 'utf8')).trimEnd().split('\n');
    // Safe because each line is one audit event.
    events = lines.map((line) => JSON.parse(line) as Event);
    await rm(dir, { recursive: true });
  });

  it('a deletecollection event lists the deleted objects', () => {
    const event = events.find(({ verb }) => verb === 'deletecollection');
    expect(event).not.toHaveProperty('responseObject.items.0.kind');
    expect(event).toMatchObject({
      requestURI: `${pods}?labelSelector=a%3Db`,
      responseObject: {
        kind: 'PodList',
        apiVersion: 'v1',
        items: [{ metadata: { name: 'owner' } }],
      },
    });
  });

  it('controller writes are logged under the controller user, and reads are not logged', () => {
    expect(events.find(({ verb }) => verb === 'delete')).toMatchObject({
      user: { username: 'system:serviceaccount:kube-system:generic-garbage-collector' },
      objectRef: { resource: 'pods', namespace: 'default', name: 'owned' },
      responseStatus: { code: 200 },
    });
    expect(events.filter(({ verb }) => ['get', 'list', 'watch'].includes(verb))).toEqual([]);
  });

  it('a rejected in-process request is logged with its status code', () => {
    expect(
      events.findLast(({ requestURI }) => requestURI === `${pods}?fieldValidation=Strict`),
    ).toMatchObject({
      objectRef: { name: 'bound' },
      responseStatus: { code: 409, reason: 'AlreadyExists' },
    });
  });

  it('a Binding is logged with the name of its Pod', () => {
    const binding = events.find(({ requestURI }) => requestURI.includes('/bindings?'));
    expect(binding).toMatchObject({ objectRef: { resource: 'bindings', name: 'bound' } });
  });
});

it.each([
  ['Metadata', 10, Infinity, []],
  ['Request', 10, 20, ['first', 'second']],
  ['RequestResponse', 10, Infinity, ['first', 'second']],
  ['Request', 2_000_000, Infinity, ['audit.k8s.io/truncated', 'first']],
  ['Request', 10, 19, ['audit.k8s.io/truncated']],
])(
  'at the level %s, two patches of %i characters, with room for %d, give the annotations %j',
  (level, length, maxObjectChars, keys) => {
    const record = new AuditRecord({ level }, { type: 'path' });
    for (const key of ['first', 'second']) record.annotate(key, 'x'.repeat(length), 'Request');
    const context = {
      request: { headers: {}, socket: {} },
      user: { groups: [], extra: {} },
      userAgent: '',
      receivedAtMs: 0,
      clock: { now: () => 0 },
    };
    const line = record.toLine(context, 'ResponseComplete', { maxObjectChars, stamp: String });
    expect(Object.keys(JSON.parse(line).annotations ?? {})).toEqual(keys);
  },
);

describe('AuditRecord', () => {
  const user = { name: 'ann', uid: '7', groups: ['dev'], extra: { a: ['b'] } };
  const encode = (value) => Buffer.from(JSON.stringify(value));
  const layout = { kind: 'List', apiVersion: 'v1', itemStart: 0 };
  const pageOf = (...items) => ({
    revision: 5,
    entries: items.map((item) => ({ bytes: encode(item) })),
  });

  function eventOf(fill, { method = 'POST', url = '/api/v1/nodes', auditing, ...fields } = {}) {
    const record = new AuditRecord(
      { level: 'RequestResponse', ...auditing },
      parseRequestInfo(method, url, ''),
    );
    fill(record);
    const context = {
      request: { url, headers: {}, socket: {} },
      user,
      userAgent: '',
      isAuthorized: true,
      receivedAtMs: 0,
      clock: { now: () => 0 },
      ...fields,
    };
    const line = record.toLine(context, 'ResponseComplete', {
      maxObjectChars: Infinity,
      stamp: String,
    });
    expect(line.indexOf('\n')).toBe(line.length - 1);
    return JSON.parse(line);
  }

  describe.each([
    ['a request', (record, body) => record.recordRequest(body), (event) => event.requestObject],
    [
      'a response',
      (record, body) => record.recordResponse(encode(body)),
      (event) => event.responseObject,
    ],
    [
      'a converted response',
      (record, body) => record.recordResponse(encode({ metadata: {} }), [encode(body)]),
      (event) => event.responseObject,
    ],
    [
      'a list',
      (record, body) => record.recordListResponse(layout, pageOf(body)),
      (event) => event.responseObject?.items[0],
    ],
    [
      'a converted list',
      (record, body) =>
        record.recordListResponse(layout, pageOf(), [encode(body), Buffer.from('\n')]),
      (event) => event.responseObject,
    ],
  ])('%s', (_title, add, read) => {
    const body = { metadata: { name: 'a', managedFields: [] } };
    it.each([
      [{}, body],
      [{ omitsManagedFields: true }, { metadata: { name: 'a' } }],
      [{ level: 'Metadata' }, undefined],
    ])('with %j is logged as %j', (auditing, expected) => {
      const event = eventOf((record) => add(record, body), { auditing });
      expect([read(event), event.annotations]).toEqual([expected, undefined]);
    });

    it('of more than 3.5 MiB is left out', () => {
      const event = eventOf((record) => add(record, { ...body, data: 'x'.repeat(3.5 * 2 ** 20) }));
      expect(read(event)?.metadata).toBeUndefined();
      expect(event.annotations).toEqual({ 'audit.k8s.io/truncated': 'true' });
    });
  });

  it.each([
    ['POST', '', true, { name: 'stored', uid: 'new', resourceVersion: '3' }],
    ['POST', '', false, {}],
    [
      'PUT',
      '/a/status',
      true,
      { name: 'a', uid: 'sent', resourceVersion: '3', subresource: 'status' },
    ],
    ['PATCH', '/a', true, { name: 'a' }],
  ])('%s nodes%s, if authorized (%s), refers to %j', (method, path, isAuthorized, expected) => {
    function fill(record) {
      record.recordRequest({ metadata: { uid: 'sent', resourceVersion: '3' } });
      record.recordResponse(encode({ metadata: { name: 'stored', uid: 'new' } }));
    }
    const { objectRef } = eventOf(fill, { method, url: `/api/v1/nodes${path}`, isAuthorized });
    expect(objectRef).toEqual({ resource: 'nodes', apiVersion: 'v1', ...expected });
  });

  it('has the whole user, and the constraint of an impersonation', () => {
    const target = { ...user, name: 'bob', impersonation: { constraint: 'impersonate:user-info' } };
    expect(eventOf(() => undefined, { impersonator: user, user: target })).toMatchObject({
      user: { username: 'ann', uid: '7', groups: ['dev'], extra: { a: ['b'] } },
      impersonatedUser: { username: 'bob' },
      authenticationMetadata: { impersonationConstraint: 'impersonate:user-info' },
    });
  });
});
