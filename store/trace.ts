// Traces a request from its socket through every member's disk to the watchers. Each cluster has
// one Trace, which all layers share. It costs nothing without listeners, because `trace.mark?.(…)`
// then skips building its arguments.
//
// Many requests can share one log entry, so `selectRequestMarks` joins marks by request ID, log
// index and revision.
import type { Clock } from '../runtime/clock.js';
import type { Txn } from './kv.js';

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

/** All trace marks and their details, in the order in which a write passes them. */
export interface Marks {
  /** The request headers have arrived. `id` is the audit ID. */
  received: {
    readonly id: string;
    readonly method: string;
    readonly path: string;
    /** The query string without '?'. */
    readonly search: string;
    readonly userAgent: string;
    readonly parent?: TraceParent;
  };
  /** The request has passed an API server filter. `user` is its identity at that point. */
  passed: {
    readonly id: string;
    readonly name: string;
    readonly user: { readonly name: string; readonly groups: readonly string[] };
  };
  /** The request body has arrived. */
  sent: { readonly id: string; readonly contentType: string; readonly body: Uint8Array };
  /** Defaulting and mutating admission are complete. */
  filled: { readonly id: string };
  /** Validation has passed. */
  checked: { readonly id: string };
  /** The transaction has been submitted to the store. */
  asked: { readonly id: string; readonly txn: Txn };
  /** The command is queued for the Raft log. */
  proposed: { readonly id: string; readonly command: string };
  /**
   * An entry with these requests' commands was appended to this member's log, but is not synced
   * yet.
   */
  logged: {
    readonly index: number;
    readonly term: number;
    readonly bytes: number;
    readonly ids: readonly string[];
  };
  /** `member` has synced all entries up to `index`. A leader also emits this for its followers. */
  saved: { readonly index: number; readonly member: bigint };
  /** A quorum has all entries up to `index`. */
  committed: { readonly index: number };
  /** This member has applied the entry and is now at `revision`. */
  entered: { readonly index: number; readonly revision: number };
  /** This member has applied the request's command. */
  applied: { readonly id: string; readonly revision: number };
  /** A write to an object was committed. `request` is undefined for an in-process client. */
  written: {
    readonly revision: number;
    readonly key: string;
    readonly user: string;
    readonly request: string | undefined;
  };
  /** A built-in controller has written the object `name` in response to a watch event. */
  reconciled: { readonly user: string; readonly name: string; readonly cause: WatchCause };
  /** The change was delivered to this many API watchers. */
  watched: {
    readonly revision: number;
    readonly key: string;
    readonly watchers: number;
    /** The request IDs of those watchers. */
    readonly ids: readonly string[];
  };
  /** A watch has sent the event of this revision, which a fault rule had delayed. */
  late: { readonly id: string; readonly revision: number };
  /** This member is serving a snapshot. */
  copied: { readonly revision: number };
  /**
   * The response was sent. `message` describes an error, which a watch can also send later as an
   * event.
   */
  answered: { readonly id: string; readonly code: number; readonly message?: string };
  /** The client has received the response or disconnected. */
  ended: { readonly id: string };
}

/** A recorded mark. `atMs` is on the cluster's monotonic clock. */
export type TraceMark = {
  [Name in keyof Marks]: { readonly mark: Name; readonly atMs: number } & Marks[Name];
}[keyof Marks];

/** The emitting side of a Trace. */
export interface Tracer {
  /**
   * Undefined while there are no listeners. Returns false if no listener needs further marks for
   * this request.
   */
  readonly mark?:
    (<Name extends keyof Marks>(name: Name, detail: Marks[Name]) => boolean) | undefined;
}

/**
 * A listener must be fast and must not throw. It can return false for `received` to opt out of that
 * request.
 */
export type Listener = (event: TraceMark) => unknown;

export class Trace implements Tracer {
  readonly #clock: Clock;
  readonly #listeners = new Set<Listener>();
  #mark: Tracer['mark'];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get mark(): Tracer['mark'] {
    return this.#mark;
  }

  /** Adds a listener and returns a function that removes it. */
  listen(listener: Listener): () => void {
    this.#listeners.add(listener);
    this.#mark ??= (name, detail) => {
      // Safe because `detail` is typed by `name`, which the compiler cannot correlate.
      const event = {
        mark: name,
        atMs: this.#clock.monotonic(),
        ...detail,
      } as unknown as TraceMark;
      let isWanted = false;
      for (const each of this.#listeners) if (each(event) !== false) isWanted = true;
      return isWanted;
    };
    return () => {
      this.#listeners.delete(listener);
      if (this.#listeners.size === 0) this.#mark = undefined;
    };
  }
}

/** Selects the marks of one request, including those of its log entries and revisions. */
export function selectRequestMarks(id: string, marks: readonly TraceMark[]): readonly TraceMark[] {
  const indexes = marks.flatMap((each) =>
    each.mark === 'logged' && each.ids.includes(id) ? [each.index] : [],
  );
  const revisions = new Set(
    marks.flatMap((each) => (each.mark === 'applied' && each.id === id ? [each.revision] : [])),
  );
  const reached = new Map<string, number>();
  /** A mark covers all entries up to its index that no earlier mark covered. */
  const isFirstOf = (stage: string, index: number): boolean => {
    const before = reached.get(stage) ?? 0;
    reached.set(stage, Math.max(before, index));
    return indexes.some((own) => own > before && own <= index);
  };
  return marks.filter((each) => {
    switch (each.mark) {
      case 'logged':
        return each.ids.includes(id);
      case 'saved':
        return isFirstOf(`saved by ${each.member}`, each.index);
      case 'committed':
        return isFirstOf('committed', each.index);
      case 'entered':
        return indexes.includes(each.index);
      case 'watched':
        return revisions.has(each.revision);
      case 'written':
      case 'reconciled':
      case 'copied':
        return false;
      default:
        return each.id === id;
    }
  });
}
