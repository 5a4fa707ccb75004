// Tests that Events and Lease renewals get no column on the timeline.
import { BackgroundFilter } from '../../../../console/ui/state/background-filter.ts';
import { EventStore } from '../../../../console/ui/state/event-store.ts';

/** Returns the first and last revision of each column. Each entry is a list of [key, version]. */
function columnsOf(...entries) {
  const filter = new BackgroundFilter();
  let revision = 0;
  for (const [n, writes] of entries.entries()) {
    const base = { at: n, member: 'member-1', index: n + 1 };
    filter.add([{ ...base, type: 'entry', term: 1, bytes: 1, ids: [] }]);
    filter.add([{ ...base, type: 'applied', revision: revision + writes.length }]);
    for (const [key, version] of writes) {
      const changes = [{ key: `/registry/${key}`, type: 'put', version, bytes: 1, summary: '' }];
      filter.add([{ ...base, type: 'changed', revision: ++revision, changes, more: 0 }]);
    }
  }
  const store = new EventStore(true);
  for (const event of filter.take(Infinity)) store.handleEvent(event);
  return Array.from({ length: store.nextColumnNumber }, (_, columnNumber) => {
    const { firstRevision, revision: last } = store.column(columnNumber);
    return [firstRevision, last];
  });
}

const [pod, event] = [
  ['pods/default/a', 1],
  ['events/default/a', 1],
];

test('hides Events and renewals, but not the creation of a Lease', () => {
  const lease = (version) => ['leases/default/a', version];
  expect(columnsOf([pod], [event], [lease(1)], [lease(2), event], [pod])).toEqual([
    [1, 1],
    [3, 3],
    [6, 6],
  ]);
});

test('keeps an entry that also has another write, and one that changes no key', () => {
  expect(columnsOf([pod], [pod, event], [event], [])).toEqual([
    [1, 1],
    [2, 3],
    [undefined, undefined],
  ]);
});
