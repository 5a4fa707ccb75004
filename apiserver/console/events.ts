// Story: the facts that the page is told, in the order in which they happened. Types and names only: the server, the processes of
// members and the page share them. The picture is a pure function of these facts and one time. Read next: recorder.ts (who tells
// them), page/ (what becomes of them).

/** Ms since the epoch, with fractions: comparable between the processes of one machine. */
export type Time = number;

/** Where a request can be on its way down, in this order. `log` and `told` follow from entries and watchers. */
export const stations = ['client', 'permission', 'admission', 'rules', 'transaction'] as const;
export type Station = (typeof stations)[number];

/** Where the next write can be held: before that step. */
export const gates = ['admission', 'transaction', 'disk', 'followers'] as const;
export type Gate = (typeof gates)[number];

export const faults = ['kill', 'pause', 'cut off', 'slow disk'] as const;
export type Fault = (typeof faults)[number];

/** One member's facts name it; members are known by their names ('member-1'). */
interface At {
  readonly at: Time;
  readonly member: string;
}

export interface KeyChange {
  /** Whole: `/registry/pods/default/web`. */
  readonly key: string;
  readonly type: 'put' | 'delete';
  readonly bytes: number;
  /** 1: the key is new. */
  readonly version: number;
  /** What the key holds in some words: `nginx:1.30`, `3 × nginx:1.29`; never of a Secret. */
  readonly summary: string;
}

/** `old`: as it was; `new`: as it is now; both absent never happens. */
export interface FieldChange {
  readonly path: string;
  readonly old?: string;
  readonly new?: string;
}

export type Fact = At &
  (
    | {
        readonly type: 'request';
        readonly id: string;
        readonly method: string;
        /** With its query. */
        readonly path: string;
        /** `kubectl/v1.36.0 (…)` as sent. */
        readonly agent: string;
        /** get, create, update, patch, delete, list, watch, … */
        readonly verb: string;
        /** Of what, as in a URL: `deployments`; '' for pages. */
        readonly plural: string;
        readonly namespace: string;
        readonly name: string;
      }
    | {
        readonly type: 'user';
        readonly id: string;
        readonly user: string;
        /** The client's own (W3C Trace Context). `isParent`: the request goes on in it; else it is only mentioned. */
        readonly trace?: {
          readonly traceId: string;
          readonly spanId: string;
          readonly isSampled: boolean;
          readonly state: string;
          readonly isParent: boolean;
        };
      }
    /** It has left this station, having passed. */
    | { readonly type: 'passed'; readonly id: string; readonly station: Station }
    /** What defaults and admission made of what was sent; at most 200 of them. */
    | { readonly type: 'filled'; readonly id: string; readonly changes: readonly FieldChange[] }
    /** The compare and the put, as it asks the store. `expected`: 0 = there is none. */
    | {
        readonly type: 'asks';
        readonly id: string;
        readonly key: string;
        readonly expected: number;
        readonly deletes: boolean;
        readonly bytes: number;
        readonly others: number;
      }
    /** It waits at a gate since `at`; absent again with `released`. */
    | { readonly type: 'held'; readonly id: string; readonly gate: Gate }
    | { readonly type: 'released'; readonly id: string; readonly gate: Gate }
    /** Where the next write of this client is to be held: all viewers see the same. */
    | { readonly type: 'armed'; readonly gates: readonly Gate[]; readonly client: string }
    /** An entry is in this member's log, not yet on its disk. `ids`: requests of this member that it carries. */
    | {
        readonly type: 'entry';
        readonly index: number;
        readonly term: number;
        readonly bytes: number;
        readonly ids: readonly string[];
      }
    /** All entries up to this one are on that member's disk; leaders tell it of others, too. */
    | { readonly type: 'saved'; readonly index: number; readonly by: string }
    | { readonly type: 'committed'; readonly index: number }
    /** The entry is in this member's state, and what it wrote has this revision (absent: it wrote nothing). */
    | { readonly type: 'applied'; readonly index: number; readonly revision?: number }
    /** `id`: whose request did it, where this member knows. */
    | {
        readonly type: 'changed';
        readonly revision: number;
        readonly changes: readonly KeyChange[];
        readonly more: number;
        readonly id?: string;
      }
    /** Open watches are requests with verb `watch`: these were given the change. */
    | {
        readonly type: 'told';
        readonly revision: number;
        readonly ids: readonly string[];
        readonly more: number;
      }
    /** `message`: of a refusal, as the client reads it. `expected`: of a conflict, the revision of the client's copy. */
    | {
        readonly type: 'answered';
        readonly id: string;
        readonly code: number;
        readonly message?: string;
        readonly expected?: number;
      }
    | { readonly type: 'ended'; readonly id: string }
    /** Ten times a second while somebody looks, and at each change. Heard: ms since the leader was heard; patience: when it asks for votes. */
    | {
        readonly type: 'pulse';
        readonly role: 'leads' | 'follows' | 'asks';
        readonly leader?: string;
        readonly term: number;
        readonly saved: number;
        readonly committed: number;
        readonly applied: number;
        readonly heardMs: number;
        readonly patienceMs: number;
        readonly revision: number;
        /** Older revisions are forgotten; absent: none is. */
        readonly compacted?: number;
      }
    /** Somebody takes a backup, as of this revision. */
    | { readonly type: 'copied'; readonly revision: number }
    /** The members stopped, and began anew with what a backup holds. */
    | { readonly type: 'restored'; readonly revision: number }
    /** Told by who runs the members: its process is gone, paused, cut off, slow, or as it should be. */
    | {
        readonly type: 'state';
        readonly state: 'runs' | 'gone' | 'paused' | 'cut off' | 'slow disk' | 'starts';
      }
    /** More requests came than are followed one by one: so many since the last such fact. */
    | {
        readonly type: 'rate';
        readonly requests: number;
        readonly writes: number;
        readonly followed: number;
        readonly overMs: number;
      }
  );

