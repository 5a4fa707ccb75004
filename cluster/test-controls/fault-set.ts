// The injected rules, and their effect on requests. Faults apply after authorization and before the
// response is encoded, so they are the same for each media type and transport.
import { systemClock } from '../../runtime/time/clock.ts';
import {
  alreadyExists,
  ApiError,
  notFound,
  StaleObjectError,
  timeout,
} from '../../apiserver/apimachinery/api-error.ts';
import type { Json } from '../../apiserver/apimachinery/kube-object.ts';
import { readBoolean, watchListDisabled } from '../../apiserver/rest/query-options.ts';
import { decodeRequest } from '../../apiserver/rest/read-body.ts';
import {
  withRequestChanges,
  type RestReply,
  type RestRequest,
} from '../../apiserver/rest/rest-request.ts';
import { patchType, readPatch } from '../../apiserver/rest/verbs/patch-body.ts';
import { Fault, type ReleaseMode } from './fault.ts';
import { FaultyWatch, type LagClock } from './faulty-watch.ts';
import { isAfterCommit } from './parse.ts';
import { isDryRun, isStored, recordBody, type LoggedRequest } from './request-log.ts';
import type {
  FaultAction,
  FaultRule,
  RequestRecord,
} from '../../apiserver/apimachinery/test-control-types.ts';
import { escapeFieldValue } from '../../apiserver/apimachinery/selectors/escape-field-value.ts';

export class FaultSet {
  /** Removed rules stay until `clear()`, so that those that never applied are reported. */
  #faults: Fault[] = [];
  readonly #watches = new Set<FaultyWatch>();
  /** For each close or expiry rule, the clients whose watch it has ended, by `clientOf`. */
  readonly #endedClients = new WeakMap<Fault, Map<string, { hasListed: boolean }>>();

  /** Rejects streaming lists as a server without KEP-3157 does, so that clients list instead. */
  refusesStreamingLists = false;
  /** If set, the time of `watch-lag` rules must also pass on this clock. */
  lagClock: LagClock | undefined;

  get all(): readonly Fault[] {
    return this.#faults;
  }

