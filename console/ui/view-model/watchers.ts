// Computes the watcher rows by grouping open watches by user and resource. Only a few fit, so
// interactive clients come first, followed by watches on the displayed keys.
import { revisionsIn } from '../state/entry-revisions.ts';
import type { Time } from '../../events.ts';
import { nameInKey } from '../captions/format.ts';
import type { EventStore } from '../state/event-store.ts';
import type { Column, RequestRecord } from '../state/records.ts';
import { lastIndexAtMost } from '../state/monotonic-series.ts';
import type { TimelineRow } from './key-rows.ts';
import { isInteractive, requesterName } from '../captions/requests.ts';

export interface WatcherView {
  readonly id: string;
  readonly name: string;
  readonly description: string;
  /** The columns that were delivered to the watch. */
  readonly delivered: readonly { readonly columnNumber: number; readonly at: Time }[];
  /** The last event that was delivered. */
  readonly lastEvent: string;
}

interface WatcherContext {
  readonly realTime: Time;
  readonly columns: readonly { readonly column: Column }[];
  readonly rows: readonly TimelineRow[];
}

interface Group {
  readonly first: RequestRecord;
  readonly ids: Set<string>;
}

export function watchersAt(eventStore: EventStore, context: WatcherContext, max: number) {
  const groups = new Map<string, Group>();
  for (const watch of watchesAt(eventStore, context.realTime)) {
    const name = `${requesterName(watch)} ${watch.plural}`;
    const group = groups.get(name) ?? { first: watch, ids: new Set() };
    groups.set(name, group);
    group.ids.add(watch.id);
  }
  const priorityOf = ({ first }: Group): number =>
    (isInteractive(first) ? 2 : 0) +
    Number(context.rows.some(({ key }) => key.includes(`/${first.plural}/`)));
  return [...groups.values()]
    .sort((a, b) => priorityOf(b) - priorityOf(a))
    .slice(0, max)
    .map((group) => watcherOf(eventStore, group, context));
}

function watcherOf(
  eventStore: EventStore,
  { first, ids }: Group,
  { columns, realTime }: WatcherContext,
): WatcherView {
  const delivered: { columnNumber: number; at: Time }[] = [];
  let lastEvent = '';
  for (const { column } of columns) {
    const record = revisionsIn(eventStore, column).find((each) =>
      [...ids].some((id) => each.delivered?.ids.has(id) === true),
    );
    if (record?.delivered === undefined || record.delivered.at > realTime) continue;
    delivered.push({ columnNumber: column.columnNumber, at: record.delivered.at });
    const change = record.changes.find(
      ({ key }) => first.etcdCall ?? key.includes(`/${first.plural}/`),
    );
    if (change === undefined) continue;
    const type = change.type === 'delete' ? 'DELETED' : change.version === 1 ? 'ADDED' : 'MODIFIED';
    const etcdType = change.type.toUpperCase();
    lastEvent = `${first.etcdCall ? etcdType : type} ${nameInKey(change.key)}`;
  }
  const name = requesterName(first);
  // Omit the verb after a long name, which already identifies a controller.
  const description = name.length > 12 ? first.plural : `watches ${first.plural}`;
  return { id: first.id, name, description, delivered, lastEvent };
}

const maxWatches = 1000;

/** Returns the watches that are open at that time, oldest first. */
function watchesAt({ watches }: EventStore, at: Time): readonly RequestRecord[] {
  const until = lastIndexAtMost(watches, at, (watch) => watch.at) + 1;
  return watches
    .slice(Math.max(0, until - maxWatches), until)
    .filter(({ endedAt }) => endedAt === undefined || endedAt > at);
}
