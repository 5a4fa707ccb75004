// Converts one server's trace marks into console events. For the UI, requests are sampled at a rate
// that a viewer can follow. Trace exporters supply their own filter instead.
import { parseRequestInfo, type RequestInfo } from '../apiserver/http/filters/request-info.ts';
import { parseRevisionPrefix } from '../apiserver/http/filters/time-travel.ts';
import type { Clock } from '../runtime/time/clock.ts';
import type { FaultInjector, MemberApi, Trace, TraceMark } from '../store/index.ts';
import { mastersGroup } from '../apiserver/apimachinery/user-info.ts';
import { EventBatcher } from './event-batcher.ts';
import { RequestSampler } from './request-sampler.ts';
import { RaftRecorder } from './raft-recorder.ts';
import { pollMemberStatus } from './member-status.ts';
import {
  defaultedFields,
  describeWrite,
  maxComparedBytes,
  sentResourceVersion,
  sourcesOfFields,
} from './request-details.ts';
import type { ConsoleEvent, EventOfType, FieldSource } from './events.ts';

/** The components of a running server that the recorder observes. */
export interface RecorderSource {
  /** The member name that the console displays. */
  readonly name: string;
  readonly clock: Clock;
  readonly trace: Trace;
  /** Undefined if the store is an external etcd. */
  readonly node: MemberApi | undefined;
  readonly faultInjector: FaultInjector | undefined;
  /** Returns the name of the member with this ID. */
  readonly nameOf: (member: bigint) => string;
}

/** An event without the fields that are common to all events. */
type EventPayload = ConsoleEvent extends infer Each
  ? Each extends ConsoleEvent
    ? Omit<Each, 'at' | 'member'>
    : never
  : never;

type ReceivedMark = Extract<TraceMark, { mark: 'received' }>;

interface RecordedRequest extends Pick<ReceivedMark, 'method' | 'parent'> {
  /**
   * Whether to compute the fields set by defaulting and admission, which costs more than all other
   * recording.
   */
  readonly recordsDetails: boolean;
  body?: Uint8Array;
  /** Copies of a new object after defaulting and after admission. */
  readonly versions: [FieldSource, unknown][];
}

/**
 * As in kube-apiserver, only these groups continue the client's trace. Otherwise any client could
 * force its requests to be recorded.
 */
const tracingGroups: readonly string[] = [mastersGroup, 'system:monitoring'];

/** How long a member that is starting may take part in Raft before it is ready. */
const startWindowMs = 30_000;

