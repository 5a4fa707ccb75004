// The playback schedule that PlaybackScheduler builds. It converts between real time (Unix
// milliseconds) and playback time (seconds since the first event).
import type { EventOfType, KeyCopy, MemberRaftState, RequestStage, Time } from '../../events.ts';
import { lastIndexAtMost } from '../state/monotonic-series.ts';
import type { RaftStep } from './raft-steps.ts';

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
  readonly path: { readonly from: number; readonly location: MarkerLocation }[];
  /** The playback time from which the request is drawn as rejected. */
  rejectedFrom?: number;
  /** True if the request flow view opens for this request. */
  showsFlow: boolean;
}

export type Scene =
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
  | 'unchanged'
  | 'rejected'
  | 'read'
  | 'held'
  | 'no leader'
  | 'no quorum'
  | 'connection lost'
  | 'disconnected'
  | 'fault'
  | 'links'
  | 'membership'
  | 'no heartbeat'
  | 'election'
  | 'elected'
  | 'recovered'
  | 'caught up'
  | 'stepped down'
  | 'disk healed'
  | 'compacted'
  | 'storage'
  | 'copies read'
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
  /** The term for which a leader was elected. */
  readonly term?: number;
  /** A change of the member list, as a clause. */
  readonly change?: string;
  readonly action?: Action;
  readonly storage?: EventOfType<'storage'>;
  readonly copies?: readonly KeyCopy[];
  readonly restore?: EventOfType<'restored'>;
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

interface RaftStateChange {
  readonly from: number;
  readonly at: Time;
  readonly state: MemberRaftState;
}

interface Scroll {
  readonly from: number;
  /** The column position that scrolls to `now`. */
  readonly columnNumber: number;
}

interface Rows {
  readonly from: number;
  readonly keys: readonly string[];
}

/** Returns the index of the last item that has started at this playback time, or -1. */
export const currentIndexOf = (items: readonly { from: number }[], playbackTime: number): number =>
  lastIndexAtMost(items, playbackTime, ({ from }) => from);

export const currentOf = <T extends { readonly from: number }>(
  items: readonly T[],
  playbackTime: number,
): T | undefined => items[currentIndexOf(items, playbackTime)];

type Axis = 'realTime' | 'playbackTime';

export class Schedule {
  readonly cues: CaptionCue[] = [];
  readonly tracks: RequestTrack[] = [];
  readonly scrolls: Scroll[] = [];
  readonly actions: Action[] = [];
  readonly raftSteps: RaftStep[] = [];
  /** Each member's Raft state, over time. */
  readonly raftStates = new Map<string, RaftStateChange[]>();
  /** The keys that have their own row, over time. */
  readonly rows: Rows[] = [{ from: 0, keys: [] }];
  readonly #keyframes: Readonly<Record<Axis, number>>[] = [];
  /** The open end of the schedule: the current real time and the furthest playback time. */
  #end = { realTime: 0, playbackTime: 0 };

  get end(): number {
    return this.#end.playbackTime;
  }

  get start(): number {
    return this.#keyframes[0]?.playbackTime ?? 0;
  }

  /**
   * Adds a point to the mapping between real time and playback time. Neither value may decrease.
   */
  addKeyframe(realTime: Time, playbackTime: number): void {
    this.#keyframes.push({ realTime, playbackTime });
    this.extend(realTime, playbackTime);
  }

  extend(realTime: Time, playbackTime: number): void {
    this.#end = {
      realTime: Math.max(realTime, this.#end.realTime),
      playbackTime: Math.max(playbackTime, this.#end.playbackTime),
    };
  }

  realTimeAt(playbackTime: number): Time {
    return this.#convert(playbackTime, 'playbackTime', 'realTime');
  }

  playbackTimeAt(realTime: Time): number {
    return this.#convert(realTime, 'realTime', 'playbackTime');
  }

  /** Interpolates between the two keyframes around the value. */
  #convert(value: number, from: Axis, to: Axis): number {
    const index = lastIndexAtMost(this.#keyframes, value, (keyframe) => keyframe[from]);
    const [before, after = this.#end] = [this.#keyframes[index], this.#keyframes[index + 1]];
    if (before === undefined || value >= after[from]) return after[to];
    const fraction = (value - before[from]) / (after[from] - before[from] || 1);
    return before[to] + fraction * (after[to] - before[to]);
  }
}
