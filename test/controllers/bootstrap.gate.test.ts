// Tests the objects that a new cluster starts with.
import { bootstrap } from '../../apiserver/bootstrap/bootstrap.ts';
import { publishAddress } from '../../apiserver/bootstrap/kubernetes-service.ts';
import { startControllers } from '../../controllers/registry.ts';
import { RestFixture } from '../support/servers/rest-fixture.ts';
import { createControllerApi } from '../../cluster/server/create-controller-api.ts';

let fixture: RestFixture;
beforeEach(async () => {
  fixture = new RestFixture();
  await fixture.deps.caches.start(fixture.signal);
  await bootstrap(fixture.deps);
  await startControllers({ api: createControllerApi(fixture.deps), signal: fixture.signal });
});
afterEach(() => fixture.close());

describe('bootstrap', () => {
  it('creates the system namespaces, PriorityClasses and default roles', async () => {
    expect((await fixture.list({ resource: 'namespaces' })).names).toEqual([
      'default',
      'kube-node-lease',
      'kube-public',
      'kube-system',
    ]);
    const classes = await fixture.list({ resource: 'priorityclasses', group: 'scheduling.k8s.io' });
    expect(classes.names).toEqual(['system-cluster-critical', 'system-node-critical']);
    const rbac = { group: 'rbac.authorization.k8s.io' };
    const roles = await fixture.list({ resource: 'clusterroles', ...rbac });
    expect(roles.names).toEqual(expect.arrayContaining(['admin', 'cluster-admin', 'edit', 'view']));
    const admin = roles.items.find((role) => role.metadata.name === 'admin')!;
    expect(JSON.stringify(admin['rules'])).toContain('poddisruptionbudgets');
  });

  it('changes nothing when it runs again', async () => {
    const { revision } = await fixture.store.status();
    await bootstrap(fixture.deps);
    expect((await fixture.store.status()).revision).toBe(revision);
  });

  it('updates the kubernetes Endpoints with the server address at each start', async () => {
    const service = { resource: 'services', name: 'kubernetes' };
    const endpoints = { resource: 'endpoints', name: 'kubernetes' };
    await publishAddress(fixture.deps, { serviceIp: '10.0.0.1', ip: '192.0.2.1', port: 6443 });
    expect((await fixture.get(service))['spec']).toMatchObject({ clusterIP: '10.0.0.1' });
    await publishAddress(fixture.deps, { serviceIp: '10.0.0.1', ip: '127.0.0.1', port: 6443 });
    expect(JSON.stringify(await fixture.get(endpoints))).toContain('"127.0.0.1"');
  });

  it('lists several servers once each, with an EndpointSlice for each port', async () => {
    const address = { serviceIp: '10.0.0.1', ip: '192.0.2.1', port: 6443 };
    const slices = async () =>
      (await fixture.list({ group: 'discovery.k8s.io', resource: 'endpointslices' })).items.map(
        (slice) => [
          slice.metadata.name,
          slice['ports'][0].port,
          ...slice['endpoints'].flatMap(({ addresses }) => addresses),
        ],
      );
    const second = { ip: '192.0.2.2', port: 6443 };
    const third = { ip: '192.0.2.1', port: 6444 };
    await publishAddress(fixture.deps, address, [third, second, address, second]);
    expect(await slices()).toEqual([
      ['kubernetes', 6443, '192.0.2.1', '192.0.2.2'],
      ['kubernetes-ipv4-6444', 6444, '192.0.2.1'],
    ]);
    await publishAddress(fixture.deps, address, [third]);
    expect(await slices()).toEqual([['kubernetes', 6444, '192.0.2.1']]);
  });
});
