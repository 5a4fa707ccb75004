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
  readonly thread: RequestTrack;
  readonly request: RequestRecord;
  readonly from: MarkerLocation;
  readonly to: MarkerLocation;
  /** The marker's progress, from 0 at `from` to 1 at `to`. */
  readonly share: number;
  /** The locations visited so far. */
  readonly been: ReadonlySet<MarkerLocation>;
  readonly ms: number;
  readonly isRefused: boolean;
  /** The breakpoint at which the request is paused. */
  readonly gate: Breakpoint | undefined;
  /** True once the response is on its way to the client or has arrived. */
  readonly isAnswered: boolean;
  /** The opacity, which fades to 0 after the narration ends. */
  readonly presence: number;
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
  const thread = currentOf(schedule.threads, shown);
  if (thread === undefined || shown > thread.until + fadeSeconds) return undefined;
  const request = eventStore.requests.get(thread.request);
  if (request === undefined) return undefined;
  const { path } = thread;
  const at = lastIndexAtMost(path, shown, ({ from }) => from);
  const here = path[at] ?? { from: thread.from, place: 'client' as const };
  const before = path[at - 1] ?? here;
  const { answered } = request;
  const real = schedule.realAt(shown);
  const end = answered === undefined ? real : Math.min(real, answered.at);
  const submittedAt = path.find(({ place }) => place === 'key')?.from;
  return {
    ...{ thread, request, shown, from: before.place, to: here.place },
    share: easedProgress(shown, here.from, here.from + moveSeconds),
    been: new Set(path.slice(0, at + 1).map(({ place }) => place)),
    ms: Math.max(0, end - request.at),
    gate: breakpointAt(eventStore, request, real),
    isRefused: thread.refusedFrom !== undefined && shown >= thread.refusedFrom,
    isAnswered: at > 0 && here.place === 'client',
    presence:
      easedProgress(shown, thread.from - 0.3, thread.from) *
      (thread.until === Infinity
        ? 1
        : 1 - easedProgress(shown, thread.until, thread.until + fadeSeconds)),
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
  if (hold === undefined || (request.answered?.at ?? Infinity) < real) return undefined;
  if (hold.gate !== 'followers') return (hold.to ?? Infinity) >= real ? hold.gate : undefined;
  const index = eventStore.column(request.place ?? Infinity)?.index ?? Infinity;
  const isCommitted = [...eventStore.members.values()].some(
    ({ committed }) => (committed.valueAt(real) ?? 0) >= index,
  );
  return isCommitted ? undefined : hold.gate;
}
