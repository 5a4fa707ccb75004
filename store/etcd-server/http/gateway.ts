// The JSON gateway, which serves each etcd method as an HTTP POST. A streaming response has one
// JSON object per line: {"result": …}, or a final {"error": …}. As in etcd, only a token identifies
// the user. A client certificate authenticates only the connection.
import type { IncomingMessage, ServerResponse } from 'node:http';
import { constants, Http2ServerResponse } from 'node:http2';
import type { Caller, MemberApi } from '../../member-api.ts';
import { createHoldError, statusCode, type Call, type MethodHandler } from '../handler-types.ts';
import { resolveCaller } from '../caller-identity.ts';
import { checkCall } from '../grpc-call.ts';
import type { ResponseBudget } from '../../../runtime/memory/response-budget.ts';
import { minChargedBytes, type ResponseHold } from '../../../runtime/memory/response-hold.ts';
import {
  abortOnStall,
  evictionGraceMs,
  resetSlowStream,
} from '../../../runtime/net/stalled-client.ts';
import { gatewayPaths } from './gateway-paths.ts';
import { isDisconnected, sendGatewayError, toGatewayStatus } from './http-status.ts';
import { JsonBody } from './json-body.ts';
import { JsonLines } from './json-lines.ts';
import { messageFromJson, messageToJson } from './json-messages.ts';
import { drained, writeStreamingJson } from './streaming-json.ts';
import { ConcurrencyLimiter } from '../../../runtime/concurrency/concurrency-limiter.ts';

export interface GatewayOptions {
  /** etcd --max-request-bytes. */
  readonly maxRequestBytes: number;
  /**
   * etcd --max-concurrent-streams, which limits etcd's gateway because it uses one gRPC connection.
   * Excess calls wait.
   */
  readonly maxCalls: number;
  /** A call is aborted if its client stops sending or reading for this long. */
  readonly slowReaderTimeoutMs: number;
  readonly responses: ResponseBudget;
  /** Called with unexpected errors. */
  readonly report: (error: unknown) => void;
}

/** The allowance that gRPC adds to the request limit. Base64 then expands the total by 4/3. */
const overheadBytes = 512 * 1024;
const charactersPerByte = 4 / 3;
/** Beyond this, a stream's next request waits. It exceeds the high-water mark, so 'drain' follows. */
const maxUnreadBytes = 128 * 1024;
/** The gateway prefix before etcd 3.4, which etcd still serves. */
const legacyPrefix = /^\/v3beta\//;

export class Gateway {
  readonly #node: MemberApi;
  readonly #handlers: ReadonlyMap<string, MethodHandler>;
  readonly #maxCharacters: number;
  readonly #report: (error: unknown) => void;
  readonly #limiter: ConcurrencyLimiter;
  readonly #slowReaderTimeoutMs: number;
  readonly #responses: ResponseBudget;

  constructor(
    node: MemberApi,
    handlers: readonly MethodHandler[],
    { maxRequestBytes, maxCalls, slowReaderTimeoutMs, responses, report }: GatewayOptions,
  ) {
    this.#responses = responses;
    this.#report = report;
    this.#limiter = new ConcurrencyLimiter({ maxActive: maxCalls, maxQueued: Infinity });
    this.#slowReaderTimeoutMs = slowReaderTimeoutMs;
    this.#node = node;
    this.#handlers = new Map(handlers.map((each) => [each.method.path, each]));
    this.#maxCharacters = Math.ceil((maxRequestBytes + overheadBytes) * charactersPerByte);
  }

