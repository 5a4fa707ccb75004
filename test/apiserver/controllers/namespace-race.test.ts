// Creates that race with namespace deletion must not leave objects in the deleted namespace.
import { afterEach, describe, expect, it } from '@jest/globals';
import { bootstrap } from '../../../apiserver/bootstrap/bootstrap.js';
import { startControllers } from '../../../apiserver/controllers/registry.js';
import { ApiError } from '../../../apiserver/apimachinery/api-error.js';
import { connectEtcd, type KeyValueStore } from '../../../store/index.js';
import { describeWithEtcd } from '../../support/describe-with-etcd.js';
import { withStoreLatency } from '../../support/store-latency.js';
import { EtcdProcess } from '../../support/etcd-process.js';
import { RestFixture } from '../../support/rest-fixture.js';

const namespaces = { resource: 'namespaces' };
const writers = 4;

let fixture: RestFixture;
afterEach(() => fixture.close());

async function open(decorate: (store: KeyValueStore) => KeyValueStore): Promise<void> {
  fixture = new RestFixture(undefined, decorate);
  await fixture.deps.caches.start(fixture.signal);
  await bootstrap(fixture.deps);
  await startControllers({ rest: fixture.deps, signal: fixture.signal });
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
