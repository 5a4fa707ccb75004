// Checks that the audit log has the events needed to reconstruct the history of an object.
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, it } from '@jest/globals';
import { startCluster } from '../../../apiserver/index.js';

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
    responseObject: { kind: 'PodList', apiVersion: 'v1', items: [{ metadata: { name: 'owner' } }] },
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
