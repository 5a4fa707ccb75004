// Computes the view model of one frame as a pure function of the events and the playback time. It
// describes columns, keys and members, without coordinates or styles.
import type { Time } from '../../events.js';
import { rowsAt, type OtherKeysRow, type TimelineRow } from './key-rows.js';
import type { EventStore } from '../state/event-store.js';
import { membersAt, type MemberView } from './members.js';
import { densityAt, positionAt } from '../playback/animation.js';
import { currentOf, type CaptionCue, type Schedule } from '../playback/schedule.js';
import { lastIndexAtMost } from '../state/monotonic-series.js';
import type { Column } from '../state/records.js';
import type { ColumnView, EntryState, View } from './types.js';
import { throughputAt, type Throughput } from './throughput.js';
import { requestPositionAt, type RequestPosition } from './request-position.js';
import { watchersAt, type WatcherView } from './watchers.js';

export interface MemberDeath {
  readonly member: number;
  /** A position between two columns. */
  readonly place: number;
}

export interface Frame {
  readonly shown: number;
  readonly real: Time;
  /** The column position at `now`, which is fractional while the timeline scrolls. */
  readonly position: number;
  readonly density: number;
  /** The number of columns that are drawn as one. */
  readonly step: number;
  /** The last applied revision. */
  readonly revision: number;
  /** The history before this revision is compacted. 0 if there has been no compaction. */
  readonly compacted: number;
  readonly columns: readonly ColumnView[];
  readonly rows: readonly TimelineRow[];
  readonly others: OtherKeysRow;
  readonly watchers: readonly WatcherView[];
  readonly watcherCount: number;
  readonly members: readonly MemberView[];
  readonly deaths: readonly MemberDeath[];
  readonly active: RequestPosition | undefined;
  /** Aggregate throughput, set when there are too many requests to show individually. */
  readonly stream: Throughput | undefined;
  readonly cue: CaptionCue | undefined;
}

export interface PlaybackData {
  readonly eventStore: EventStore;
  readonly schedule: Schedule;
}

/** Above this density, columns are drawn in groups whose size is a power of two. */
const maxUngroupedDensity = 5;
const stepFor = (density: number): number =>
  2 ** Math.max(0, Math.ceil(Math.log2(density / maxUngroupedDensity)));

export function computeFrame(
  { eventStore, schedule }: PlaybackData,
  shown: number,
  view: View,
): Frame {
  const real = shown < schedule.start ? 0 : schedule.realAt(shown);
  const position = positionAt(schedule, shown);
  const density = densityAt(schedule, shown);
  const step = stepFor(density);
  const first = Math.max(eventStore.firstPlace, Math.floor(position - view.columns * density));
  const active = requestPositionAt(eventStore, schedule, shown);
  const members = membersAt(eventStore, real);
  const columns = columnsAt(eventStore, {
    ...{ first, position, real, step },
    own: active?.request.place,
  });
  const revision = revisionAt(eventStore, Math.ceil(position), real);
  const rows = rowsAt(eventStore, schedule, { shown, revision, first, view, active, step });
  const { watchers, count } = watchersAt(eventStore, {
    real,
    columns,
    max: view.watchers,
    rows: rows.rows,
  });
  return {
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
    active,
    compacted: compactedAt(eventStore, real),
    watcherCount: count,
    stream: throughputAt(eventStore, real),
    deaths: deathsAt(eventStore, columns, real),
    cue: currentOf(schedule.cues, shown),
  };
}

function compactedAt({ members }: EventStore, real: Time): number {
  const reported = [...members.values()].map(
    ({ raftStatuses }) =>
      raftStatuses[lastIndexAtMost(raftStatuses, real, ({ at }) => at)]?.compacted ?? 0,
  );
  return Math.max(0, ...reported);
}

interface ColumnRange {
  readonly first: number;
  readonly position: number;
  readonly real: Time;
  readonly own: number | undefined;
  readonly step: number;
}

function columnsAt(
  eventStore: EventStore,
  { first, position, real, own, step }: ColumnRange,
): ColumnView[] {
  const columns: ColumnView[] = [];
  const last = Math.floor(position + 0.999);
  const members = [...eventStore.members.values()];
  // A group is represented by its last column. Groups are aligned to multiples of `step`, so that
  // they scroll without flickering.
  for (let place = first - (first % step) + step - 1; place <= last; place += step) {
    const column = eventStore.column(place);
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
    const squares = members.map(({ received, saved }): EntryState | undefined => {
      // The column predates the first event, so it is in every log but its index is unknown.
      if (index === undefined) return saved.last === undefined ? undefined : 'committed';
      if ((saved.valueAt(real) ?? 0) >= index) return isCommitted ? 'committed' : 'on disk';
      return (received.valueAt(real) ?? 0) >= index ? 'sent' : undefined;
    });

    columns.push({ column, isApplied, isNew: place === own, squares });
  }
  return columns;
}

const isAppliedAt = ({ appliedAt = Infinity, place }: Column, real: Time): boolean =>
  appliedAt <= real || (real === 0 && place < 0);

function revisionAt(eventStore: EventStore, from: number, real: Time): number {
  // Columns from before the first event have an order but no timestamps.
  let place = real === 0 ? from - 1 : from + 1;
  for (; place >= eventStore.firstPlace; place--) {
    const column = eventStore.column(place);
    if (column?.revision !== undefined && (real === 0 || isAppliedAt(column, real))) {
      return column.revision;
    }
  }
  return 0;
}

function deathsAt(
  eventStore: EventStore,
  columns: readonly ColumnView[],
  real: Time,
): MemberDeath[] {
  const deaths: MemberDeath[] = [];
  const [first] = columns;
  if (first === undefined) return deaths;
  const next = (columns.at(-1)?.column.place ?? 0) + 1;
  for (const [member, { states }] of [...eventStore.members.values()].entries()) {
    for (const { state, at } of states) {
      if (state !== 'down' || at > real || at < first.column.at) continue;
      const after = columns.find(({ column }) => column.at > at)?.column.place ?? next;
      deaths.push({ member, place: after - 0.5 });
    }
  }
  return deaths;
}
