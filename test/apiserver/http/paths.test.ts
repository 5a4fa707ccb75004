// Tests non-resource endpoints and unknown paths.
import { crd } from '../../controllers/crd-fixture.ts';
import { configMap } from '../../support/objects/objects.ts';
import { configmaps, TestServer } from '../../support/servers/running-server.ts';

let server: TestServer;

beforeAll(async () => {
  server = await TestServer.start();
});
afterAll(() => server.stop());

describe('unknown paths', () => {
  it.each([
    ['GET', '/api/v1/nonsense', 404, 'the server could not find the requested resource'],
    [
      'GET',
      '/api/v1/namespaces/default/nodes',
      404,
      'the server could not find the requested resource',
    ],
    // Permissions in one namespace must not reach another Namespace object.
    [
      'DELETE',
      '/api/v1/namespaces/default/namespaces/kube-system',
      404,
      'the server could not find the requested resource',
    ],
    [
      'GET',
      '/apis//v1/namespaces/default/secrets',
      404,
      'the server could not find the requested resource',
    ],
    ['GET', '/api/v1/namespaces//nodes', 404, 'the server could not find the requested resource'],
    ['GET', `${configmaps}/a/nonsense`, 404, 'the server could not find the requested resource'],
    ['GET', '/apis/apps/v9/deployments', 404, 'the server could not find the requested resource'],
    [
      'GET',
      '/apis/authentication.k8s.io/v1/tokenreviews/a',
      404,
      'the server could not find the requested resource',
    ],
    ['POST', '/api/v1/bindings', 404, 'the server could not find the requested resource'],
    [
      'POST',
      '/api/v1/configmaps',
      405,
      'the server does not allow this method on the requested resource',
    ],
    ['PUT', configmaps, 405, 'the server does not allow this method on the requested resource'],
    [
      'POST',
      `${configmaps}/a`,
      405,
      'the server does not allow this method on the requested resource',
    ],
    [
      'DELETE',
      '/api/v1/namespaces',
      405,
      'the server does not allow this method on the requested resource',
    ],
    ['OPTIONS', configmaps, 405, 'the server does not allow this method on the requested resource'],
  ])('%s %s is %d', async (method, path, code, message) => {
    const response = await server.request(path, { method });
    expect(response.code).toBe(code);
    expect(response.json).toMatchObject({ kind: 'Status', status: 'Failure', message, code });
  });

  it('include creating a namespaced custom resource at cluster scope', async () => {
    await server.post('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', crd());
    while ((await server.request('/apis/example.com/v1/widgets')).code === 404);
    const widget = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'a' } };
    expect((await server.post('/apis/example.com/v1/widgets', widget)).code).toBe(404);
    const inNamespace = '/apis/example.com/v1/namespaces/default/widgets';
    expect((await server.post(inNamespace, widget)).code).toBe(201);
  });

  it('outside the API return a plain 404 without the path index, which only / serves', async () => {
    for (const path of ['/nonsense', '/openapi', '/openapi/v3/apis/nonsense']) {
      const { code, text } = await server.request(path);
      expect([code, text]).toEqual([404, '404 page not found\n']);
    }
    const { paths } = (await server.request('/')).json;
    expect(paths).toEqual(expect.arrayContaining(['/apis/apps/v1', '/metrics']));
  });

  it('include /api/kubernetes and unknown groups, but not a trailing slash', async () => {
    expect((await server.request('/api/kubernetes')).code).toBe(404);
    expect((await server.request('/apis/nonsense')).code).toBe(404);
    expect((await server.request('/apis/apps/')).code).toBe(200);
  });
});

describe('health', () => {
  it('returns `ok`, or lists every check with ?verbose', async () => {
    expect((await server.request('/livez')).text).toBe('ok');
    const verbose = await server.request('/readyz?verbose');
    expect(verbose.headers['content-type']).toBe('text/plain; charset=utf-8');
    expect(verbose.text).toMatch(/^\[\+\]ping ok\n(?:\[\+\]\S+ ok\n)+readyz check passed\n$/);
  });

  it('skips excluded checks and warns about unknown ones', async () => {
    const { text } = await server.request('/livez?verbose&exclude=etcd&exclude=foo,bar');
    expect(text).toBe(
      '[+]ping ok\n[+]etcd excluded: ok\nwarn: some health checks cannot be excluded: no matches for "foo", "bar"\nlivez check passed\n',
    );
  });

  it('serves each check at its own path', async () => {
    expect((await server.request('/readyz/etcd')).text).toBe('ok');
    expect((await server.request('/readyz/nonsense')).code).toBe(404);
  });
});

describe('/version', () => {
  it('reports a semantic version and the platform', async () => {
    const { json } = await server.request('/version');
    expect(json).toMatchObject({ major: '1', minor: '36' });
    expect(json['gitVersion']).toMatch(/^v1\.36\.\d+\+frontdesk$/);
    expect(json['platform']).toMatch(/^\w+\/\w+$/);
  });
});

describe('/inspect/v1/keys', () => {
  it('lists keys and their revision history', async () => {
    await server.post(configmaps, configMap('shown', { v: '1' }));
    await server.request(`${configmaps}/shown`, {
      method: 'PATCH',
      headers: { 'Content-Type': 'application/merge-patch+json' },
      body: '{"data":{"v":"2"}}',
    });
    await server.request(`${configmaps}/shown`, { method: 'DELETE' });
    const key = '/registry/configmaps/default/shown';
    const { json } = await server.request(`/inspect/v1/keys?history=${key}`);
    expect(json['events']).toMatchObject([
      { type: 'put', kv: { key, version: 1, value: { data: { v: '1' } } } },
      { type: 'put', kv: { key, version: 2, value: { data: { v: '2' } } } },
      { type: 'delete' },
    ]);
    const list = await server.request('/inspect/v1/keys?prefix=/registry/namespaces/');
    expect(JSON.stringify(list.json)).toContain('/registry/namespaces/default');
    expect(await server.request('/inspect/v1/keys?prefix=/none/')).toMatchObject({
      json: { count: 0, keys: [] },
      // The body is streamed, so that other requests are served in between.
      headers: { 'transfer-encoding': 'chunked' },
    });
  });

  it('is for administrators only', async () => {
    const response = await server.request('/inspect/v1/keys', {
      headers: { 'Impersonate-User': 'anna' },
    });
    expect(response.code).toBe(403);
  });
});

describe('/metrics', () => {
  it('counts requests made before the first scrape', async () => {
    await server.request('/api/v1/nodes');
    const { text, headers } = await server.request('/metrics');
    expect(headers['content-type']).toContain('text/plain');
    for (const name of [
      'apiserver_request_total{code="200",component="apiserver",dry_run="",group="",resource="nodes",scope="cluster",subresource="",verb="LIST",version="v1"} 1',
      'apiserver_request_duration_seconds_bucket{',
      'apiserver_current_inflight_requests{request_kind="mutating"}',
      'apiserver_storage_objects{resource="configmaps"}',
      'etcd_server_has_leader 1',
      'process_resident_memory_bytes',
    ]) {
      expect(text).toContain(name);
    }
  });
});
