// Programme: what is shown when, as the director has laid it out. Real time (ms since the epoch) and shown time (seconds since the
// page's first moment) are two readings of one clock: this file turns one into the other. Read next: scheduler.ts.
import type { Station, Time } from '../../events.js';
import { lastUpTo } from '../state/monotonic-series.js';

/** Where the bead of a request can be, from top to bottom. */
export type Place =
  | 'client'
  | 'permission'
  | 'gate:admission'
  | 'admission'
  | 'rules'
  | 'gate:transaction'
  | 'transaction'
  | 'key'
  | 'gate:disk'
  | 'log';

/** A request that is followed by the eye. */
export interface Thread {
  readonly request: string;
  readonly from: number;
  /** When its thread has become history; Infinity: it is on its way. */
  until: number;
  readonly path: { readonly from: number; readonly place: Place }[];
  /** When it was refused, and by which answer. */
  refusedFrom?: number;
}

export type Scene =
  | 'start'
  | 'asks for'
  | 'may'
  | 'filled'
  | 'rules'
  | 'compare'
  | 'written'
  | 'enough'
  | 'revision'
  | 'told'
  | 'answered'
  | 'refused'
  | 'read'
  | 'held'
  | 'waits'
  | 'no majority'
  | 'lost'
  | 'left'
  | 'fault'
  | 'silence'
  | 'vote'
  | 'leads'
  | 'returns'
  | 'caught up'
  | 'busy';

/** Where a request goes from a station, and what is told there. */
export const nextPlace: Partial<Record<Station, readonly [Place, Scene]>> = {
  permission: ['admission', 'filled'],
  admission: ['rules', 'rules'],
  rules: ['transaction', 'compare'],
};

/** One sentence's time. */
export interface Beat {
  readonly from: number;
  readonly scene: Scene;
  readonly at: Time;
  readonly request?: string;
  readonly member?: string;
}

interface Shift {
  readonly from: number;
  /** The place that stands at `now`. */
  readonly place: number;
}

interface Rows {
  readonly from: number;
  readonly keys: readonly string[];
}

const fromOf = ({ from }: { readonly from: number }): number => from;

/** The last that has begun at this time. */
export const currentOf = <T extends { readonly from: number }>(
  items: readonly T[],
  shown: number,
): T | undefined => items[lastUpTo(items, shown, fromOf)];

export class Programme {
  readonly beats: Beat[] = [];
  readonly threads: Thread[] = [];
  readonly shifts: Shift[] = [];
  /** The keys that have a line of their own. */
  readonly rows: Rows[] = [{ from: 0, keys: [] }];
  readonly #knots: { readonly real: Time; readonly shown: number }[] = [];
  /** The open end: what is real now, and how far it may be shown. */
  #end = { real: 0, shown: 0 };

  get end(): number {
    return this.#end.shown;
  }

  get start(): number {
    return this.#knots[0]?.shown ?? 0;
  }

  /** Both never fall. */
  knot(real: Time, shown: number): void {
    this.#knots.push({ real, shown });
    this.extend(real, shown);
  }

  extend(real: Time, shown: number): void {
    this.#end = { real: Math.max(real, this.#end.real), shown: Math.max(shown, this.#end.shown) };
  }

  realAt(shown: number): Time {
    const index = lastUpTo(this.#knots, shown, (knot) => knot.shown);
    return between(this.#knots[index], this.#knots[index + 1] ?? this.#end, shown, 'shown', 'real');
  }

  shownAt(real: Time): number {
    const index = lastUpTo(this.#knots, real, (knot) => knot.real);
    return between(this.#knots[index], this.#knots[index + 1] ?? this.#end, real, 'real', 'shown');
  }
}

type Axis = 'real' | 'shown';
type Knot = Readonly<Record<Axis, number>>;

function between(before: Knot | undefined, after: Knot, value: number, from: Axis, to: Axis) {
  if (before === undefined || value >= after[from]) return after[to];
  const share = (value - before[from]) / (after[from] - before[from] || 1);
  return before[to] + share * (after[to] - before[to]);
}
