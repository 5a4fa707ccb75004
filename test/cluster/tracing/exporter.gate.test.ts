// Runs the server with --tracing-config-file and checks the spans that a collector receives.
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from '../../support/cleanup.ts';
import { startForwardProxy } from '../../support/network/forward-proxy.ts';
import { ApiClient } from '../../support/clients/api-client.ts';
import { configMap } from '../../support/objects/objects.ts';
import { configmaps } from '../../support/servers/running-server.ts';
import { runCommand, ServerProcess } from '../../support/servers/server-process.ts';
import { Collector, type Span } from './collector.ts';

let tempDir: string;
let collector: Collector;
beforeAll(async () => {
  tempDir = await mkdtemp(join(tmpdir(), 'frontdesk-tracing-'));
  collector = await Collector.start();
});
afterAll(async () => {
  collector.stop();
  await rm(tempDir, { recursive: true, force: true });
});

const traceId = '0af7651916cd43dd8448eb211c80319c';
const spanId = 'b7ad6b7169203331';
const sampled = `00-${traceId}-${spanId}-01`;

/** Starts a server, runs `work`, stops the server and returns the exported spans. */
async function spansOf(
  config: string,
  work: (api: ApiClient) => Promise<unknown>,
  flags: readonly string[] = [],
): Promise<readonly Span[]> {
  const file = join(tempDir, 'tracing.yaml');
  const head = 'apiVersion: apiserver.config.k8s.io/v1\nkind: TracingConfiguration\n';
  await writeFile(file, `${head}endpoint: 127.0.0.1:${collector.port}\n${config}`);
  collector.spans.length = 0;
  const args = ['--in-memory', `--tracing-config-file=${file}`, ...flags];
  const server = await ServerProcess.start(args);
  const api = await ApiClient.fromKubeconfig(server.url, server.kubeconfigPath);
  await work(api);
  api.close();
  expect(await server.stop()).toMatchObject({ code: 0 });
  return [...collector.spans];
}

describe('a request with a sampled traceparent', () => {
  let spans: readonly Span[];
  beforeAll(async () => {
    spans = await spansOf('', async (api) => {
      const headers = { traceparent: sampled, tracestate: 'vendor=one', 'Audit-Id': 'traced' };
      await api.post(configmaps, configMap('traced'), { headers });
      await api.get(configmaps);
      await api.get(configmaps, { headers: { traceparent: sampled.replace(/01$/, '00') } });
      await api.get(configmaps, { headers: { traceparent: sampled.toUpperCase() } });
    });
  });

  it('continues the trace, while other requests are not recorded', () => {
    const servers = spans.filter(({ kind }) => kind === 2);
    expect(servers).toEqual([
      expect.objectContaining({
        name: 'POST /api/v1/namespaces/{:namespace}/configmaps',
        traceId,
        parentId: spanId,
        state: 'vendor=one',
        links: [],
        attributes: expect.objectContaining({
          'audit-id': 'traced',
          'http.request.method': 'POST',
          'http.response.status_code': '201',
          'url.path': configmaps,
          'frontdesk.key': '/registry/configmaps/default/traced',
        }),
        resource: expect.objectContaining({ 'service.name': 'apiserver' }),
      }),
    ]);
  });

  it('has a child span for each stage', () => {
    const [server] = spans.filter(({ kind }) => kind === 2);
    const steps = spans.filter(({ parentId }) => parentId === server?.spanId);
    expect(steps.map(({ name }) => name)).toContain('raft commit');
    for (const step of steps) {
      expect(step.traceId).toBe(traceId);
      expect(step.startMs).toBeGreaterThanOrEqual(server?.startMs ?? Infinity);
      expect(step.endMs).toBeLessThanOrEqual(server?.endMs ?? 0);
    }
    expect(spans).toHaveLength(1 + steps.length);
  });
});

it('reaches a collector on loopback directly, whatever the proxy variables say', async () => {
  const proxy = await startForwardProxy();
  const before = process.env;
  process.env = { ...before, https_proxy: proxy.url, no_proxy: '', NO_PROXY: '' };
  onTestFinished(() => (process.env = before));
  const spans = await spansOf('samplingRatePerMillion: 1000000', (api) => api.get(configmaps));
  expect(spans.length).toBeGreaterThan(0);
  expect(proxy.requests).toEqual([]);
});

it('samples by rate, and links to the trace of a non-administrator instead of continuing it', async () => {
  const tokens = join(tempDir, 'tokens.csv');
  await writeFile(tokens, 'token-of-ada,ada,1\n');
  const spans = await spansOf(
    'samplingRatePerMillion: 1000000\n',
    (api) =>
      api.get(`${configmaps}/none`, {
        isAdmin: false,
        headers: { traceparent: sampled, Authorization: 'Bearer token-of-ada' },
      }),
    [`--token-auth-file=${tokens}`, '--authorization-mode=AlwaysAllow'],
  );
  const found = spans.find(({ attributes }) => attributes['user.name'] === 'ada');
  expect(found).toMatchObject({
    name: 'GET /api/v1/namespaces/{:namespace}/configmaps/{:name}',
    parentId: '',
    links: [`${traceId}/${spanId}`],
  });
  expect(found?.traceId).not.toBe(traceId);
});

it.each([
  ['kind: Pod', "Object 'apiVersion' is missing"],
  ['kind: Pod\napiVersion: v1', 'no kind "Pod" is registered'],
  [
    'kind: TracingConfiguration\napiVersion: apiserver.config.k8s.io/v1\nrate: 1',
    'unknown field "rate"',
  ],
])('rejects the configuration %j: %s', async (text, why) => {
  const file = join(tempDir, 'wrong.yaml');
  await writeFile(file, text);
  const { code, stderr } = await runCommand(['serve', `--tracing-config-file=${file}`]);
  expect(code).not.toBe(0);
  expect(stderr).toContain(why);
});
