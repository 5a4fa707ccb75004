// Follows the API requests of the controller under test, across its restarts. The counts tell the
// caller whether the controller has connected, is still working, or is only polling. Leader
// election and Events go on while a controller has nothing to do, so they are "background"
// requests, which most of the counts leave out.
import type { RequestRecord } from '../../../apiserver/apimachinery/test-control-types.ts';
import { isRejected, writeVerbs } from '../../../cluster/test-controls/match.ts';
import { isKind } from '../../group-kind.ts';
import type { Environment } from './environment.ts';
import { isLock, leaseKind } from '../normalize/leader-lock.ts';
import { isWatch, resourceNameOf } from '../model/request-records.ts';

export class RequestTracker {
  /** The number of finished requests, without background requests. */
  finishedCount = 0;
  /** The number of rejected writes that the controller should retry. */
  rejectionCount = 0;
  readonly #environment: Environment;
  /** All finished requests, even background ones. The server's log keeps only the latest. */
  readonly #finished: RequestRecord[] = [];
  readonly #finishedWatches: RequestRecord[] = [];
  #lastFinishedId = 0;
  /** Request IDs increase, so any higher one belongs to the controller's current process. */
  #lastIdBeforeStart = 0;
  readonly #distinctRequests = new Set<string>();

  constructor(environment: Environment) {
    this.#environment = environment;
    environment.requestLog.onFinished((record) => {
      if (record.user === environment.user) this.#addFinished(record);
    });
  }

  #addFinished(record: RequestRecord): void {
    this.#finished.push(record);
    this.#lastFinishedId = Math.max(this.#lastFinishedId, record.id);
    if (this.#isBackground(record)) return;
    if (isWatch(record)) this.#finishedWatches.push(record);
    const { verb, path, name, code = 0, reason, command = [] } = record;
    this.finishedCount += 1;
    this.#distinctRequests.add([verb, path, name, code, ...command].join(' '));
    // Many controllers create or delete on each resync, and ignore these two errors.
    const isExpected = reason === 'AlreadyExists' || code === 404;
    if (writeVerbs.includes(verb) && isRejected(record) && !isExpected) this.rejectionCount += 1;
  }

  /** Attributes all later requests to a new process. */
  markProcessStart(): void {
    this.#lastIdBeforeStart = this.lastId;
    this.#distinctRequests.clear();
  }

  /** The number of different requests of the current process. Polling does not raise it. */
  get distinctCount(): number {
    return this.#distinctRequests.size;
  }

  /** The ID of the latest request, or 0 if there has been none. */
  get lastId(): number {
    return Math.max(this.#lastFinishedId, ...this.#openRequests().map(({ id }) => id));
  }

  /** Whether any of the controller's processes has sent a request. */
  get hasEverConnected(): boolean {
    return this.lastId > 0;
  }

  /** Whether the current process has sent a request. */
  get isConnected(): boolean {
    return this.lastId > this.#lastIdBeforeStart;
  }

  /**
   * Whether the server is working on a request. Watches, log streams and requests that an injected
   * fault holds back do not count, because they stay open while the server does nothing.
   */
  get isBeingServed(): boolean {
    return this.#openRequests().some(
      ({ id, verb, subresource, fault }) =>
        id > this.#lastIdBeforeStart &&
        verb !== 'watch' &&
        subresource !== 'log' &&
        fault?.type !== 'hold',
    );
  }

  /** Returns the finished and open requests, in the order of their arrival. */
  all(afterId = 0): RequestRecord[] {
    return [...this.#finished, ...this.#openRequests()]
      .filter(({ id }) => id > afterId)
      .sort((a, b) => a.id - b.id);
  }

  /**
   * Like `all`, without background requests. Rejected requests of leader election are kept, because
   * they can explain why the controller has not become the leader.
   */
  foreground(afterId = 0): RequestRecord[] {
    return this.all(afterId).filter(
      (record) => !this.#isBackground(record) || (isRejected(record) && record.kind !== 'Event'),
    );
  }

  /** Returns the watches that the current process has started, including those that have ended. */
  watches(): RequestRecord[] {
    return [...this.#finishedWatches, ...this.#openRequests()].filter(
      (record) =>
        record.id > this.#lastIdBeforeStart && isWatch(record) && !this.#isBackground(record),
    );
  }

  /** The resources that the controller reads with streaming lists, such as `deployments.apps`. */
  get streamedResources(): string[] {
    const { cluster, user } = this.#environment;
    const names = cluster.recorder.requests
      .filter((request) => request.user === user)
      .filter(({ query }) => query.get('sendInitialEvents') === 'true')
      .map(({ resource: { plural, group } }) => resourceNameOf({ resource: plural, group }));
    return [...new Set(names)];
  }

  #openRequests(): RequestRecord[] {
    return this.#environment.requestLog.findOpen(this.#environment.user);
  }

  #isBackground(record: RequestRecord): boolean {
    const { group, kind, namespace, name } = record;
    if (kind === 'Event') return group === '' || group === 'events.k8s.io';
    const target = this.#environment.cluster.recorder.named(record, namespace, name).at(-1);
    // A Lease that does not exist yet is taken for a leader lock.
    return target === undefined ? isKind(record, leaseKind) : isLock(target);
  }
}
