// Decides when a command such as `helm install --wait` is waiting for the simulated cluster, so
// that its clock can skip ahead, and when Helm waits for something that can never happen. These are
// pure functions, which drive.ts calls in a loop:
//
//   1. `afterPoll` measures how long the command has been quiet: without a request or CPU use.
//   2. Once that is long enough, `chooseAction` asks for an "inspection" of the cluster, which
//      skips simulated time if an object is pending and a timer is due.
//   3. If there was nothing to skip although Helm is waiting, `afterInspection` marks the wait as
//      blocked. The command is stopped if it stays blocked for `maxBlockedMs`.
import type { RecordedRequest } from '../../live/recorder.ts';
import { isHelmRequest, isRead } from '../snapshot/snapshot.ts';

export const pollIntervalMs = 20;
/**
 * One poll adds at most this much quiet time. A longer gap since the previous poll means that this
 * process was busy, and not that the command was quiet.
 */
const maxQuietMsPerPoll = 2 * pollIntervalMs;
/**
 * How long a command must be quiet before an inspection. A client that has just opened a watch is
 * waiting. Any other may only be throttling its requests.
 */
const minQuietMs = { afterWatch: 40, otherwise: 500 };
/** Helm 3 reads the objects every two seconds, so it gets one more look before it is stopped. */
const maxBlockedMs = 2500;

type Request = Pick<RecordedRequest, 'verb' | 'userAgent'>;

/** The state of the wait that began with the command's last write. */
interface Wait {
  /** The simulated time that has been skipped for it. */
  readonly skippedMs: number;
  /** The cluster's request count at the last inspection that found no time to skip. */
  readonly inspectedAtCount: number | undefined;
  /** Whether that inspection found Helm waiting for something that time does not change. */
  readonly isBlocked: boolean;
  /** The quiet time while it was blocked. Reads do not reset it, because Helm 3 keeps reading. */
  readonly blockedMs: number;
}

export interface WaitState {
  readonly polledAtMs: number;
  readonly lastRequest: Request | undefined;
  /** How long the command has neither sent a request nor used a core. */
  readonly quietMs: number;
  readonly wait: Wait;
}

/** The observations of drive.ts in one pass of its loop. */
export interface Poll {
  /** The time of a monotonic clock. */
  readonly nowMs: number;
  /** The command's requests since the previous poll. */
  readonly newRequests: readonly Request[];
  /** The number of all requests so far, including those of the cluster's controllers. */
  readonly requestCount: number;
  /** Whether the command is using a core, or waiting for one. */
  readonly isRunnable: boolean;
}

export type WaitAction =
  | 'keep-polling'
  /** Look for objects that are not ready, skip time for them, and call `afterInspection`. */
  | 'inspect'
  /** End the command, which is stuck. */
  | 'stop';

export type Inspection =
  | { readonly type: 'skipped-time'; readonly skippedMs: number }
  | {
      readonly type: 'nothing-to-skip';
      readonly requestCount: number;
      /** Whether a Helm release is in progress, and an object is not ready or not yet deleted. */
      readonly isReleaseWaiting: boolean;
    };

const newWait: Wait = { skippedMs: 0, inspectedAtCount: undefined, isBlocked: false, blockedMs: 0 };

export const initialWaitState = (nowMs: number): WaitState => ({
  polledAtMs: nowMs,
  lastRequest: undefined,
  quietMs: 0,
  wait: newWait,
});

export function afterPoll(previous: WaitState, poll: Poll): WaitState {
  const { nowMs, newRequests, isRunnable } = poll;
  const elapsedMs = Math.min(nowMs - previous.polledAtMs, maxQuietMsPerPoll);
  const lastRequest = newRequests.at(-1) ?? previous.lastRequest;
  // A command that has not used the cluster yet cannot be waiting for it.
  const isQuiet = lastRequest !== undefined && newRequests.length === 0 && !isRunnable;
  const hasWritten = newRequests.some((request) => !isRead(request));
  let wait = hasWritten ? newWait : previous.wait;
  if (isQuiet && wait.isBlocked) wait = { ...wait, blockedMs: wait.blockedMs + elapsedMs };
  const quietMs = isQuiet ? previous.quietMs + elapsedMs : 0;
  return { polledAtMs: nowMs, lastRequest, quietMs, wait };
}

export function chooseAction({ lastRequest, quietMs, wait }: WaitState, poll: Poll): WaitAction {
  if (wait.blockedMs >= maxBlockedMs) return 'stop';
  const requiredQuietMs =
    lastRequest?.verb === 'watch' ? minQuietMs.afterWatch : minQuietMs.otherwise;
  // Until the next request, another inspection would show the same.
  const isUnchangedSinceInspection = wait.inspectedAtCount === poll.requestCount;
  return quietMs >= requiredQuietMs && !isUnchangedSinceInspection ? 'inspect' : 'keep-polling';
}

export function afterInspection(state: WaitState, inspection: Inspection): WaitState {
  const { wait, lastRequest } = state;
  if (inspection.type === 'skipped-time')
    return { ...state, wait: { ...wait, skippedMs: wait.skippedMs + inspection.skippedMs } };
  // Only Helm is known to do nothing but wait. Any other program is left to its own timeout.
  const isHelm = lastRequest !== undefined && isHelmRequest(lastRequest);
  const isBlocked = isHelm && inspection.isReleaseWaiting;
  return { ...state, wait: { ...wait, isBlocked, inspectedAtCount: inspection.requestCount } };
}
