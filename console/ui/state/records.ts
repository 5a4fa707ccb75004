// The records that EventStore builds from events, for requests, columns, keys and members.
import type {
  Breakpoint,
  ConsoleEvent,
  EventOfType,
  FieldChange,
  MemberState,
  RequestStage,
  Time,
} from '../../events.ts';
import { MonotonicSeries } from './monotonic-series.ts';

export interface RequestRecord extends Omit<EventOfType<'request'>, 'type'> {
  user?: string;
  /** The time at which the request passed each stage. */
  readonly passed: Partial<Record<RequestStage, Time>>;
  defaulted?: readonly FieldChange[];
  lines?: EventOfType<'defaulted'>['lines'];
  txn?: EventOfType<'txn'>;
  readonly holds: { readonly breakpoint: Breakpoint; readonly from: Time; to?: Time }[];
  /** The column that the request wrote. */
  columnNumber?: number;
  response?: EventOfType<'response'>;
  endedAt?: Time;
}

/** One Raft log entry. Without a log, or before the first event, a column is one revision. */
export interface Column {
  /** Columns are numbered from left to right. Those from before the first event are negative. */
  readonly columnNumber: number;
  /** A column without an index and a term shows a revision whose log entry is unknown. */
  readonly index?: number;
  term?: number;
  /**
   * The entry's last and first revision. They differ if several writes were batched into the entry.
   */
  revision?: number;
  firstRevision?: number;
  /** The entry that had this index before a new leader overwrote it. */
  replaced?: { readonly term: number; readonly at: Time };
  /** The ID of the request in this entry, if known. */
  request?: string;
  /** The times at which any member first appended and first applied the entry. */
  at: Time;
  appliedAt?: Time;
}

/** Whether an entry follows one of an earlier term. It is false unless both terms are known. */
export const startsTerm = (column: Column | undefined, previous: Column | undefined): boolean =>
  column?.term !== undefined && previous?.term !== undefined && column.term > previous.term;

/**
 * The maximum number of revisions per entry. A larger gap comes from a snapshot restore and belongs
 * to no entry.
 */
const maxRevisionsPerEntry = 1000;

/**
 * Returns the first revision of an entry whose last is `revision`. `before` is the previous
 * revision, or 0 if unknown.
 */
export const firstRevisionOfEntry = (before: number, revision: number): number =>
  before === 0 || revision - before > maxRevisionsPerEntry ? revision : before + 1;

export interface KeyState {
  readonly revision: number;
  readonly isDeleted: boolean;
  readonly version: number;
  readonly bytes: number;
  readonly summary: string;
}

export interface KeyRecord {
  readonly key: string;
  /** Sorted by revision. */
  readonly states: KeyState[];
  exists: boolean;
}

export interface RevisionRecord extends Omit<EventOfType<'changed'>, 'type'> {
  delivered?: { readonly at: Time; readonly ids: Set<string>; more: number };
}

export type MemberStatus = EventOfType<'status'>;

/** A member's history. All series but `lastTerm` hold Raft log indexes. */
export interface MemberRecord {
  readonly name: string;
  readonly received: MonotonicSeries;
  readonly saved: MonotonicSeries;
  readonly committed: MonotonicSeries;
  readonly applied: MonotonicSeries;
  /** The term of the last entry that the member appended. */
  readonly lastTerm: MonotonicSeries;
  readonly raftStatuses: MemberStatus[];
  readonly states: { readonly at: Time; readonly state: MemberState }[];
}

export const newMember = (name: string): MemberRecord => ({
  name,
  received: new MonotonicSeries(),
  saved: new MonotonicSeries(),
  committed: new MonotonicSeries(),
  applied: new MonotonicSeries(),
  lastTerm: new MonotonicSeries(),
  raftStatuses: [],
  states: [],
});

/** Whether the member still has an entry of an earlier term at the column's index (Raft §5.3). */
export function hasConflictingEntry(member: MemberRecord, column: Column, at: Time): boolean {
  const { index = Infinity, term = 0 } = column;
  const hasReached = (series: MonotonicSeries): boolean => (series.valueAt(at) ?? 0) >= index;
  const isUncommitted = hasReached(member.received) && !hasReached(member.committed);
  return isUncommitted && (member.lastTerm.valueAt(at) ?? term) < term;
}

/** Whether entries without a column, such as Lease renewals, lie between the two. */
export const followsHiddenEntries = (column: Column, previous: Column | undefined): boolean =>
  column.index !== undefined && previous?.index !== undefined && column.index > previous.index + 1;

export const memberStateAt = (member: MemberRecord | undefined, at: Time): MemberState =>
  member?.states.findLast((each) => each.at <= at)?.state ?? 'running';

const maxStatuses = 20_000;

/**
 * Returns when a restarted member became ready, if nothing is known of its log since then. A member
 * sends no events while it starts, so its first status describes its log at that time.
 */
function unobservedRestartAt({ states, raftStatuses, saved }: MemberRecord): Time | undefined {
  const [previous, latest] = states.slice(-2);
  if (previous?.state !== 'starting' || latest?.state !== 'running') return undefined;
  const hasReported = (raftStatuses.at(-1)?.at ?? 0) >= latest.at;
  return hasReported || saved.valueAt(latest.at) !== saved.last ? undefined : latest.at;
}

export function recordMemberStatus(member: MemberRecord, raftStatus: MemberStatus): void {
  const { raftStatuses, saved, committed, applied } = member;
  const savedAt = unobservedRestartAt(member) ?? raftStatus.at;
  raftStatuses.push(raftStatus);
  if (raftStatuses.length > 2 * maxStatuses) raftStatuses.splice(0, maxStatuses);
  // The status also covers progress from before recording began.
  // The last entry of a later status may still be on its way to the disk.
  saved.record(saved.last === undefined ? raftStatus.lastIndex : raftStatus.applied, savedAt);
  committed.record(raftStatus.committed, raftStatus.at);
  applied.record(raftStatus.applied, raftStatus.at);
}

export function applyRequestEvent(request: RequestRecord, event: ConsoleEvent): void {
  switch (event.type) {
    case 'user':
      request.user = event.user;
      return;
    case 'passed':
      request.passed[event.stage] = event.at;
      return;
    case 'defaulted':
      request.defaulted = event.changes;
      request.lines = event.lines;
      return;
    case 'txn':
      request.txn = event;
      return;
    case 'held':
      request.holds.push({ breakpoint: event.breakpoint, from: event.at });
      return;
    case 'released': {
      const hold = request.holds.findLast(({ breakpoint }) => breakpoint === event.breakpoint);
      if (hold) hold.to = event.at;
      return;
    }
    case 'response':
      request.response = event;
      return;
    case 'ended':
      request.endedAt = event.at;
      return;
    default:
  }
}
