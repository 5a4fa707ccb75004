import { coreControllers, startControllers } from '../../../../../controllers/registry.ts';
import type { JsonObject, KubeObject } from '../../../../../apiserver/apimachinery/kube-object.ts';
import { withStoreLatency } from '../../../../support/stores/store-latency.ts';
import { RestFixture } from '../../../../support/servers/rest-fixture.ts';
import { createControllerApi } from '../../../../../cluster/server/create-controller-api.ts';

const services = { resource: 'services' };

let fixture: RestFixture;
beforeEach(async () => {
  fixture = await new RestFixture().open();
});
afterEach(() => fixture.close());

const createService = (name: string, spec: object = {}): Promise<KubeObject> =>
  fixture.create({
    ...services,
    body: { metadata: { name }, spec: { ports: [{ port: 80 }], ...spec } },
  });

const ipOf = (service: KubeObject): string =>
  (service['spec'] as JsonObject)['clusterIP'] as string;

describe('cluster IPs and node ports', () => {
  it('are unique under concurrent creates', async () => {
    const made = await Promise.all(
      Array.from({ length: 100 }, (_, i) => createService(`s${i}`, { type: 'NodePort' })),
    );
    expect(new Set(made.map(ipOf)).size).toBe(100);
    const ports = made.map((service) => JSON.stringify((service['spec'] as JsonObject)['ports']));
    expect(new Set(ports).size).toBe(100);
    expect(
      (await fixture.list({ resource: 'ipaddresses', group: 'networking.k8s.io' })).names.sort(),
    ).toEqual(made.map(ipOf).sort());
  });

  it('that a client specifies go to the first request', async () => {
    const spec = { clusterIP: '10.0.0.12' };
    const results = await Promise.allSettled([
      createService('one', spec),
      createService('two', spec),
    ]);
    expect(results.map((result) => result.status).sort()).toEqual(['fulfilled', 'rejected']);
    const error = await fixture.refusal('create', {
      ...services,
      body: { metadata: { name: 'three' }, spec: { ports: [{ port: 80 }], ...spec } },
    });
    expect(error.code).toBe(422);
    expect(error.message).toContain('provided IP is already allocated');
  });

  it('are released when the Service is deleted or no longer needs them', async () => {
    await createService('one', { clusterIP: '10.0.0.12' });
    await fixture.request('delete', { ...services, name: 'one' });
    const again = await createService('two', { clusterIP: '10.0.0.12', type: 'NodePort' });
    expect(ipOf(again)).toBe('10.0.0.12');
    await fixture.request('patch', {
      ...services,
      name: 'two',
      body: {
        spec: {
          type: 'ExternalName',
          externalName: 'example.com',
          clusterIP: null,
          clusterIPs: null,
        },
      },
      contentType: 'application/merge-patch+json',
    });
    await createService('three', { clusterIP: '10.0.0.12' });
    const { kvs } = await fixture.store.range({
      key: Buffer.from('/registry/ranges/'),
      end: Buffer.from('/registry/ranges0'),
    });
    expect(kvs).toEqual([]);
  });

  it('are not allocated by a dry run', async () => {
    await fixture.create({
      ...services,
      query: 'dryRun=All',
      body: { metadata: { name: 'dry' }, spec: { ports: [{ port: 80 }], clusterIP: '10.0.0.12' } },
    });
    expect(ipOf(await createService('real', { clusterIP: '10.0.0.12' }))).toBe('10.0.0.12');
  });

  it('stay allocated if the IPAddress is deleted', async () => {
    await startControllers(
      { api: createControllerApi(fixture.deps), signal: fixture.signal },
      coreControllers,
    );
    const addresses = { resource: 'ipaddresses', group: 'networking.k8s.io' };
    const held = ipOf(await createService('one'));
    const { uid } = (await fixture.get({ ...addresses, name: held })).metadata;
    await fixture.request('delete', { ...addresses, name: held });
    const found = async (): Promise<readonly KubeObject[]> => (await fixture.list(addresses)).items;
    for (let turns = 0; turns < 500 && (await found()).length === 0; turns++)
      await new Promise((resolve) => setImmediate(resolve));
    const [address] = await found();
    expect(address?.metadata.name).toBe(held);
    expect(address?.metadata.uid).not.toBe(uid);
    await fixture.request('delete', { ...services, name: 'one' });
    await fixture.settle();
    expect(await found()).toEqual([]);
  });

  it('are repaired when the controllers start if their allocations were lost', async () => {
    const held = ipOf(
      await createService('one', { type: 'NodePort', ports: [{ port: 80, nodePort: 30_001 }] }),
    );
    const allocationKeys = [
      `/registry/ipaddresses/${held}`,
      '/registry/ranges/servicenodeports/30001',
    ];
    const success = allocationKeys.map((key) => ({
      type: 'delete' as const,
      key: Buffer.from(key),
    }));
    await fixture.store.txn({ compare: [], success, failure: [] });
    await startControllers(
      { api: createControllerApi(fixture.deps), signal: fixture.signal },
      coreControllers,
    );
    const refused = async (spec: object): Promise<string> => {
      const body = { metadata: { name: 'two' }, spec: { ports: [{ port: 80 }], ...spec } };
      return (await fixture.refusal('create', { ...services, body })).message;
    };
    expect(await refused({ clusterIP: held })).toContain('provided IP is already allocated');
    const ports = [{ port: 80, nodePort: 30_001 }];
    expect(await refused({ type: 'NodePort', ports })).toContain(
      'provided port is already allocated',
    );
  });

  it('do not leak if the Service is deleted while its IPAddress is being repaired', async () => {
    await fixture.close();
    fixture = await new RestFixture(undefined, withStoreLatency).open();
    await startControllers(
      { api: createControllerApi(fixture.deps), signal: fixture.signal },
      coreControllers,
    );
    const addresses = { resource: 'ipaddresses', group: 'networking.k8s.io' };
    const made = await Promise.all(Array.from({ length: 20 }, (_, at) => createService(`s${at}`)));
    await Promise.all(
      made.map(async (service) => {
        await fixture.request('delete', { ...addresses, name: ipOf(service) });
        await fixture.request('delete', { ...services, name: service.metadata.name ?? '' });
      }),
    );
    // Once this IPAddress is restored, all earlier repairs have finished.
    const last = ipOf(await createService('last'));
    await fixture.request('delete', { ...addresses, name: last });
    const listed = async (): Promise<string[]> => (await fixture.list(addresses)).names;
    while (!(await listed()).includes(last)) await new Promise((resolve) => setImmediate(resolve));
    expect(await listed()).toEqual([last]);
  });

  it('are reported as exhausted when the range is full', async () => {
    const all = await Promise.allSettled(
      Array.from({ length: 260 }, (_, i) => createService(`s${i}`)),
    );
    const refused = all.filter((result) => result.status === 'rejected');
    expect(refused.length).toBe(260 - 254);
    expect(String((refused[0] as PromiseRejectedResult).reason)).toContain('range is full');
  });
});

describe('the ports of one Service', () => {
  const dnsSpec = (protocols: string[], nodePort?: number) => ({
    type: 'NodePort',
    ports: protocols.map((protocol, i) => ({ name: `p${i}`, port: 53, protocol, nodePort })),
  });

  it.each([30053, undefined])('share the node port %s across protocols', async (nodePort) => {
    const { spec } = await createService('dns', dnsSpec(['TCP', 'UDP', 'SCTP'], nodePort));
    const shared = nodePort ?? Number(spec.ports[0].nodePort);
    expect(spec.ports.map((port) => port.nodePort)).toEqual([shared, shared, shared]);
  });

  it('may not share a node port within a protocol', async () => {
    await expect(createService('dns', dnsSpec(['UDP', 'UDP'], 30053))).rejects.toThrow(
      'spec.ports[1].nodePort: Duplicate value: 30053',
    );
  });
});
