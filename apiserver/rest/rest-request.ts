// The contract between http/, which parses requests and negotiates media types, and rest/, which
// implements the verbs.
import type { Annotate } from '../admission/chain.ts';
import { encodeUtf8 } from '../../runtime/text/utf8.ts';
import { stringifyJson } from '../apimachinery/json/json.ts';
import type { Resource, Verb } from '../kinds/resource.ts';
import type { Status } from '../apimachinery/api-error.ts';
import type { Json, KubeObject, JsonObject } from '../apimachinery/kube-object.ts';
import type { ListPage, ListedEntry, PreparedWatch, WritePrecondition } from '../storage/index.ts';
import type { UserInfo } from '../apimachinery/user-info.ts';
import type { ResponseHold } from '../../runtime/memory/response-hold.ts';

export interface RestRequest {
  readonly verb: Verb;
  readonly resource: Resource;
  /** The request ID for tracing. In-process callers have none. */
  readonly id?: string | undefined;
  readonly subresource: string | undefined;
  /** Undefined: all namespaces, or a cluster-scoped resource. */
  readonly namespace: string | undefined;
  readonly name: string | undefined;
  readonly query: URLSearchParams;
  /** For a proxy request over HTTP, the path after `/proxy` and the query as it was sent. */
  readonly subpath?: string | undefined;
  readonly search?: string | undefined;
  readonly user: UserInfo;
  /** First token of User-Agent up to '/': the default field manager. */
  readonly userAgent: string;
  /** Media type of the body without parameters, lower case; '' when there was none. */
  readonly contentType: string;
  readonly body: Uint8Array;
  /** The body of an in-process request. Handlers must copy it before mutating it. */
  readonly value?: Json | undefined;
  /** The size of `value` in bytes, if known. */
  readonly valueBytes?: number | undefined;
  /** Preconditions and extra operations from an in-process caller, added to each write attempt. */
  readonly preconditions?:
    | ((
        current?: KubeObject,
      ) => Promise<readonly WritePrecondition[]> | readonly WritePrecondition[])
    | undefined;
  /** Set when an in-process caller manages the object's lock itself (see storage/key-locks.ts). */
  readonly skipLock?: boolean | undefined;
  /** Set when a controller changes only the metadata of a custom resource. */
  readonly keepsStoredFields?: boolean | undefined;
  /** Returns objects in their storage version, for the caller to convert. */
  readonly isAsStored?: boolean | undefined;
  /** Aborts when the client disconnects or the deadline passes. */
  readonly signal: AbortSignal;
  /** If set, it tells whether `signal` has aborted without the cost of creating the signal. */
  readonly isAborted?: boolean | undefined;
  /** Accounts for objects that are read from the store for the response. In-process callers have none. */
  readonly hold?: ResponseHold | undefined;
  /** Becomes a `Warning: 299 - "..."` header. `simulation` marks one that a real server never sends. */
  readonly warn: (text: string, origin?: 'simulation') => void;
  /** The warnings so far, if the client reads them, apart from those that `simulation` marks. */
  readonly warnings?: readonly string[] | undefined;
  /** Adds an audit annotation. Undefined if the request is not audited. */
  readonly annotate?: Annotate | undefined;
  /** Starts timing a wait for admission webhooks, and returns the function that ends it. */
  readonly timeWebhooks?: (() => () => void) | undefined;
  /** Records the decoded body for the audit log. The caller may mutate the value afterwards. */
  readonly auditRequestObject?: ((value: Json) => void) | undefined;
}

/**
 * Has every field as a required key, so that a copy which leaves one out does not compile. A copy has
 * no `isAborted`, which would keep its value after the signal has aborted.
 */
type RequestCopy = RestRequest & Record<Exclude<keyof RestRequest, 'isAborted'>, unknown>;

/**
 * Returns a copy with `changes` applied. A spread would lose the fields that HTTP requests compute
 * lazily with accessors.
 */
