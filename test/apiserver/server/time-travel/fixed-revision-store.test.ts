import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { PinnedStore } from '../../../../apiserver/server/time-travel/fixed-revision-store.js';
import type { KeyValueStore, WatchBatch } from '../../../../store/index.js';
import { openInMemoryStore } from '../../../support/in-memory-store.js';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const key = bytes('/a');

let store: KeyValueStore;
let past: PinnedStore;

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
  past = new PinnedStore(store, revision);
  await put('three');
});
afterEach(() => store.close());

describe('a fixed-revision store', () => {
  it('returns the values at its revision', async () => {
    const { kvs, revision } = await past.range({ key });
    expect(kvs.map(({ value }) => new TextDecoder().decode(value))).toEqual(['two']);
    expect(revision).toBe(past.currentRevision);
  });

  it('has no later revisions', async () => {
    const later = past.range({ key, revision: past.currentRevision + 1 });
    await expect(later).rejects.toMatchObject({ code: 'future-revision' });
  });

  it('cannot be written', async () => {
    const write = past.txn();
    await expect(write).rejects.toMatchObject({ code: 'permission-denied' });
  });

  it('sends a watch the events up to its revision and no later ones', async () => {
    const stop = new AbortController();
    const batches: WatchBatch[] = [];
    for await (const batch of past.watch({ key, startRevision: 1, progress: true }, stop.signal)) {
      batches.push(batch);
      if (batch.events.length === 0) stop.abort();
    }
    const last = past.currentRevision;
    expect(batches.map(({ revision }) => revision)).toEqual([last - 1, last, last]);
  });
});
