// Multiplexes watches over one gRPC stream. A progress response applies to every watch on the
// stream, so no progress request is sent while a watch is being created, and no watch is added
// while a progress request is outstanding.
import { status, type ClientDuplexStream } from '@grpc/grpc-js';
import type { StoreErrorCode } from '../errors.ts';
import type { Revision } from '../kv.ts';
import { methodType } from '../etcd-server/codec.ts';
import type { WatchRequest, WatchResponse } from '../etcd-server/messages.ts';
import { revisionOf } from './responses.ts';
import type { RetryingClient } from './retrying-client.ts';
import type { Endpoint } from './endpoint.ts';
import {
  errorCodeFromMessage,
  classifyFailure,
  type CallStatus,
  type Failure,
} from './error-mapping.ts';
import type { RemoteWatch } from './remote-watch.ts';
import { supportsReliableProgress } from './server-version.ts';

export interface StreamOwner {
  /**
   * Called once when the stream fails, with the watches that it carried. Not called after `close`.
   */
  failed(stream: WatchStream, failure: Failure, watches: readonly RemoteWatch[]): void;
}

const method = methodType('etcdserverpb.Watch/Watch');
const statusMethod = methodType('etcdserverpb.Maintenance/Status');
const statusTimeoutMs = 5_000;
const maxWatchesPerStream = 100;
const broadcastWatchId = -1n;

export const isTokenRejected = (code: StoreErrorCode | undefined): boolean =>
  code === 'invalid-auth-token' || code === 'auth-old-revision';

export class WatchStream {
  readonly endpoint: Endpoint;
  /** True if the watches on this stream need progress notifications. */
  readonly isProgress: boolean;
  readonly #client: RetryingClient;
  readonly #owner: StreamOwner;
  #call: ClientDuplexStream<Buffer, WatchResponse> | undefined;
  #hasReliableProgress = false;
  #isClosed = false;
  /** Watches to create once the stream is open. */
  #waiting: RemoteWatch[] = [];
  /** Pending creates in response order. An entry is undefined if its watch has been removed. */
  #creating: (RemoteWatch | undefined)[] = [];
  readonly #byId = new Map<bigint, RemoteWatch>();
  readonly #ids = new Map<RemoteWatch, bigint>();
  #pendingProgressRequests = 0;
  /** True once the stream's token has been rejected. Existing watches continue. */
  #isStale = false;

  constructor(client: RetryingClient, endpoint: Endpoint, isProgress: boolean, owner: StreamOwner) {
    this.#client = client;
    this.endpoint = endpoint;
    this.isProgress = isProgress;
    this.#owner = owner;
    void this.#open();
  }

  get isEmpty(): boolean {
    return this.#watches().length === 0;
  }

