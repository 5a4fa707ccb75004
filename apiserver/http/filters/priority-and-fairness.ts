// The APF filter. A request waits for seats in its priority level, or gets 429 with Retry-After.
// Seats are released only when the handler's work ends, because a client could otherwise start
// unlimited work by disconnecting early. A watch releases its seats once it has started, and other
// long-running requests need none.
import { tooManyRequests } from '../../apimachinery/api-error.js';
import type { Call, Stage } from '../request-context.js';
import { arrivingMs } from '../flow-control/slow-client-seats.js';
import type { Fairness } from '../flow-control/controller.js';
import type { Ticket } from '../flow-control/priority-level.js';
import { DeadlineQueue } from './deadline-queue.js';
import { isLongRunning, isReading } from './request-info.js';
import type { RequestMetrics } from './request-metrics.js';

const retryAfterSeconds = 1;
/** The fraction of its timeout that a request may spend queued. */
const waitPart = 1 / 4;

export function takeSeat(
  fairness: Fairness,
  metrics: RequestMetrics,
  requestTimeoutMs: number,
): Stage {
  const { inFlight, rejected } = metrics;
  const usual = new DeadlineQueue(requestTimeoutMs * waitPart);
  const soon = new DeadlineQueue(arrivingMs);
  const afterPatience = ({ clock, allowedMs = Infinity }: Call, expire: () => void) =>
    allowedMs < requestTimeoutMs
      ? clock.after(allowedMs * waitPart, expire)
      : usual.add(clock, expire);
  return (call) => {
    const { info, clock } = call;
    const watches = info.verb === 'watch';
    if (isLongRunning(info) && !watches) return;
    const kind = isReading(info) ? 'readOnly' : 'mutating';
    const ticket = fairness.enter(call, clock.monotonic());
    call.ticket = ticket;
    const refuse = (): Error => {
      rejected[kind]++;
      return tooManyRequests('Too many requests, please try again later.', retryAfterSeconds);
    };
    const begin = (): void => {
      call.beginWork();
      if (!watches) inFlight[kind]++;
    };
    if (!ticket.level.isExempt) call.arrives = arrivalOf(ticket, fairness, clock, refuse);
    const leave = (): void => {
      if (ticket.state === 'running' && !watches) inFlight[kind]--;
      fairness.leave(ticket, clock.monotonic());
    };
    if (ticket.state === 'over') throw refuse();
    const isBegun = ticket.state === 'running';
    if (isBegun) begin();
    // This runs immediately if the client has already disconnected.
    call.onFinish(() => {
      if (ticket.state === 'waiting') leave();
    });
    call.onOver(leave);
    if (watches) call.onAnswer(leave);
    if (isBegun) return;
    lookForRoom(call, ticket, fairness, soon);
    return new Promise((resolve, reject) => {
      const forget = afterPatience(call, () => {
        fairness.leave(ticket, clock.monotonic(), 'time-out');
        reject(refuse());
      });
      // If the client disconnects while queued, this promise never settles.
      call.onFinish(forget);
      ticket.wake = () => {
        forget();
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
function lookForRoom(
  call: Call,
  ticket: Ticket,
  { arrivals }: Fairness,
  soon: DeadlineQueue,
): void {
  let forget: (() => void) | undefined;
  const look = (): void => {
    if (ticket.state !== 'waiting') return;
    arrivals.makeRoomFor(ticket, call.clock.monotonic());
    forget = soon.add(call.clock, look);
  };
  look();
  call.onFinish(() => {
    forget?.();
  });
}

/** Builds the hook through which a request that waits for its client can be evicted. */
const arrivalOf =
  (
    ticket: Ticket,
    { arrivals }: Fairness,
    clock: Call['clock'],
    refuse: () => Error,
  ): Call['arrives'] =>
  (giveUp) =>
    arrivals.add(ticket, clock.monotonic(), () => {
      giveUp(refuse);
    });
