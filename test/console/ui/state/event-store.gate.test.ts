// Tests the state that the UI derives from events: log entries, revisions, key prefixes, throughput
// and paused writes.
import { PlaybackScheduler } from '../../../../console/ui/playback/scheduler.ts';
import { EventStore } from '../../../../console/ui/state/event-store.ts';
import { listMatchingKeys } from '../../../../console/ui/view-model/key-list.ts';
import { throughputAt } from '../../../../console/ui/view-model/throughput.ts';
import { breakpointAt } from '../../../../console/ui/view-model/request-position.ts';
import { collapseVerboseFields } from '../../../../console/ui/captions/selection.ts';
import { changesIn } from '../../../../console/ui/state/entry-revisions.ts';
import type { ConsoleEvent, KeyChange } from '../../../../console/events.ts';

const member = 'member-1';
const put = (key: string): KeyChange => ({
  ...{ key, type: 'put', bytes: 100, version: 1, summary: '' },
});
const changed = (revision: number, key: string): ConsoleEvent => ({
  ...{ type: 'changed', at: revision, member: '', revision, changes: [put(key)], more: 0 },
});
const entry = (index: number, at: number): ConsoleEvent => ({
  ...{ type: 'entry', at, member, index, term: 2, bytes: 10, ids: [] },
});

function storeEvents(...events: readonly ConsoleEvent[]): EventStore {
  const memory = new EventStore();
  for (const event of events) memory.handleEvent(event);
  return memory;
}

describe('entries and revisions', () => {
  test('batched writes share a column but have their own revisions', () => {
    const memory = storeEvents(
      entry(1, 1),
      { type: 'applied', at: 2, member, index: 1, revision: 7 },
      entry(2, 3),
      { type: 'applied', at: 4, member, index: 2, revision: 9 },
      changed(8, '/registry/pods/a'),
      changed(9, '/registry/pods/b'),
    );
    expect(memory.columnNumberOfRevision(8)).toBe(memory.columnNumberOfRevision(9));
    const column = memory.column(memory.columnNumberOfRevision(9) ?? -1);
    expect(column).toMatchObject({ firstRevision: 8, revision: 9 });
    expect(column && changesIn(memory, column).changes).toHaveLength(2);
  });

  test('revisions skipped by a restore belong to no entry', () => {
    const memory = storeEvents(
      entry(1, 1),
      { type: 'applied', at: 2, member, index: 1, revision: 30 },
      entry(2, 3),
      { type: 'applied', at: 4, member, index: 2, revision: 1031 },
    );
    const column = memory.column(memory.columnNumberOfRevision(1031) ?? -1);
    expect(column).toMatchObject({ firstRevision: 1031, revision: 1031 });
    expect(memory.columnNumberOfRevision(500)).toBeUndefined();
  });

  test('the first recorded entry does not claim the revisions from before the recording', () => {
    const memory = new EventStore(true);
    memory.addListedKeys([{ ...put('/registry/pods/a'), create: 12, mod: 12 }], 39);
    memory.handleEvent({ type: 'status', at: 1, member, revision: 39 });
    memory.handleEvent(entry(50, 2));
    memory.handleEvent({ type: 'applied', at: 3, member, index: 50, revision: 40 });
    expect(memory.column(0)).toMatchObject({ firstRevision: 40, revision: 40 });
    expect(memory.revisionBeforeNextColumn(12)).toBe(39);
  });

  test('a Lease renewal advances the revision at which keys are read', () => {
    const memory = new EventStore(true);
    const renewal = { ...put('/registry/leases/default/a'), version: 2 };
    memory.handleEvent(changed(7, '/registry/pods/a'));
    memory.handleEvent({ ...changed(8, renewal.key), changes: [renewal] });
    expect(memory.nextColumnNumber).toBe(1);
    expect(memory.revisionBeforeNextColumn(7)).toBe(8);
  });

  test('counts a key that was created again, if its changes arrive after the key list', () => {
    const key = '/registry/pods/a';
    const memory = new EventStore();
    memory.addListedKeys([{ ...put(key), create: 7, mod: 7 }], 7);
    const counts = () => [4, 5, 6, 7].map((revision) => memory.keyHistories.countAt(revision));
    expect(counts()).toEqual([0, 0, 0, 1]);
    memory.handleEvent(changed(5, key));
    memory.handleEvent({ ...changed(6, key), changes: [{ ...put(key), type: 'delete' }] });
    memory.handleEvent(changed(7, key));
    expect(counts()).toEqual([0, 1, 0, 1]);
    expect(memory.key(key).exists).toBe(true);
  });

  test('an entry that changes no key has no revision', () => {
    const memory = storeEvents(
      entry(1, 1),
      { type: 'applied', at: 2, member, index: 1, revision: 7 },
      entry(2, 3),
      { type: 'applied', at: 4, member, index: 2, revision: 7 },
    );
    expect(memory.column(1)?.revision).toBeUndefined();
  });

  test("an entry has the time of its first append, even if a follower's report arrives first", () => {
    const byFollower = (name, at) => ({ ...entry(1, at), member: name });
    const memory = storeEvents(byFollower('member-2', 15), entry(1, 5), byFollower('member-3', 7));
    expect(memory.column(memory.columnNumberOfEntry(1))?.at).toBe(5);
  });

  test('ignores old entries that a lagging member applies', () => {
    const memory = storeEvents(
      entry(18, 1),
      { type: 'applied', at: 2, member, index: 18, revision: 15 },
      { ...entry(17, 3), member: 'member-2' },
      { type: 'applied', at: 4, member: 'member-2', index: 17, revision: 10 },
      entry(19, 5),
      { type: 'applied', at: 6, member, index: 19, revision: 16 },
    );
    expect(memory.columnNumberOfEntry(17)).toBeUndefined();
    expect(memory.column(1)).toMatchObject({ index: 19, firstRevision: 16, revision: 16 });
  });

  test('accepts a watch notification that arrives before its change', () => {
    const delivered: ConsoleEvent = {
      type: 'delivered',
      at: 1,
      member,
      revision: 7,
      ids: ['w'],
      more: 0,
    };
    const memory = storeEvents(delivered, changed(7, '/registry/pods/a'));
    expect(memory.revisions.get(7)).toMatchObject({
      changes: [{ version: 1 }],
      delivered: { at: 1 },
    });
  });
});

