import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from '@jest/globals';
import { AuditRecord } from '../../../../apiserver/http/audit/audit-event.js';
import { startCluster } from '../../../../cluster/index.js';
import { configmaps, TestServer } from '../../../support/servers/running-server.js';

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
    expect(events.findLast(({ requestURI }) => requestURI === pods)).toMatchObject({
      objectRef: { name: 'bound' },
      responseStatus: { code: 409, reason: 'AlreadyExists' },
    });
  });

  it('a Binding is logged with the name of its Pod', () => {
    const binding = events.find(({ requestURI }) => requestURI.endsWith('/bindings'));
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
