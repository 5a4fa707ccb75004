// The playback schedule that PlaybackScheduler builds. It converts between real time (Unix
// milliseconds) and playback time (seconds since the first event, called `shown`).
import type { ConsoleEvent, RequestStage, Time } from '../../events.js';
import { lastIndexAtMost } from '../state/monotonic-series.js';

/** The locations of a request's marker, from top to bottom. */
export type MarkerLocation =
  | 'client'
  | 'auth'
  | 'before:admission'
  | 'admission'
  | 'validation'
  | 'before:transaction'
  | 'transaction'
  | 'key'
  | 'before:disk'
  | 'log';

/** The animation path of a narrated request. */
export interface RequestTrack {
  readonly request: string;
  readonly from: number;
  /** The playback time at which the narration ends, or Infinity while it is in progress. */
  until: number;
  readonly path: { readonly from: number; readonly place: MarkerLocation }[];
  /** The playback time from which the request is drawn as rejected. */
  rejectedFrom?: number;
  /** True if the request flow view opens for this request. */
  showsFlow: boolean;
}

export type Scene =
  | 'start'
  | 'request'
  | 'auth'
  | 'defaulted'
  | 'validation'
  | 'compare'
  | 'appended'
  | 'committed'
  | 'revision'
  | 'delivered'
  | 'response'
  | 'rejected'
  | 'read'
  | 'held'
  | 'no leader'
  | 'no quorum'
  | 'connection lost'
  | 'disconnected'
  | 'fault'
  | 'no heartbeat'
  | 'election'
  | 'elected'
  | 'recovered'
  | 'caught up'
  | 'stepped down'
  | 'disk healed'
  | 'compacted'
  | 'snapshot'
  | 'restored'
  | 'action'
  | 'busy';

/** The next location after each stage, and the scene that is narrated there. */
export const nextLocation: Partial<Record<RequestStage, readonly [MarkerLocation, Scene]>> = {
  auth: ['admission', 'defaulted'],
  admission: ['validation', 'validation'],
  validation: ['transaction', 'compare'],
};

/** The start of one caption. */
export interface CaptionCue {
  readonly from: number;
  readonly scene: Scene;
  readonly at: Time;
  readonly request?: string;
  readonly member?: string;
  /** The revision of a compaction or a snapshot. */
  readonly revision?: number;
  readonly action?: Action;
  readonly restore?: Extract<ConsoleEvent, { type: 'restored' }>;
}

/** One column of the controller view. */
export interface Action {
  readonly from: number;
  readonly at: Time;
  /** A committed write, a write that got 409 Conflict, or a watch event that arrived late. */
  readonly type: 'write' | 'conflict' | 'late event';
  readonly key: string;
  /** The revision that was written or reported. It is 0 for a conflict. */
  readonly revision: number;
  /** The ID of the rejected write or of the watch. */
  readonly request?: string;
}

interface Shift {
  readonly from: number;
  /** The column position that scrolls to `now`. */
  readonly place: number;
}

interface Rows {
  readonly from: number;
  readonly keys: readonly string[];
}

const fromOf = ({ from }: { readonly from: number }): number => from;

/** Returns the last item that has started at this playback time. */
export const currentOf = <T extends { readonly from: number }>(
  items: readonly T[],
  shown: number,
): T | undefined => items[lastIndexAtMost(items, shown, fromOf)];

export class Schedule {
  readonly cues: CaptionCue[] = [];
  readonly tracks: RequestTrack[] = [];
  readonly shifts: Shift[] = [];
  readonly actions: Action[] = [];
  /** The keys that have their own row, over time. */
  readonly rows: Rows[] = [{ from: 0, keys: [] }];
  readonly #knots: { readonly real: Time; readonly shown: number }[] = [];
  /** The open end of the schedule: the current real time and the furthest playback time. */
  #end = { real: 0, shown: 0 };

  get end(): number {
    return this.#end.shown;
  }

  get start(): number {
    return this.#knots[0]?.shown ?? 0;
  }

  /**
   * Adds a point to the mapping between real time and playback time. Neither value may decrease.
   */
  knot(real: Time, shown: number): void {
    this.#knots.push({ real, shown });
    this.extend(real, shown);
  }

  extend(real: Time, shown: number): void {
    this.#end = { real: Math.max(real, this.#end.real), shown: Math.max(shown, this.#end.shown) };
  }

  realAt(shown: number): Time {
    const index = lastIndexAtMost(this.#knots, shown, (knot) => knot.shown);
    return interpolate(
      this.#knots[index],
      this.#knots[index + 1] ?? this.#end,
      shown,
      'shown',
      'real',
    );
  }

  shownAt(real: Time): number {
    const index = lastIndexAtMost(this.#knots, real, (knot) => knot.real);
    return interpolate(
      this.#knots[index],
      this.#knots[index + 1] ?? this.#end,
      real,
      'real',
      'shown',
    );
  }
}

type Axis = 'real' | 'shown';
type Knot = Readonly<Record<Axis, number>>;

function interpolate(before: Knot | undefined, after: Knot, value: number, from: Axis, to: Axis) {
  if (before === undefined || value >= after[from]) return after[to];
  const fraction = (value - before[from]) / (after[from] - before[from] || 1);
  return before[to] + fraction * (after[to] - before[to]);
}
