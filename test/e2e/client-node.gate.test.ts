// Tests the official JavaScript client: object lifecycles, pagination, and an informer that stays
// consistent across server crashes.

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import {
  ApiException,
  AppsV1Api,
  CoreV1Api,
  KubeConfig,
  makeInformer,
  PatchStrategy,
  setHeaderOptions,
  type V1ConfigMap,
} from '@kubernetes/client-node';
import { ServerProcess } from '../support/servers/server-process.ts';

const namespace = 'default';

let server: ServerProcess;
let config: KubeConfig;
let core: CoreV1Api;
let dataDir: string;

beforeAll(async () => {
  dataDir = await mkdtemp(join(tmpdir(), 'frontdesk-'));
  server = await ServerProcess.start([], dataDir);
  config = new KubeConfig();
  config.loadFromFile(server.kubeconfigPath);
  core = config.makeApiClient(CoreV1Api);
});

afterAll(async () => {
  await server.stop();
  await rm(dataDir, { recursive: true, force: true });
});

/** Kills the server and restarts it with the same port and data directory. */
async function crashAndRestart(): Promise<void> {
  const { port } = new URL(server.url);
  await server.kill();
  server = await ServerProcess.start([`--secure-port=${port}`], dataDir);
}

async function codeOf(call: Promise<unknown>): Promise<number> {
  try {
    await call;
    return 200;
  } catch (error) {
    if (error instanceof ApiException) return error.code;
    throw error;
  }
}

describe('the JavaScript client', () => {
  it('creates, reads, patches, lists and deletes a Pod', async () => {
    const body = {
      metadata: { name: 'p', labels: { app: 'a' } },
      spec: { containers: [{ name: 'c', image: 'nginx' }] },
    };
    const created = await core.createNamespacedPod({ namespace, body });
    expect(created.status).toMatchObject({ phase: 'Pending', qosClass: 'BestEffort' });
    expect(created.metadata?.creationTimestamp).toBeInstanceOf(Date);
    expect(await core.readNamespacedPod({ namespace, name: 'p' })).toEqual(created);
    expect(await codeOf(core.createNamespacedPod({ namespace, body }))).toBe(409);
    const patched = await core.patchNamespacedPod(
      { namespace, name: 'p', body: { spec: { containers: [{ name: 'c', image: 'nginx:2' }] } } },
      setHeaderOptions('Content-Type', PatchStrategy.StrategicMergePatch),
    );
    expect(patched.spec?.containers[0]?.image).toBe('nginx:2');
    const found = await core.listNamespacedPod({
      namespace,
      labelSelector: 'app in (a,b)',
      fieldSelector: 'status.phase=Pending',
    });
    expect(found.items.map(({ metadata }) => metadata?.name)).toEqual(['p']);
    await core.deleteNamespacedPod({ namespace, name: 'p', body: { gracePeriodSeconds: 0 } });
    expect(await codeOf(core.readNamespacedPod({ namespace, name: 'p' }))).toBe(404);
  });

  it('replaces a ConfigMap and gets a conflict for a stale resourceVersion', async () => {
    const created = await core.createNamespacedConfigMap({
      namespace,
      body: { metadata: { name: 'replaced' }, data: { a: '1' } },
    });
    const body = { ...created, data: { a: '2' } };
    await core.replaceNamespacedConfigMap({ namespace, name: 'replaced', body });
    const again = core.replaceNamespacedConfigMap({ namespace, name: 'replaced', body });
    expect(await codeOf(again)).toBe(409);
    await core.deleteNamespacedConfigMap({ namespace, name: 'replaced' });
  });

  it('scales a Deployment and increments its generation', async () => {
    const apps = config.makeApiClient(AppsV1Api);
    const labels = { app: 'd' };
    const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'i' }] } };
    const spec = { selector: { matchLabels: labels }, template };
    const created = await apps.createNamespacedDeployment({
      namespace,
      body: { metadata: { name: 'd' }, spec },
    });
    expect(created.spec?.replicas).toBe(1);
    const scale = await apps.readNamespacedDeploymentScale({ namespace, name: 'd' });
    await apps.replaceNamespacedDeploymentScale({
      namespace,
      name: 'd',
      body: { ...scale, spec: { replicas: 3 } },
    });
    const scaled = await apps.readNamespacedDeployment({ namespace, name: 'd' });
    expect([scaled.spec?.replicas, scaled.metadata?.generation]).toEqual([3, 2]);
    expect((await apps.deleteNamespacedDeployment({ namespace, name: 'd' })).status).toBe(
      'Success',
    );
  });

  it('allocates a cluster IP for a Service', async () => {
    const body = { metadata: { name: 's' }, spec: { type: 'NodePort', ports: [{ port: 80 }] } };
    const { spec } = await core.createNamespacedService({ namespace, body });
    expect(spec?.clusterIP).toMatch(/^10\.0\.0\.\d+$/);
    expect(spec?.ports?.[0]).toMatchObject({ port: 80, protocol: 'TCP', targetPort: 80 });
    await core.deleteNamespacedService({ namespace, name: 's' });
  });

  it('paginates a list', async () => {
    const names = Array.from({ length: 7 }, (_, at) => `page-${String(at)}`);
    const metadata = (name: string): object => ({ name, labels: { set: 'pages' } });
    await Promise.all(
      names.map((name) =>
        core.createNamespacedConfigMap({ namespace, body: { metadata: metadata(name) } }),
      ),
    );
    const seen: unknown[] = [];
    let token: string | undefined;
    do {
      const list = await core.listNamespacedConfigMap({
        namespace,
        limit: 3,
        ...(token === undefined
          ? { labelSelector: 'set=pages' }
          : { labelSelector: 'set=pages', _continue: token }),
      });
      seen.push(...list.items.map((item) => item.metadata?.name));
      token = list.metadata?._continue;
    } while (token !== undefined && token !== '');
    expect(seen).toEqual(names);
    await core.deleteCollectionNamespacedConfigMap({ namespace, labelSelector: 'set=pages' });
  });
});

