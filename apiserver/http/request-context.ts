// Call: one request on its way through the pipeline. Stages fill its fields in order; nothing hangs off
// node's request object. Reply: what comes back, as data; apiserver/http/response/write-response.ts writes it. Read next: filter-chain.ts.
import assert from 'node:assert/strict';
import { TLSSocket } from 'node:tls';
import type { TokenNotes } from '../auth/authentication/bearer-token.js';
import type { Status } from '../apimachinery/api-error.js';
import type { Json } from '../apimachinery/kube-object.js';
import { anonymous, type UserInfo } from '../apimachinery/user-info.js';
import type { Clock } from '../../store/index.js';
import type { HttpRequest, HttpResponse } from './transport/types.js';
import type { Ticket } from './flow-control/priority-level.js';
import type { ListPage } from '../storage/cache/watch-cache-types.js';
import type { ListForm } from './response/list-body.js';
import { auditIdOf, declaredBytes, originForm } from './request-headers.js';
import type { RequestInfo } from './filters/request-info.js';

export type Headers = Readonly<Record<string, string>>;

export type Reply =
  | {
      readonly type: 'bytes';
      readonly code: number;
      readonly contentType: string;
      readonly body: Uint8Array;
      readonly headers?: Headers;
    }
  | {
      /** A body too big to build in one piece, made as the client reads it. */
      readonly type: 'chunks';
      readonly code: number;
      readonly contentType: string;
      readonly chunks: Iterable<Uint8Array>;
      /** The same, each chunk good only until the next is asked for; for a writer that waits until it is sent. */
      readonly lentChunks?: Iterable<Uint8Array>;
      /** What the chunks' lengths add up to; absent when only making them tells. */
      readonly length?: number;
    }
  | {
      /** Open ended; begins with the headers on the wire. */
      readonly type: 'stream';
      readonly code: number;
      readonly contentType: string;
      readonly start: (output: Output) => void;
    };

/** An open-ended response: bytes go out as they come. */
export interface Output {
  /** False: the client is gone, or has enough until it has `drained`. */
  write(bytes: Uint8Array): boolean;
  end(): void;
  /** Resolves when the client has read what was written, or is gone. */
  drained(): Promise<void>;
  onClose(task: () => void): void;
}

/** What the audit log is told of a request while it is worked on. */
export interface AuditNotes {
  annotate(key: string, value: string): void;
  /** `value`: what the body says. */
  sent(value: Json): void;
  /** `object`: finished JSON. */
  answered(object: Uint8Array): void;
  answeredList(form: ListForm, page: ListPage): void;
  /** Instead of an object: of a refusal, or of most deletions. */
  answeredStatus(status: Status): void;
}

/** What is done for every request before it is answered: fills the Call, or refuses it by throwing an ApiError. */
export type Stage = (call: Call) => void | Promise<void>;

/** Throws an ApiError where there is no other answer. */
export type Handler = (call: Call) => Promise<Reply>;

export class Call {
  readonly request: HttpRequest;
  readonly response: HttpResponse;
  readonly clock: Clock;
  readonly rawPath: string;
  /** Query without '?'. */
  readonly search: string;
  /** Monotonic. */
  readonly startedAtMs: number;
  readonly auditId: string;
  info: RequestInfo;
  /** Of the store as it is asked for; undefined: now. */
  revision: number | undefined;
  /** Hears that a body or an answer is on its way, and may give it up for others. Returns what is to be called when it is there. */
  arrives: ((giveUp: (refusal: () => Error) => void) => () => void) | undefined;
  user: UserInfo = anonymous;
  /** Who really sent it, when `user` is impersonated. */
  impersonator: UserInfo | undefined;
  /** What it may take; undefined: as long as it likes. */
  allowedMs: number | undefined;
  /** Its user may do what he asks for; what is refused from now on is refused for other reasons. */
  isAllowed = false;
  /** Where it belongs among the requests of all; undefined: it has not come that far. */
  ticket: Ticket | undefined;
  warnings: string[] = [];
  /** On the token that he came with. */
  tokenNotes: TokenNotes | undefined;
  /** Of the audit log; undefined: nothing of this request is written down. */
  record: AuditNotes | undefined;
  /** 0 until the reply is known. */
  code = 0;
  /** The path's form is one we serve: its names may label metrics. */
  isServed = false;
  /** Somebody follows it, or may hold it: the trace tells of each of its steps. */
  isTold = false;
  #controller: AbortController | undefined;
  #query: URLSearchParams | undefined;
  #onAnswer: ((reply: Reply) => void) | undefined;
  #onFinish: (() => void)[] | undefined;
  #isFinished = false;
  #onOver: (() => void)[] | undefined;
  #isAtWork = false;

