// The records that EventStore builds from events, for requests, columns, keys and members.
import type { ConsoleEvent, FieldChange, Breakpoint, RequestStage, Time } from '../../events.js';
import { MonotonicSeries } from './monotonic-series.js';

type EventOfType<Type extends ConsoleEvent['type']> = Extract<ConsoleEvent, { type: Type }>;

export interface RequestRecord extends Omit<EventOfType<'request'>, 'type'> {
  user?: string;
  /** The time at which the request passed each stage. */
  readonly passed: Partial<Record<RequestStage, Time>>;
  filled?: readonly FieldChange[];
  asks?: EventOfType<'asks'>;
  readonly holds: { readonly gate: Breakpoint; readonly from: Time; to?: Time }[];
  /** The position of the column that the request wrote. */
  place?: number;
  answered?: EventOfType<'answered'>;
  endedAt?: Time;
}

/** One Raft log entry. Without a log, or before the first event, a column is one revision. */
export interface Column {
  /** The position, numbered from left to right. It is negative before the first event. */
  readonly place: number;
  readonly index?: number;
  term: number;
  bytes: number;
  /**
   * The entry's last and first revision. They differ if several writes were batched into the entry.
   */
  revision?: number;
  firstRevision?: number;
  /** The ID of the request in this entry, if known. */
  request?: string;
  /** The times at which any member first appended and first applied the entry. */
  at: Time;
  appliedAt?: Time;
}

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
  isThere: boolean;
}

export interface RevisionRecord extends Omit<EventOfType<'changed'>, 'type'> {
  told?: { readonly at: Time; readonly ids: Set<string>; more: number };
}

export type MemberStatus = EventOfType<'pulse'>;
export type MemberState = EventOfType<'state'>['state'];

/** A member's history. The series hold Raft log indexes. */
export interface MemberRecord {
  readonly name: string;
  readonly received: MonotonicSeries;
  readonly saved: MonotonicSeries;
  readonly committed: MonotonicSeries;
  readonly applied: MonotonicSeries;
  readonly pulses: MemberStatus[];
  readonly states: { readonly at: Time; readonly state: MemberState }[];
}

export const newMember = (name: string): MemberRecord => ({
  name,
  received: new MonotonicSeries(),
  saved: new MonotonicSeries(),
  committed: new MonotonicSeries(),
  applied: new MonotonicSeries(),
  pulses: [],
  states: [],
});

const maxStatuses = 20_000;

export function recordMemberStatus(member: MemberRecord, pulse: MemberStatus): void {
  const { pulses, saved, committed, applied } = member;
  pulses.push(pulse);
  if (pulses.length > 2 * maxStatuses) pulses.splice(0, maxStatuses);
  // The status also covers progress from before recording began.
  saved.reach(pulse.saved, pulse.at);
  committed.reach(pulse.committed, pulse.at);
  applied.reach(pulse.applied, pulse.at);
}

/** A key as returned by GET /keys. */
export interface ListedKey {
  readonly key: string;
  readonly bytes: number;
  readonly create: number;
  readonly mod: number;
  readonly version: number;
  readonly lease?: string;
  readonly summary: string;
}
