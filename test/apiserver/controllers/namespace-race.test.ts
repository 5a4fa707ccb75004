// Creates that race with namespace deletion must not leave objects in the deleted namespace.
import { afterEach, describe, expect, it } from '@jest/globals';
import { bootstrap } from '../../../apiserver/bootstrap/bootstrap.js';
import { startControllers } from '../../../apiserver/controllers/registry.js';
import { ApiError } from '../../../apiserver/apimachinery/api-error.js';
import { connectEtcd, type KeyValueStore } from '../../../store/index.js';
import { describeWithEtcd } from '../../support/describe-with-etcd.js';
import { distant } from '../../support/distant-store.js';
import { EtcdProcess } from '../../support/etcd-process.js';
import { Desk } from '../../support/rest-fixture.js';

const namespaces = { resource: 'namespaces' };
const writers = 4;

let desk: Desk;
afterEach(() => desk.close());

async function open(around: (store: KeyValueStore) => KeyValueStore): Promise<void> {
  desk = new Desk(undefined, around);
  await desk.deps.caches.start(desk.signal);
  await bootstrap(desk.deps);
  await startControllers({ rest: desk.deps, signal: desk.signal });
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Creates objects until a request is rejected, and returns that error. */
async function createUntilRefused(namespace: string, writer: number): Promise<ApiError> {
  for (let count = 0; ; count++) {
    const body = { metadata: { name: `w${writer}-${count}` } };
    try {
      await desk.create({ resource: 'configmaps', namespace, body });
    } catch (error) {
      if (error instanceof ApiError) return error;
      throw error;
    }
  }
}

async function countOf(namespace: string): Promise<number> {
  const key = Buffer.from(`/registry/configmaps/${namespace}/`);
  const end = Buffer.from(`/registry/configmaps/${namespace}0`);
  return (await desk.store.range({ key, end, countOnly: true })).count;
}

async function deleteWhileOthersCreate(rounds: number): Promise<void> {
  for (let round = 0; round < rounds; round++) {
    const name = `n${round}`;
    const body = { metadata: { name }, spec: { finalizers: ['kubernetes'] } };
    await desk.create({ ...namespaces, body });
    const writing = Array.from({ length: writers }, (_, i) => createUntilRefused(name, i));
    for (let turns = round % 5; turns >= 0; turns--) await turn();
    await desk.ask('delete', { ...namespaces, name });
    const refusals = await Promise.all(writing);
    while ((await desk.list(namespaces)).names.includes(name)) await turn();
    expect(await countOf(name)).toBe(0);
    const terminating = `unable to create new content in namespace ${name} because it is being terminated`;
    for (const { code, message } of refusals) {
      if (code === 404) expect(message).toBe(`namespaces "${name}" not found`);
      else expect([code, message]).toEqual([403, expect.stringContaining(terminating)]);
    }
  }
}

describe('creates that race with namespace deletion', () => {
  it('leave nothing behind and fail with 403 or 404', async () => {
    await open(distant);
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
