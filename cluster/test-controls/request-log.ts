// The request log: all open HTTP requests and the latest finished ones. It holds no bodies.
import { ApiError } from '../../apiserver/apimachinery/api-error.ts';
import { metadataText } from '../../apiserver/apimachinery/json/metadata-offsets.ts';
import {
  isJsonObject,
  type Json,
  type ObjectMeta,
} from '../../apiserver/apimachinery/kube-object.ts';
import { testControlsPrefix } from '../../apiserver/http/filters/request-info.ts';
import type { Reply, RequestContext } from '../../apiserver/http/request-context.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import { getString } from '../../apiserver/apimachinery/field-accessors.ts';
import type { ApiDeps } from '../../apiserver/api-deps.ts';
import {
  withRequestChanges,
  type Rest,
  type RestReply,
  type RestRequest,
} from '../../apiserver/rest/rest-request.ts';
import type { WatchFrameEvent } from '../../apiserver/storage/cache/watch-cache-types.ts';
import type { WriteResult } from '../../apiserver/storage/storage-types.ts';
import { matchesQuery, writeVerbs } from './match.ts';
import type {
  RequestQuery,
  RequestRecord,
} from '../../apiserver/apimachinery/test-control-types.ts';
import { deniedPermissionOf } from '../../apiserver/auth/authorization/denial.ts';

const maxFinished = 10_000;
const maxMessageLength = 500;

export type MutableRecord = { -readonly [Field in keyof RequestRecord]: RequestRecord[Field] };

/** An authorized request for a served resource. */
export interface LoggedRequest {
  readonly context: RequestContext;
  readonly request: RestRequest;
  readonly record: MutableRecord;
  /** Is called with the events that a watch sends after an injected delay. */
  readonly onLateEvents: (events: readonly WatchFrameEvent[]) => void;
  /** Runs a request, and records its result. */
  readonly run: (request: RestRequest) => Promise<RestReply>;
}

type RequestLogDeps = Pick<ApiDeps, 'store' | 'caches' | 'clock' | 'resources'>;

export class RequestLog {
  /** Serves requests in place of `run`, to inject faults. */
  interceptor: ((request: LoggedRequest) => Promise<RestReply>) | undefined;
  /** The revision and the last ID at which the log was started or cleared. */
  start: { readonly revision: number; readonly lastId: number };
  readonly #deps: RequestLogDeps;
  readonly #open = new Map<MutableRecord, RequestContext>();
  /** A ring buffer whose oldest entry is at `#next`. */
  #finished: RequestRecord[] = [];
  #next = 0;
  #lastId = 0;
  readonly #listeners = new Set<(record: RequestRecord) => void>();

  constructor(deps: RequestLogDeps) {
    this.#deps = deps;
    this.start = { revision: this.revision, lastId: 0 };
  }

  /** The latest revision that this server knows. */
  get revision(): number {
    return this.#deps.store.currentRevision ?? this.#deps.caches.revision;
  }

  get servedResources(): readonly Resource[] {
    return this.#deps.resources.all();
  }

