// Updates a request's record from its events.
import type { Fact } from '../../events.js';
import type { Request } from './records.js';

export function heardOf(request: Request, fact: Extract<Fact, { id: string }>): void {
  switch (fact.type) {
    case 'user':
      request.user = fact.user;
      return;
    case 'passed':
      request.passed[fact.station] = fact.at;
      return;
    case 'filled':
      request.filled = fact.changes;
      return;
    case 'asks':
      request.asks = fact;
      return;
    case 'held':
      request.holds.push({ gate: fact.gate, from: fact.at });
      return;
    case 'released': {
      const hold = request.holds.findLast(({ gate }) => gate === fact.gate);
      if (hold) hold.to = fact.at;
      return;
    }
    case 'answered':
      request.answered = fact;
      return;
    case 'ended':
      request.endedAt = fact.at;
      return;
    default:
  }
}

/** Evicts the oldest request that is not an open watch. */
export function forgetOldest(requests: Map<string, Request>): void {
  for (const [id, { verb, endedAt }] of requests) {
    if (verb === 'watch' && endedAt === undefined) continue;
    requests.delete(id);
    return;
  }
}