  add(id: number, rule: FaultRule, revision: number): Fault {
    const fault = new Fault(id, rule, revision);
    this.#faults.push(fault);
    if (endsWatches(fault)) this.#endedClients.set(fault, new Map());
    if (isWatchFault(fault))
      for (const watch of [...this.#watches]) this.#applyIfMatching(fault, watch);
    return fault;
  }

  /** Removes all rules. Writes that they hold before the commit fail. */
  clear(): void {
    for (const fault of this.#faults.splice(0)) fault.remove('abandon');
  }

  /** Describes what clients have yet to receive, and will receive without a release. */
  pendingWork(): string[] {
    const watches = [...this.#watches].filter(({ hasLateEvents }) => hasLateEvents);
    return [
      ...watches.map(({ record }) => `late events: watch ${record.kind} by ${record.user}`),
      ...this.#faults
        .filter(({ action, isHolding }) => action.type === 'delay' && isHolding)
        .map(({ id }) => `delayed: a request of rule ${id}`),
    ];
  }

  /**
   * Serves one request. A rule can act before the handler runs, replace a read with a stale one,
   * attach to a watch, or act after a write is committed.
   */
  readonly intercept = async (logged: LoggedRequest): Promise<RestReply> => {
    const { request, record, context } = logged;
    if (this.refusesStreamingLists && readBoolean(request.query, 'sendInitialEvents'))
      throw watchListDisabled();
    if (this.#faults.some(({ isActive }) => isActive)) await readBodyEarly(logged);
    const faultBefore = this.#findFault(record, (fault) => appliesBefore(fault.action, request));
    if (faultBefore !== undefined) {
      faultBefore.countRequest(record);
      if (faultBefore.action.type === 'error') throw errorOf(faultBefore.action, logged);
      if ((await hold(faultBefore, logged)) === 'abandon') throw timeoutError();
      // A write whose client has gone, as after a crash, is never committed.
      context.signal.throwIfAborted();
    }
    const reply = (await this.#readStale(logged)) ?? (await logged.run(request));
    if (request.verb === 'list' || (request.verb === 'watch' && resumedRevision(logged) === 0))
      this.#noteList(record);
    if (reply.type === 'watch') return { ...reply, start: this.#wrapWatch(logged, reply.start) };
    const isCommitted = isStored(request) && !isDryRun(record);
    const faultAfter = this.#findFault(
      record,
      ({ action }) => isCommitted && isAfterCommit(action),
    );
    if (faultAfter === undefined) return reply;
    faultAfter.countRequest(record);
    if (faultAfter.action.type === 'lost-response')
      return loseResponse(faultAfter.action.as, logged);
    await hold(faultAfter, logged);
    return reply;
  };

  #findFault(record: RequestRecord, isCandidate: (fault: Fault) => boolean): Fault | undefined {
    return this.#faults.find((fault) => isCandidate(fault) && fault.shouldAffect(record));
  }

  /** Returns undefined if no rule applies, or if its revision has been compacted. */
  async #readStale(logged: LoggedRequest): Promise<RestReply | undefined> {
    const { request, record } = logged;
    const isWholeObject = request.subresource === undefined && isStored(request);
    // Only a client that sends resourceVersion=0 has agreed to receive stale data.
    if (record.resourceVersion !== '0' || !isWholeObject || request.query.get('continue'))
      return undefined;
    const fault = this.#findFault(record, ({ action }) => action.type === 'stale-read');
    if (fault?.action.type !== 'stale-read') return undefined;
    const reply = await logged
      .run(asExactList(request, fault.action.revision ?? fault.revision))
      .catch((error: unknown) => {
        if (!(error instanceof ApiError) || error.code !== 410) throw error;
      });
    if (reply?.type !== 'list' || !fault.isActive) return undefined;
    fault.countRequest(record);
    if (request.verb === 'list') return reply;
    const [entry] = reply.page.entries;
    if (entry === undefined) throw notFound(request.resource, record.name);
    return { type: 'object', code: 200, entry };
  }

  #wrapWatch(logged: LoggedRequest, start: StartWatch): StartWatch {
    return (sink) => {
      const watch = new FaultyWatch(sink, logged, () => this.lagClock?.());
      this.#watches.add(watch);
      for (const fault of this.#faults.filter(isWatchFault))
        this.#applyToNewWatch(fault, watch, logged);
      const stop = start(watch);
      return () => {
        this.#watches.delete(watch);
        watch.stop();
        stop();
      };
    };
  }

  #applyToNewWatch(fault: Fault, watch: FaultyWatch, logged: LoggedRequest): void {
    const { record } = logged;
    const client = this.#endedClients.get(fault)?.get(clientOf(record));
    if (client === undefined) {
      this.#applyIfMatching(fault, watch);
      return;
    }
    const startRevision = resumedRevision(logged);
    // After an expiry, the client must list again before it can resume a watch.
    const isTooOld = startRevision > 0 && (startRevision < fault.revision || !client.hasListed);
    if (fault.action.type === 'watch-expiry' && !fault.isRemoved && isTooOld) {
      fault.mark(record);
      watch.affect(fault);
    }
    // Without a limit, ending each reconnection would keep the client from ever recovering.
    else if (fault.rule.times !== undefined) this.#applyIfMatching(fault, watch);
  }

  #applyIfMatching(fault: Fault, watch: FaultyWatch): void {
    if (!fault.shouldAffect(watch.record)) return;
    fault.countRequest(watch.record);
    this.#endedClients.get(fault)?.set(clientOf(watch.record), { hasListed: false });
    watch.affect(fault);
  }

  /** Notes that a client has listed again, which lets it resume a watch after an expiry. */
  #noteList(record: RequestRecord): void {
    for (const fault of this.#faults) {
      const client = this.#endedClients.get(fault)?.get(clientOf(record));
      if (client !== undefined) client.hasListed = true;
    }
  }
}

type StartWatch = Extract<RestReply, { type: 'watch' }>['start'];

const isWatchFault = ({ action }: Fault): boolean => action.type.startsWith('watch-');
const endsWatches = ({ action: { type } }: Fault): boolean =>
  type === 'watch-close' || type === 'watch-expiry';

/** Returns 0 for a watch that starts with the current objects, and so replaces a list. */
const resumedRevision = ({ request, record }: LoggedRequest): number =>
  readBoolean(request.query, 'sendInitialEvents') ? 0 : Number(record.resourceVersion ?? 0);

/** Identifies an informer across its reconnections. */
const clientOf = ({ user, userAgent, group, resource, namespace }: RequestRecord): string =>
  JSON.stringify([user, userAgent, group, resource, namespace]);

function appliesBefore(action: FaultAction, request: RestRequest): boolean {
  // A POST to a subresource, such as an eviction, creates no object.
  if (action.type === 'error' && action.reason === 'AlreadyExists')
    return isStored(request) && request.subresource === undefined;
  if (action.type === 'error') return action.code !== 409 || isStored(request);
  return action.type === 'delay' || (action.type === 'hold' && action.at === 'before-commit');
}

/** Decodes the body ahead of the handler, because rules match on its name and preconditions. */
async function readBodyEarly({ request, record }: LoggedRequest): Promise<void> {
  if (request.body.length === 0) return;
  const unaudited = withRequestChanges(request, { auditRequestObject: undefined });
  try {
    const { value }: { value: Json } = await (request.verb === 'patch'
      ? readPatch(unaudited, patchType(request, request.resource.isCustom !== true))
      : decodeRequest(unaudited, request.resource.kind));
    recordBody(record, value);
  } catch (error) {
    // The handler reports an invalid body.
    if (!(error instanceof ApiError)) throw error;
  }
}

/** Waits for a release, the end of a delay, the request's deadline or a disconnect. */
function hold(fault: Fault, { context: { signal } }: LoggedRequest): Promise<ReleaseMode> {
  return new Promise((resolve) => {
    const end = (release: ReleaseMode): void => {
      endHold();
      cancelTimer?.();
      resolve(release);
    };
    const proceed = (): void => {
      end('continue');
    };
    const endHold = fault.onRelease(end);
    const cancelTimer =
      fault.action.type === 'delay' ? systemClock.after(fault.action.ms, proceed) : undefined;
    signal.addEventListener('abort', proceed, { once: true });
    if (signal.aborted) proceed();
  });
}

const timeoutMessage = 'Timeout: request did not complete within the allotted timeout';
const timeoutError = (): ApiError => timeout(timeoutMessage);

async function loseResponse(as: string | undefined, { context }: LoggedRequest): Promise<never> {
  if (as === 'disconnect') {
    context.disconnect();
    await new Promise<void>((resolve) => {
      context.onFinish(resolve);
    });
  }
  throw timeoutError();
}

/** The reasons and messages that kube-apiserver sends when it or etcd is overloaded or stopping. */
const failures = {
  429: ['TooManyRequests', 'Too many requests, please try again later.'],
  500: ['InternalError', 'Internal error occurred: etcdserver: leader changed'],
  503: ['ServiceUnavailable', 'the server is currently unable to handle the request'],
  504: ['Timeout', timeoutMessage],
} as const;

function errorOf(
  {
    code,
    reason,
    retryAfterSeconds = code === 429 ? 1 : undefined,
  }: FaultAction & { type: 'error' },
  { request, record }: LoggedRequest,
): ApiError {
  const retry = retryAfterSeconds === undefined ? {} : { retryAfterSeconds };
  if (code !== 409)
    return new ApiError(code, failures[code][0], failures[code][1], { details: retry });
  const error =
    reason === 'AlreadyExists'
      ? alreadyExists(request.resource, record.generateName ?? record.name)
      : new StaleObjectError(request.resource, record.name);
  return new ApiError(code, error.reason, error.message, {
    details: { ...error.details, ...retry },
  });
}

/** Turns a get or a list into a list at an exact revision. */
function asExactList(request: RestRequest, revision: number): RestRequest {
  const query = new URLSearchParams(request.verb === 'list' ? request.query : {});
  query.set('resourceVersion', String(revision));
  query.set('resourceVersionMatch', 'Exact');
  if (request.name !== undefined)
    query.set('fieldSelector', `metadata.name=${escapeFieldValue(request.name)}`);
  return withRequestChanges(request, { verb: 'list', name: undefined, query });
}