export class Recorder {
  readonly #source: RecorderSource;
  readonly #batcher: EventBatcher;
  readonly #stops: (() => void)[] = [];
  /** The offset from the cluster's monotonic clock to Unix time. */
  #epochMs: number;
  #lastMembership = '';
  readonly #requests = new Map<string, RecordedRequest>();
  /** Undefined when recording for the UI. */
  readonly #filter: ((received: ReceivedMark) => boolean) | undefined;
  readonly #sampler = new RequestSampler((rate, atMs) => {
    this.#emit({ type: 'rate', ...rate }, atMs);
  });

  /**
   * Starts recording.
   * @param filter Selects the requests to record. With a filter, field changes and member status
   * are not reported.
   */
  constructor(
    source: RecorderSource,
    onEvents: (events: readonly ConsoleEvent[]) => void,
    filter?: (received: ReceivedMark) => boolean,
  ) {
    this.#source = source;
    this.#batcher = new EventBatcher(source.clock, onEvents);
    this.#filter = filter;
    const { clock, trace, faultInjector, node } = source;
    this.#epochMs = clock.now() - clock.monotonic();
    this.#stops.push(trace.listen((traceMark) => this.#onMark(traceMark)));
    if (node && filter === undefined) this.#recordRaft(node);
    if (faultInjector)
      this.#stops.push(
        faultInjector.listen({
          held: ({ id, breakpoint }) => {
            this.#emit({ type: 'held', id, breakpoint });
          },
          released: ({ id, breakpoint }) => {
            this.#emit({ type: 'released', id, breakpoint });
          },
        }),
      );
  }

  #recordRaft(node: MemberApi): void {
    const { clock, faultInjector, nameOf } = this.#source;
    // A status must not come between the earlier reports, which the observer replays first.
    let isLive = false;
    const raft = new RaftRecorder(nameOf, (event, atMs) => {
      this.#emit(event, atMs);
      // The role and the term that explain a message must be reported before it.
      if (event.type === 'raft' && isLive) status.pollNow();
    });
    const status = pollMemberStatus(
      node,
      clock,
      (raftStatus) => {
        this.#emit(raftStatus);
        this.#recordMembership(node, raftStatus.applied);
      },
      () => {
        faultInjector?.observer.checkState();
        raft.flush(clock.monotonic());
      },
    );
    this.#stops.push(status.stop);
    if (faultInjector)
      this.#stops.push(faultInjector.observer.listen(raft.onReport, startWindowMs));
    isLive = true;
  }

  #recordMembership(node: MemberApi, applied: number): void {
    const members = node.knownMembers.map(({ id, name, peerUrls, isLearner }) => ({
      id: id.toString(16),
      name: this.#source.nameOf(id),
      peerUrl: peerUrls[0] ?? '',
      isLearner,
      hasStarted: name !== '',
    }));
    const text = JSON.stringify(members);
    if (text !== this.#lastMembership) this.#emit({ type: 'membership', applied, members });
    this.#lastMembership = text;
  }

  recordTask(taskId: number, result: EventOfType<'task-done'>['result']): void {
    this.#emit({ type: 'task-done', taskId, result });
  }

  /** Stops recording and flushes the pending events. */
  stop(): void {
    const isRunning = this.#stops.length > 0;
    for (const stop of this.#stops.splice(0)) stop();
    this.#requests.clear();
    if (isRunning) this.#batcher.flush();
  }

  #emit(payload: EventPayload, atMs = this.#source.clock.monotonic()): void {
    this.#refineEpoch();
    // Safe because this only restores the fields that Omit removed, which TypeScript cannot verify
    // for a union.
    const event = {
      ...payload,
      member: this.#source.name,
      at: this.#epochMs + atMs,
    } as ConsoleEvent;
    this.#batcher.add(event);
  }

  /**
   * Unix time has whole milliseconds, and a busy machine can interrupt a reading. Both make the
   * offset too small, which can put a reply before its request. So does a suspension of the
   * machine or the playground, during which only Unix time goes on. The offset never shrinks, so
   * events stay in order if the system's time is set back.
   */
  #refineEpoch(): void {
    const { clock } = this.#source;
    const errorMs = clock.now() - clock.monotonic() - this.#epochMs;
    if (errorMs > 0) this.#epochMs += errorMs;
  }

  /** Returns false for a new request that is not recorded. */
  #onMark(traceMark: TraceMark): boolean {
    if (traceMark.mark === 'received') return this.#onReceived(traceMark);
    if ('id' in traceMark) {
      const request = this.#requests.get(traceMark.id);
      if (request) this.#onRequestMark(request, traceMark);
    } else if (this.#filter === undefined || this.#requests.size > 0) {
      // A trace exporter needs these marks only while it records a request.
      this.#onSharedMark(traceMark);
    }
    return true;
  }

  /** Handles marks that do not belong to a single request. */
  #onSharedMark(traceMark: Exclude<TraceMark, { id: string }>): void {
    const { atMs } = traceMark;
    switch (traceMark.mark) {
      case 'entryAppended': {
        const { index, term, bytes } = traceMark;
        const ids = traceMark.ids.filter((id) => this.#requests.has(id));
        this.#emit({ type: 'entry', index, term, bytes, ids }, atMs);
        this.#source.faultInjector?.observer.checkState();
        return;
      }
      case 'entrySynced': {
        const by = this.#source.nameOf(traceMark.member);
        this.#emit({ type: 'saved', index: traceMark.index, by }, atMs);
        return;
      }
      case 'committed':
        this.#emit({ type: 'committed', index: traceMark.index }, atMs);
        this.#source.faultInjector?.observer.checkState();
        return;
      case 'entryApplied':
        this.#emit({ type: 'applied', index: traceMark.index, revision: traceMark.revision }, atMs);
        return;
      case 'snapshotServed':
        this.#emit({ type: 'snapshot', revision: traceMark.revision }, atMs);
        return;
      case 'maintained':
        this.#emit({ type: 'maintained', task: traceMark.task }, atMs);
        return;
      case 'written': {
        const { revision, key, user, request } = traceMark;
        this.#emit({ type: 'written', revision, key, user, ...(request && { request }) }, atMs);
        return;
      }
      case 'reconciled': {
        const { user, name, cause } = traceMark;
        this.#emit({ type: 'reconciled', user, name, cause }, atMs);
        return;
      }
      case 'delivered': {
        const { revision, ids, watchers } = traceMark;
        if (watchers > 0)
          this.#emit({ type: 'delivered', revision, ids, more: watchers - ids.length }, atMs);
      }
    }
  }

  #onReceived(traceMark: ReceivedMark): boolean {
    const { id, method, path, search, userAgent, parent, atMs } = traceMark;
    if (!(this.#filter?.(traceMark) ?? this.#sampler.sample(traceMark))) return false;
    const recordsDetails =
      this.#filter === undefined && this.#sampler.shouldRecordDetails(userAgent);
    this.#requests.set(id, { method, recordsDetails, versions: [], ...(parent && { parent }) });
    const query = search === '' ? '' : `?${search}`;
    this.#emit(
      { type: 'request', id, method, path: path + query, agent: userAgent, ...targetOf(traceMark) },
      atMs,
    );
    return true;
  }

  #onRequestMark(
    request: RecordedRequest,
    traceMark: Exclude<Extract<TraceMark, { id: string }>, ReceivedMark>,
  ): void {
    const { id, atMs } = traceMark;
    switch (traceMark.mark) {
      case 'filterPassed':
        if (traceMark.name === 'authentication') this.#onAuthenticated(id, request, traceMark);
        if (traceMark.name === 'authorization')
          this.#emit({ type: 'passed', id, stage: 'auth' }, atMs);
        return;
      case 'bodyReceived':
        request.body = traceMark.body;
        return;
      case 'defaulted':
        keepVersion(request, 'default', traceMark.object);
        return;
      case 'mutated':
        keepVersion(request, 'admission', traceMark.object);
        this.#emit({ type: 'passed', id, stage: 'admission' }, atMs);
        return;
      case 'validated':
        this.#emit({ type: 'passed', id, stage: 'validation' }, atMs);
        return;
      case 'txnSubmitted': {
        const write = describeWrite(traceMark.txn);
        if (write === undefined) return;
        if (request.recordsDetails) {
          const changes = defaultedFields(request.method, request.body, write.value);
          const lines = sourcesOfFields(request.body, request.versions, write.value);
          if (changes.length > 0) this.#emit({ type: 'defaulted', id, changes, lines }, atMs);
        }
        this.#emit({ type: 'txn', id, ...write.payload }, atMs);
        return;
      }
      case 'responded': {
        const { code, message } = traceMark;
        const expected = code === 409 ? sentResourceVersion(request.body) : undefined;
        this.#emit({ type: 'response', id, code, message, expected }, atMs);
        return;
      }
      case 'deliveredLate':
        this.#emit({ type: 'late', id, revision: traceMark.revision }, atMs);
        return;
      case 'closed':
        this.#requests.delete(id);
        this.#emit({ type: 'ended', id }, atMs);
        return;
      default:
    }
  }

  #onAuthenticated(
    id: string,
    { parent }: RecordedRequest,
    { user, atMs }: Extract<TraceMark, { mark: 'filterPassed' }>,
  ): void {
    const isParent = user.groups.some((group) => tracingGroups.includes(group));
    const trace = parent && { ...parent, isParent };
    this.#emit({ type: 'user', id, user: user.name, ...(trace && { trace }) }, atMs);
  }
}

function keepVersion(request: RecordedRequest, source: FieldSource, object: unknown): void {
  const { recordsDetails, method, body, versions } = request;
  if (recordsDetails && method === 'POST' && (body?.length ?? 0) <= maxComparedBytes)
    versions.push([source, structuredClone(object)]);
}

function targetOf({ method, path, search, etcdCall }: ReceivedMark) {
  if (etcdCall !== undefined) {
    const { verb, key, ...details } = etcdCall;
    return { verb, plural: 'keys', namespace: '', name: key, etcdCall: details };
  }
  const info = parseRequestInfoOrPath(method, path, search);
  return info.type === 'resource'
    ? { verb: info.verb, plural: info.plural, namespace: info.namespace, name: info.name }
    : { verb: info.verb, plural: '', namespace: '', name: '' };
}

/** Treats a malformed path as a non-resource path. The request pipeline rejects it later. */
function parseRequestInfoOrPath(method: string, path: string, search: string): RequestInfo {
  try {
    return parseRequestInfo(method, parseRevisionPrefix(path).path, search);
  } catch {
    return { type: 'path', verb: method.toLowerCase(), path };
  }
}
