import { FixedRevisionStore } from '../../../../cluster/server/time-travel/fixed-revision-store.ts';
import type { KeyValueStore, WatchBatch } from '../../../../store/index.ts';
import { openInMemoryStore } from '../../../support/stores/in-memory-store.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const key = bytes('/a');

let store: KeyValueStore;
let fixedStore: FixedRevisionStore;

const put = (value: string): Promise<{ revision: number }> =>
  store.txn({
    compare: [],
    success: [{ type: 'put', key, value: bytes(value) }],
    failure: [],
  });

beforeEach(async () => {
  store = openInMemoryStore();
  await put('one');
  const { revision } = await put('two');
  fixedStore = new FixedRevisionStore(store, revision);
  await put('three');
});
afterEach(() => store.close());

describe('a fixed-revision store', () => {
  it('returns the values at its revision', async () => {
    const { kvs, revision } = await fixedStore.range({ key });
    expect(kvs.map(({ value }) => new TextDecoder().decode(value))).toEqual(['two']);
    expect(revision).toBe(fixedStore.currentRevision);
  });

  it('has no later revisions', async () => {
    const later = fixedStore.range({ key, revision: fixedStore.currentRevision + 1 });
    await expect(later).rejects.toMatchObject({ code: 'future-revision' });
  });

  it('cannot be written', async () => {
    const write = fixedStore.txn();
    await expect(write).rejects.toMatchObject({ code: 'permission-denied' });
  });

  it('sends a watch the events up to its revision and no later ones', async () => {
    const stop = new AbortController();
    const batches: WatchBatch[] = [];
    for await (const batch of fixedStore.watch(
      { key, startRevision: 1, progress: true },
      stop.signal,
    )) {
      batches.push(batch);
      if (batch.events.length === 0) stop.abort();
    }
    const last = fixedStore.currentRevision;
    expect(batches.map(({ revision }) => revision)).toEqual([last - 1, last, last]);
  });
});
