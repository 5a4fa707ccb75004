// Tests request metrics: upstream labels, no duplicate series and bounded cardinality.
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { configMap } from '../../../support/objects.js';
import { configmaps, TestServer } from '../../../support/running-server.js';
import { itSlow } from '../../../support/slow.js';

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
  ]);
});

it('has no duplicate series', async () => {
  const series = (await lines('apiserver_request')).map((line) => line.replace(/ \S+$/, ''));
  expect(new Set(series).size).toBe(series.length);
});

itSlow('does not add a series for each unknown path', async () => {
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
