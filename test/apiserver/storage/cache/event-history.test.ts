import { describe, expect, it } from '@jest/globals';
import { Codec } from '../../../../apiserver/storage/codec.js';
import { StoredEntry } from '../../../../apiserver/storage/cache/entry.js';
import { Change, EventHistory } from '../../../../apiserver/storage/cache/event-history.js';
import { collectGarbage } from '../../../support/garbage.js';

const form = { kind: 'ConfigMap', apiVersion: 'v1' };
const codec = new Codec({ ...form, storedKind: form.kind, storedApiVersion: form.apiVersion });
const reader = { codec, prefixLength: 0, isNamespaced: false, selectableFields: {} };

/** Returns the deletion of an object that was `bytes` bytes long. */
function deletion(revision: number, bytes: number): Change {
  const path = `c${revision}`;
  const before = new StoredEntry(reader, path, revision - 1, new Uint8Array(bytes));
  return new Change(codec, { revision, path }, before, undefined);
}

describe('the watch event history', () => {
  it('counts the size of the previous object in a deletion', () => {
    const history = new EventHistory(0, 1_000, 1_000_000);
    for (let revision = 1; revision <= 20; revision++) history.push(deletion(revision, 100_000));
    expect(history.startRevision).toBeGreaterThan(10);
    expect(history.end - history.first).toBeLessThanOrEqual(10);
  });

  it('releases evicted changes for garbage collection', async () => {
    const history = new EventHistory(0, 2, 1_000_000);
    const dropped = new WeakRef(deletion(1, 10));
    history.push(dropped.deref()!);
    for (let revision = 2; revision <= 5; revision++) history.push(deletion(revision, 10));
    await collectGarbage();
    expect(dropped.deref()).toBeUndefined();
    expect(history.positionAfter(3)).toBe(history.first);
    expect(history.at(history.positionAfter(4))?.revision).toBe(5);
    expect(history.at(history.first - 1)).toBeUndefined();
  });
});
