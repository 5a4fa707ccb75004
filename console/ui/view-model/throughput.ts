// Computes the throughput and the median latency of each stage, which are shown when there are too
// many requests to follow.
import { requestStages, type RequestStage, type Time } from '../../events.ts';
import type { EventStore } from '../state/event-store.ts';
import type { RequestRecord } from '../state/records.ts';
import { lastIndexAtMost } from '../state/monotonic-series.ts';

export interface Throughput {
  readonly perSecond: number;
  readonly writesPerSecond: number;
  /** The median milliseconds of each stage. That of `client` is the time until the response. */
  readonly medians: Readonly<Record<string, number | undefined>>;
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
  const durationOf = ({ at, passed, response }: RequestRecord, stage: RequestStage): number => {
    if (stage === 'client') return (response?.at ?? NaN) - at;
    const earlier = requestStages.slice(0, requestStages.indexOf(stage));
    const before = earlier.map((each) => passed[each]).findLast((time) => time !== undefined);
    return (passed[stage] ?? NaN) - (before ?? NaN);
  };
  const medianOf = (stage: RequestStage) =>
    median(samples.map((request) => durationOf(request, stage)).filter(Number.isFinite));
  return Object.fromEntries(requestStages.map((stage) => [stage, medianOf(stage)]));
}

const median = (values: readonly number[]): number | undefined =>
  [...values].sort((a, b) => a - b)[values.length >> 1];

/** Returns enough recent rate events to include the latest from each member. */
function ratesUntil({ rates, members }: EventStore, at: Time): EventStore['rates'] {
  const until = lastIndexAtMost(rates, at, (rate) => rate.at) + 1;
  return rates.slice(Math.max(0, until - 4 * members.size), until);
}

/** Returns the newest requests that had completed by that time, excluding watches. */
const requestsUntil = ({ requests }: EventStore, at: Time): readonly RequestRecord[] =>
  [...requests.values()]
    .slice(-2000)
    .filter(({ response, verb }) => (response?.at ?? Infinity) <= at && verb !== 'watch')
    .slice(-maxSamples);
