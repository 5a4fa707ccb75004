// RestCall and RestReply: the whole contract between http/ (sockets, media types) and rest/ (what a verb
// does). http parses and negotiates, rest decides; neither knows the other's side.
import type { Resource, Verb } from '../kinds/resource.js';
import type { Status } from '../apimachinery/api-error.js';
import type { Json, KubeObject } from '../apimachinery/kube-object.js';
import type { CacheEntry, ListPage, Stop, WatchSink } from '../storage/cache/watch-cache-types.js';
import type { UserInfo } from '../apimachinery/user-info.js';
import type { Guard } from '../storage/preconditions.js';

export interface RestCall {
  readonly verb: Verb;
  readonly resource: Resource;
  /** Of the request, for the trace; callers in this process have none. */
  readonly id?: string | undefined;
  readonly subresource: string | undefined;
  /** Undefined: all namespaces, or a cluster-scoped resource. */
  readonly namespace: string | undefined;
  readonly name: string | undefined;
  readonly query: URLSearchParams;
  readonly user: UserInfo;
  /** First token of User-Agent up to '/': the default field manager. */
  readonly userAgent: string;
  /** Media type of the body without parameters, lower case; '' when there was none. */
  readonly contentType: string;
  readonly body: Uint8Array;
  /** What a caller in this process sends instead of a body; whoever changes it works on a copy. */
  readonly value?: Json | undefined;
  /** Of `value`, as far as it is known. */
  readonly valueBytes?: number | undefined;
  /** From callers in this process: what else must hold, or is written, with each try of this write. */
  readonly guards?:
    ((current?: KubeObject) => Promise<readonly Guard[]> | readonly Guard[]) | undefined;
  /** Of an update by a caller in this process: he stands in line for the object himself (apiserver/storage/key-locks.ts). */
  readonly isInTurn?: boolean | undefined;
  /** Answered in the versions that the objects lie in the store in: whoever asks converts them. */
  readonly isAsStored?: boolean | undefined;
  /** Aborts when the client is gone or the deadline passed. */
  readonly signal: AbortSignal;
  /** Becomes a `Warning: 299 - "..."` header. */
  readonly warn: (text: string) => void;
  /** For the audit log; undefined: there is none that asks. */
  readonly annotate?: ((key: string, value: string) => void) | undefined;
  /** For the audit log: what the body says, once it is known to be what belongs here. Whoever tells may change it afterwards. */
  readonly noteBody?: ((value: Json) => void) | undefined;
}

/**
 * The same call but for `changes`. A spread would not do: http's calls compute most of their fields when asked,
 * by accessors, which a spread leaves behind.
 */
export const callWith = (call: RestCall, changes: Partial<RestCall>): RestCall => ({
  verb: call.verb,
  resource: call.resource,
  id: call.id,
  subresource: call.subresource,
  namespace: call.namespace,
  name: call.name,
  query: call.query,
  user: call.user,
  userAgent: call.userAgent,
  contentType: call.contentType,
  body: call.body,
  value: call.value,
  valueBytes: call.valueBytes,
  guards: call.guards,
  isInTurn: call.isInTurn,
  isAsStored: call.isAsStored,
  signal: call.signal,
  warn: call.warn,
  annotate: call.annotate,
  noteBody: call.noteBody,
  ...changes,
});

/** Bytes that were sent, and what defaults will make of them. */
export const sizeOf = ({ body, valueBytes, resource }: RestCall): number =>
  (valueBytes ?? body.length) + (resource.storage.addedBytes?.() ?? 0);

/** The guards that a write begins with; whoever decides on it adds to them. */
export const guardsOf = async (call: RestCall, current?: KubeObject): Promise<Guard[]> => [
  ...((await call.guards?.(current)) ?? []),
];

export type RestReply =
  | {
      readonly type: 'object';
      readonly code: 200 | 201 | 202;
      readonly entry: ReplyEntry;
      /** Of a delete: this is how it was. */
      readonly isGone?: boolean;
    }
  | { readonly type: 'list'; readonly page: ListPage }
  | { readonly type: 'status'; readonly code: number; readonly status: Status }
  /** 204: there is nothing to say. */
  | { readonly type: 'nothing' }
  | {
      readonly type: 'watch';
      /** Undefined: the server's own choice (30 to 60 minutes). */
      readonly timeoutMs: number | undefined;
      /** Begins to feed the sink; http has sent the headers by then. */
      readonly start: (sink: WatchSink) => Stop;
    };

/** What http needs to print one object: finished JSON bytes (apiVersion and kind as asked, with resourceVersion). */
export type ReplyEntry = Pick<CacheEntry, 'bytes'>;

export interface Rest {
  /** Throws ApiError. */
  handle(call: RestCall): Promise<RestReply>;
}