/** What a viewer may ask for, where the page may control. */
export type Order =
  | { readonly type: 'hold'; readonly gate: Gate; readonly client: string }
  | { readonly type: 'unhold'; readonly gate: Gate }
  | { readonly type: 'release'; readonly id: string }
  /** `member`: its name, or `leader`, or `follower`: one that runs. */
  | { readonly type: 'fault'; readonly member: string; readonly fault: Fault }
  /** `member`: its name, or `all`. */
  | { readonly type: 'mend'; readonly member: string }
  /** 0: up to now. */
  | { readonly type: 'compact'; readonly revision: number }
  /** All members begin anew with this backup, a file on the server's machine. */
  | { readonly type: 'restore'; readonly file: string };

const isOneOf = <T extends string>(values: readonly T[], value: unknown): value is T =>
  values.some((each) => each === value);

/** Undefined: it is none. */
export function readOrder(value: unknown): Order | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  const given = value as Record<string, unknown>; // as: an object
  const { type, gate, client, id, member, fault, revision, file } = given;
  const isText = (text: unknown): text is string => typeof text === 'string' && text.length <= 1024;
  switch (type) {
    case 'hold':
      return isOneOf(gates, gate) && isText(client) ? { type, gate, client } : undefined;
    case 'unhold':
      return isOneOf(gates, gate) ? { type, gate } : undefined;
    case 'release':
      return isText(id) ? { type, id } : undefined;
    case 'fault':
      return isText(member) && isOneOf(faults, fault) ? { type, member, fault } : undefined;
    case 'mend':
      return isText(member) ? { type, member } : undefined;
    case 'compact':
      return Number.isSafeInteger(revision) ? { type, revision: Number(revision) } : undefined;
    case 'restore':
      return isText(file) ? { type, file } : undefined;
    default:
      return undefined;
  }
}
