// Computes the narrated request's state for a frame: the marker's position, the elapsed real time
// and the outcome so far.
import type { Breakpoint, Time } from '../../events.js';
import type { EventStore } from '../state/event-store.js';
import { easedProgress } from '../playback/animation.js';
import {
  currentOf,
  type MarkerLocation,
  type Schedule,
  type RequestTrack,
} from '../playback/schedule.js';
import type { RequestRecord } from '../state/records.js';
import { lastIndexAtMost } from '../state/monotonic-series.js';

export interface RequestPosition {
  readonly track: RequestTrack;
  readonly request: RequestRecord;
  readonly from: MarkerLocation;
  readonly to: MarkerLocation;
  /** The marker's progress, from 0 at `from` to 1 at `to`. */
  readonly progress: number;
  /** The locations visited so far. */
  readonly visited: ReadonlySet<MarkerLocation>;
  readonly ms: number;
  readonly isRejected: boolean;
  /** The breakpoint at which the request is paused. */
  readonly breakpoint: Breakpoint | undefined;
  /** True once the response is on its way to the client or has arrived. */
  readonly hasResponse: boolean;
  /** The opacity, which fades to 0 after the narration ends. */
  readonly opacity: number;
  /**
   * The seconds of playback since the transaction was submitted, which animate the revision
   * comparison.
   */
  readonly comparesFor: number | undefined;
  readonly shown: number;
}

const moveSeconds = 0.55;
const fadeSeconds = 0.6;

export function requestPositionAt(
  eventStore: EventStore,
  schedule: Schedule,
  shown: number,
): RequestPosition | undefined {
  const track = currentOf(schedule.tracks, shown);
  if (track === undefined) return undefined;
  // A rejected request stays in the picture for as long as its caption does.
  const isPinned =
    track.rejectedFrom !== undefined && currentOf(schedule.cues, shown)?.request === track.request;
  if (!isPinned && shown > track.until + fadeSeconds) return undefined;
  const request = eventStore.requests.get(track.request);
  if (request === undefined) return undefined;
  const { path } = track;
  const at = lastIndexAtMost(path, shown, ({ from }) => from);
  const here = path[at] ?? { from: track.from, place: 'client' as const };
  const before = path[at - 1] ?? here;
  const { response } = request;
  const real = schedule.realAt(shown);
  const end = response === undefined ? real : Math.min(real, response.at);
  const visited = new Set(path.slice(0, at + 1).map(({ place }) => place));
  // A stale resourceVersion is detected before admission runs.
  if (response?.code === 409 && request.passed.admission === undefined) visited.delete('admission');
  const submittedAt = path.find(({ place }) => place === 'key')?.from;
  return {
    ...{ track, request, shown, from: before.place, to: here.place },
    progress: easedProgress(shown, here.from, here.from + moveSeconds),
    visited,
    ms: Math.max(0, end - request.at),
    breakpoint: breakpointAt(eventStore, request, real),
    isRejected: track.rejectedFrom !== undefined && shown >= track.rejectedFrom,
    hasResponse: at > 0 && here.place === 'client',
    opacity:
      easedProgress(shown, track.from - 0.3, track.from) *
      (track.until === Infinity || isPinned
        ? 1
        : 1 - easedProgress(shown, track.until, track.until + fadeSeconds)),
    comparesFor: submittedAt === undefined || shown < submittedAt ? undefined : shown - submittedAt,
  };
}

/**
 * Returns the breakpoint at which the request is paused. At `followers`, the write itself has been
 * released and the leader withholds acknowledgments, so the pause lasts until the entry is
 * committed.
 */
export function breakpointAt(
  eventStore: EventStore,
  request: RequestRecord,
  real: Time,
): Breakpoint | undefined {
  const hold = request.holds.findLast(({ from }) => from <= real);
  if (hold === undefined || (request.response?.at ?? Infinity) < real) return undefined;
  if (hold.breakpoint !== 'followers')
    return (hold.to ?? Infinity) >= real ? hold.breakpoint : undefined;
  const index = eventStore.column(request.place ?? Infinity)?.index ?? Infinity;
  const isCommitted = [...eventStore.members.values()].some(
    ({ committed }) => (committed.valueAt(real) ?? 0) >= index,
  );
  return isCommitted ? undefined : hold.breakpoint;
}
