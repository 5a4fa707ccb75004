// Updates a request's record from its events.
import type { ConsoleEvent } from '../../events.js';
import type { RequestRecord } from './records.js';

export function applyRequestEvent(
  request: RequestRecord,
  event: Extract<ConsoleEvent, { id: string }>,
): void {
  switch (event.type) {
    case 'user':
      request.user = event.user;
      return;
    case 'passed':
      request.passed[event.stage] = event.at;
      return;
    case 'defaulted':
      request.defaulted = event.changes;
      request.lines = event.lines;
      return;
    case 'txn':
      request.txn = event;
      return;
    case 'held':
      request.holds.push({ breakpoint: event.breakpoint, from: event.at });
      return;
    case 'released': {
      const hold = request.holds.findLast(({ breakpoint }) => breakpoint === event.breakpoint);
      if (hold) hold.to = event.at;
      return;
    }
    case 'response':
      request.response = event;
      return;
    case 'ended':
      request.endedAt = event.at;
      return;
    default:
  }
}

/** Evicts the oldest request that is not an open watch. */
export function evictOldestRequest(requests: Map<string, RequestRecord>): void {
  for (const [id, { verb, endedAt }] of requests) {
    if (verb === 'watch' && endedAt === undefined) continue;
    requests.delete(id);
    return;
  }
}
