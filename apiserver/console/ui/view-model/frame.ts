// Computes the view model of one frame as a pure function of the events and the playback time. It
// describes columns, keys and members, without coordinates or styles.
import type { Time } from '../../events.js';
import { rowsAt, type Others, type Row } from './key-rows.js';
import type { Memory } from '../state/event-store.js';
import { membersAt, type MemberNow } from './members.js';
import { densityAt, positionAt } from '../playback/animation.js';
import { currentOf, type Beat, type Programme } from '../playback/schedule.js';
import type { Column } from '../state/records.js';
import type { ColumnNow, Square, View } from './types.js';
import { streamAt, type Stream } from './throughput.js';
import { threadAt, type ThreadNow } from './request-position.js';
import { watchersAt, type Watcher } from './watchers.js';

export interface Death {
  readonly member: number;
  /** A position between two columns. */
  readonly place: number;
}

export interface Picture {
  readonly shown: number;
  readonly real: Time;
  /** The column position at `now`, which is fractional while the timeline scrolls. */
  readonly position: number;
  readonly density: number;
  /** The number of columns that are drawn as one. */
  readonly step: number;
  /** The last applied revision. */
  readonly revision: number;
  readonly columns: readonly ColumnNow[];
  readonly rows: readonly Row[];
  readonly others: Others;
  readonly watchers: readonly Watcher[];
  readonly watcherCount: number;
  readonly members: readonly MemberNow[];
  readonly deaths: readonly Death[];
  readonly thread: ThreadNow | undefined;
  /** Aggregate throughput, set when there are too many requests to show individually. */
  readonly stream: Stream | undefined;
  readonly beat: Beat | undefined;
}

export interface Story {
  readonly memory: Memory;
  readonly programme: Programme;
}

/** Above this density, columns are drawn in groups whose size is a power of two. */
const columnsInOne = 5;
const stepFor = (density: number): number =>
  2 ** Math.max(0, Math.ceil(Math.log2(density / columnsInOne)));

export function pictureAt({ memory, programme }: Story, shown: number, view: View): Picture {
  const real = shown < programme.start ? 0 : programme.realAt(shown);
  const position = positionAt(programme, shown);
  const density = densityAt(programme, shown);
  const step = stepFor(density);
  const first = Math.max(memory.firstPlace, Math.floor(position - view.columns * density));
  const thread = threadAt(memory, programme, shown);
  const members = membersAt(memory, real);
  const columns = columnsAt(memory, {
    ...{ first, position, real, step },
    own: thread?.request.place,
  });
  const revision = revisionAt(memory, Math.ceil(position), real);
  const rows = rowsAt(memory, programme, { shown, revision, first, view, thread, step });
  const { watchers, count } = watchersAt(memory, {
    real,
    columns,
    max: view.watchers,
    rows: rows.rows,
  });
  return {
    ...{
      shown,
      real,
      position,
      density,
      step,
      revision,
      columns,
      ...rows,
      watchers,
      members,
      thread,
    },
    watcherCount: count,
    stream: streamAt(memory, real),
    deaths: deathsAt(memory, columns, real),
    beat: currentOf(programme.beats, shown),
  };
}

interface Span {
  readonly first: number;
  readonly position: number;
  readonly real: Time;
  readonly own: number | undefined;
  readonly step: number;
}

function columnsAt(memory: Memory, { first, position, real, own, step }: Span): ColumnNow[] {
  const columns: ColumnNow[] = [];
  const last = Math.floor(position + 0.999);
  const members = [...memory.members.values()];
  // A group is represented by its last column. Groups are aligned to multiples of `step`, so that
  // they scroll without flickering.
  for (let place = first - (first % step) + step - 1; place <= last; place += step) {
    const column = memory.column(place);
    if (column === undefined || (column.at > real && column.at > 0)) continue;
    const { index } = column;
    const isApplied = isAppliedAt(column, real);
    // Hide another request's entry at the `now` line, where it would be mistaken for the narrated
    // request.
    if (place > position - 0.5 && place !== own && (!isApplied || place > position || real === 0))
      continue;
    const isCommitted = members.some(
      ({ committed }) => index !== undefined && (committed.valueAt(real) ?? 0) >= index,
    );
    const squares = members.map(({ received, saved }): Square | undefined => {
      // The column predates the first event, so it is in every log but its index is unknown.
      if (index === undefined) return saved.last === undefined ? undefined : 'committed';
      if ((saved.valueAt(real) ?? 0) >= index) return isCommitted ? 'committed' : 'on disk';
      return (received.valueAt(real) ?? 0) >= index ? 'sent' : undefined;
    });
    const before = memory.column(place - 1)?.term ?? column.term;
    const beginsTerm = column.term > before;
    columns.push({ column, isApplied, isNew: place === own, beginsTerm, squares });
  }
  return columns;
}

const isAppliedAt = ({ appliedAt = Infinity, place }: Column, real: Time): boolean =>
  appliedAt <= real || (real === 0 && place < 0);

function revisionAt(memory: Memory, from: number, real: Time): number {
  // Columns from before the first event have an order but no timestamps.
  let place = real === 0 ? from - 1 : from + 1;
  for (; place >= memory.firstPlace; place--) {
    const column = memory.column(place);
    if (column?.revision !== undefined && (real === 0 || isAppliedAt(column, real))) {
      return column.revision;
    }
  }
  return 0;
}

function deathsAt(memory: Memory, columns: readonly ColumnNow[], real: Time): Death[] {
  const deaths: Death[] = [];
  const [first] = columns;
  if (first === undefined) return deaths;
  const next = (columns.at(-1)?.column.place ?? 0) + 1;
  for (const [member, { states }] of [...memory.members.values()].entries()) {
    for (const { state, at } of states) {
      if (state !== 'gone' || at > real || at < first.column.at) continue;
      const after = columns.find(({ column }) => column.at > at)?.column.place ?? next;
      deaths.push({ member, place: after - 0.5 });
    }
  }
  return deaths;
}
