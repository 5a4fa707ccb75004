// Counts and times requests in plain numbers, so that recording costs one map lookup and needs no
// library. The /metrics endpoint exports them under upstream's names.
import type { Call, Stage } from '../request-context.js';
import { RecentRequests } from './recent-requests.js';
import { isLongRunning, type RequestInfo } from './request-info.js';

/** Bucket bounds in seconds, the same as in kube-apiserver's apiserver_request_duration_seconds. */
export const durationBuckets = [
  0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 45,
  60,
];

/** The metrics of requests whose labels are equal except for the response code. */
export interface RequestSeries {
  /** The formatted labels, such as `component="apiserver",dry_run="",...`. */
  readonly labels: string;
  readonly countByCode: Map<number, number>;
  count: number;
  sumSeconds: number;
  /** Non-cumulative counts, with one extra bucket for +Inf. */
  readonly buckets: number[];
}

export interface KindCount {
  readOnly: number;
  mutating: number;
}

/**
 * Built-in resources produce about 1,000 series. Beyond this limit, new series are merged into one
 * per verb.
 */
const seriesMax = 2000;

export class RequestMetrics {
  readonly inFlight: KindCount = { readOnly: 0, mutating: 0 };
  readonly rejected: KindCount = { readOnly: 0, mutating: 0 };
  /** The number of open watches, by `group/version/resource`. */
  readonly longRunning = new Map<string, number>();
  /** The number of events sent, by `group/version/kind`. */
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
    // Paths that are not served share one series, because the client controls their names.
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

/** Upstream labels these endpoints by their path. */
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

/** The label values come from the server, so they need no escaping. */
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

/** Returns upstream's `verb` label: the HTTP method, refined to WATCH, CONNECT, LIST or APPLY. */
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
