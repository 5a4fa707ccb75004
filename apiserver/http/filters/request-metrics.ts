// Counts and times requests in plain numbers, so that recording costs one map lookup and needs no
// library. The /metrics endpoint exports them under upstream's names.
import { BucketCounts } from '../../../runtime/metrics/metrics.ts';
import type { ResourceRegistry } from '../../kinds/resource-registry.ts';
import type { RequestContext, Filter } from '../request-context.ts';
import { RecentRequests } from './recent-requests.ts';
import { isLongRunning, type RequestInfo } from './request-info.ts';

/** Bucket bounds in seconds, the same as in kube-apiserver's apiserver_request_duration_seconds. */
const durationBuckets = [
  0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8, 1, 1.25, 1.5, 2, 3, 4, 5, 6, 8, 10, 15, 20, 30, 45,
  60,
];

const sliBuckets = durationBuckets.filter((seconds) => seconds >= 0.05);
/** Bucket bounds in bytes, from 1 kB to 1 GB. */
const sizeBuckets = [1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9];
const readVerbs: readonly string[] = ['GET', 'LIST', 'WATCH'];

/** The metrics of requests whose labels are equal except for the response code. */
export interface RequestSeries {
  readonly labels: typeof noLabels;
  readonly countByCode: Map<number, number>;
  readonly seconds: BucketCounts;
  /** Without the waits for webhooks and in APF queues. Undefined for watches and dry runs. */
  readonly sliSeconds: BucketCounts | undefined;
  /** Undefined unless the requests are reads. */
  readonly responseBytes: BucketCounts | undefined;
  /** Undefined unless the requests are for one served resource. */
  readonly api: { readonly isDeprecated: boolean } | undefined;
}

export interface KindCount {
  readOnly: number;
  mutating: number;
}

/**
 * Built-in resources produce about 1,000 series. Beyond this limit, new series are merged into one
 * per verb.
 */
const maxSeries = 2000;

export class RequestMetrics {
  readonly inFlight: KindCount = { readOnly: 0, mutating: 0 };
  readonly rejected: KindCount = { readOnly: 0, mutating: 0 };
  /** The number of open watches, by `group/version/resource`. */
  readonly longRunning = new Map<string, number>();
  /** The number of events sent, by `group/version/kind`. */
  readonly watchEvents = new Map<string, number>();
  readonly recent = new RecentRequests();
  readonly #series = new Map<string, RequestSeries>();
  readonly #resources: ResourceRegistry;
  /** The registry's generation when `dropUnserved` last ran. */
  #checkedGeneration = 0;

  constructor(resources: ResourceRegistry) {
    this.#resources = resources;
  }

  get series(): Iterable<RequestSeries> {
    return this.#series.values();
  }

  record(context: RequestContext, seconds: number): void {
    const series = this.#seriesOf(context);
    series.countByCode.set(context.code, (series.countByCode.get(context.code) ?? 0) + 1);
    series.seconds.observe(seconds);
    series.sliSeconds?.observe(Math.max(0, seconds - waitedMs(context) / 1000));
    series.responseBytes?.observe(context.responseBytes);
  }

