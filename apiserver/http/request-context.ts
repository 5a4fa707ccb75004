// RequestContext holds the state of one request in the filter chain. Filters fill in its fields in
// order, and nothing is attached to Node's request object. Reply describes a response as data,
// which `writeReply` then sends.
import type { TokenNotes } from '../auth/authentication/bearer-token.ts';
import type { Status } from '../apimachinery/api-error.ts';
import type { Json } from '../apimachinery/kube-object.ts';
import type { Resource } from '../kinds/resource.ts';
import { anonymous, type UserInfo } from '../apimachinery/user-info.ts';
import type { Clock } from '../../runtime/time/clock.ts';
import type { HttpRequest, HttpResponse } from './transport/types.ts';
import type { Ticket } from './flow-control/priority-level.ts';
import type { Rest, RestReply, RestRequest } from '../rest/rest-request.ts';
import type { ListPage } from '../storage/cache/watch-cache-types.ts';
import type { ListLayout } from './response/list-body.ts';
import { auditIdOf, declaredBytes, originForm } from './request-headers.ts';
import type { RequestInfo } from './filters/request-info.ts';
import { tooManyRequests, type ApiError } from '../apimachinery/api-error.ts';
import type { Memory } from '../../runtime/memory/memory.ts';
import type { ResponseHold } from '../../runtime/memory/response-hold.ts';

export type Headers = Readonly<Record<string, string>>;

export type Reply =
  | {
      readonly type: 'bytes';
      /** The cause of an error response, for traces and the request log. */
      readonly error?: ApiError;
      readonly code: number;
      readonly contentType: string;
      readonly body: Uint8Array;
      readonly headers?: Headers;
    }
  | {
      /** A body that is too large to build at once and is generated as the client reads it. */
      readonly type: 'chunks';
      readonly code: number;
      readonly contentType: string;
      readonly chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
      /**
       * The same chunks in a reused buffer, for a writer that waits until each one has been sent.
       */
      readonly reusedChunks?: Iterable<Uint8Array>;
      /** The total length of the chunks. Absent if it is unknown until they are generated. */
      readonly length?: number;
    }
  | {
      /** An open-ended stream. `writeBody` is called after the headers have been sent. */
      readonly type: 'stream';
      readonly code: number;
      readonly contentType: string;
      readonly writeBody: (output: Output) => void;
    }
  | {
      /** A backend's response, which is passed on as it arrives. */
      readonly type: 'relay';
      readonly code: number;
      readonly headers: Readonly<Record<string, string | string[]>>;
      readonly body: AsyncIterable<Uint8Array>;
    }
  | {
      /** A switch of protocols. `start` takes over the socket and sends the response itself. */
      readonly type: 'upgrade';
      readonly code: 101;
      readonly start: () => void;
    };

/** The writable side of a streaming response. */
export interface Output {
  /** Returns false if the client has disconnected, or if the caller must wait for `drained`. */
  write(bytes: Uint8Array): boolean;
  end(): void;
  /** Resolves when the client has read the buffered data or has disconnected. */
  drained(): Promise<void>;
  onClose(task: () => void): void;
}

/** The JSON of the Table or the metadata that a client gets in place of objects, built on demand. */
export type ConvertedResponse = Iterable<Uint8Array>;

/** Collects the audit data of a request while it is handled. */
export interface AuditRecorder {
  annotate(key: string, value: string, level?: 'Request'): void;
  /** Records the decoded request body. */
  recordRequest(value: Json): void;
  /** Records the response object, as serialized JSON. */
  recordResponse(object: Uint8Array, converted?: ConvertedResponse): void;
  recordListResponse(layout: ListLayout, page: ListPage, converted?: ConvertedResponse): void;
  /** Records a Status response, as returned for errors and most deletes. */
  recordStatus(status: Status): void;
}

/**
 * A filter that runs before the handler. It updates the context, or throws an ApiError to reject
 * the request.
 */
export type Filter = (context: RequestContext) => void | Promise<void>;

