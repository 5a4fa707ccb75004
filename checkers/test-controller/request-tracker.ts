// Follows the API requests of the controller under test, across its restarts. The counts tell the
// caller whether the controller has connected, is still working, or is only polling. Leader
// election and Events go on while a controller has nothing to do, so they are "background"
// requests, which most of the counts leave out.
import type { RequestRecord } from '../../apiserver/apimachinery/test-control-types.js';
import { isRejected, writeVerbs } from '../../cluster/test-controls/match.js';
import { isKind } from '../recorder.js';
import type { Environment } from './environment.js';
import { isLock, leaseKind } from './leader-lock.js';
import { isWatch, resourceNameOf } from './request-records.js';

export class RequestTracker {
  /** The number of finished requests. */
  finishedCount = 0;
  /** The number of rejected writes that the controller should retry. */
  rejectionCount = 0;
  readonly #environment: Environment;
  /** All finished requests. The server's request log keeps only the latest. */
  readonly #finished: RequestRecord[] = [];
  readonly #finishedWatches: RequestRecord[] = [];
  #lastFinishedId = 0;
  /** The ID of the last request before the current process started. */
  #processStartId = 0;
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
    this.#processStartId = this.lastId;
    this.#distinctRequests.clear();
  }

  /** The number of different requests of the current process. Polling does not raise it. */
  get distinctCount(): number {
    return this.#distinctRequests.size;
  }

  /** The ID of the latest request, or 0 if there has been none. */
  get lastId(): number {
    return Math.max(this.#lastFinishedId, ...this.#open().map(({ id }) => id));
  }

  /** Whether any of the controller's processes has sent a request. */
  get hasEverConnected(): boolean {
    return this.lastId > 0;
  }

  /** Whether the current process has sent a request. */
  get isConnected(): boolean {
    return this.lastId > this.#processStartId;
  }

  /**
   * Whether the server is working on a request. Watches, logs and requests that a fault holds only
   * wait.
   */
  get isBeingServed(): boolean {
    return this.#open().some(
      ({ id, verb, subresource, fault }) =>
        id > this.#processStartId &&
        verb !== 'watch' &&
        subresource !== 'log' &&
        fault?.type !== 'hold',
    );
  }

  /** Returns the finished and open requests, in the order of their arrival. */
  all(afterId = 0): RequestRecord[] {
    return [...this.#finished, ...this.#open()]
      .filter(({ id }) => id > afterId)
      .sort((a, b) => a.id - b.id);
  }

  /** Leaves out the background, except for rejections that can keep the controller from leading. */
  foreground(afterId = 0): RequestRecord[] {
    return this.all(afterId).filter(
      (record) => !this.#isBackground(record) || (isRejected(record) && record.kind !== 'Event'),
    );
  }

  /** Returns the watches that the current process has started, including those that have ended. */
  watches(): RequestRecord[] {
    return [...this.#finishedWatches, ...this.#open()].filter(
      (record) =>
        record.id > this.#processStartId && isWatch(record) && !this.#isBackground(record),
    );
  }

  /** The resources that the controller reads with streaming lists, by `resourceNameOf`. */
  get streamedResources(): string[] {
    const { cluster, user } = this.#environment;
    const names = cluster.recorder.requests
      .filter((request) => request.user === user)
      .filter(({ query }) => query.get('sendInitialEvents') === 'true')
      .map(({ resource: { plural, group } }) => resourceNameOf({ resource: plural, group }));
    return [...new Set(names)];
  }

  #open(): RequestRecord[] {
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
