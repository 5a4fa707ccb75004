// Trace: what happens to a request between its socket, the disks of all members and the watchers, told to whoever listens. One
// a cluster, handed down to every floor. Costs nothing while nobody listens: `trace.mark?.('saved', { … })` builds nothing then.
// Many requests share a log entry, and an entry is saved, committed and seen for all of them at once: marks are joined by the
// request's id, the entry's index and the revision (journeyOf).
import type { Clock } from '../runtime/clock.js';
import type { Txn } from './kv.js';

/** The trace of a client's own, of which its request is a part (W3C Trace Context). */
export interface TraceParent {
  /** 16 bytes, in hex. */
  readonly traceId: string;
  /** 8 bytes, in hex: who asked. */
  readonly spanId: string;
  /** Whoever began the trace wants it recorded. */
  readonly isSampled: boolean;
  /** What others on the way have to say to each other; '' = nothing. */
  readonly state: string;
}

/** Every mark there is, in the order of a write's way, with what is told of it. */
export interface Marks {
  /** The head of a request has come. `id` is its audit id. */
  received: {
    readonly id: string;
    readonly method: string;
    readonly path: string;
    /** Query without '?'. */
    readonly search: string;
    readonly userAgent: string;
    readonly parent?: TraceParent;
  };
  /** A stage of the API server has let it pass; `user`: whose it counts as by then. */
  passed: {
    readonly id: string;
    readonly name: string;
    readonly user: { readonly name: string; readonly groups: readonly string[] };
  };
  /** Its body is here. */
  sent: { readonly id: string; readonly contentType: string; readonly body: Uint8Array };
  /** Defaults and admission have filled in what was left out. */
  filled: { readonly id: string };
  /** It keeps all rules. */
  checked: { readonly id: string };
  /** What the store is asked to do for it. */
  asked: { readonly id: string; readonly txn: Txn };
  /** Its command waits for the log. */
  proposed: { readonly id: string; readonly command: string };
  /** An entry with the commands of these requests is in this member's log, on its way to the disk. */
  logged: {
    readonly index: number;
    readonly term: number;
    readonly bytes: number;
    readonly ids: readonly string[];
  };
  /** All entries up to this one are on the disk of that member: its fdatasync has returned. Leaders hear it of others. */
  saved: { readonly index: number; readonly member: bigint };
  /** A quorum has all up to this one. */
  committed: { readonly index: number };
  /** The entry is in the state of this member, which has this revision then. */
  entered: { readonly index: number; readonly revision: number };
  /** The command is in the state of this member. */
  applied: { readonly id: string; readonly revision: number };
  /** The change was given to so many watchers of the API. */
  watched: {
    readonly revision: number;
    readonly key: string;
    readonly watchers: number;
    /** Requests among them. */
    readonly ids: readonly string[];
  };
  /** This member hands out a snapshot of all it holds. */
  copied: { readonly revision: number };
  /** `message`: of a refusal. A watch may be refused after its answer, by an event in its stream. */
  answered: { readonly id: string; readonly code: number; readonly message?: string };
  /** The client has the answer, or has gone. */
  ended: { readonly id: string };
}

/** `atMs`: by the cluster's monotonic clock. */
export type Marked = {
  [Name in keyof Marks]: { readonly mark: Name; readonly atMs: number } & Marks[Name];
}[keyof Marks];

/** What the floors see of a Trace. */
export interface Tracer {
  /** Absent while nobody listens. False: nobody wants to hear more of this request. */
  readonly mark?:
    (<Name extends keyof Marks>(name: Name, detail: Marks[Name]) => boolean) | undefined;
}

/** Must be quick and must not throw. False as the answer to `received`: it needs to hear no more of that request. */
export type Listener = (marked: Marked) => unknown;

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

  /** Returns how to stop. */
  listen(listener: Listener): () => void {
    this.#listeners.add(listener);
    this.#mark ??= (name, detail) => {
      // as: the compiler does not follow that name and detail belong together.
      const marked = { mark: name, atMs: this.#clock.monotonic(), ...detail } as unknown as Marked;
      let isWanted = false;
      for (const each of this.#listeners) if (each(marked) !== false) isWanted = true;
      return isWanted;
    };
    return () => {
      this.#listeners.delete(listener);
      if (this.#listeners.size === 0) this.#mark = undefined;
    };
  }
}

/** Those of `marks` that tell of one request: its own, those of its entries and of its revisions. */
export function journeyOf(id: string, marks: readonly Marked[]): readonly Marked[] {
  const indexes = marks.flatMap((each) =>
    each.mark === 'logged' && each.ids.includes(id) ? [each.index] : [],
  );
  const revisions = new Set(
    marks.flatMap((each) => (each.mark === 'applied' && each.id === id ? [each.revision] : [])),
  );
  const reached = new Map<string, number>();
  /** A mark counts for all entries up to its own that were not reached before. */
  const isFirstOf = (what: string, index: number): boolean => {
    const before = reached.get(what) ?? 0;
    reached.set(what, Math.max(before, index));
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
      case 'copied':
        return false;
      default:
        return each.id === id;
    }
  });
}
