// The timeout filter. A request that exceeds --request-timeout, or its own shorter ?timeout=, gets
// 504. Work that has already started may still complete. Watches have their own timeout.
import { badRequest, timeout, type ApiError } from '../../apimachinery/api-error.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import { parseGoDuration } from '../../apimachinery/duration.ts';
import type { RequestContext, Filter } from '../request-context.ts';
import { DeadlineQueue } from './deadline-queue.ts';
import { statusReply } from './error-to-status.ts';
import { isLongRunning } from './request-info.ts';

/**
 * @param pausableClock stops while a request is held at a breakpoint; defaults to the request's
 * clock
 */
export function setDeadline(requestTimeoutMs: number, pausableClock?: Clock): Filter {
  const defaultDeadlines = new DeadlineQueue(requestTimeoutMs);
  return (context) => {
    if (isLongRunning(context.info)) return;
    const timeoutMs = requestedTimeoutMs(context) ?? requestTimeoutMs;
    const expire = (): void => {
      if (context.hasReply) return;
      context.abort();
      context.setReply(statusReply(context, timeoutError()));
    };
    context.timeoutMs = timeoutMs;
    // A client can only shorten the timeout. Requests with the default one share a timer.
    if (timeoutMs >= requestTimeoutMs)
      context.onFinish(defaultDeadlines.add(pausableClock ?? context.clock, expire));
    else if (pausableClock)
      context.onFinish(new DeadlineQueue(timeoutMs).add(pausableClock, expire));
    else context.onFinish(context.clock.after(timeoutMs, expire));
  };
}

const timeoutError = (): ApiError =>
  timeout('Timeout: request did not complete within the allotted timeout');

function requestedTimeoutMs(context: RequestContext): number | undefined {
  if (!context.search.includes('timeout=')) return undefined;
  const raw = context.query.get('timeout');
  if (raw === null || raw === '') return undefined;
  const ms = parseGoDuration(raw);
  if (ms === undefined) {
    throw badRequest(
      `invalid timeout specified in the request URL - time: invalid duration ${JSON.stringify(raw)}`,
    );
  }
  return ms > 0 ? ms : undefined;
}
