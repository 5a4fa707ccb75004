// Tests API servers on a real etcd (--etcd-servers): outages and recovery, several servers on one
// etcd, the storage flags, and access with etcdctl.
import { rm } from 'node:fs/promises';
import { ApiClient, type ApiResponse, type Json } from '../support/clients/api-client.ts';
import { describeWithEtcd } from '../support/programs/describe-with-etcd.ts';
import { EtcdProcess, etcdctl } from '../support/programs/etcd-process.ts';
import { makeEtcdTls } from '../support/certificates/etcd-tls.ts';
import { configMap } from '../support/objects/objects.ts';
import { runCommand, ServerProcess } from '../support/servers/server-process.ts';

const configmaps = '/api/v1/namespaces/default/configmaps';
const services = '/api/v1/namespaces/default/services';

describeWithEtcd('API servers on a real etcd', () => {
  const cleanups: (() => Promise<unknown>)[] = [];
  afterEach(async () => {
    for (const close of cleanups.splice(0).reverse()) await close();
  });

  const startEtcd = async (): Promise<EtcdProcess> => {
    const etcd = await EtcdProcess.start();
    cleanups.push(() => etcd.stop());
    return etcd;
  };
  const startServer = async (etcd: EtcdProcess, ...flags: string[]): Promise<ServerWithClient> => {
    const server = await ServerProcess.start([
      '--in-memory',
      `--etcd-servers=${etcd.endpoint}`,
      ...flags,
    ]);
    const api = await ApiClient.fromKubeconfig(server.url, server.kubeconfigPath);
    cleanups.push(async () => {
      api.close();
      await server.stop();
    });
    return { server, api };
  };

  it('return 503 while etcd is down and lose no events', async () => {
    const etcd = await startEtcd();
    const { api } = await startServer(etcd);
    const resourceVersion = String(metadataOf((await api.get(configmaps)).json)['resourceVersion']);
    const watch = await api.watch(`${configmaps}?watch=1&resourceVersion=${resourceVersion}`);
    expect((await api.post(configmaps, configMap('before'))).code).toBe(201);
    await etcd.kill();
    const [read, live, ready, metrics] = await Promise.all([
      api.get(`${configmaps}/before`),
      api.get('/livez'),
      api.get('/readyz?verbose'),
      api.get('/metrics'),
    ]);
    // The failed read shows that the server has noticed the closed connection. A write that it sent
    // before then would get a 504, because etcd might have applied it.
    const rejected = await api.post(configmaps, configMap('meanwhile'));
    expect(rejected.json).toMatchObject({ kind: 'Status', reason: 'ServiceUnavailable' });
    const codes = [rejected, read, live, ready, metrics].map(({ code }) => code);
    expect(codes).toEqual([503, 503, 200, 500, 200]);
    expect(ready.text).toContain('[-]etcd failed');
    await etcd.restart();
    const after = await retryOnServerError(() => api.post(configmaps, configMap('after')));
    expect([201, 409]).toContain(after.code);
    expect((await api.get('/readyz')).code).toBe(200);
    const seen = await watch.until(({ object }) => metadataOf(object)['name'] === 'after');
    const names = seen.map(({ type, object }) => `${type} ${String(metadataOf(object)['name'])}`);
    expect(names.filter((name) => / (before|meanwhile|after)$/.test(name))).toEqual([
      'ADDED before',
      'ADDED after',
    ]);
    watch.close();
  });

  it('allocate unique cluster IPs and node ports across servers', async () => {
    const etcd = await startEtcd();
    const flags = [
      '--service-cluster-ip-range=10.0.0.0/24',
      '--service-node-port-range=30000-30099',
    ];
    // Start the servers concurrently, as in a new cluster.
    const [one, two] = await Promise.all([
      startServer(etcd, ...flags),
      startServer(etcd, ...flags),
    ]);
    const service = (name: string) => ({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name },
      spec: { type: 'NodePort', ports: [{ port: 80 }] },
    });
    const responses = await Promise.all(
      Array.from({ length: 60 }, (_, i) =>
        (i % 2 ? one : two).api.post(services, service(`s${i}`)),
      ),
    );
    expect(responses.map(({ code }) => code)).toEqual(responses.map(() => 201));
    // Safe because the Services were created.
    const specs = responses.map(({ json }) => json['spec'] as ServiceSpec);
    expect(new Set(specs.map(({ clusterIP }) => clusterIP)).size).toBe(60);
    expect(new Set(specs.map(({ ports }) => ports[0]?.nodePort)).size).toBe(60);
    const lists = await Promise.all([one, two].map(({ api }) => api.get(services)));
    // The list includes the `kubernetes` Service.
    for (const { json } of lists) expect(json['items']).toHaveLength(61);
  });

  it('share objects, watch events, CRDs and namespace deletion', async () => {
    const etcd = await startEtcd();
    const [one, two] = [await startServer(etcd), await startServer(etcd)];
    const watch = await two.api.watch(`${configmaps}?watch=1`);
    await one.api.post(configmaps, configMap('shared', { by: 'one' }));
    await watch.until(({ object }) => metadataOf(object)['name'] === 'shared');
    watch.close();
    const read = await two.api.get(`${configmaps}/shared`);
    expect(read.json['data']).toEqual({ by: 'one' });
    const crd = {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: 'widgets.example.com' },
      spec: {
        group: 'example.com',
        scope: 'Namespaced',
        names: { plural: 'widgets', singular: 'widget', kind: 'Widget', listKind: 'WidgetList' },
        versions: [
          {
            name: 'v1',
            served: true,
            storage: true,
            schema: { openAPIV3Schema: { type: 'object' } },
          },
        ],
      },
    };
    const crds = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
    expect((await one.api.post(crds, crd)).code).toBe(201);
    const widgets = '/apis/example.com/v1/namespaces/default/widgets';
    for (const { api } of [one, two]) while ((await api.get(widgets)).code !== 200);
    // The server that leads the controllers empties the namespace.
    const namespaces = '/api/v1/namespaces';
    const metadata = { name: 'doomed' };
    await one.api.post(namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata });
    await two.api.post(`${namespaces}/doomed/configmaps`, configMap('x'));
    await two.api.delete(`${namespaces}/doomed`);
    while ((await one.api.get(`${namespaces}/doomed`)).code !== 404);
  });

  it('fail over the controllers when the server that runs them stops', async () => {
    const etcd = await startEtcd();
    const [one, two] = [await startServer(etcd), await startServer(etcd)];
    const holder = async (): Promise<string> =>
      (
        await etcdctl(
          ['get', '--print-value-only', '/registry/.leaders/controllers'],
          [etcd.endpoint],
        )
      ).stdout;
    const first = await holder();
    expect(first).not.toBe('');
    one.api.close();
    await one.server.stop();
    while ([first, ''].includes(await holder()));
    const namespaces = '/api/v1/namespaces';
    const metadata = { name: 'doomed' };
    await two.api.post(namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata });
    await two.api.delete(`${namespaces}/doomed`);
    while ((await two.api.get(`${namespaces}/doomed`)).code !== 404);
  });

  it('honor --etcd-prefix and --storage-layout, and serve objects written with etcdctl', async () => {
    const etcd = await startEtcd();
    const flags = ['--etcd-prefix=/other', '--storage-layout=kubernetes'];
    const [plain, prefixed] = [await startServer(etcd), await startServer(etcd, ...flags)];
    await prefixed.api.post(configmaps, configMap('mine'));
    expect((await plain.api.get(`${configmaps}/mine`)).code).toBe(404);
    const key = '/other/configmaps/default/mine';
    const { stdout } = await etcdctl(['get', '--print-value-only', key], [etcd.endpoint]);
    expect(JSON.parse(stdout)).toMatchObject({ kind: 'ConfigMap', metadata: { name: 'mine' } });
    const specs = await etcdctl(
      ['get', '--prefix', '--keys-only', '/other/services/'],
      [etcd.endpoint],
    );
    expect(specs.stdout).toContain('/other/services/specs/default/kubernetes');
    const watch = await prefixed.api.watch(`${configmaps}?watch=1`);
    const copy = stdout.trim().replaceAll('mine', 'copy');
    await etcdctl(['put', '/other/configmaps/default/copy', copy], [etcd.endpoint]);
    await watch.until(({ object }) => metadataOf(object)['name'] === 'copy');
    watch.close();
    // A write outside the prefix advances the revision without a watch event. Lists must not wait
    // for one.
    await etcdctl(['put', 'elsewhere', '1'], [etcd.endpoint]);
    expect((await prefixed.api.get(configmaps)).code).toBe(200);
  });

  it('stop in time while etcd is unresponsive', async () => {
    const etcd = await startEtcd();
    const { api, server } = await startServer(etcd);
    await etcd.pause();
    const pending = api.post(configmaps, configMap('x')).catch(() => undefined);
    const exit = await server.stop();
    expect(exit).toEqual({ code: 0, signal: null });
    await pending;
    etcd.resume();
  });

  it('present a client certificate to etcd', async () => {
    const tls = await makeEtcdTls();
    cleanups.push(() => rm(tls.folder, { recursive: true, force: true }));
    const etcd = await EtcdProcess.start({ tls: tls.server });
    cleanups.push(() => etcd.stop());
    const { ca, cert, key } = tls.clientFiles;
    const flags = [`--etcd-cafile=${ca}`, `--etcd-certfile=${cert}`, `--etcd-keyfile=${key}`];
    const { api } = await startServer(etcd, ...flags);
    expect((await api.post(configmaps, configMap('x'))).code).toBe(201);
    expect((await api.get('/readyz')).code).toBe(200);
  });

  it('require a valid --etcd-servers for `apiserver`, and reject it with an embedded store', async () => {
    const alone = await runCommand(['apiserver', '--secure-port=0']);
    expect(alone).toMatchObject({ code: 2 });
    expect(alone.stderr).toContain('--etcd-servers');
    const both = await runCommand([
      'serve',
      '--etcd-servers=http://127.0.0.1:1',
      '--listen-client-urls=http://127.0.0.1:0',
    ]);
    expect(both).toMatchObject({ code: 2 });
    const bad = await runCommand(['apiserver', '--etcd-servers=127.0.0.1:2379']);
    expect(bad.stderr).toContain('expected URLs such as http://127.0.0.1:2379');
  });
});

interface ServiceSpec {
  readonly clusterIP: string;
  readonly ports: readonly { readonly nodePort: number }[];
}

// Safe because every object has metadata.
const metadataOf = (object: Json): Json => object['metadata'] as Json;

interface ServerWithClient {
  readonly server: ServerProcess;
  readonly api: ApiClient;
}

/** Retries a request until the server has reconnected to etcd. */
async function retryOnServerError(send: () => Promise<ApiResponse>): Promise<ApiResponse> {
  for (;;) {
    const response = await send();
    if (response.code < 500) return response;
  }
}
