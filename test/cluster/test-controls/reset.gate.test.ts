// Tests cluster.reset(), which restores the initial state at the same URL between tests.
import { once } from 'node:events';
import { request } from 'node:https';
import { CoreV1Api, KubeConfig, makeInformer } from '@kubernetes/client-node';
import {
  ClusterError,
  type KubeObject,
  type LocalClient,
  type ObjectLike,
  type WatchEvent,
} from '../../../cluster/index.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import {
  credentialsOf,
  group,
  namespaces,
  start,
  widgets,
} from '../../support/servers/cluster-in-process.ts';
import { configMap, crd } from '../../support/objects/objects.ts';

async function waitForDeletion(client: LocalClient, ref: ObjectLike): Promise<void> {
  const exists = async (): Promise<boolean> =>
    client.get(ref).then(
      () => true,
      () => false,
    );
  while (await exists()) await new Promise((resolve) => setImmediate(resolve));
}

describe('reset', () => {
  it('restores exactly the initial objects', async () => {
    const cluster = await start({ crds: widgets, objects: configMap('settings') });
    const admin = cluster.client();
    const before = await admin.list(namespaces);
    await admin.create({ ...namespaces, metadata: { name: 'later' } });
    await admin.delete(configMap('settings'));
    await admin.create(crd('gadgets', 'Gadget'));
    await cluster.reset();
    const after = await admin.list(namespaces);
    expect(after.items.map(({ metadata }) => metadata.name)).toEqual(
      before.items.map(({ metadata }) => metadata.name),
    );
    expect(Number(after.metadata.resourceVersion)).toBeGreaterThan(
      Number(before.metadata.resourceVersion),
    );
    expect(await admin.get(configMap('settings'))).toBeDefined();
    expect((await admin.list({ apiVersion: `${group}/v1`, kind: 'Widget' })).items).toEqual([]);
    await expect(admin.list({ apiVersion: `${group}/v1`, kind: 'Gadget' })).rejects.toThrow();
  });

  it('cancels pending namespace and CRD deletions so that restored objects survive', async () => {
    const name = 'leaving';
    const numbered = Array.from({ length: 80 }, (_, at) => `c${at}`);
    const content = numbered.flatMap((each) => [
      { ...configMap(each), metadata: { name: each, namespace: name } },
      { apiVersion: `${group}/v1`, kind: 'Widget', metadata: { name: each } },
    ]);
    const namespace = { ...namespaces, metadata: { name } };
    const cluster = await start({ crds: widgets, objects: [namespace, ...content] });
    const admin = cluster.client();
    await Promise.all([admin.delete(namespace), admin.delete(widgets)]);
    await cluster.reset();
    // Once another namespace has been deleted, the controllers have observed the reset.
    const other = { ...namespaces, metadata: { name: 'other' } };
    await admin.create(other);
    await admin.delete(other);
    await waitForDeletion(admin, other);
    const fieldSelector = 'metadata.name!=kube-root-ca.crt';
    const inside = { apiVersion: 'v1', kind: 'ConfigMap', namespace: name };
    const configMaps = await admin.list(inside, { fieldSelector });
    const widgetList = await admin.list({ apiVersion: `${group}/v1`, kind: 'Widget' });
    expect([configMaps.items.length, widgetList.items.length]).toEqual([80, 80]);
    expect(await admin.get(namespace)).toMatchObject({ spec: { finalizers: ['kubernetes'] } });
  });

  it('keeps the APIService of a CRD that was being deleted', async () => {
    const cluster = await start({ crds: widgets });
    const admin = cluster.client();
    const service = {
      apiVersion: 'apiregistration.k8s.io/v1',
      kind: 'APIService',
      name: `v1.${group}`,
    };
    const before = await admin.get(service);
    // Vary the delay so that the reset interrupts each step of the deletion.
    for (let turns = 0; turns < 20; turns++) {
      await admin.delete(widgets);
      for (let turn = 0; turn < turns; turn++) await new Promise(setImmediate);
      await cluster.reset();
      for (let turn = 0; turn < 20; turn++) await new Promise(setImmediate);
      expect((await admin.get(service)).metadata.uid).toBe(before.metadata.uid);
    }
  });

  it('cancels a foreground deletion, and a later one still deletes dependents first', async () => {
    const owner = configMap('owner');
    const cluster = await start({ objects: owner });
    const admin = cluster.client();
    const { uid } = (await admin.get(owner)).metadata;
    const reference = { apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid };
    const ownerReferences = [{ ...reference, blockOwnerDeletion: true }];
    const owned = (name: string, finalizers: string[] = []) => ({
      ...owner,
      metadata: { name, finalizers, ownerReferences },
    });
    const held = owned('held', ['example.com/hold']);
    await admin.create(held);
    await admin.delete(owner, { propagationPolicy: 'Foreground' });
    while ((await admin.get(held)).metadata.deletionTimestamp === undefined)
      await new Promise((resolve) => setImmediate(resolve));
    await cluster.reset();
    await admin.create(owned('next'));
    await admin.delete(owner, { propagationPolicy: 'Foreground' });
    await waitForDeletion(admin, owner);
    await expect(admin.get(owned('next'))).rejects.toMatchObject({ code: 404 });
  });

  it('either completes or reports a stopped cluster when it races with stop', async () => {
    const cluster = await start();
    const outcome = cluster.reset().then(
      () => 'done',
      (error: unknown) => String(error),
    );
    await cluster.stop();
    expect(['done', 'ClusterError: the cluster is stopped']).toContain(await outcome);
    await expect(cluster.reset()).rejects.toThrow('the cluster is stopped');
  });

  it('is rejected once stop is called, even while a request is in flight', async () => {
    const cluster = await start();
    const inFlight = request(`${cluster.url}/api/v1/namespaces`, {
      ...credentialsOf(cluster.kubeconfig),
      method: 'POST',
      headers: { Expect: '100-continue', 'Content-Length': 2 },
      rejectUnauthorized: false,
    });
    inFlight.flushHeaders();
    await once(inFlight, 'continue');
    inFlight.on('error', () => undefined);
    const stopped = cluster.stop();
    await expect(cluster.reset()).rejects.toThrow('the cluster is stopped');
    await stopped;
  });

  it("reports the store's error", async () => {
    const [port = 0] = await freePorts(1);
    const url = `http://127.0.0.1:${port}`;
    const cluster = await start({ listenClientUrls: [url] });
    const alarm = { action: 'ACTIVATE', alarm: 'CORRUPT', memberID: '1' };
    await fetch(`${url}/v3/maintenance/alarm`, { method: 'POST', body: JSON.stringify(alarm) });
    const resetError = await cluster.reset().catch((error: unknown) => error);
    expect(resetError).toBeInstanceOf(ClusterError);
    expect(String(resetError)).toContain('the cluster was not reset: etcdserver: corrupt cluster');
  });

  it('sends the resulting events to open watches and keeps them open', async () => {
    const objects = ['changed', 'deleted', 'kept', 'replaced'].map((name) => configMap(name));
    const cluster = await start({ objects });
    const admin = cluster.client();
    const configMaps = { apiVersion: 'v1', kind: 'ConfigMap', namespace: 'default' };
    await admin.patch(configMap('changed'), { data: { a: '1' } });
    await admin.delete(configMap('deleted'));
    await admin.delete(configMap('replaced'));
    await admin.create(configMap('replaced'));
    await admin.create(configMap('made'));
    const { metadata } = await admin.list(configMaps);
    const watch = admin.watch(configMaps, metadata)[Symbol.asyncIterator]();
    const events: string[] = [];
    const next = async (): Promise<void> => {
      const { type, object } = ((await watch.next()) as IteratorYieldResult<WatchEvent<KubeObject>>) // Safe because the watch stays open.
        .value;
      events.push(`${type} ${object.metadata.name}`);
    };
    const first = next();
    await cluster.reset();
    await first;
    for (let count = 1; count < 5; count++) await next();
    expect(events.sort()).toEqual([
      'ADDED deleted',
      'ADDED replaced',
      'DELETED made',
      'DELETED replaced',
      'MODIFIED changed',
    ]);
    await admin.create(configMap('later'));
    await next();
    expect(events.at(-1)).toBe('ADDED later');
  });

  it('keeps an existing informer connected and up to date', async () => {
    const cluster = await start();
    const config = new KubeConfig();
    config.loadFromString(cluster.kubeconfig);
    const api = config.makeApiClient(CoreV1Api);
    const informer = makeInformer(config, '/api/v1/namespaces/default/configmaps', () =>
      api.listNamespacedConfigMap({ namespace: 'default' }),
    );
    const connected = jest.fn();
    informer.on('connect', connected);
    const waitForEvent = (verb: 'add' | 'delete'): Promise<void> =>
      new Promise((resolve) => {
        const listener = (): void => {
          informer.off(verb, listener);
          resolve();
        };
        informer.on(verb, listener);
      });
    await informer.start();
    for (let test = 0; test < 5; test++) {
      const added = waitForEvent('add');
      await cluster.client().create(configMap('made'));
      await added;
      const deleted = waitForEvent('delete');
      await cluster.reset();
      await deleted;
    }
    await informer.stop();
    expect(connected).toHaveBeenCalledTimes(1);
  });

  it('compacts history: an old list gets 410, but an old watch receives the changes', async () => {
    const cluster = await start();
    const admin = cluster.client();
    await admin.create(configMap('made'));
    const configMaps = { apiVersion: 'v1', kind: 'ConfigMap', namespace: 'default' };
    const { resourceVersion } = (await admin.list(configMaps)).metadata;
    await cluster.reset();
    const then = { resourceVersion, resourceVersionMatch: 'Exact' } as const;
    await expect(admin.list(configMaps, then)).rejects.toMatchObject({ code: 410 });
    for await (const { type, object } of admin.watch(configMaps, { resourceVersion })) {
      expect([type, object.metadata.name]).toEqual(['DELETED', 'made']);
      break;
    }
  });
});