  /** Returns false if the path does not belong to the gateway. */
  handle(request: IncomingMessage, response: ServerResponse, requestPath: string): boolean {
    const path = requestPath.replace(legacyPrefix, '/v3/');
    if (path !== '/v3' && !path.startsWith('/v3/')) return false;
    const method = Object.hasOwn(gatewayPaths, path) ? gatewayPaths[path] : undefined;
    const handler = method && this.#handlers.get(`/${method}`);
    if (request.headers.origin !== undefined) {
      // Any web page can send a POST to a loopback address, and a browser always adds this header.
      const message = 'requests with an Origin header are refused';
      sendGatewayError(response, { code: statusCode.permissionDenied, http: 403, message });
    } else if (!handler) {
      sendGatewayError(response, { code: statusCode.notFound, http: 404, message: 'Not Found' });
    } else if (request.method !== 'POST') {
      response.setHeader('Allow', 'POST');
      const message = 'Method Not Allowed';
      sendGatewayError(response, { code: statusCode.unimplemented, http: 405, message });
    } else {
      this.#whenSlotIsFree(response, () => {
        const body = new JsonBody(request, this.#maxCharacters);
        // An HTTP/2 stream keeps its slot after the response, until the request has ended too.
        this.#abortOnStall(
          response,
          () => response.writableEnded || body.isIncompleteFor(handler.method),
        );
        if (handler.type === 'unary') void this.#runUnary(handler, body, response);
        else this.#runStream(handler, body, response);
      });
    }
    return true;
  }

  #abortOnStall(response: ServerResponse, isReceiving: () => boolean): void {
    const timeoutMs = this.#slowReaderTimeoutMs;
    const abort = (): void => {
      disconnect(response, timeoutMs);
    };
    abortOnStall(response, timeoutMs, abort, isReceiving);
  }

  /** Skips `begin` if the client disconnects first. The slot is held until the response closes. */
  #whenSlotIsFree(response: ServerResponse, begin: () => void): void {
    const release = (): void => {
      this.#limiter.release();
    };
    const start = (): void => {
      response.once('close', release);
      begin();
    };
    if (this.#limiter.tryAcquire()) {
      start();
      return;
    }
    const closed = new AbortController();
    response.once('close', () => {
      closed.abort();
    });
    this.#limiter.acquire({ signal: closed.signal }).then(
      () => {
        // The response can close between the admission and this callback.
        if (closed.signal.aborted) release();
        else start();
      },
      () => undefined,
    );
  }

  async #runUnary(
    { method, handle }: Extract<MethodHandler, { type: 'unary' }>,
    body: JsonBody,
    response: ServerResponse,
  ): Promise<void> {
    const call = new GatewayCall(this.#node, response, this.#responses);
    try {
      const values: unknown[] = [];
      for await (const each of body.values()) values.push(each);
      // As in etcd, any values after the first are ignored.
      const message = messageFromJson(method.request.name, values[0]);
      call.check(method.path, message);
      let result = await handle(message, call);
      if (isDisconnected(response)) return;
      response.setHeader('Content-Type', 'application/json');
      const { name } = method.response;
      // Whole JSON would be larger than what the call was charged, and its text would fill the heap.
      if (!Buffer.isBuffer(result) && call.hold.builtBytes >= minChargedBytes)
        result = method.response.encode(result);
      if (Buffer.isBuffer(result)) await writeStreamingJson(response, name, result, call);
      else response.end(JSON.stringify(messageToJson(name, result)));
    } catch (error) {
      sendGatewayError(response, toGatewayStatus(error, this.#report));
    }
  }

  #runStream(
    { method, handle }: Extract<MethodHandler, { type: 'stream' }>,
    body: JsonBody,
    response: ServerResponse,
  ): void {
    const call = new GatewayCall(this.#node, response, this.#responses);
    const out = new JsonLines(response, method.response, call.hold, this.#report);
    try {
      call.check(method.path, undefined);
    } catch (error) {
      out.end(error);
      return;
    }
    const incoming = handle(call, out);
    response.on('drain', () => {
      call.hold.endWait();
      incoming.drained?.();
    });
    response.once('close', () => {
      incoming.closed?.();
    });
    const deliver = async (value: unknown): Promise<void> => {
      const answered = incoming.message(messageFromJson(method.request.name, value));
      if (!answered) return;
      await answered;
      // As over gRPC, a client that never reads must not queue unlimited responses.
      if (!call.isOver && response.writableLength > maxUnreadBytes) await drained(response);
    };
    const readRequests = async (): Promise<void> => {
      let requestCount = 0;
      for await (const value of body.values())
        if (method.requestStream || requestCount++ === 0) await deliver(value);
      // An empty body is an empty message.
      if (!method.requestStream && requestCount === 0) await deliver(undefined);
      incoming.halfClosed?.();
    };
    readRequests().catch((error: unknown) => {
      out.end(error);
    });
  }
}

function disconnect(response: ServerResponse, graceMs: number): void {
  const anyResponse: unknown = response;
  if (anyResponse instanceof Http2ServerResponse)
    resetSlowStream(anyResponse.stream, constants.NGHTTP2_CANCEL, graceMs);
  else response.destroy();
}

/** Builds a Call from the headers that etcd's gateway forwards as gRPC metadata. */
class GatewayCall implements Call {
  readonly signal: AbortSignal;
  readonly needsLeader: boolean;
  readonly hold: ResponseHold;
  readonly #node: MemberApi;
  readonly #token: string | undefined;

  constructor(node: MemberApi, response: ServerResponse, responses: ResponseBudget) {
    const { headers } = response.req;
    const evict = (): void => {
      disconnect(response, evictionGraceMs);
    };
    this.hold = responses.open({ evict, createError: createHoldError });
    const aborting = new AbortController();
    response.once('close', () => {
      this.hold.close();
      aborting.abort();
    });
    this.signal = aborting.signal;
    this.needsLeader = headers['grpc-metadata-hasleader'] === 'true';
    this.#node = node;
    this.#token =
      parseTokenHeader(headers['grpc-metadata-token']) ?? parseTokenHeader(headers.authorization);
  }

  get isOver(): boolean {
    return this.signal.aborted;
  }

  caller(): Promise<Caller> {
    return resolveCaller(this.#node, this.#token);
  }

  /** Throws a StoreError if the call must be rejected before its handler runs. */
  check(path: string, message: unknown): void {
    const rejection = checkCall(this.#node, path, this, message);
    if (rejection) throw rejection;
  }
}

function parseTokenHeader(header: string | readonly string[] | undefined): string | undefined {
  const text = typeof header === 'string' ? header : header?.[0];
  return text?.replace(/^Bearer /i, '');
}