  /** Returns copies of the matching records, oldest first. */
  find(query: RequestQuery = {}): RequestRecord[] {
    for (const [record, context] of this.#open) this.#refresh(record, context);
    return [...this.#finished, ...this.#open.keys()]
      .filter((record) => matchesQuery(query, record))
      .map((record) => ({ ...record }))
      .sort((a, b) => a.id - b.id);
  }

  /** Returns copies of a user's open requests. Unlike `find`, it is cheap enough for polling. */
  findOpen(user: string): RequestRecord[] {
    for (const [record, context] of this.#open) this.#refresh(record, context);
    return [...this.#open.keys()].filter((it) => it.user === user).map((it) => ({ ...it }));
  }

  /** Calls `listener` for each request that finishes, until the returned function is called. */
  onFinished(listener: (record: RequestRecord) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Drops the finished requests. */
  clear(): void {
    this.start = { revision: this.revision, lastId: this.#lastId };
    this.#finished = [];
    this.#next = 0;
  }

  /** Follows a request from its arrival. */
  track(context: RequestContext): void {
    if (context.rawPath.startsWith(testControlsPrefix)) return;
    const record = this.#createRecord(context.receivedAtMs, context.userAgent);
    this.#open.set(record, context);
    // A stream stays open after its status is sent, and an open record has no code.
    let streamCode: number | undefined;
    const finish = (): void => {
      if (!this.#open.delete(record)) return;
      this.#refresh(record, context);
      if (streamCode !== undefined) record.code = streamCode;
      this.#add(record);
    };
    // The record is complete before the client can have the response.
    context.onReply((reply) => {
      if (reply.type === 'stream' || reply.type === 'relay') streamCode = reply.code;
      else {
        if (!context.isFinished) noteReply(record, reply);
        finish();
      }
    });
    context.onSettled(finish);
    // The resource routes call this in place of the REST handler.
    context.intercept = (original, rest) => {
      this.#refresh(record, context);
      const request = observeRequest(original, record);
      const run = (changed: RestRequest) => this.#run(rest, changed, record);
      const onLateEvents = (events: readonly WatchFrameEvent[]): void => {
        if (context.isTraced) this.#traceLateEvents(context.auditId, events);
      };
      return this.interceptor?.({ context, request, record, run, onLateEvents }) ?? run(request);
    };
  }

  #traceLateEvents(id: string, events: readonly WatchFrameEvent[]): void {
    for (const { type, object } of events) {
      if (type === 'BOOKMARK' || type === 'ERROR') continue;
      // Safe because the server serialized the object.
      const { resourceVersion } = JSON.parse(metadataText(object.bytes)) as ObjectMeta;
      this.#deps.caches.trace.mark?.('deliveredLate', { id, revision: Number(resourceVersion) });
    }
  }

  /** Logs a rejected write of an in-process client, which has no path. */
  readonly addRejection = (request: RestRequest, error: unknown): void => {
    if (!(error instanceof ApiError)) return;
    const { verb, resource, subresource = '', namespace = '', name = '', value = null } = request;
    const record = {
      ...this.#createRecord(this.#deps.clock.now(), request.userAgent),
      user: request.user.name,
      verb,
      group: resource.group,
      resource: resource.plural,
      kind: resource.kind,
      subresource,
      namespace,
      name,
      code: error.code,
      reason: error.reason,
      message: error.message.slice(0, maxMessageLength),
    };
    recordBody(record, value);
    this.#add(record);
  };

  #createRecord(timeMs: number, userAgent: string): MutableRecord {
    return {
      id: ++this.#lastId,
      time: new Date(timeMs).toISOString(),
      user: '',
      userAgent,
      verb: '',
      group: '',
      resource: '',
      kind: '',
      subresource: '',
      namespace: '',
      name: '',
      path: '',
      open: true,
      durationMs: 0,
    };
  }

  #add(record: MutableRecord): void {
    record.open = false;
    this.#finished[this.#next] = record;
    this.#next = (this.#next + 1) % maxFinished;
    for (const listener of this.#listeners) listener(record);
  }

  /** Copies what the filters have found out so far. */
  #refresh(record: MutableRecord, { user, info, clock, startedAtMs }: RequestContext): void {
    record.user = user.name;
    record.verb = info.verb;
    record.path = info.path;
    record.durationMs = Math.round((clock.monotonic() - startedAtMs) * 10) / 10;
    if (info.type === 'path') return;
    const { group, version, plural } = info;
    const served = this.#deps.resources.find(group, version, plural);
    record.group = group;
    record.resource = plural;
    record.kind ||= served?.kind ?? '';
    record.subresource = info.subresource;
    record.namespace = served?.scope === 'Cluster' ? '' : info.namespace;
    record.name ||= info.name;
  }

  async #run(rest: Rest, request: RestRequest, record: MutableRecord): Promise<RestReply> {
    const revisionBefore = this.revision;
    const reply = await rest.handle(request);
    let hasChanged = false;
    if (reply.type === 'list') {
      record.revision = reply.page.revision;
      hasChanged = reply.page.entries.length > 0;
    } else if (reply.type === 'status') {
      record.revision = this.revision;
      hasChanged = reply.code < 300;
    } else if (reply.type === 'object' && isStored(request)) {
      // Safe because the server serialized the object.
      const { name, resourceVersion } = JSON.parse(metadataText(reply.entry.bytes)) as ObjectMeta;
      // Safe because the field is optional. Most writes return their WriteResult. For the others,
      // a newer resourceVersion shows that the object has changed.
      const { type } = reply.entry as Partial<WriteResult>;
      if (name !== undefined) record.name = name;
      if (resourceVersion !== undefined) record.revision = Number(resourceVersion);
      hasChanged = type ? type !== 'unchanged' : Number(resourceVersion) > revisionBefore;
    }
    if (writeVerbs.includes(request.verb))
      record.changed = hasChanged && isStored(request) && !dryRuns.has(record);
    return reply;
  }
}

const unstoredSubresources = ['token', 'exec', 'attach', 'portforward', 'proxy'];

/** Reviews and some subresources use the verbs of writes, but store nothing. */
export const isStored = ({ resource, subresource = '' }: RestRequest): boolean =>
  !resource.virtual && !unstoredSubresources.includes(subresource);

const dryRuns = new WeakSet<RequestRecord>();
export const isDryRun = (record: RequestRecord): boolean => dryRuns.has(record);

/** Records the parameters, and returns a request that also reports its decoded body. */
function observeRequest(request: RestRequest, record: MutableRecord): RestRequest {
  const { query } = request;
  if (request.subresource === 'exec') record.command = query.getAll('command');
  if (!writeVerbs.includes(request.verb)) {
    const resourceVersion = query.get('resourceVersion');
    if (resourceVersion !== null) record.resourceVersion = resourceVersion;
    return request;
  }
  record.hasPrecondition = false;
  if (query.has('dryRun')) dryRuns.add(record);
  return withRequestChanges(request, {
    auditRequestObject: (body) => {
      recordBody(record, body);
      request.auditRequestObject?.(body);
    },
  });
}

/** Records what rules and reports need from the decoded body of a write. */
export function recordBody(record: MutableRecord, body: Json): void {
  if (Array.isArray(body)) {
    record.hasPrecondition = body.some(
      (step) => isJsonObject(step) && step['path'] === '/metadata/resourceVersion',
    );
  }
  if (!isJsonObject(body)) return;
  const metadata = (field: string): string => getString(body, 'metadata', field);
  const isDelete = record.verb.startsWith('delete');
  const options = isDelete ? body : body['deleteOptions'];
  if (isJsonObject(options)) {
    record.hasPrecondition = ['uid', 'resourceVersion'].some(
      (field) => getString(options, 'preconditions', field) !== '',
    );
    if (Array.isArray(options['dryRun']) && options['dryRun'].length > 0) dryRuns.add(record);
  } else if (record.verb !== 'create') record.hasPrecondition = metadata('resourceVersion') !== '';
  if (record.verb !== 'create' || record.name !== '') return;
  // The body is not validated yet, so its strings can have any length.
  record.name = metadata('name').slice(0, maxMessageLength);
  if (record.name === '' && metadata('generateName') !== '')
    record.generateName = metadata('generateName').slice(0, maxMessageLength);
}

function noteReply(record: MutableRecord, reply: Reply): void {
  record.code = reply.code;
  if (reply.type !== 'bytes' || reply.error === undefined) return;
  record.reason = reply.error.reason;
  record.message = reply.error.message.slice(0, maxMessageLength);
  const permission = deniedPermissionOf(reply.error);
  if (permission !== undefined) record.deniedPermission = permission.slice(0, maxMessageLength);
}
