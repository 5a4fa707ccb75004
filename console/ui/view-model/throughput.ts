// Computes the throughput and the median latency of each stage, which are shown when there are too
// many requests to follow.
import { requestStages, type RequestStage, type Time } from '../../events.js';
import type { EventStore } from '../state/event-store.js';
import type { RequestRecord } from '../state/records.js';
import { lastIndexAtMost } from '../state/monotonic-series.js';

export interface Throughput {
  readonly perSecond: number;
  readonly writesPerSecond: number;
  /** Median latencies in milliseconds. */
  readonly medians: Partial<Record<RequestStage | 'response', number>>;
}

/** Servers report their rate once per second. */
const windowMs = 2500;
const maxSamples = 100;

export function throughputAt(eventStore: EventStore, realTime: Time): Throughput | undefined {
  const newest = new Map<string, { requests: number; writes: number }>();
  for (const { at, member, requests, writes, overMs } of ratesUntil(eventStore, realTime)) {
    if (at < realTime - windowMs) continue;
    const seconds = Math.max(1, overMs / 1000);
    newest.set(member, { requests: requests / seconds, writes: writes / seconds });
  }
  if (newest.size === 0) return undefined;
  const sum = (field: 'requests' | 'writes'): number =>
    Math.round([...newest.values()].reduce((all, each) => all + each[field], 0));
  return {
    perSecond: sum('requests'),
    writesPerSecond: sum('writes'),
    medians: mediansOf(requestsUntil(eventStore, realTime)),
  };
}

function mediansOf(samples: readonly RequestRecord[]): Throughput['medians'] {
  const medians: Partial<Record<RequestStage | 'response', number>> = {};
  for (const stage of requestStages) {
    const medianMs = median(
      samples.flatMap(({ passed }) => {
        const at = passed[stage];
        const before = requestStages
          .slice(0, requestStages.indexOf(stage))
          .map((earlier) => passed[earlier])
          .findLast((time) => time !== undefined);
        return at === undefined || before === undefined ? [] : [at - before];
      }),
    );
    if (medianMs !== undefined) medians[stage] = medianMs;
  }
  const responseMs = median(
    samples.flatMap(({ at, response }) => (response ? [response.at - at] : [])),
  );
  if (responseMs !== undefined) medians.response = responseMs;
  return medians;
}

const median = (values: readonly number[]): number | undefined =>
  [...values].sort((a, b) => a - b)[values.length >> 1];

/** Returns enough recent rate events to include the latest from each member. */
function ratesUntil({ rates, members }: EventStore, at: Time): EventStore['rates'] {
  const until = lastIndexAtMost(rates, at, (rate) => rate.at) + 1;
  return rates.slice(Math.max(0, until - 4 * members.size), until);
}

/** Returns the newest requests that had completed by that time, excluding watches. */
function requestsUntil({ requests }: EventStore, at: Time): readonly RequestRecord[] {
  const found: RequestRecord[] = [];
  for (const request of [...requests.values()].slice(-2000).reverse()) {
    if ((request.response?.at ?? Infinity) <= at && request.verb !== 'watch') found.push(request);
    if (found.length >= maxSamples) break;
  }
  return found;
}
