import { setImmediate as nextTurn } from 'node:timers/promises';
import { until } from '../../support/until.ts';
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { bootstrap } from '../../../apiserver/bootstrap/bootstrap.ts';
import { startControllers } from '../../../controllers/registry.ts';
import type { Cluster } from '../../../cluster/index.ts';
import { connectEtcd, type KeyValueStore, type PutOp, type Txn } from '../../../store/index.ts';
import { namespaces, start, widgets } from '../../support/servers/cluster-in-process.ts';
import { describeWithEtcd } from '../../support/programs/describe-with-etcd.ts';
import { EtcdProcess } from '../../support/programs/etcd-process.ts';
import { configMap } from '../../support/objects/objects.ts';
import { RestFixture, type TestRequest } from '../../support/servers/rest-fixture.ts';
import { withStoreLatency } from '../../support/stores/store-latency.ts';
import { startWebhook, type WebhookServer } from '../../support/mock-servers/webhook-server.ts';
import { crd, CrdFixture, crdResource } from '../crd-fixture.ts';
import { createControllerApi } from '../../../cluster/server/create-controller-api.ts';

// Creates that race with namespace deletion must not leave objects in the deleted namespace.
describe('namespace race', () => {
  const namespaces = { resource: 'namespaces' };
  const writers = 4;

  let fixture: RestFixture;
  afterEach(() => fixture.close());

  async function open(decorate: (store: KeyValueStore) => KeyValueStore): Promise<void> {
    fixture = new RestFixture(undefined, decorate);
    await fixture.deps.caches.start(fixture.signal);
    await bootstrap(fixture.deps);
    await startControllers({ api: createControllerApi(fixture.deps), signal: fixture.signal });
  }

  const nextTick = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

  /** Creates objects until a request is rejected, and returns that error. */
  async function createUntilRejected(namespace: string, writer: number): Promise<ApiError> {
    for (let count = 0; ; count++) {
      const body = { metadata: { name: `w${writer}-${count}` } };
      try {
        await fixture.create({ resource: 'configmaps', namespace, body });
      } catch (error) {
        if (error instanceof ApiError) return error;
        throw error;
      }
    }
  }

  async function countOf(namespace: string): Promise<number> {
    const key = Buffer.from(`/registry/configmaps/${namespace}/`);
    const end = Buffer.from(`/registry/configmaps/${namespace}0`);
    return (await fixture.store.range({ key, end, countOnly: true })).count;
  }

  async function deleteWhileOthersCreate(rounds: number): Promise<void> {
    for (let round = 0; round < rounds; round++) {
      const name = `n${round}`;
      const body = { metadata: { name }, spec: { finalizers: ['kubernetes'] } };
      await fixture.create({ ...namespaces, body });
      const writing = Array.from({ length: writers }, (_, i) => createUntilRejected(name, i));
      for (let iterations = round % 5; iterations >= 0; iterations--) await nextTick();
      await fixture.request('delete', { ...namespaces, name });
      const rejections = await Promise.all(writing);
      while ((await fixture.list(namespaces)).names.includes(name)) await nextTick();
      expect(await countOf(name)).toBe(0);
      const terminating = `unable to create new content in namespace ${name} because it is being terminated`;
      for (const { code, message } of rejections) {
        if (code === 404) expect(message).toBe(`namespaces "${name}" not found`);
        else expect([code, message]).toEqual([403, expect.stringContaining(terminating)]);
      }
    }
  }

  describe('creates that race with namespace deletion', () => {
    it('leave nothing behind and fail with 403 or 404', async () => {
      await open(withStoreLatency);
      await deleteWhileOthersCreate(8);
    });
  });

  describeWithEtcd('creates that race with namespace deletion on a real etcd', () => {
    it('leave nothing behind', async () => {
      const etcd = await EtcdProcess.start();
      const store = await connectEtcd({ endpoints: [etcd.endpoint] });
      try {
        await open(() => store);
        await deleteWhileOthersCreate(10);
      } finally {
        await store.close();
        await etcd.stop();
      }
    });
  });
});

