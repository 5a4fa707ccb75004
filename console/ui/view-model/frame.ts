// Computes the view model of one frame as a pure function of the events and the playback time. It
// describes columns, keys and members, without coordinates or styles.
//
// A column is one Raft log entry on the timeline, or one revision where no log is known. Columns
// scroll left past the `now` line, which marks the playback time. The narrated request is the one
// that playback follows stage by stage, with a marker and captions.
import type { Time } from '../../events.ts';
import { drawnColumns, rowsAt, type OtherKeysRow, type TimelineRow } from './key-rows.ts';
import type { EventStore } from '../state/event-store.ts';
import { isCommittedAt, membersAt, statusesAt, type MemberView } from './members.ts';
import { densityAt, positionAt } from '../playback/animation.ts';
import { currentOf, type CaptionCue, type Schedule } from '../playback/schedule.ts';
import { hasConflictingEntry, type Column } from '../state/records.ts';
import { throughputAt, type Throughput } from './throughput.ts';
import { requestPositionAt } from './request-position.ts';
import { watchersAt, type WatcherView } from './watchers.ts';
import type { FrameContext, Playhead, ViewCapacity } from './frame-context.ts';

/**
 * An entry in one member's log is received, on disk, committed, or in conflict with a newer
 * leader's. These are also CSS classes.
 */
export type EntryState = 'sent' | 'disk' | 'committed' | 'conflicting';

export interface ColumnView {
  readonly column: Column;
  /** True once the entry has been applied to the store. */
  readonly isApplied: boolean;
  /** True if the column belongs to the narrated request. */
  readonly isNarrated: boolean;
  /** The entry's state on each member, in member order. Undefined if that member lacks it. */
  readonly entryStates: readonly (EntryState | undefined)[];
}

export interface MemberDeath {
  /** The member's index in `Frame.members`. */
  readonly member: number;
  /** A position between two columns. */
  readonly columnNumber: number;
}

export interface Frame extends Playhead {
  /** The number of columns that share the width of one. */
  readonly density: number;
  /** The history before this revision is compacted. 0 if there has been no compaction. */
  readonly compacted: number;
  readonly columns: readonly ColumnView[];
  readonly rows: readonly TimelineRow[];
  readonly others: OtherKeysRow;
  readonly watchers: readonly WatcherView[];
  readonly members: readonly MemberView[];
  readonly deaths: readonly MemberDeath[];
  /** Aggregate throughput, set when there are too many requests to show individually. */
  readonly throughput: Throughput | undefined;
  /** Selects the caption to show. It is the last cue that has started. */
  readonly cue: CaptionCue | undefined;
}

export interface PlaybackData {
  readonly eventStore: EventStore;
  readonly schedule: Schedule;
}

/** Above this density, columns are drawn in groups whose size is a power of two. */
const maxUngroupedDensity = 5;
const groupSizeFor = (density: number): number =>
  2 ** Math.max(0, Math.ceil(Math.log2(density / maxUngroupedDensity)));

/** Before the first event, playback shows older revisions, which have an order but no timestamps. */
const isBeforeFirstEvent = (realTime: Time): boolean => realTime === 0;

type Moment = Pick<Playhead, 'realTime' | 'position' | 'revision' | 'storeRevision'>;

export function momentAt({ eventStore, schedule }: PlaybackData, playbackTime: number): Moment {
  const isEarlier = playbackTime < schedule.start;
  const realTime = isEarlier ? 0 : schedule.realTimeAt(playbackTime);
  const position = positionAt(schedule, playbackTime);
  const revision = revisionAt(eventStore, Math.ceil(position), realTime);
  // Between the earlier columns lie writes of which nothing is known.
  const storeRevision = isEarlier ? revision : eventStore.revisionBeforeNextColumn(revision);
  return { realTime, position, revision, storeRevision };
}

/** Without a member's status for that time, only the present compaction revision is known. */
function compactedAt(eventStore: EventStore, realTime: Time): number {
  const statuses = statusesAt(eventStore, realTime);
  if (statuses.length > 0) return Math.max(...statuses.map(({ compacted = 0 }) => compacted));
  return eventStore.oldestRevision > 1 ? eventStore.oldestRevision : 0;
}

