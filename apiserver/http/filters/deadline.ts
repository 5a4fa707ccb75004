// The timeout filter. A request that exceeds --request-timeout, or its own shorter ?timeout=, gets
// 504. Work that has already started may still complete. Watches have their own timeout.
import { badRequest, timeout, type ApiError } from '../../apimachinery/api-error.js';
import type { Clock } from '../../../store/index.js';
import { goDuration } from '../../apimachinery/duration.js';
import type { Call, Stage } from '../request-context.js';
import { DeadlineQueue } from './deadline-queue.js';
import { statusReply } from './error-to-status.js';
import { isLongRunning } from './request-info.js';

/**
 * @param pausableClock stops while a request is held at a breakpoint; defaults to the request's
 * clock
 */
export function setDeadline(requestTimeoutMs: number, patience?: Clock): Stage {
  const defaults = new DeadlineQueue(requestTimeoutMs);
  return (call) => {
    if (isLongRunning(call.info)) return;
    const askedMs = askedTimeoutMs(call) ?? requestTimeoutMs;
    const expire = (): void => {
      if (call.isAnswered) return;
      call.abort();
      call.answer(statusReply(call, tooLate()));
    };
    call.allowedMs = askedMs;
    if (askedMs >= requestTimeoutMs) call.onFinish(defaults.add(patience ?? call.clock, expire));
    else if (patience) call.onFinish(new DeadlineQueue(askedMs).add(patience, expire));
    else call.onFinish(call.clock.after(askedMs, expire));
  };
}

const tooLate = (): ApiError =>
  timeout('Timeout: request did not complete within the allotted timeout');

function askedTimeoutMs(call: Call): number | undefined {
  if (!call.search.includes('timeout=')) return undefined;
  const text = call.query.get('timeout');
  if (text === null || text === '') return undefined;
  const ms = goDuration(text);
  if (ms === undefined) {
    throw badRequest(
      `invalid timeout specified in the request URL - time: invalid duration ${JSON.stringify(text)}`,
    );
  }
  return ms > 0 ? ms : undefined;
}