  /** Reports whether a watch is behind `revision` and can advance only through an event. */
  needsEvent(revision: Revision): boolean {
    if (!this.isProgress || this.#hasReliableProgress) return false;
    return [...this.#byId.values()].some((watch) => watch.next <= revision);
  }

  get hasCapacity(): boolean {
    const count = this.#waiting.length + this.#creating.length + this.#byId.size;
    return (
      !this.#isClosed &&
      !this.#isStale &&
      this.#pendingProgressRequests === 0 &&
      count < maxWatchesPerStream
    );
  }

  add(watch: RemoteWatch): void {
    if (this.#call === undefined) this.#waiting.push(watch);
    else this.#create(watch);
  }

  /** Returns false if the watch is not on this stream. */
  remove(watch: RemoteWatch): boolean {
    const id = this.#ids.get(watch);
    const creating = this.#creating.indexOf(watch);
    const waiting = this.#waiting.indexOf(watch);
    if (id !== undefined) {
      this.#untrack(id, watch);
      this.#send({ cancel_request: { watch_id: id } });
    } else if (creating >= 0) this.#creating[creating] = undefined;
    else if (waiting >= 0) this.#waiting.splice(waiting, 1);
    else return false;
    watch.detached();
    return true;
  }

  /**
   * Requests progress if the server supports it and a watch is behind `revision`. Returns true if
   * the caller should check again later.
   */
  requestProgress(revision: Revision): boolean {
    if (this.#isClosed || !this.isProgress) return false;
    if (this.#call === undefined || this.#creating.length > 0) return true;
    const isBehind = (watch: RemoteWatch): boolean => watch.next <= revision;
    if (!this.#hasReliableProgress || ![...this.#byId.values()].some(isBehind)) return false;
    this.#pendingProgressRequests += 1;
    this.#send({ progress_request: {} });
    return true;
  }

  close(): void {
    this.#isClosed = true;
    this.#call?.cancel();
  }

  /** Closes the stream and returns its watches, which can then resume on another. */
  detachAll(): RemoteWatch[] {
    this.close();
    const watches = this.#watches();
    for (const watch of watches) watch.detached();
    return watches;
  }

  async #open(): Promise<void> {
    const failure = await this.#checkVersion();
    if (this.#isClosed) return;
    if (failure) {
      this.#fail(failure);
      return;
    }
    const call = await this.#makeCall();
    if (call === undefined) return;
    this.#call = call;
    call.on('data', (response: WatchResponse) => {
      if (!this.#isClosed) this.#receive(response);
    });
    call.on('error', (error: CallStatus) => {
      this.#fail(classifyFailure(error));
    });
    call.on('end', () => {
      this.#fail(classifyFailure({ code: status.UNAVAILABLE, details: 'the watch stream ended' }));
    });
    for (const watch of this.#waiting.splice(0)) this.#create(watch);
  }

  /** Checks this endpoint's version, because members differ during a rolling upgrade. */
  async #checkVersion(): Promise<Failure | undefined> {
    if (!this.isProgress) {
      await this.endpoint.settled();
      return undefined;
    }
    const result = await this.#client.callAt(this.endpoint, statusMethod, {}, statusTimeoutMs);
    if ('failure' in result) {
      if (result.failure.error.code !== 'permission-denied') return result.failure;
      // Only 3.5.28 and later restrict the status to root, and their progress is reliable.
      this.#hasReliableProgress = true;
      return undefined;
    }
    this.#hasReliableProgress = supportsReliableProgress(result.response.version);
    return undefined;
  }

  async #makeCall(): Promise<ClientDuplexStream<Buffer, WatchResponse> | undefined> {
    try {
      const metadata = (await this.#client.metadata()).clone();
      // Makes a partitioned member end the stream instead of leaving it idle.
      metadata.set('hasleader', 'true');
      if (this.#isClosed || this.#client.closed.aborted) return undefined;
      return this.endpoint.client.makeBidiStreamRequest(
        method.path,
        (message: Buffer) => message,
        (message: Buffer) => method.response.decode(message),
        metadata,
      );
    } catch (error) {
      // Safe because a failed token fetch throws a StoreError.
      const { details, code } = { details: (error as Error).message, code: status.UNKNOWN };
      this.#fail(classifyFailure({ code, details }));
      return undefined;
    }
  }

  #create(watch: RemoteWatch): void {
    this.#creating.push(watch);
    this.#send({ create_request: watch.request(this.#hasReliableProgress) });
  }

  #send(request: WatchRequest): void {
    if (!this.#isClosed) this.#call?.write(method.request.encode(request));
  }

  #receive(response: WatchResponse): void {
    const { watch_id: id, events, fragment } = response;
    if (response.created) {
      this.#created(response);
      return;
    }
    if (id === broadcastWatchId) {
      // Responses cannot be matched to requests. If several were sent, another response may still
      // arrive, so the count stays above 0 and this stream accepts no more watches.
      if (this.#pendingProgressRequests === 1) this.#pendingProgressRequests = 0;
      for (const watch of this.#byId.values()) watch.onProgress(revisionOf(response));
      return;
    }
    const watch = this.#byId.get(id);
    if (watch === undefined) return;
    if (response.canceled) {
      this.#untrack(id, watch);
      watch.detached();
      watch.canceled(response.compact_revision, response.cancel_reason);
    } else if (events.length > 0 || fragment) watch.received(events, fragment);
    else watch.onProgress(revisionOf(response));
  }

  #created(response: WatchResponse): void {
    const watch = this.#creating.shift();
    const { watch_id: id, canceled } = response;
    if (canceled) this.#onCreateRejected(response, watch);
    else if (watch === undefined) this.#send({ cancel_request: { watch_id: id } });
    else {
      this.#byId.set(id, watch);
      this.#ids.set(watch, id);
      watch.created(response.header?.cluster_id ?? 0n, revisionOf(response));
    }
  }

  #onCreateRejected(response: WatchResponse, watch: RemoteWatch | undefined): void {
    if (isTokenRejected(errorCodeFromMessage(response.cancel_reason))) {
      this.#isStale = true;
      this.#client.token?.invalidate();
    }
    watch?.canceled(response.compact_revision, response.cancel_reason);
  }

  #untrack(id: bigint, watch: RemoteWatch): void {
    this.#byId.delete(id);
    this.#ids.delete(watch);
  }

  #watches(): RemoteWatch[] {
    const creating = this.#creating.filter((watch) => watch !== undefined);
    return [...this.#waiting, ...creating, ...this.#byId.values()];
  }

  #fail(failure: Failure): void {
    if (this.#isClosed) return;
    this.#owner.failed(this, failure, this.detachAll());
  }
}