describe('an informer', () => {
  /**
   * The state built from events, as a map from name to value. Events that contradict it are
   * recorded as inconsistencies.
   */
  const known = new Map<string, string>();
  const inconsistencies: string[] = [];
  let wake = (): void => undefined;
  let isStopped = false;

  function createInformer(): ReturnType<typeof makeInformer<V1ConfigMap>> {
    const path = `/api/v1/namespaces/${namespace}/configmaps`;
    const list = () => core.listNamespacedConfigMap({ namespace, labelSelector: 'set=informed' });
    const informer = makeInformer(config, path, list, 'set=informed');
    const nameOf = ({ metadata }: V1ConfigMap): string => metadata?.name ?? '';
    informer.on('add', (object) => {
      if (known.has(nameOf(object))) inconsistencies.push(`added again: ${nameOf(object)}`);
      known.set(nameOf(object), object.data?.['v'] ?? '');
      wake();
    });
    informer.on('update', (object) => {
      if (!known.has(nameOf(object))) inconsistencies.push(`updated unseen: ${nameOf(object)}`);
      known.set(nameOf(object), object.data?.['v'] ?? '');
      wake();
    });
    informer.on('delete', (object) => {
      if (!known.delete(nameOf(object))) inconsistencies.push(`deleted unseen: ${nameOf(object)}`);
      wake();
    });
    // The connection was lost or the server is not back yet. Restart after a delay, as the client's
    // documentation recommends.
    informer.on('error', () => {
      void pause(20).then(() => (isStopped ? undefined : informer.start()));
    });
    return informer;
  }

  async function until(condition: () => boolean): Promise<void> {
    while (!condition()) {
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
    }
  }

  const put = (name: string, v: string): Promise<unknown> =>
    core.createNamespacedConfigMap({
      namespace,
      body: { metadata: { name, labels: { set: 'informed' } }, data: { v } },
    });
  const change = (name: string, v: string): Promise<unknown> =>
    core.patchNamespacedConfigMap(
      { namespace, name, body: { data: { v } } },
      setHeaderOptions('Content-Type', PatchStrategy.MergePatch),
    );

  it('stays consistent across server crashes', async () => {
    await put('before', '1');
    const informer = createInformer();
    await informer.start();
    await until(() => known.get('before') === '1');
    for (const round of ['1', '2']) {
      await put(`kept-${round}`, round);
      await put(`gone-${round}`, round);
      await until(() => known.has(`gone-${round}`));
      await crashAndRestart();
      // These writes may happen before the informer reconnects.
      await core.deleteNamespacedConfigMap({ namespace, name: `gone-${round}` });
      await change('before', `after ${round}`);
      await put(`new-${round}`, round);
      await until(() => known.get('before') === `after ${round}` && known.has(`new-${round}`));
      await until(() => !known.has(`gone-${round}`));
    }
    isStopped = true;
    await informer.stop();
    expect(inconsistencies).toEqual([]);
    const list = await core.listNamespacedConfigMap({ namespace, labelSelector: 'set=informed' });
    const stored = list.items.map(({ metadata, data }) => [metadata?.name, data?.['v']]);
    expect([...known].sort()).toEqual(stored.sort());
    expect(
      informer
        .list()
        .map(({ metadata }) => metadata?.name)
        .sort(),
    ).toEqual(stored.map(([name]) => name));
  });
});
