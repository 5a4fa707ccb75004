// stored-by-31766d5b.json has the keys and values that frontdesk 0.5.0 stored for objects which one
// of these releases rejects or changes. Their managedFields are left out.
import { readFileSync } from 'node:fs';
import { freePorts } from '../../support/network/free-ports.ts';
import { TestServer } from '../../support/servers/running-server.ts';
import { until } from '../../support/until.ts';

const file = new URL('stored-by-31766d5b.json', import.meta.url);
const stored = JSON.parse(readFileSync(file, 'utf8'));
const base64 = (text) => Buffer.from(text).toString('base64');

/** The CRD comes last, because deleting it deletes its objects. */
const targets = [
  ['Peer', '/apis/stale.example.com/v1/peers/stale', { message: 'seen' }],
  ['Pod', '/api/v1/namespaces/default/pods/stale', { message: 'seen' }],
  [
    'ResourceClaim',
    '/apis/resource.k8s.io/v1/namespaces/default/resourceclaims/stale',
    { allocation: { devices: {} } },
  ],
  [
    'ValidatingAdmissionPolicy',
    '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/stale.static.k8s.io',
    { observedGeneration: 7 },
  ],
  [
    'CustomResourceDefinition',
    '/apis/apiextensions.k8s.io/v1/customresourcedefinitions/peers.stale.example.com',
    { storedVersions: ['v1'] },
  ],
];

describe.each(['1.35', '1.36', '1.37'])('as Kubernetes %s', (release) => {
  let server: TestServer;
  beforeAll(async () => {
    const etcdUrl = `http://127.0.0.1:${(await freePorts(1))[0]}`;
    server = await TestServer.start([
      `--kubernetes-version=${release}`,
      `--listen-client-urls=${etcdUrl}`,
    ]);
    for (const [key, object] of Object.entries(stored)) {
      const body = JSON.stringify({ key: base64(key), value: base64(JSON.stringify(object)) });
      await (await fetch(`${etcdUrl}/v3/kv/put`, { method: 'POST', body })).text();
    }
  });
  afterAll(() => server.stop());

  it.each(targets)(
    'a stored %s can be read, labeled, given a status and deleted',
    async (kind, path, status) => {
      const { api } = server;
      const { spec } = Object.values(stored).find((object) => object.kind === kind);
      await until(async () => (await api.get(path)).code === 200);
      expect((await api.get(path)).json.spec).toEqual(spec);

      const patch = async (target, body) => (await api.patch(target, 'merge', body)).json;
      const metadata = { labels: { seen: 'yes' } };
      expect(await patch(path, { metadata })).toMatchObject({ metadata, spec });
      expect(await patch(`${path}/status`, { status })).toMatchObject({ status });

      expect((await api.delete(path)).code).toBe(200);
      if (kind !== 'CustomResourceDefinition')
        await patch(path, { metadata: { finalizers: null } });
      await until(async () => (await api.get(path)).code === 404);
    },
  );
});