/** Produces the response, or throws an ApiError. */
export type Handler = (context: RequestContext) => Promise<Reply>;

export class RequestContext {
  readonly request: HttpRequest;
  readonly response: HttpResponse;
  readonly clock: Clock;
  readonly memory: Memory;
  readonly rawPath: string;
  /** The query string without the leading '?'. */
  readonly search: string;
  /** The start time on the monotonic clock. */
  readonly startedAtMs: number;
  readonly auditId: string;
  info: RequestInfo;
  /** The historical store revision that was requested, or undefined for the current state. */
  revision: number | undefined;
  /**
   * Reports that the request is waiting for its client to send or read data. APF may call `evict`
   * to free the seats. Returns a function to call when the wait ends.
   */
  beginClientWait: ((evict: (createError: () => Error) => void) => () => void) | undefined;
  /** Gives up the request's APF seats before it has finished, if its level allows that. */
  releaseSeats: (() => void) | undefined;
  user: UserInfo = anonymous;
  /** The authenticated user, when `user` is impersonated. */
  impersonator: UserInfo | undefined;
  /** The request timeout, or undefined if there is none. */
  timeoutMs: number | undefined;
  /** True once the request is authorized, so that any later rejection has another cause. */
  isAuthorized = false;
  /** True if the request's connection or HTTP/2 stream is beyond its limit. */
  isOverConnectionLimit = false;
  /** The request's APF state. Undefined until it reaches the APF filter. */
  ticket: Ticket | undefined;
  warnings: string[] = [];
  /** Details about the bearer token that authenticated the request. */
  authenticationAudit: TokenNotes | undefined;
  /** Undefined if the request is not audited. */
  record: AuditRecorder | undefined;
  /** Runs a resource request in place of `rest.handle`. It is set while the request log is on. */
  intercept: ((request: RestRequest, rest: Rest) => Promise<RestReply>) | undefined;
  /** The HTTP status code, or 0 until the reply is known. */
  code = 0;
  /** Set if the path matches a served resource, so that its segments are safe as metric labels. */
  resource: Resource | undefined;
  /** The bytes of the response body that have been written so far. */
  responseBytes = 0;
  /** The time spent waiting for admission webhooks. */
  webhookMs = 0;
  /**
   * True if the request is observed or may be paused, in which case each of its steps is traced.
   */
  isTraced = false;
  #controller: AbortController | undefined;
  #hold: ResponseHold | undefined;
  #query: URLSearchParams | undefined;
  #onReply: ((reply: Reply) => void) | undefined;
  #onFinish: (() => void)[] | undefined;
  #isFinished = false;
  #onSettled: (() => void)[] | undefined;
  #isWorking = false;

  constructor(request: HttpRequest, response: HttpResponse, clock: Clock, memory: Memory) {
    const url = originForm(request.url ?? '/');
    const queryStart = url.indexOf('?');
    this.request = request;
    this.response = response;
    this.clock = clock;
    this.memory = memory;
    this.rawPath = queryStart < 0 ? url : url.slice(0, queryStart);
    this.search = queryStart < 0 ? '' : url.slice(queryStart + 1);
    this.startedAtMs = clock.monotonic();
    this.auditId = auditIdOf(request);
    this.info = { type: 'path', verb: this.method.toLowerCase(), path: this.rawPath };
    // 'close' is emitted only once, and once() would cost a wrapper and a removal.
    response.on('close', () => {
      this.#finish();
    });
  }

  get method(): string {
    return this.request.method ?? 'GET';
  }

  get query(): URLSearchParams {
    this.#query ??= this.search === '' ? emptyQuery : new URLSearchParams(this.search);
    return this.#query;
  }

  /** The arrival time in milliseconds since the Unix epoch. */
  get receivedAtMs(): number {
    return this.clock.now() - (this.clock.monotonic() - this.startedAtMs);
  }

  get userAgent(): string {
    return this.request.headers['user-agent'] ?? '';
  }