  constructor(request: HttpRequest, response: HttpResponse, clock: Clock) {
    const url = originForm(request.url ?? '/');
    const mark = url.indexOf('?');
    this.request = request;
    this.response = response;
    this.clock = clock;
    this.rawPath = mark < 0 ? url : url.slice(0, mark);
    this.search = mark < 0 ? '' : url.slice(mark + 1);
    this.startedAtMs = clock.monotonic();
    this.auditId = auditIdOf(request);
    this.info = { type: 'path', verb: this.method.toLowerCase(), path: this.rawPath };
    // Emitted once; once() would cost a wrapper and a removal.
    response.on('close', () => {
      this.#finish();
    });
  }

  get method(): string {
    return this.request.method ?? 'GET';
  }

  /** The listener serves TLS only. */
  get socket(): TLSSocket {
    const { socket } = this.request;
    assert(socket instanceof TLSSocket);
    return socket;
  }

  get query(): URLSearchParams {
    this.#query ??= this.search === '' ? noQuery : new URLSearchParams(this.search);
    return this.#query;
  }

  /** Since the epoch. */
  get receivedAtMs(): number {
    return this.clock.now() - (this.clock.monotonic() - this.startedAtMs);
  }

  get userAgent(): string {
    return this.request.headers['user-agent'] ?? '';
  }

  get bodyBytes(): number | undefined {
    return declaredBytes(this.request);
  }

  /** Aborts when the client is gone or the deadline passed. Made on first use: most requests end before anybody asks. */
  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      if (this.response.destroyed) this.#controller.abort(over);
    }
    return this.#controller.signal;
  }

  /** Leaves a client that does not read, or cannot be given the whole answer. */
  cut(): void {
    if (this.request.reset) this.request.reset();
    // Not the response alone: it may be queued behind another of this connection.
    else this.socket.destroy();
  }

  abort(): void {
    (this.#controller ??= new AbortController()).abort(over);
  }

  get isAnswered(): boolean {
    return this.code !== 0;
  }

  /** The first reply counts: the deadline may be faster than whoever works on one. */
  answer(reply: Reply): void {
    if (this.isAnswered) return;
    this.code = reply.code;
    this.#onAnswer?.(reply);
  }

  /** Runs once the reply is known. */
  onAnswer(task: (reply: Reply) => void): void {
    const earlier = this.#onAnswer;
    this.#onAnswer =
      earlier === undefined
        ? task
        : (reply) => {
            earlier(reply);
            task(reply);
          };
  }

  /** Runs once the response is written or the client has gone. */
  onFinish(task: () => void): void {
    // The client may leave while a stage waits for something, and a later one comes to ask for this.
    if (this.#isFinished) task();
    else (this.#onFinish ??= []).push(task);
  }

  /** The response is written, or the client has gone. */
  get isFinished(): boolean {
    return this.#isFinished;
  }

  /** From now on something is done for it, which goes on for a while when its client leaves. */
  beginWork(): void {
    this.#isAtWork = true;
  }

  endWork(): void {
    this.#isAtWork = false;
    if (this.#isFinished) this.#end();
  }

  /** Runs once nothing is left of it: it is finished, and nobody works on it any more. */
  onOver(task: () => void): void {
    if (this.#isFinished && !this.#isAtWork) task();
    else (this.#onOver ??= []).push(task);
  }

  #finish(): void {
    if (this.#isFinished) return;
    this.#isFinished = true;
    this.#controller?.abort(over);
    for (const task of this.#onFinish ?? []) task();
    if (!this.#isAtWork) this.#end();
  }

  #end(): void {
    const tasks = this.#onOver ?? [];
    this.#onOver = undefined;
    for (const task of tasks) task();
  }
}

/** As abort() makes it; one for all, since making it takes a tenth of a creation's time. */
const over = new DOMException('This operation was aborted', 'AbortError');

/** Shared: nobody changes a query, who needs another copies it. */
const noQuery = new URLSearchParams();
