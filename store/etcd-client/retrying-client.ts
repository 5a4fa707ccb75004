// Makes unary calls with retries and endpoint failover. Reads are retried until the deadline. A
// write is retried only if it certainly was not applied. Otherwise it fails with `timeout`, which
// means that the outcome is unknown.
import { setMaxListeners } from 'node:events';
import { Metadata } from '@grpc/grpc-js';
import { sleep, type Clock } from '../../runtime/time/clock.ts';
import { StoreError } from '../errors.ts';
import type { MethodType, PartialMessage } from '../etcd-server/codec.ts';
import { callUnary, type UnaryCallOptions, type UnaryResult } from './unary-call.ts';
import type { CallEffect, Connection, Endpoint } from './endpoint.ts';
import type { Endpoints } from './endpoints.ts';
import type { Failure } from './error-mapping.ts';
import type { AuthTokenCache } from './token.ts';

export interface CallLimits {
  /** The timeout of a call, including all retries. */
  readonly requestTimeoutMs: number;
  /** How long a call keeps retrying while no endpoint is reachable. */
  readonly unreachableTimeoutMs: number;
}

/** The delay after every endpoint has been tried once. */
const retryDelayMs = 50;
/** No attempt starts with less than this time left. */
const minAttemptMs = 20;

export class RetryingClient {
  readonly endpoints: Endpoints;
  readonly token: AuthTokenCache | undefined;
  readonly #clock: Clock;
  readonly #limits: CallLimits;
  readonly #closed = new AbortController();
  readonly #noMetadata = new Metadata();

  constructor(
    endpoints: Endpoints,
    token: AuthTokenCache | undefined,
    clock: Clock,
    limits: CallLimits,
  ) {
    this.endpoints = endpoints;
    this.token = token;
    this.#clock = clock;
    this.#limits = limits;
    setMaxListeners(0, this.closed); // Every call that waits for a retry adds a listener.
  }

  /** Aborted once `close` was called. */
  get closed(): AbortSignal {
    return this.#closed.signal;
  }

  async call<Request, Response>(
    method: MethodType<Request, Response>,
    request: PartialMessage<Request>,
    effect: CallEffect,
    connection?: Connection,
  ): Promise<Response> {
    const bytes = method.request.encode(request);
    const start = this.#clock.monotonic();
    // `unreachableTimeoutMs` counts from the last attempt that may have reached a server.
    let reachedAt = start;
    let serverError: StoreError | undefined;
    for (let attempt = 1; ; attempt++) {
      const endpoint = this.endpoints.current;
      const remainingMs = this.#limits.requestTimeoutMs - (this.#clock.monotonic() - start);
      // The first read attempt gets half of the time, so that another endpoint can still be tried.
      const deadlineMs = effect === 'reads' && attempt === 1 ? remainingMs / 2 : remainingMs;
      const result = await this.#attempt(endpoint, method, bytes, deadlineMs, {
        effect,
        connection,
      });
      if ('response' in result) return result.response;
      const { failure } = result;
      if (this.closed.aborted) throw new StoreError('stopped', { cause: failure.error });
      if (await this.#resetRejectedToken(failure, attempt)) continue;
      if (isMemberFailure(failure)) this.endpoints.markFailed(endpoint);
      if (!failure.isTransient || (failure.mayHaveRun && effect === 'writes')) {
        throw finalError(failure, effect);
      }
      const now = this.#clock.monotonic();
      if (failure.mayHaveRun) {
        serverError = failure.error;
        reachedAt = now;
      }
      // An error or timeout from a reachable server is more informative than a connection error.
      const isTimedOut = now - start >= this.#limits.requestTimeoutMs - minAttemptMs;
      if (isTimedOut || now - reachedAt >= this.#limits.unreachableTimeoutMs)
        throw serverError ?? failure.error;
      if (attempt % this.endpoints.all.length === 0) await this.pause(retryDelayMs);
    }
  }

  /** Makes a single attempt at a read on one endpoint. */
  callAt<Request, Response>(
    endpoint: Endpoint,
    method: MethodType<Request, Response>,
    request: PartialMessage<Request>,
    deadlineMs: number,
  ): Promise<UnaryResult<Response>> {
    return this.#attempt(endpoint, method, method.request.encode(request), deadlineMs, {
      effect: 'reads',
    });
  }

  /** Returns the request metadata, including the auth token if a user is configured. */
  async metadata(): Promise<Metadata> {
    if (this.token === undefined) return this.#noMetadata;
    const metadata = new Metadata();
    metadata.set('token', await this.token.value());
    return metadata;
  }

  /** Sleeps for `ms`, or until the client is closed. */
  pause(ms: number): Promise<void> {
    return sleep(this.#clock, ms, this.closed);
  }

  close(): void {
    this.#closed.abort();
    this.endpoints.close();
  }

  async #attempt<Request, Response>(
    endpoint: Endpoint,
    method: MethodType<Request, Response>,
    bytes: Buffer,
    deadlineMs: number,
    options: Pick<UnaryCallOptions, 'effect' | 'connection'>,
  ): Promise<UnaryResult<Response>> {
    if (this.closed.aborted || !(await endpoint.settled())) {
      const cause = new Error(`no connection to ${endpoint.url} in time`);
      const error = new StoreError('stopped', { cause });
      return { failure: { error, mayHaveRun: false, isTransient: true } };
    }
    let metadata: Metadata;
    try {
      metadata = await this.metadata();
    } catch (error) {
      // Safe because the token cache throws only StoreErrors.
      return { failure: { error: error as StoreError, mayHaveRun: false, isTransient: false } };
    }
    const deadline = this.#clock.now() + Math.max(1, deadlineMs);
    return callUnary(endpoint, method, bytes, { metadata, deadline, ...options });
  }

  async #resetRejectedToken({ error }: Failure, attempt: number): Promise<boolean> {
    if (this.token === undefined || attempt > 2) return false;
    if (error.code !== 'invalid-auth-token' && error.code !== 'auth-old-revision') return false;
    this.token.invalidate();
    await this.pause(0);
    return true;
  }
}

/**
 * A timeout or a change of leader does not count, because the member that hangs may be the leader,
 * and the next endpoint may be that member.
 */
const isMemberFailure = ({ isTransient, error: { code } }: Failure): boolean =>
  isTransient && code !== 'timeout' && code !== 'leader-changed';

/** The KeyValueStore contract reports a write with an unknown outcome as `timeout`. */
function finalError({ error, mayHaveRun }: Failure, effect: CallEffect): StoreError {
  if (effect === 'reads' || !mayHaveRun || error.code === 'timeout') return error;
  return new StoreError('timeout', { cause: error });
}
