// What is remembered of a request, a column, a key, a member: plain records that facts fill in. Read next: event-store.ts.
import type { Fact, FieldChange, Gate, Station, Time } from '../../events.js';
import { Steps } from './monotonic-series.js';

type Told<Type extends Fact['type']> = Extract<Fact, { type: Type }>;

export interface Request extends Omit<Told<'request'>, 'type'> {
  user?: string;
  /** When it left each station. */
  readonly passed: Partial<Record<Station, Time>>;
  filled?: readonly FieldChange[];
  asks?: Told<'asks'>;
  readonly holds: { readonly gate: Gate; readonly from: Time; to?: Time }[];
  /** The place of the column that it made. */
  place?: number;
  answered?: Told<'answered'>;
  endedAt?: Time;
}

/** One entry of the log; without a log, or from before the first fact: one revision. */
export interface Column {
  /** Columns are numbered from left to right; those from before the first fact have negative numbers. */
  readonly place: number;
  readonly index?: number;
  term: number;
  bytes: number;
  /** Its last, and its first where it has several: writes that came together share an entry. */
  revision?: number;
  firstRevision?: number;
  /** The request that is in it, where that is known. */
  request?: string;
  /** When any member had it first, and when it first counted. */
  at: Time;
  appliedAt?: Time;
}

/** Of one entry. A store that was restored from a backup leaves out more than these: they are nobody's. */
const revisionsMax = 1000;

/** The first revision of an entry whose last one is `revision`. `before`: what was written until then; 0: nobody knows. */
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
  /** In the order of their revisions. */
  readonly states: KeyState[];
  isThere: boolean;
}

export interface Revision extends Omit<Told<'changed'>, 'type'> {
  told?: { readonly at: Time; readonly ids: Set<string>; more: number };
}

export type Pulse = Told<'pulse'>;
export type MemberState = Told<'state'>['state'];

/** Entries are known by their indexes here. */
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
  // What it had before it was listened to.
  saved.reach(pulse.saved, pulse.at);
  committed.reach(pulse.committed, pulse.at);
  applied.reach(pulse.applied, pulse.at);
}

/** As GET /keys tells it. */
export interface ListedKey {
  readonly key: string;
  readonly bytes: number;
  readonly create: number;
  readonly mod: number;
  readonly version: number;
  readonly lease?: string;
  readonly summary: string;
}