export function computeFrame(
  { eventStore, schedule }: PlaybackData,
  playbackTime: number,
  view: ViewCapacity,
): Frame {
  const moment = momentAt({ eventStore, schedule }, playbackTime);
  const { realTime, position } = moment;
  const density = densityAt(schedule, playbackTime);
  const groupSize = groupSizeFor(density);
  const first = Math.max(
    eventStore.firstColumnNumber,
    Math.floor(position - view.columns * density),
  );
  const narrated = requestPositionAt(eventStore, schedule, playbackTime);
  const context = { ...moment, playbackTime, first, groupSize, narrated, view };
  const columns = columnsAt(eventStore, context);
  const { rows, others } = rowsAt(eventStore, schedule, context);
  return {
    ...moment,
    playbackTime,
    density,
    groupSize,
    columns,
    rows,
    others,
    watchers: watchersAt(eventStore, { realTime, columns, rows }, view.watchers),
    members: membersAt(eventStore, realTime),
    narrated,
    compacted: compactedAt(eventStore, realTime),
    throughput: throughputAt(eventStore, realTime),
    deaths: deathsAt(eventStore, columns, realTime),
    cue: currentOf(schedule.cues, playbackTime),
  };
}

function columnsAt(eventStore: EventStore, context: FrameContext): ColumnView[] {
  const { position, realTime, narrated } = context;
  const narratedColumn = narrated?.request.columnNumber;
  const columns: ColumnView[] = [];
  const members = [...eventStore.members.values()];
  // Rounds up to include the column that is scrolling in, unless it has moved by less than 0.001.
  for (const column of drawnColumns(eventStore, context, Math.floor(position + 0.999))) {
    if (column.at > realTime && column.at > 0) continue;
    const { index, columnNumber } = column;
    const isApplied = isAppliedAt(column, realTime);
    const isAtOrAfterNow = columnNumber > position - 0.5;
    const isInThePast = isApplied && columnNumber <= position && !isBeforeFirstEvent(realTime);
    // Hide another request's entry at the `now` line, where it would be mistaken for the narrated
    // request.
    if (isAtOrAfterNow && !isInThePast && columnNumber !== narratedColumn) continue;
    const isCommitted = isCommittedAt(eventStore, index ?? Infinity, realTime);
    const entryStates = members.map((member): EntryState | undefined => {
      const { received, saved } = member;
      if (hasConflictingEntry(member, column, realTime)) return 'conflicting';
      // The column predates the first event, so it is in every log but its index is unknown.
      if (index === undefined) return saved.last === undefined ? undefined : 'committed';
      if ((saved.valueAt(realTime) ?? 0) >= index) return isCommitted ? 'committed' : 'disk';
      return (received.valueAt(realTime) ?? 0) >= index ? 'sent' : undefined;
    });

    columns.push({ column, isApplied, isNarrated: columnNumber === narratedColumn, entryStates });
  }
  return columns;
}

const isAppliedAt = ({ appliedAt = Infinity, columnNumber }: Column, realTime: Time): boolean =>
  appliedAt <= realTime || (isBeforeFirstEvent(realTime) && columnNumber < 0);

/** Returns the last applied revision, searching leftwards from around `from`, the column at `now`. */
function revisionAt(eventStore: EventStore, from: number, realTime: Time): number {
  // Without timestamps, only the columns to the left of `from` count as applied. With timestamps,
  // the next column may be applied before the timeline has scrolled to it.
  const isUntimed = isBeforeFirstEvent(realTime);
  let columnNumber = isUntimed ? from - 1 : from + 1;
  for (; columnNumber >= eventStore.firstColumnNumber; columnNumber--) {
    const column = eventStore.column(columnNumber);
    if (column?.revision !== undefined && (isUntimed || isAppliedAt(column, realTime))) {
      return column.revision;
    }
  }
  return 0;
}

function deathsAt(
  eventStore: EventStore,
  columns: readonly ColumnView[],
  realTime: Time,
): MemberDeath[] {
  const deaths: MemberDeath[] = [];
  const [first] = columns;
  if (first === undefined) return deaths;
  const next = (columns.at(-1)?.column.columnNumber ?? 0) + 1;
  for (const [member, { states }] of [...eventStore.members.values()].entries()) {
    for (const { state, at } of states) {
      if (state !== 'down' || at > realTime || at < first.column.at) continue;
      const after = columns.find(({ column }) => column.at > at)?.column.columnNumber ?? next;
      deaths.push({ member, columnNumber: after - 0.5 });
    }
  }
  return deaths;
}
