// Tests request metrics: upstream labels, no duplicate series and bounded cardinality.
import { onTestFinished } from '../../../support/cleanup.ts';
import { configMap, crd } from '../../../support/objects/objects.ts';
import { configmaps, TestServer } from '../../../support/servers/running-server.ts';
import { until } from '../../../support/until.ts';
import { startWebhook } from '../../../support/mock-servers/webhook-server.ts';

let server: TestServer;

beforeAll(async () => {
  server = await TestServer.start();
});
afterAll(() => server.stop());

const lines = async (start: string): Promise<string[]> =>
  (await server.request('/metrics')).text.split('\n').filter((line) => line.startsWith(start));

it('counts requests by status code and times them across codes', async () => {
  await server.post(configmaps, configMap('a'));
  await server.post(configmaps, configMap('a'));
  const labels =
    'component="apiserver",dry_run="",group="",resource="configmaps",scope="resource",subresource="",verb="POST",version="v1"';
  expect(await lines('apiserver_request_total')).toEqual(
    expect.arrayContaining([
      `apiserver_request_total{code="201",${labels}} 1`,
      `apiserver_request_total{code="409",${labels}} 1`,
    ]),
  );
  expect(await lines('apiserver_request_duration_seconds_count')).toContain(
    `apiserver_request_duration_seconds_count{${labels}} 2`,
  );
});

it('declares a family once when its series span several chunks', async () => {
  const plurals = ['pods', 'secrets', 'services', 'events', 'endpoints', 'configmaps'];
  for (const plural of plurals)
    for (const path of [plural, `namespaces/default/${plural}`, `namespaces/default/${plural}/x`])
      await server.request(`/api/v1/${path}`);
  expect((await lines('apiserver_request_duration_seconds_count')).length).toBeGreaterThan(18);
  expect(await lines('# TYPE apiserver_request_')).toEqual([
    '# TYPE apiserver_request_total counter',
    '# TYPE apiserver_request_duration_seconds histogram',
    '# TYPE apiserver_request_sli_duration_seconds histogram',
  ]);
});

const valueOf = async (start: string, label: string): Promise<number> =>
  Number((await lines(start)).find((line) => line.includes(label))?.split(' ')[1]);

it('reports the build, the feature gates, the size of the store and deprecated APIs', async () => {
  await server.request('/api/v1/componentstatuses');
  const { gitVersion } = (await server.request('/version')).json;
  expect(await valueOf('kubernetes_build_info', `git_version="${gitVersion}"`)).toBe(1);
  expect(await valueOf('kubernetes_feature_enabled', '"WatchList"')).toBe(1);
  expect(await valueOf('kubernetes_feature_enabled', '"StorageVersionMigrator"')).toBe(0);
  expect(await valueOf('apiserver_storage_size_bytes', 'etcd-0')).toBeGreaterThan(1000);
  expect(await lines('apiserver_requested_deprecated_apis')).toContain(
    'apiserver_requested_deprecated_apis{group="",removed_release="",resource="componentstatuses",subresource="",version="v1"} 1',
  );
  expect((await lines('apiserver_requested_deprecated_apis')).join()).not.toContain('configmaps');
});

it.each(['clusterroles', 'clusterrolebindings/cluster-admin'])(
  'records the size of the response to GET %s',
  async (path) => {
    const { body } = await server.request(`/apis/rbac.authorization.k8s.io/v1/${path}`);
    const label = `resource="${path.split('/')[0]}"`;
    expect(await valueOf('apiserver_response_sizes_sum', label)).toBe(body.length);
  },
);

it('leaves the time in a webhook out of the SLI duration', async () => {
  const webhook = await startWebhook(() => undefined);
  onTestFinished(() => webhook.close());
  const group = '/apis/admissionregistration.k8s.io/v1';
  await server.post(`${group}/validatingwebhookconfigurations`, {
    metadata: { name: 'silent' },
    webhooks: [
      {
        name: 'silent.example.com',
        clientConfig: { url: webhook.url, caBundle: webhook.caBundle },
        rules: [
          { apiGroups: [''], apiVersions: ['v1'], resources: ['secrets'], operations: ['CREATE'] },
        ],
        admissionReviewVersions: ['v1'],
        sideEffects: 'None',
        timeoutSeconds: 1,
      },
    ],
  });
  const { code } = await server.post('/api/v1/namespaces/default/secrets', {
    metadata: { name: 'a' },
  });
  expect(code).toBe(500);
  const label = 'resource="secrets",scope="resource",subresource="",verb="POST"';
  const total = await valueOf('apiserver_request_duration_seconds_sum', label);
  const sli = await valueOf('apiserver_request_sli_duration_seconds_sum', label);
  expect(total - sli).toBeGreaterThan(0.9);
  expect(sli).toBeGreaterThan(0);
});

it('drops the series of a deleted CRD', async () => {
  const crds = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
  const widgets = '/apis/example.com/v1/namespaces/default/widgets';
  const families = async () =>
    (await lines('apiserver_'))
      .filter((line) => line.includes('example.com'))
      .map((line) => line.split('{')[0]);
  await server.post(crds, crd('widgets', 'Widget'));
  await until(async () => (await server.request(widgets)).code === 200);
  await server.post(widgets, {
    apiVersion: 'example.com/v1',
    kind: 'Widget',
    metadata: { name: 'a' },
  });
  const watch = await server.api.watch(`${widgets}?watch=1`);
  await watch.until(({ type }) => type === 'ADDED');
  expect(await families()).toEqual(
    expect.arrayContaining([
      'apiserver_request_total',
      'apiserver_longrunning_requests',
      'apiserver_watch_events_total',
    ]),
  );

  await server.api.delete(`${crds}/widgets.example.com`);
  await until(async () => (await families()).length === 0);
  watch.close();
});

it('has no duplicate series', async () => {
  const series = (await lines('apiserver_request')).map((line) => line.replace(/ \S+$/, ''));
  expect(new Set(series).size).toBe(series.length);
});

it('does not add a series for each unknown path', async () => {
  await server.request('/apis/none/v1/things');
  const before = (await lines('apiserver_request')).length;
  await Promise.all(
    Array.from({ length: 50 }, (_, i) =>
      server.request(`/apis/g${i}/v1/namespaces/n/x"${i}`, { asAdmin: i % 2 === 0 }),
    ),
  );
  // The anonymous requests add one series, because they have a different status code.
  expect((await lines('apiserver_request')).length).toBeLessThanOrEqual(before + 1);
});