// If a reset restores a terminating owner and its content just as finalization completes, the
// controller must delete the content again before it removes the owner.
describe('deletion after a reset', () => {
  let fixture: CrdFixture;
  let beforeTxn: (txn: Txn, store: KeyValueStore) => Promise<void>;
  beforeEach(async () => {
    beforeTxn = () => Promise.resolve();
    fixture = await new CrdFixture(undefined, (store) => ({
      ...withStoreLatency(store),
      txn: async (txn) => {
        await beforeTxn(txn, store);
        return store.txn(txn);
      },
    })).open();
    await bootstrap(fixture.deps);
    await startControllers({ api: createControllerApi(fixture.deps), signal: fixture.signal });
  });
  afterEach(() => fixture.close());

  /** Returns put operations that would restore those of the keys that exist. */
  const putsOf = async (store: KeyValueStore, keys: readonly string[]): Promise<PutOp[]> => {
    const found = await Promise.all(keys.map((key) => store.range({ key: Buffer.from(key) })));
    return found.flatMap(({ kvs }) => kvs.map(({ key, value }) => ({ type: 'put', key, value })));
  };

  /** Checks the deletion order. `keys` has the key of the owner, then the key of its content. */
  async function checkOrder(
    owner: TestRequest,
    keys: readonly [string, string],
    query = '',
  ): Promise<void> {
    const [ownerKey, contentKey] = keys;
    const content = await putsOf(fixture.store, [contentKey]);
    expect(content).toHaveLength(1);
    const left: number[] = [];
    beforeTxn = async ({ success }, store) => {
      const deletes = (key: string): boolean =>
        success.some((op) => op.type === 'delete' && Buffer.from(op.key).toString() === key);
      // Delay the deletion of the content, so that a controller that does not wait would overtake it.
      for (let iterations = 0; iterations < 20 && deletes(contentKey); iterations++)
        await nextTurn();
      if (!deletes(ownerKey)) return;
      left.push((await putsOf(store, [contentKey])).length);
      if (left.length > 1) return;
      const marked = await putsOf(store, [ownerKey]);
      await store.txn({ compare: [], success: [...content, ...marked], failure: [] });
    };
    await fixture.request('delete', { ...owner, query });
    await fixture.until(async () => (await putsOf(fixture.store, [ownerKey])).length === 0);
    expect(left).toEqual([0, 0]);
  }

  it('a restored namespace waits for its content again', async () => {
    const body = { metadata: { name: 'team' }, spec: { finalizers: ['kubernetes'] } };
    await fixture.create({ resource: 'namespaces', body });
    const map = { metadata: { name: 'map' } };
    await fixture.create({ resource: 'configmaps', namespace: 'team', body: map });
    const keys = ['/registry/namespaces/team', '/registry/configmaps/team/map'] as const;
    await checkOrder({ resource: 'namespaces', name: 'team' }, keys);
  });

  it('a restored CRD waits for its custom resources again', async () => {
    await fixture.createCrd(crd([{}]));
    const body = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'one' } };
    await fixture.create({ group: 'example.com', resource: 'widgets', body });
    const name = 'widgets.example.com';
    const key = `/registry/customresourcedefinitions/${name}`;
    await checkOrder({ ...crdResource, name }, [key, '/registry/example.com/widgets/default/one']);
  });

  it('a restored owner waits for its blocking dependents again', async () => {
    const maps = { resource: 'configmaps' };
    const { metadata } = await fixture.create({ ...maps, body: { metadata: { name: 'owner' } } });
    const reference = { apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: metadata.uid };
    const ownerReferences = [{ ...reference, blockOwnerDeletion: true }];
    await fixture.create({ ...maps, body: { metadata: { name: 'owned', ownerReferences } } });
    const keys = ['owner', 'owned'].map((name) => `/registry/configmaps/default/${name}`);
    const [owner = '', owned = ''] = keys;
    await checkOrder({ ...maps, name: 'owner' }, [owner, owned], 'propagationPolicy=Foreground');
  });
});