  /** Drops the series of deleted CRDs. It runs before a scrape, and before a series is added. */
  dropUnserved(): void {
    const resources = this.#resources;
    this.#checkedGeneration = resources.generation;
    for (const [key, { api, labels }] of this.#series)
      if (api && !resources.find(labels.group, labels.version, labels.resource))
        this.#series.delete(key);
    for (const [key, count] of this.longRunning)
      if (count === 0 && !resources.find(...splitKey(key))) this.longRunning.delete(key);
    for (const key of this.watchEvents.keys())
      if (!resources.findKind(...splitKey(key))) this.watchEvents.delete(key);
  }

  #seriesOf(context: RequestContext): RequestSeries {
    const { info, resource } = context;
    const verb = verbOf(context);
    // Paths that are not served share one series, because the client controls their names.
    const target =
      info.type === 'resource' && resource !== undefined
        ? `${info.group}/${info.version}/${info.plural}/${info.subresource}/${scopeOf(info)}`
        : `///${labeledPaths.has(info.path) ? info.path : ''}/`;
    const key = `${verb} ${dryRunOf(context)} ${target}`;
    const existing = this.#series.get(key);
    if (existing !== undefined) return existing;
    if (this.#checkedGeneration !== this.#resources.generation) this.dropUnserved();
    const api = resource && { isDeprecated: resource.deprecationWarning !== undefined };
    if (this.#series.size < maxSeries) return this.#add(key, labelsOf(context, verb), api);
    const overflowKey = `${verb} rest`;
    return this.#series.get(overflowKey) ?? this.#add(overflowKey, { verb, resource: 'others' });
  }

  #add(
    key: string,
    ownLabels: Partial<typeof noLabels>,
    api?: RequestSeries['api'],
  ): RequestSeries {
    const labels = { ...noLabels, ...ownLabels };
    const isDryRun = labels.dry_run !== '';
    const isRead = !isDryRun && readVerbs.includes(labels.verb);
    const series = {
      labels,
      api,
      sliSeconds: isDryRun || labels.verb === 'WATCH' ? undefined : new BucketCounts(sliBuckets),
      responseBytes: isRead ? new BucketCounts(sizeBuckets) : undefined,
      countByCode: new Map<number, number>(),
      seconds: new BucketCounts(durationBuckets),
    };
    this.#series.set(key, series);
    return series;
  }
}

/** Splits a key of `longRunning` or `watchEvents`. */
export function splitKey(key: string): [group: string, version: string, name: string] {
  const [group = '', version = '', name = ''] = key.split('/');
  return [group, version, name];
}

/** Returns the time that the request spent in an APF queue and in admission webhooks. */
const waitedMs = ({ ticket, webhookMs }: RequestContext): number =>
  webhookMs + (ticket === undefined ? 0 : Math.max(0, ticket.startedMs - ticket.arrivedMs));

/** Upstream labels these endpoints by their path. */
const labeledPaths: ReadonlySet<string> = new Set(['/healthz', '/livez', '/metrics', '/readyz']);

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

function labelsOf(context: RequestContext, verb: string): Partial<typeof noLabels> {
  const { info } = context;
  const common = { verb, dry_run: dryRunOf(context) };
  if (info.type === 'path' || context.resource === undefined)
    return { ...common, subresource: labeledPaths.has(info.path) ? info.path : '' };
  const { group, version, plural, subresource } = info;
  return { ...common, group, version, resource: plural, subresource, scope: scopeOf(info) };
}

const countedMethods: ReadonlySet<string> = new Set(['DELETE', 'PATCH', 'POST', 'PUT']);
const applyMediaType = 'application/apply-patch+yaml';

/** Returns upstream's `verb` label: the HTTP method, refined to WATCH, CONNECT, LIST or APPLY. */
function verbOf({ method, info, request }: RequestContext): string {
  if (info.verb === 'watch') return 'WATCH';
  if (info.type === 'resource' && isLongRunning(info)) return 'CONNECT';
  if (method === 'GET' || method === 'HEAD') return info.verb === 'list' ? 'LIST' : 'GET';
  if (method === 'PATCH' && request.headers['content-type'] === applyMediaType) return 'APPLY';
  return countedMethods.has(method) ? method : 'other';
}

function dryRunOf(context: RequestContext): string {
  if (!context.search.includes('dryRun')) return '';
  const values = context.query.getAll('dryRun');
  if (values.length === 0) return '';
  return values.every((value) => value === 'All') ? 'All' : 'invalid';
}

function scopeOf(info: RequestInfo): string {
  if (info.type === 'path') return '';
  if (info.name !== '' || info.verb === 'create') return 'resource';
  return info.namespace === '' ? 'cluster' : 'namespace';
}

export const recordMetrics =
  (metrics: RequestMetrics): Filter =>
  (context) => {
    const slot = metrics.recent.begin(context);
    context.onFinish(() => {
      const nowMs = context.clock.monotonic();
      metrics.recent.end(slot, context, nowMs);
      metrics.record(context, (nowMs - context.startedAtMs) / 1000);
    });
  };