describe('the key list', () => {
  const keys = Array.from({ length: 60 }, (_, n) => changed(n + 2, `/registry/pods/a/p-${n}`));
  const memory = storeEvents(...keys, changed(70, '/registry/nodes/one'));

  test('groups keys by prefix with counts and sizes', () => {
    expect(listMatchingKeys(memory, 70, '')).toEqual([
      { key: '/registry/nodes/', count: 1, bytes: 100 },
      { key: '/registry/pods/', count: 60, bytes: 6000 },
    ]);
  });

  test('shows the keys at a given revision', () => {
    expect(listMatchingKeys(memory, 3, 'pods/').map(({ key }) => key)).toEqual([
      '/registry/pods/a/p-0',
      '/registry/pods/a/p-1',
    ]);
  });
});

describe('request rates', () => {
  const rate = (at: number, from: string): ConsoleEvent => ({
    ...{ type: 'rate', at, member: from, requests: 200, writes: 50, sampled: 50, overMs: 1000 },
  });

  test('are summed over all members and expire', () => {
    const memory = storeEvents(entry(1, 1), rate(1000, member), rate(1100, 'member-2'));
    expect(throughputAt(memory, 900)).toBeUndefined();
    expect(throughputAt(memory, 1200)).toMatchObject({ perSecond: 400, writesPerSecond: 100 });
    expect(throughputAt(memory, 9000)).toBeUndefined();
  });
});

describe('a paused write', () => {
  const id = 'r';
  const about = { method: 'POST', path: '/api', agent: 'kubectl', verb: 'create' };
  const request: ConsoleEvent = {
    ...{ type: 'request', at: 1, member, id, ...about, plural: 'pods', namespace: '', name: '' },
  };

  test('stays at its breakpoint until released', () => {
    const memory = storeEvents(
      request,
      { type: 'held', at: 2, member, id, breakpoint: 'transaction' },
      { type: 'released', at: 5, member, id, breakpoint: 'transaction' },
    );
    const held = memory.requests.get(id);
    expect(held && [1, 3, 6].map((at) => breakpointAt(memory, held, at))).toEqual([
      undefined,
      'transaction',
      undefined,
    ]);
  });

  test('takes over playback from the current request', () => {
    const scheduler = new PlaybackScheduler(new EventStore());
    const other = { ...request, id: 'other' };
    const held: ConsoleEvent = { type: 'held', at: 60, member, id, breakpoint: 'transaction' };
    scheduler.handleEvents([other, { ...request, at: 50 }, held]);
    scheduler.scheduleUpTo(10_000);
    expect(scheduler.schedule.tracks.map((narrated) => narrated.request)).toEqual(['other', id]);
    expect(scheduler.schedule.cues.at(-1)).toMatchObject({ scene: 'held', request: id });
  });

  test('stays at the followers breakpoint until its entry is committed', () => {
    const memory = storeEvents(
      request,
      { type: 'held', at: 2, member, id, breakpoint: 'followers' },
      { type: 'released', at: 2, member, id, breakpoint: 'followers' },
      { type: 'entry', at: 3, member, index: 1, term: 2, bytes: 10, ids: [id] },
      { type: 'committed', at: 8, member, index: 1 },
    );
    const held = memory.requests.get(id);
    expect(held && [5, 9].map((at) => breakpointAt(memory, held, at))).toEqual([
      'followers',
      undefined,
    ]);
  });
});

test('collapses managedFields and the last-applied annotation to one line each', () => {
  const yaml = [
    'metadata:',
    '  annotations:',
    '    kubectl.kubernetes.io/last-applied-configuration: "{}"',
    '  managedFields:',
    '  - apiVersion: v1',
    '    manager: kubectl',
    '  name: web',
    '',
  ].join('\n');
  expect(collapseVerboseFields(yaml)).toBe(
    'metadata:\n  annotations:\n    kubectl.kubernetes.io/last-applied-configuration: …\n' +
      '  managedFields: … 2 lines\n  name: web\n',
  );
});
