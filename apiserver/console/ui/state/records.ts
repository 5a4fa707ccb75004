// The records that EventStore builds from events, for requests, columns, keys and members.
import type { Fact, FieldChange, Gate, Station, Time } from '../../events.js';
import { Steps } from './monotonic-series.js';

type Told<Type extends Fact['type']> = Extract<Fact, { type: Type }>;

export interface Request extends Omit<Told<'request'>, 'type'> {
  user?: string;
  /** The time at which the request passed each stage. */
  readonly passed: Partial<Record<Station, Time>>;
  filled?: readonly FieldChange[];
  asks?: Told<'asks'>;
  readonly holds: { readonly gate: Gate; readonly from: Time; to?: Time }[];
  /** The position of the column that the request wrote. */
  place?: number;
  answered?: Told<'answered'>;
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
const revisionsMax = 1000;

/**
 * Returns the first revision of an entry whose last is `revision`. `before` is the previous
 * revision, or 0 if unknown.
 */
export const firstAfter = (before: number, revision: number): number =>
  before === 0 || revision - before > revisionsMax ? revision : before + 1;

export interface KeyState {
  readonly revision: number;
  readonly isDeleted: boolean;
  readonly version: number;
  readonly bytes: number;
  readonly summary: string;
}

export interface KeyPast {
  readonly key: string;
  /** Sorted by revision. */
  readonly states: KeyState[];
  isThere: boolean;
}

export interface Revision extends Omit<Told<'changed'>, 'type'> {
  told?: { readonly at: Time; readonly ids: Set<string>; more: number };
}

export type Pulse = Told<'pulse'>;
export type MemberState = Told<'state'>['state'];

/** A member's history. The series hold Raft log indexes. */
export interface MemberPast {
  readonly name: string;
  readonly received: Steps;
  readonly saved: Steps;
  readonly committed: Steps;
  readonly applied: Steps;
  readonly pulses: Pulse[];
  readonly states: { readonly at: Time; readonly state: MemberState }[];
}

export const newMember = (name: string): MemberPast => ({
  name,
  received: new Steps(),
  saved: new Steps(),
  committed: new Steps(),
  applied: new Steps(),
  pulses: [],
  states: [],
});

const pulsesMax = 20_000;

export function pulsed(member: MemberPast, pulse: Pulse): void {
  const { pulses, saved, committed, applied } = member;
  pulses.push(pulse);
  if (pulses.length > 2 * pulsesMax) pulses.splice(0, pulsesMax);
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