  get bodyBytes(): number | undefined {
    return declaredBytes(this.request);
  }

  /**
   * Aborts when the client disconnects or the deadline passes. It is created lazily, because most
   * requests never need it.
   */
  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      if (this.response.destroyed) this.#controller.abort(abortReason);
    }
    return this.#controller.signal;
  }

  /** The memory that the response holds. It is created lazily, because a small one needs none. */
  get hold(): ResponseHold {
    if (this.#hold === undefined) {
      this.#hold = this.memory.responses.open({
        evict: () => {
          this.disconnect();
        },
        createError: () =>
          tooManyRequests('Too many large responses are being read, please try again later.', 1),
        // A reader that only waits must not keep the seats that writes need.
        onIdle: () => this.releaseSeats?.(),
      });
      if (this.#isFinished) this.#hold.close();
    }
    return this.#hold;
  }

  get isAborted(): boolean {
    return this.#controller?.signal.aborted ?? this.response.destroyed;
  }

  /**
   * Resets the stream or connection, when the client has stalled or the response cannot be
   * completed.
   */
  disconnect(): void {
    if (this.request.reset) this.request.reset();
    // Destroy the socket, because the response may be queued behind another on this connection.
    else this.request.socket.destroy();
  }

  /** Makes the client send its next request on a new connection. This response is still sent. */
  retireConnection(): void {
    if (this.request.goAway) this.request.goAway();
    else this.response.shouldKeepAlive = false;
  }

  abort(): void {
    (this.#controller ??= new AbortController()).abort(abortReason);
  }

  get hasReply(): boolean {
    return this.code !== 0;
  }

  /**
   * Sets the reply. The first one wins, because the deadline can fire before the handler finishes.
   */
  setReply(reply: Reply): void {
    if (this.hasReply) return;
    this.code = reply.code;
    this.#onReply?.(reply);
    this.#onReply = undefined;
    if (reply.type === 'stream') this.#shrink();
  }

  /** A large cluster has tens of thousands of open watches, which need little of their requests. */
  #shrink(): void {
    this.#query = undefined;
    this.beginClientWait = undefined;
    // An array that has grown by `push` has room for 17 items.
    this.#onSettled = this.#onSettled?.slice();
  }

  onReply(task: (reply: Reply) => void): void {
    const earlier = this.#onReply;
    this.#onReply =
      earlier === undefined
        ? task
        : (reply) => {
            earlier(reply);
            task(reply);
          };
  }

  /** Runs `task` once the response is written or the client has disconnected. */
  onFinish(task: () => void): void {
    // The client may have disconnected while an earlier filter was waiting.
    if (this.#isFinished) task();
    else (this.#onFinish ??= []).push(task);
  }

  /** True once the response is written or the client has disconnected. */
  get isFinished(): boolean {
    return this.#isFinished;
  }

  /**
   * Marks the start of handler work, which can continue for a while after the client disconnects.
   */
  beginWork(): void {
    this.#isWorking = true;
  }

  endWork(): void {
    this.#isWorking = false;
    if (this.#isFinished) this.#settle();
  }

  /** Runs `task` once the request has finished and its handler work has ended. */
  onSettled(task: () => void): void {
    if (this.#isFinished && !this.#isWorking) task();
    else (this.#onSettled ??= []).push(task);
  }

  #finish(): void {
    if (this.#isFinished) return;
    this.#isFinished = true;
    this.#controller?.abort(abortReason);
    this.#hold?.close();
    for (const task of this.#onFinish ?? []) task();
    if (!this.#isWorking) this.#settle();
  }

  #settle(): void {
    const tasks = this.#onSettled ?? [];
    this.#onSettled = undefined;
    for (const task of tasks) task();
  }
}

/**
 * The default abort reason, shared because constructing one takes a tenth of the time of a create
 * request.
 */
const abortReason = new DOMException('This operation was aborted', 'AbortError');

/** Shared by all requests without a query. Callers must copy it before modifying it. */
const emptyQuery = new URLSearchParams();
