// takeSeat: a request waits until its priority level has a seat for it, or gets 429 and is asked to come back in a second. It gives
// the seat back when nobody works on it any more: who leaves early could begin any number otherwise. A watch does so when it has
// begun; other long requests need none.
import { tooManyRequests } from '../../apimachinery/api-error.js';
import type { Call, Stage } from '../request-context.js';
import { arrivingMs } from '../flow-control/slow-client-seats.js';
import type { Fairness } from '../flow-control/controller.js';
import type { Ticket } from '../flow-control/priority-level.js';
import { DeadlineQueue } from './deadline-queue.js';
import { isLongRunning, isReading } from './request-info.js';
import type { RequestMetrics } from './request-metrics.js';

const retryAfterSeconds = 1;
/** Of the time that a request may take. */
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
    // At once, where the client has left meanwhile.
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
      // For a client that has gone meanwhile it never ends.
      call.onFinish(forget);
      ticket.wake = () => {
        forget();
        begin();
        resolve();
      };
    });
  };
}

/** Again and again: those who have the seats may have come a moment before, or keep others waiting from now on. */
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

/** While it waits for its client it may lose its seats to others. */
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
