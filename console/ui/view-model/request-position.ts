// Computes the narrated request's state for a frame: the marker's position, the elapsed real time
// and the outcome so far.
import type { Breakpoint, Time } from '../../events.ts';
import type { EventStore } from '../state/event-store.ts';
import { easedProgress } from '../playback/animation.ts';
import {
  currentIndexOf,
  currentOf,
  type MarkerLocation,
  type RequestTrack,
  type Schedule,
} from '../playback/schedule.ts';
import { isRejectedByStore } from '../playback/rejection-stage.ts';
import type { RequestRecord } from '../state/records.ts';
import { isCommittedAt } from './members.ts';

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
  readonly secondsSinceSubmit: number | undefined;
}

/** The line of a call to the etcd API crosses the API server's box, so its title explains that. */
export const apiServerTitle = (narrated: RequestPosition | undefined): string =>
  narrated?.request.etcdCall ? 'API server: bypassed' : 'API server';

const moveSeconds = 0.55;
const fadeSeconds = 0.6;

export function requestPositionAt(
  eventStore: EventStore,
  schedule: Schedule,
  playbackTime: number,
): RequestPosition | undefined {
  const track = currentOf(schedule.tracks, playbackTime);
  if (track === undefined) return undefined;
  // A rejected request stays in the picture for as long as its caption does.
  const isPinned =
    track.rejectedFrom !== undefined &&
    currentOf(schedule.cues, playbackTime)?.request === track.request;
  if (!isPinned && playbackTime > track.until + fadeSeconds) return undefined;
  const request = eventStore.requests.get(track.request);
  if (request === undefined) return undefined;
  const { path } = track;
  const pathIndex = currentIndexOf(path, playbackTime);
  const current = path[pathIndex] ?? { from: track.from, location: 'client' as const };
  const previous = path[pathIndex - 1] ?? current;
  const { response } = request;
  const realTime = schedule.realTimeAt(playbackTime);
  const end = response === undefined ? realTime : Math.min(realTime, response.at);
  const visited = new Set(path.slice(0, pathIndex + 1).map(({ location }) => location));
  // A stale resourceVersion or a missing object is detected before admission runs.
  if (isRejectedByStore(request) && request.passed.admission === undefined)
    visited.delete('admission');
  // A read also reaches the key, but compares no revision.
  const isCompared = request.txn !== undefined || response?.code === 409;
  const submittedAt = path.find(({ location }) => isCompared && location === 'key')?.from;
  return {
    track,
    request,
    from: previous.location,
    to: current.location,
    progress: easedProgress(playbackTime, current.from, current.from + moveSeconds),
    visited,
    ms: Math.max(0, end - request.at),
    breakpoint: breakpointAt(eventStore, request, realTime),
    isRejected: track.rejectedFrom !== undefined && playbackTime >= track.rejectedFrom,
    hasResponse: pathIndex > 0 && current.location === 'client',
    opacity:
      easedProgress(playbackTime, track.from - 0.3, track.from) *
      (track.until === Infinity || isPinned
        ? 1
        : 1 - easedProgress(playbackTime, track.until, track.until + fadeSeconds)),
    secondsSinceSubmit:
      submittedAt === undefined || playbackTime < submittedAt
        ? undefined
        : playbackTime - submittedAt,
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
  realTime: Time,
): Breakpoint | undefined {
  const hold = request.holds.findLast(({ from }) => from <= realTime);
  if (hold === undefined || (request.response?.at ?? Infinity) < realTime) return undefined;
  if (hold.breakpoint !== 'followers')
    return (hold.to ?? Infinity) >= realTime ? hold.breakpoint : undefined;
  const index = eventStore.column(request.columnNumber)?.index ?? Infinity;
  return isCommittedAt(eventStore, index, realTime) ? undefined : hold.breakpoint;
}