// Tests namespace, owner and CRD deletion when an admission webhook denies deleting the content.
describe('an object whose deletion a webhook denies', () => {
  let webhook: WebhookServer | undefined;
  afterEach(() => webhook?.close());

  /** Starts a cluster with a validating webhook for DELETE of one resource. */
  async function startWithDeleteWebhook(
    plural: string,
    isAllowed: () => boolean,
    code = 403,
  ): Promise<Cluster> {
    webhook = await startWebhook(() => ({
      allowed: isAllowed(),
      status: { code, message: `not yet, says ${webhook?.reviews.length}` },
    }));
    const cluster = await start({ crds: widgets, disableAdmissionPlugins: ['ServiceAccount'] });
    const admin = cluster.client();
    await admin.create({ ...namespaces, metadata: { name: 'team' } });
    await admin.create({
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind: 'ValidatingWebhookConfiguration',
      metadata: { name: 'guard' },
      webhooks: [
        {
          name: 'guard.example.com',
          clientConfig: { url: webhook.url, caBundle: webhook.caBundle },
          rules: [
            {
              apiGroups: ['', 'example.com'],
              apiVersions: ['v1'],
              resources: [plural],
              operations: ['DELETE'],
            },
          ],
          sideEffects: 'None',
          admissionReviewVersions: ['v1'],
        },
      ],
    });
    return cluster;
  }

  it('is deleted once the webhook allows it, although each call changes the namespace', async () => {
    const admin = (await startWithDeleteWebhook('configmaps', () => true)).client();
    const team = { ...namespaces, metadata: { name: 'team' } };
    webhook.respond = async ({ request }) => {
      await admin.patch(team, { metadata: { labels: { last: request.uid } } }, { type: 'merge' });
      return { allowed: true };
    };
    await admin.create(configMap('a', {}, { namespace: 'team' }));
    await admin.delete(team);
    await until(() =>
      admin.get(team).then(
        () => false,
        () => true,
      ),
    );
    await expect(admin.get(team)).rejects.toMatchObject({ code: 404 });
  });

  interface TerminatingObject {
    readonly metadata: { readonly name: string };
    readonly status: { readonly conditions?: readonly { readonly type: string }[] };
  }

  const pod = { apiVersion: 'v1', kind: 'Pod', spec: { containers: [{ name: 'c', image: 'i' }] } };
  it.each([
    ['configmaps', 403, configMap('kept')],
    ['configmaps', 404, configMap('kept')],
    ['configmaps', 409, configMap('kept')],
    ['configmaps', 429, configMap('kept')],
    ['pods', 403, pod],
  ])(
    'blocks namespace deletion with a condition while other content is deleted: %s, %i',
    async (plural, code, object) => {
      let isAllowed = false;
      const admin = (await startWithDeleteWebhook(plural, () => isAllowed, code)).client();
      await admin.create({ ...object, metadata: { name: 'kept', namespace: 'team' } });
      const secrets = { apiVersion: 'v1', kind: 'Secret', namespace: 'team' };
      for (let index = 0; index < 100; index++) {
        await admin.create({
          apiVersion: 'v1',
          kind: 'Secret',
          metadata: { name: `s${index}`, namespace: 'team' },
        });
      }
      await admin.delete({ ...namespaces, name: 'team' });
      const signal = AbortSignal.timeout(10_000);
      for await (const { type, object } of admin.watch<TerminatingObject>(namespaces, { signal })) {
        if (object.metadata.name !== 'team') continue;
        if (type === 'DELETED') break;
        const { conditions } = object.status;
        if (conditions === undefined || isAllowed) continue;
        expect(conditions).toContainEqual(
          expect.objectContaining({
            type: 'NamespaceDeletionContentFailure',
            status: 'True',
            reason: 'ContentDeletionFailed',
            message: expect.stringMatching(
              /^Failed to delete all resource types, 1 remaining: .*admission webhook "guard.example.com" denied the request: not yet/,
            ),
          }),
        );
        expect((await admin.list(secrets)).items).toEqual([]);
        isAllowed = true;
      }
      expect(isAllowed).toBe(true);
      await expect(admin.get({ ...namespaces, name: 'team' })).rejects.toMatchObject({ code: 404 });
    },
  );

  it.each([403, 404, 409])(
    'is garbage collected on a retry after a denial with %i',
    async (code) => {
      let isAllowed = false;
      const admin = (await startWithDeleteWebhook('configmaps', () => isAllowed, code)).client();
      const secret = { apiVersion: 'v1', kind: 'Secret' };
      const owner = await admin.create({ ...secret, metadata: { name: 'o', namespace: 'team' } });
      const ownerReferences = [{ ...secret, name: 'o', uid: owner.metadata.uid }];
      const maps = { apiVersion: 'v1', kind: 'ConfigMap', namespace: 'team' };
      await admin.create({
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name: 'owned', namespace: 'team', ownerReferences },
      });
      await admin.delete(owner);
      while (webhook?.reviews.length === 0) await new Promise(setImmediate);
      expect((await admin.get({ ...maps, name: 'owned' })).metadata.name).toBe('owned');
      isAllowed = true;
      const signal = AbortSignal.timeout(10_000);
      for await (const { type, object } of admin.watch<TerminatingObject>(maps, { signal }))
        if (type === 'DELETED' && object.metadata.name === 'owned') break;
      await expect(admin.get({ ...maps, name: 'owned' })).rejects.toMatchObject({ code: 404 });
    },
  );

  it('is deleted with its CRD without calling the webhook', async () => {
    const admin = (await startWithDeleteWebhook('widgets', () => false)).client();
    const widget = { apiVersion: 'example.com/v1', kind: 'Widget' };
    await admin.create({ ...widget, metadata: { name: 'small', namespace: 'team' } });
    const crdKind = { apiVersion: widgets.apiVersion, kind: widgets.kind };
    await admin.delete({ ...crdKind, name: widgets.metadata.name });
    const signal = AbortSignal.timeout(10_000);
    for await (const { type } of admin.watch(crdKind, { signal })) if (type === 'DELETED') break;
    expect((await admin.list(crdKind)).items).toEqual([]);
    expect(webhook?.reviews).toEqual([]);
  });
});
