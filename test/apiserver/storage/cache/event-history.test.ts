import { Codec } from '../../../../apiserver/storage/codec.ts';
import { StoredEntry } from '../../../../apiserver/storage/cache/entry.ts';
import { Change, EventHistory } from '../../../../apiserver/storage/cache/event-history.ts';
import { collectGarbage } from '../../../support/garbage.ts';
import { Memory } from '../../../../runtime/memory/memory.ts';

const form = { kind: 'ConfigMap', apiVersion: 'v1' };
const codec = new Codec({ ...form, storedKind: form.kind, storedApiVersion: form.apiVersion });
const reader = {
  codec,
  memory: new Memory(),
  prefixLength: 0,
  isNamespaced: false,
  selectableFields: {},
};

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

describe('the limits of an EventHistory', () => {
  /** The revisions start at 1, and each change has ten bytes. */
  function filled(count, maxCount = Infinity, maxBytes = Infinity) {
    const history = new EventHistory(0, maxCount, maxBytes);
    for (let revision = 1; revision <= count; revision++) history.push({ revision, sizeBytes: 10 });
    return history;
  }

  it.each([
    [3, Infinity, 3],
    [Infinity, 40, 4],
    [Infinity, 5, 1],
  ])(
    'of %d changes and %d bytes keep the last %i at their positions',
    (maxCount, maxBytes, kept) => {
      const history = filled(2500, maxCount, maxBytes);
      const first = 2500 - kept;
      expect([
        history.first,
        history.end,
        history.startRevision,
        history.positionAfter(2499),
      ]).toEqual([first, 2500, first, 2499]);
      expect([history.at(first - 1), history.at(first).revision]).toEqual([undefined, first + 1]);
    },
  );

  it.each([
    ['dropThrough', 20, 20, 20],
    ['dropThrough', 200, 150, 200],
    ['trimThrough', 20, 20, 20],
    ['trimThrough', 200, 50, 50],
  ])('let %s(%i) evict %i of 150 changes', (method, revision, first, startRevision) => {
    const history = filled(150);
    history[method](revision);
    history[method](1);
    expect([history.first, history.startRevision]).toEqual([first, startRevision]);
  });
});

it('an EventHistory knows the cursor before its newest change, also within a revision', () => {
  const history = new EventHistory(0, 9, 9);
  history.push({ revision: 5, path: 'a' });
  expect(history.beforeNewest).toEqual({ revision: 4 });
  history.push({ revision: 5, path: 'b' });
  expect(history.beforeNewest).toEqual({ revision: 5, path: 'a' });
});

it('a Change costs twice the size of both states, and is slow to select if either has many labels', () => {
  const change = (...states) => new Change(codec, { revision: 1, path: 'abc' }, ...states);
  const [few, many] = [
    { sizeBytes: 1000, hasManyLabels: false },
    { sizeBytes: 4000, hasManyLabels: true },
  ];
  expect([change(few, many).readBytes, change(few, many).sizeBytes]).toEqual([10_300, 10_303]);
  expect(
    [
      [few, many],
      [many, undefined],
      [few, few],
      [undefined, few],
    ].map((states) => change(...states).hasManyLabels),
  ).toEqual([true, true, false, false]);
});
