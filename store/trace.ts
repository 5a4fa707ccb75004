// Reports the progress of requests, from the socket through each member's disk to the watchers. The
// console's recorder listens to it.
//
// Each layer reports a step by calling `trace.mark?.(name, details)`. `mark` is undefined while
// there are no listeners, so the call then costs nothing: its arguments are not even evaluated.
//
// A mark identifies its subject by request ID, log index or revision, because many requests can
// share one log entry. `entryAppended` maps request IDs to an index, and `applied` maps a request
// ID to a revision.
import type { Clock } from '../runtime/time/clock.ts';
import type { Txn } from './kv.ts';

/** The client's trace that a request belongs to (W3C Trace Context). */
export interface TraceParent {
  /** 16 bytes, in hex. */
  readonly traceId: string;
  /** The parent span's ID: 8 bytes, in hex. */
  readonly spanId: string;
  /** The sampled flag of the `traceparent` header. */
  readonly isSampled: boolean;
  /** The `tracestate` header, or an empty string. */
  readonly state: string;
}

/** The change that made a controller reconcile. */
export interface WatchCause {
  /** The object's resourceVersion. For a deletion, it is the last one before the deletion. */
  readonly revision: number;
  readonly name: string;
  readonly isDeletion: boolean;
}

/** Describes a call to the etcd API in the terms of a request to the API server. */
export interface EtcdCallDetails {
  readonly verb: 'get' | 'watch' | 'update' | 'delete';
  /** The key, or the start of the range. */
  readonly key: string;
  readonly isRange: boolean;
  readonly isSerializable: boolean;
}

/**
 * The name and details of each mark, in the order in which a write reaches them. `id` is always the
 * request's audit ID, and `index` is a Raft log index.
 */
export interface MarkDetails {
  // The API server receives the request.

  /** The request headers have arrived. */
  received: {
    readonly id: string;
    readonly method: string;
    readonly path: string;
    /** The query string without '?'. */
    readonly search: string;
    readonly userAgent: string;
    readonly parent?: TraceParent;
    /** Set if the request bypasses the API server. Only the playground reports such calls. */
    readonly etcdCall?: EtcdCallDetails | undefined;
  };
  /** The request has passed the HTTP filter `name`. `user` is its identity at that point. */
  filterPassed: {
    readonly id: string;
    readonly name: string;
    readonly user: { readonly name: string; readonly groups: readonly string[] };
  };
  bodyReceived: { readonly id: string; readonly contentType: string; readonly body: Uint8Array };
  /** Defaulting is complete. `object` is changed in place by the steps that follow. */
  defaulted: { readonly id: string; readonly object: unknown };
  /** Mutating admission is complete. */
  mutated: { readonly id: string; readonly object: unknown };
  /** Validation and validating admission are complete. */
  validated: { readonly id: string };
  /** The request's transaction has been passed to the store. */
  txnSubmitted: { readonly id: string; readonly txn: Txn };

  // The store replicates and applies the write.

  /** The request's command is queued for the Raft log. `command` is its type. */
  proposed: { readonly id: string; readonly command: string };
  /** This member has appended an entry with the commands of the requests `ids` to its log. */
  entryAppended: {
    readonly index: number;
    readonly term: number;
    readonly bytes: number;
    readonly ids: readonly string[];
  };
  /** `member` has all entries up to `index` on disk. A leader also reports its followers. */
  entrySynced: { readonly index: number; readonly member: bigint };
  /** A quorum has all entries up to `index` on disk. */
  committed: { readonly index: number };
  /** This member has applied the request's command. */
  applied: { readonly id: string; readonly revision: number };
  /** This member has applied all commands of the entry, and is now at `revision`. */
  entryApplied: { readonly index: number; readonly revision: number };

  // The API server notifies the watchers and responds.

  /** The watch cache has delivered the change of `key` to its watchers. */
  delivered: {
    readonly revision: number;
    readonly key: string;
    readonly watchers: number;
    /** The request IDs of the watchers. */
    readonly ids: readonly string[];
  };
  /** `user` has written the object at `key`. `request` is undefined for an in-process client. */
  written: {
    readonly revision: number;
    readonly key: string;
    readonly user: string;
    readonly request: string | undefined;
  };
  /** The response, or a watch's error event, has been sent. `message` describes an error. */
  responded: { readonly id: string; readonly code: number; readonly message?: string };
  /** The response is complete, or the client has disconnected. */
  closed: { readonly id: string };

  // These marks are not steps of a write.

  /** A built-in controller has written the object `name` in response to a watch event. */
  reconciled: { readonly user: string; readonly name: string; readonly cause: WatchCause };
  /** A watch has sent the event of this revision, which a fault rule had delayed. */
  deliveredLate: { readonly id: string; readonly revision: number };
  /** This member has started to send a snapshot of this revision to a client. */
  snapshotServed: { readonly revision: number };
  /** This member has defragmented its database, or has disarmed an alarm for a client. */
  maintained: { readonly task: 'defragment' | 'disarm' };
}

type MarkName = keyof MarkDetails;

/** A mark as listeners receive it, as a union on `mark`. `atMs` is on the monotonic clock. */
export type TraceMark = {
  [Name in MarkName]: { readonly mark: Name; readonly atMs: number } & MarkDetails[Name];
}[MarkName];

/** Reports a step. Returns false if no listener needs further marks of this request. */
type MarkFunction = <Name extends MarkName>(name: Name, details: MarkDetails[Name]) => boolean;

export interface Tracer {
  /** Undefined while there are no listeners. */
  readonly mark?: MarkFunction | undefined;
}

/**
 * A listener must be fast and must not throw. It can return false for `received` to opt out of that
 * request.
 */
type TraceListener = (mark: TraceMark) => unknown;

/** Passes the marks of one server's layers to its listeners. */
export class Trace implements Tracer {
  readonly #clock: Clock;
  readonly #listeners = new Set<TraceListener>();
  #mark: MarkFunction | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get mark(): MarkFunction | undefined {
    return this.#mark;
  }

  /** Adds a listener and returns a function that removes it. */
  listen(listener: TraceListener): () => void {
    this.#listeners.add(listener);
    this.#mark = this.#notifyListeners;
    return () => {
      this.#listeners.delete(listener);
      if (this.#listeners.size === 0) this.#mark = undefined;
    };
  }

  readonly #notifyListeners: MarkFunction = (name, details) => {
    const atMs = this.#clock.monotonic();
    // Safe because `details` is typed by `name`, which the compiler cannot correlate.
    const mark = { mark: name, atMs, ...details } as unknown as TraceMark;
    let isWanted = false;
    for (const listener of this.#listeners) if (listener(mark) !== false) isWanted = true;
    return isWanted;
  };
}
