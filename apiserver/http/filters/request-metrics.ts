// RequestMetrics: counts and times of requests, kept in plain numbers so that counting costs a map lookup
// and needs no library. apiserver/http/metrics/endpoint.ts prints them under upstream's names. `recordMetrics` is the stage.
import type { Call, Stage } from '../request-context.js';
import { RecentRequests } from './recent-requests.js';
import { isLongRunning, type RequestInfo } from './request-info.js';

/** Upper bounds in seconds, as kube-apiserver's apiserver_request_duration_seconds. */
export const durationBuckets = [
  0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 45,
  60,
];

/** Requests that differ in nothing but their answer's code. */
export interface RequestSeries {
  /** As they are printed: `component="apiserver",dry_run="",...`. */
  readonly labels: string;
  readonly countByCode: Map<number, number>;
  count: number;
  sumSeconds: number;
  /** Not cumulative; one more than there are bounds. */
  readonly buckets: number[];
}

export interface KindCount {
  readOnly: number;
  mutating: number;
}

/** All built-in kinds used in every way make some 1,000; what custom resources add beyond this counts as one. */
const seriesMax = 2000;

export class RequestMetrics {
  readonly inFlight: KindCount = { readOnly: 0, mutating: 0 };
  readonly rejected: KindCount = { readOnly: 0, mutating: 0 };
  /** Open watches by resource. */
  readonly longRunning = new Map<string, number>();
  /** Events sent by group version and kind. */
  readonly watchEvents = new Map<string, number>();
  readonly recent = new RecentRequests();
  readonly #series = new Map<string, RequestSeries>();

  get series(): Iterable<RequestSeries> {
    return this.#series.values();
  }

  record(call: Call, seconds: number): void {
    const series = this.#seriesOf(call);
    series.countByCode.set(call.code, (series.countByCode.get(call.code) ?? 0) + 1);
    series.count++;
    series.sumSeconds += seconds;
    let bucket = 0;
    while (bucket < durationBuckets.length && seconds > (durationBuckets[bucket] ?? 0)) bucket++;
    series.buckets[bucket] = (series.buckets[bucket] ?? 0) + 1;
  }

  #seriesOf(call: Call): RequestSeries {
    const { info } = call;
    const verb = verbOf(call);
    // What is not served is named by the client, as it likes: all of that is one.
    const place =
      info.type === 'resource' && call.isServed
        ? `${info.group}/${info.version}/${info.plural}/${info.subresource}/${scopeOf(info)}`
        : `///${ownPaths.has(info.path) ? info.path : ''}/`;
    const key = `${verb} ${dryRunOf(call)} ${place}`;
    const known = this.#series.get(key);
    if (known !== undefined) return known;
    return this.#series.size < seriesMax ? this.#open(key, call, verb) : this.#rest(verb);
  }

  #rest(verb: string): RequestSeries {
    const key = `${verb} rest`;
    const known = this.#series.get(key);
    if (known !== undefined) return known;
    const series = newSeries({ verb, resource: 'others' });
    this.#series.set(key, series);
    return series;
  }

  #open(key: string, call: Call, verb: string): RequestSeries {
    const { info } = call;
    const series = newSeries({
      verb,
      dry_run: dryRunOf(call),
      ...(info.type === 'resource' && call.isServed
        ? {
            group: info.group,
            version: info.version,
            resource: info.plural,
            subresource: info.subresource,
            scope: scopeOf(info),
          }
        : { subresource: ownPaths.has(info.path) ? info.path : '' }),
    });
    this.#series.set(key, series);
    return series;
  }
}

/** Upstream counts these by their path. */
const ownPaths: ReadonlySet<string> = new Set(['/healthz', '/livez', '/metrics', '/readyz']);

const noLabels = {
  component: 'apiserver',
  dry_run: '',
  group: '',
  resource: '',
  scope: '',
  subresource: '',
  verb: '',
  version: '',
};

/** Values of the server's own words: nothing in them needs escaping. */
const newSeries = (labels: Partial<typeof noLabels>): RequestSeries => ({
  labels: Object.entries({ ...noLabels, ...labels })
    .map(([name, value]) => `${name}="${value}"`)
    .join(','),
  countByCode: new Map(),
  count: 0,
  sumSeconds: 0,
  buckets: new Array<number>(durationBuckets.length + 1).fill(0),
});

const countedMethods: ReadonlySet<string> = new Set(['DELETE', 'PATCH', 'POST', 'PUT']);
const applyMediaType = 'application/apply-patch+yaml';

/** Upstream's label: the method, with what it means here where that is more. */
function verbOf({ method, info, request }: Call): string {
  if (info.verb === 'watch') return 'WATCH';
  if (info.type === 'resource' && isLongRunning(info)) return 'CONNECT';
  if (method === 'GET' || method === 'HEAD') return info.verb === 'list' ? 'LIST' : 'GET';
  if (method === 'PATCH' && request.headers['content-type'] === applyMediaType) return 'APPLY';
  return countedMethods.has(method) ? method : 'other';
}

function dryRunOf(call: Call): string {
  if (!call.search.includes('dryRun')) return '';
  const values = call.query.getAll('dryRun');
  if (values.length === 0) return '';
  return values.every((value) => value === 'All') ? 'All' : 'invalid';
}

function scopeOf(info: RequestInfo): string {
  if (info.type === 'path') return '';
  if (info.name !== '' || info.verb === 'create') return 'resource';
  return info.namespace === '' ? 'cluster' : 'namespace';
}

export const recordMetrics =
  (metrics: RequestMetrics): Stage =>
  (call) => {
    const place = metrics.recent.begin(call);
    call.onFinish(() => {
      const nowMs = call.clock.monotonic();
      metrics.recent.end(place, call, nowMs);
      metrics.record(call, (nowMs - call.startedAtMs) / 1000);
    });
  };
