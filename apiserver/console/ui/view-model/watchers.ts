// Computes the watcher rows by grouping open watches by client and resource. Only a few fit, so
// interactive clients come first, followed by watches on the displayed keys.
import { revisionsIn } from '../state/entry-revisions.js';
import type { Time } from '../../events.js';
import { isPerson, programOf } from '../captions/client-kinds.js';
import type { Row } from './key-rows.js';
import type { Memory } from '../state/event-store.js';
import type { ColumnNow } from './types.js';
import type { Request } from '../state/records.js';
import { lastUpTo } from '../state/monotonic-series.js';

export interface Watcher {
  readonly id: string;
  readonly name: string;
  readonly does: string;
  /** The columns that were delivered to the watch. */
  readonly told: readonly { readonly place: number; readonly at: Time }[];
  /** The last event that was delivered. */
  readonly last: string;
}

interface Moment {
  readonly real: Time;
  readonly columns: readonly ColumnNow[];
  readonly max: number;
  readonly rows: readonly Row[];
}

interface Group {
  readonly first: Request;
  readonly ids: Set<string>;
  readonly weight: number;
}

export function watchersAt(memory: Memory, moment: Moment) {
  const groups = new Map<string, Group>();
  for (const watch of watchesAt(memory, moment.real)) {
    const name = `${programOf(watch.agent)} ${watch.plural}`;
    const known = groups.get(name);
    if (known) known.ids.add(watch.id);
    else
      groups.set(name, { first: watch, ids: new Set([watch.id]), weight: weightOf(watch, moment) });
  }
  const chosen = [...groups.values()].sort((a, b) => b.weight - a.weight).slice(0, moment.max);
  const watchers = chosen.map((group) => watcherOf(memory, group, moment));
  return { watchers, count: groups.size };
}

function weightOf(watch: Request, { rows }: Moment): number {
  const isShown = rows.some(({ key }) => key.includes(`/${watch.plural}/`));
  return (isPerson(watch) ? 2 : 0) + (isShown ? 1 : 0);
}

function watcherOf(memory: Memory, { first, ids }: Group, { columns, real }: Moment): Watcher {
  const told: { place: number; at: Time }[] = [];
  let last = '';
  for (const { column } of columns) {
    const made = revisionsIn(memory, column).find((each) =>
      [...ids].some((id) => each.told?.ids.has(id) === true),
    );
    if (made?.told === undefined || made.told.at > real) continue;
    told.push({ place: column.place, at: made.told.at });
    const change = made.changes.find(({ key }) => key.includes(`/${first.plural}/`));
    if (change === undefined) continue;
    const type = change.type === 'delete' ? 'DELETED' : change.version === 1 ? 'ADDED' : 'MODIFIED';
    last = `${type} ${change.key.slice(change.key.lastIndexOf('/') + 1)}`;
  }
  const name = programOf(first.agent).replace(/^kube-(.+?)(?:-manager)?$/, '$1');
  // Omit the verb after a long name, which already identifies a controller.
  const watches = name.length > 12 ? first.plural : `watches ${first.plural}`;
  const does = isPerson(first) ? `get ${first.plural} -w` : watches;
  return { id: first.id, name, does, told, last };
}

const watchesMax = 1000;

/** Returns the watches that are open at that time, oldest first. */
function watchesAt({ watches }: Memory, at: Time): readonly Request[] {
  const until = lastUpTo(watches, at, (watch) => watch.at) + 1;
  return watches
    .slice(Math.max(0, until - watchesMax), until)
    .filter(({ endedAt }) => endedAt === undefined || endedAt > at);
}
