// The APF filter. A request waits for seats in its priority level, or gets 429 with Retry-After.
// Seats are released only when the handler's work ends, because a client could otherwise start
// unlimited work by disconnecting early. A watch releases its seats once it has started, and other
// long-running requests need none.
import { tooManyRequests } from '../../apimachinery/api-error.ts';
import type { RequestContext, Filter } from '../request-context.ts';
import { unreadBodyBytes } from '../request-headers.ts';
import { slowClientThresholdMs } from '../flow-control/slow-client-seats.ts';
import type { FlowController } from '../flow-control/controller.ts';
import type { Ticket } from '../flow-control/priority-level.ts';
import { DeadlineQueue } from './deadline-queue.ts';
import { isLongRunning, isReadOnlyRequest } from './request-info.ts';
import type { RequestMetrics } from './request-metrics.ts';
import { checkWatchLimit } from './watch-limit.ts';

const retryAfterSeconds = 1;
/** The fraction of its timeout that a request may spend queued. */
const maxQueueFraction = 1 / 4;

export function priorityAndFairness(
  flowControl: FlowController,
  metrics: RequestMetrics,
  requestTimeoutMs: number,
): Filter {
  const { inFlight, rejected } = metrics;
  const queueDeadlines = new DeadlineQueue(requestTimeoutMs * maxQueueFraction);
  const evictionTimers = new DeadlineQueue(slowClientThresholdMs);
  const startQueueTimer = ({ clock, timeoutMs = Infinity }: RequestContext, expire: () => void) =>
    timeoutMs < requestTimeoutMs
      ? clock.after(timeoutMs * maxQueueFraction, expire)
      : queueDeadlines.add(clock, expire);
  return (context) => {
    const { user, info, search, clock } = context;
    const isWatch = info.verb === 'watch';
    if (isLongRunning(info) && !isWatch) return;
    if (isWatch) checkWatchLimit(context);
    const kind = isReadOnlyRequest(info) ? 'readOnly' : 'mutating';
    const digest = { user, info, search, bodyBytes: unreadBodyBytes(context.request) };
    const ticket = flowControl.enter(digest, clock.monotonic());
    context.ticket = ticket;
    const rejectRequest = (): Error => {
      rejected[kind]++;
      return tooManyRequests('Too many requests, please try again later.', retryAfterSeconds);
    };
    const begin = (): void => {
      context.beginWork();
      if (!isWatch) inFlight[kind]++;
    };
    if (!ticket.level.isExempt)
      context.beginClientWait = clientWaitHook(ticket, flowControl, clock, rejectRequest);
    const leave = (): void => {
      if (ticket.state === 'running' && !isWatch) inFlight[kind]--;
      flowControl.leave(ticket, clock.monotonic());
    };
    if (ticket.state === 'over') throw rejectRequest();
    const isRunning = ticket.state === 'running';
    if (isRunning) begin();
    // This runs immediately if the client has already disconnected.
    context.onFinish(() => {
      if (ticket.state === 'waiting') leave();
    });
    context.onSettled(leave);
    if (ticket.level.limits.isStrict !== true) context.releaseSeats = leave;
    if (isWatch) context.onReply(leave);
    if (isRunning) return;
    evictWhileQueued(context, ticket, flowControl, evictionTimers);
    return new Promise((resolve, reject) => {
      const cancel = startQueueTimer(context, () => {
        flowControl.leave(ticket, clock.monotonic(), 'time-out');
        reject(rejectRequest());
      });
      // If the client disconnects while queued, this promise never settles.
      context.onFinish(cancel);
      ticket.wake = () => {
        cancel();
        begin();
        resolve();
      };
    });
  };
}

/**
 * Periodically tries to evict stalled requests. The current seat holders may not count as stalled
 * until later.
 */
function evictWhileQueued(
  context: RequestContext,
  ticket: Ticket,
  { slowClients }: FlowController,
  evictionTimers: DeadlineQueue,
): void {
  let cancel: (() => void) | undefined;
  const attempt = (): void => {
    if (ticket.state !== 'waiting') return;
    slowClients.evictFor(ticket, context.clock.monotonic());
    cancel = evictionTimers.add(context.clock, attempt);
  };
  attempt();
  context.onFinish(() => {
    cancel?.();
  });
}

/** Builds the hook through which a request that waits for its client can be evicted. */
const clientWaitHook =
  (
    ticket: Ticket,
    { slowClients }: FlowController,
    clock: RequestContext['clock'],
    rejectRequest: () => Error,
  ): RequestContext['beginClientWait'] =>
  (evict) =>
    slowClients.add(ticket, clock.monotonic(), () => {
      evict(rejectRequest);
    });
