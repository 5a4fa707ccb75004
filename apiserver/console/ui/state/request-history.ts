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
      request.passed[event.station] = event.at;
      return;
    case 'filled':
      request.filled = event.changes;
      return;
    case 'asks':
      request.asks = event;
      return;
    case 'held':
      request.holds.push({ gate: event.gate, from: event.at });
      return;
    case 'released': {
      const hold = request.holds.findLast(({ gate }) => gate === event.gate);
      if (hold) hold.to = event.at;
      return;
    }
    case 'answered':
      request.answered = event;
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
