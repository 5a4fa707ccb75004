// Tests the console's request table and its links, on a running cluster.
import { startCluster } from '../../cluster/index.ts';
import { configFromOptions } from '../../cluster/flags/library-options.ts';
import { startServer } from '../../cluster/server/server.ts';
import { ApiClient } from '../support/clients/api-client.ts';
import { configMaps, controlledCluster } from '../support/servers/controlled-cluster.ts';
import { requestConsole, Viewer } from './viewer.ts';

const state = controlledCluster({ enableTestControls: true });
const login = async () => Viewer.login(await state.cluster.consoleLink());
const leases = '/apis/coordination.k8s.io/v1/namespaces/default/leases';

describe('a console link', () => {
  it('starts the console on demand, and works once', async () => {
    const { url } = (await state.api.post('/test-controls/v1/console-link', {})).json;
    expect((await requestConsole(new URL(url))).code).toBe(303);
    expect((await requestConsole(new URL(url))).code).toBe(401);
    const next = (await state.api.get('/debug/console-link')).json.url;
    expect(new URL(next).port).toBe(new URL(url).port);
    expect((await requestConsole(new URL(next))).code).toBe(303);
  });

  it('is refused to a user who may get the path but is no administrator', async () => {
    const rbac = '/apis/rbac.authorization.k8s.io/v1';
    const metadata = { name: 'debug' };
    await state.api.post(`${rbac}/clusterroles`, {
      metadata,
      rules: [{ nonResourceURLs: ['*'], verbs: ['*'] }],
    });
    await state.api.post(`${rbac}/clusterrolebindings`, {
      metadata,
      roleRef: { kind: 'ClusterRole', name: 'debug' },
      subjects: [{ kind: 'User', name: 'ada' }],
    });
    const { code, json } = await state.api.get('/debug/console-link', {
      headers: { 'Impersonate-User': 'ada' },
    });
    expect([code, json.message]).toEqual([
      403,
      expect.stringContaining('only administrators can open the console'),
    ]);
  });

  it('is available without test controls only while the console runs', async () => {
    const server = await startServer(configFromOptions({}));
    const api = new ApiClient(server.url, server.kubeconfigs.forAdmin());
    try {
      const { code, json } = await api.get('/debug/console-link');
      expect([code, json.message]).toEqual([404, 'the server was started without --console']);
      await server.openConsole({ port: 0, mayControl: false });
      const viewer = await Viewer.login((await api.get('/debug/console-link')).json.url);
      expect((await viewer.json('/requests')).rows).toMatchObject([
        { path: '/debug/console-link' },
      ]);
    } finally {
      api.close();
      await server.stop();
    }
  });

  it('is refused after the cluster has stopped, and the option must be a boolean', async () => {
    const cluster = await startCluster({ console: true });
    const link = await cluster.consoleLink();
    await cluster.stop();
    await expect(requestConsole(new URL(link))).rejects.toThrow('ECONNREFUSED');
    await expect(cluster.consoleLink()).rejects.toThrow('stopped');
    await expect(startCluster({ console: 'control' })).rejects.toThrow('true or false');
  });
});

describe('the request table', () => {
  it('hides requests for Leases unless they fail or are asked for', async () => {
    await state.api.post(leases, { metadata: { name: 'lock' } });
    await state.api.get(`${leases}/missing`);
    const viewer = await login();
    const names = async (query: string) =>
      (await viewer.json(`/requests?${query}`)).rows.map(({ name }) => name);
    expect(await names('')).toEqual(['missing']);
    expect(await names('showsBackground=true')).toEqual(['missing', 'lock']);
    expect(await names('resource=leases&status=201')).toEqual(['lock']);
    expect(await names('user=nobody')).toEqual([]);
  });

  it('finds the change of each kind of write', async () => {
    await state.api.post(configMaps, { metadata: { name: 'a' }, data: { n: '1' } });
    await state.api.patch(`${configMaps}/a`, 'merge', { data: { n: '2' } });
    await state.api.patch(`${configMaps}/a`, 'merge', { data: { n: '2' } });
    await state.api.delete(`${configMaps}/a`);
    const viewer = await login();
    const changes = await Promise.all(
      state.cluster.requests().map(({ id }) => viewer.json(`/request-changes?id=${id}`)),
    );
    const key = '/registry/configmaps/default/a';
    expect(changes).toMatchObject([
      [{ key, type: 'created' }],
      [{ key, type: 'updated', fields: [{ path: 'data.n', old: '1', new: '2' }] }],
      [],
      [{ key, type: 'deleted' }],
    ]);
    expect((await viewer.get('/request-changes?id=999999')).code).toBe(404);
  });

  it('omits the data of a Secret from its change', async () => {
    const secret = { metadata: { name: 's' }, data: { password: 'aHVudGVyMg==' } };
    await state.api.post('/api/v1/namespaces/default/secrets', secret);
    const { text } = await (
      await login()
    ).get(`/request-changes?id=${state.cluster.requests()[0].id}`);
    expect(text).toContain('/registry/secrets/default/s');
    expect(text).not.toContain('aHVudGVyMg');
  });

  it('is refused to a viewer with limited permissions', async () => {
    const accounts = '/api/v1/namespaces/default/serviceaccounts';
    await state.api.post(accounts, { metadata: { name: 'viewer' } });
    const { token } = (await state.api.post(`${accounts}/viewer/token`, { spec: {} })).json.status;
    const viewer = await Viewer.login(
      new URL(`/?token=${token}`, await state.cluster.consoleLink()).href,
    );
    for (const path of ['/report', '/requests', '/request-changes?id=1'])
      expect(await viewer.json(path)).toEqual({
        message: 'only administrators can read the request log',
      });
  });
});