export const withRequestChanges = (
  request: RestRequest,
  changes: Partial<RestRequest>,
): RequestCopy => ({
  verb: request.verb,
  resource: request.resource,
  id: request.id,
  subresource: request.subresource,
  namespace: request.namespace,
  name: request.name,
  query: request.query,
  subpath: request.subpath,
  search: request.search,
  user: request.user,
  userAgent: request.userAgent,
  contentType: request.contentType,
  body: request.body,
  value: request.value,
  valueBytes: request.valueBytes,
  preconditions: request.preconditions,
  skipLock: request.skipLock,
  keepsStoredFields: request.keepsStoredFields,
  isAsStored: request.isAsStored,
  signal: request.signal,
  hold: request.hold,
  warn: request.warn,
  warnings: request.warnings,
  annotate: request.annotate,
  timeWebhooks: request.timeWebhooks,
  auditRequestObject: request.auditRequestObject,
  ...changes,
});

/** The size of the request's object in bytes. */
export const sizeOf = ({ body, valueBytes }: RestRequest): number => valueBytes ?? body.length;

/** Reads `signal` only if `isAborted` is true or unknown, because reading it creates it. */
export function throwIfAborted(request: RestRequest): void {
  if (request.isAborted !== false) request.signal.throwIfAborted();
}

export type RestReply =
  | {
      readonly type: 'object';
      readonly code: 200 | 201 | 202;
      readonly entry: ReplyEntry;
      /** Set by a delete that removed the object. The entry is its last state. */
      readonly isGone?: boolean;
    }
  | { readonly type: 'list'; readonly page: ListPage }
  | { readonly type: 'status'; readonly code: number; readonly status: Status }
  /** 204 No Content. */
  | { readonly type: 'nothing' }
  /** A plain-text stream, such as a container's log. */
  | { readonly type: 'text'; readonly start: (sink: TextSink) => void }
  /** A command in a simulated Pod. */
  | { readonly type: 'exec'; readonly command: ScriptedCommand }
  /** A request that a kubelet, a Pod or a Service answers. */
  | { readonly type: 'proxy'; readonly target: ProxyTarget }
  | WatchReply;

/** Responds with an object that is not stored. */
export const objectReply = (code: 200 | 201, object: JsonObject): RestReply => ({
  type: 'object',
  code,
  entry: { bytes: encodeUtf8(stringifyJson(object)) },
});

/** The response to a Binding or an Eviction. */
export const createdReply: RestReply = {
  type: 'status',
  code: 201,
  status: { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', code: 201 },
};

export interface WatchReply extends PreparedWatch {
  readonly type: 'watch';
  /** The caller must stop the watch after this long. */
  readonly timeoutMs: number;
}

export interface ProxyTarget {
  /** `stream` stands for exec, attach and portforward. */
  readonly type: 'log' | 'stream' | 'proxy';
  /** An IP address. */
  readonly host: string;
  readonly port: number;
  /** `kubelet` is HTTPS with the kubelet client certificate. */
  readonly transport: 'http' | 'https' | 'kubelet';
  /** The name that a kubelet's certificate must have. */
  readonly serverName?: string;
  readonly skipsVerification?: boolean | undefined;
  /** The decoded path. */
  readonly path: string;
  /** The query string without the leading '?'. */
  readonly search: string;
}

export interface CommandOutput {
  readonly stdout: string;
  readonly stderr: string;
  readonly exitCode: number;
}

/** `stdin` resolves when the client has closed its input. The result never rejects. */
export type ScriptedCommand = (stdin: Promise<Uint8Array>) => Promise<CommandOutput>;

export interface TextSink {
  write(bytes: Uint8Array): unknown;
  end(): void;
  /** Registers a task that runs when the stream has ended or the client has disconnected. */
  onClose(task: () => void): void;
}

/** One object as wire-ready JSON, in the requested version and with its resourceVersion. */
export type ReplyEntry = Pick<ListedEntry, 'bytes' | 'decoded'>;

export interface Rest {
  /** Throws ApiError. */
  handle(request: RestRequest): Promise<RestReply>;
}
