// Posts JSON to webhooks over persistent TLS connections. Each call has a timeout and a response
// size limit, and each webhook has limits on concurrent calls and large responses, so a faulty
// webhook delays only the requests that depend on it.
import { once } from 'node:events';
import { request as httpsRequest } from 'node:https';
import { pipeline, type Readable } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { createGunzip } from 'node:zlib';
import type { RequestHeaders } from '../kubeconfig/connection.ts';
import type { Json } from '../apimachinery/kube-object.ts';
import { markLargeValue } from '../apimachinery/json/large-value-marker.ts';
import { maxResponseBytes, checkResponseBytes } from './response-limits.ts';
import { Http2Fallback, type WebhookRequest } from './http2-fallback.ts';
import { ConcurrencyLimiter } from '../../runtime/concurrency/concurrency-limiter.ts';
import { queueFullError } from './queue-full.ts';
import { parseWebhookResponse, type WebhookResponse } from './response.ts';
import { tlsOptionsFor, WebhookAgent, type WebhookTlsConfig } from './webhook-agent.ts';
import { toGoErrorMessage, maxHeaderBytes } from './webhook-error.ts';
import { forwardAbort } from '../../runtime/concurrency/forward-abort.ts';
import { chooseProxy } from '../../runtime/net/proxy.ts';

export interface WebhookEndpoint extends WebhookTlsConfig {
  /** The URL for the request line and for error messages. */
  readonly url: string;
  /** The address to connect to. For a Service, it is one of the endpoints. */
  readonly address: { readonly host: string; readonly port: number };
  /** True if the user has named the URL, so that HTTPS_PROXY applies. It never does to a Service. */
  readonly isExternal?: boolean;
  readonly headers?: RequestHeaders;
  /** How many more JSON values the response may have than the request. */
  readonly maxExtraValues?: number;
}

/** Longer responses are parsed one per event-loop iteration. */
const maxImmediateBytes = 64 * 1024;
const maxCalls = 64;
/** Additional calls, one for each user who has none in flight, when a webhook is stuck. */
const maxOverflowCalls = 192;
const largeResponseBytes = 256 * 1024;
const maxLargeResponses = 4;
const maxWebhooks = 256;
/** client-go's limit for responses with Retry-After. */
const maxRetries = 10;

/**
 * A call is queued for at most this share of its timeout and is then sent regardless of the limit.
 * Otherwise a user could bypass a webhook with `failurePolicy: Ignore` by keeping it busy.
 */
const maxQueueShare = 1 / 2;
/** An estimate of the memory that a queued call retains for each byte of its body. */
const retainedPerByte = 6;

/** The connections and limiters of one webhook. */
interface Pool {
  readonly address: WebhookEndpoint['address'];
  readonly isProxied: boolean;
  readonly agent: WebhookAgent;
  readonly http2: Http2Fallback;
  readonly calls: ConcurrencyLimiter;
  readonly largeResponses: ConcurrencyLimiter;
}

interface CallContext extends WebhookRequest {
  readonly pool: Pool;
  readonly deadline: Deadline;
  readonly user: string;
}

export class WebhookClient {
  /** Keyed by address and TLS settings, with the most recently used pool last. */
  readonly #pools = new Map<string, Pool>();
  readonly #yieldFor: (bytes: number) => Promise<void>;
  readonly #maxPools: number;

  /** Pools beyond `maxPools` are kept only while they have calls in flight. */
  constructor(yieldFor: (bytes: number) => Promise<void>, maxPools = maxWebhooks) {
    this.#yieldFor = yieldFor;
    this.#maxPools = maxPools;
  }

  /**
   * Returns the parsed response. Rejects with an Error worded as in Go, with the signal's reason,
   * or with an error that `isQueueFull` recognizes. `timeoutMs` excludes the time in the queue.
   * Queued calls are served round-robin by `user`.
   */
  async call(
    endpoint: WebhookEndpoint,
    json: string,
    timeoutMs: number,
    signal: AbortSignal,
    user = '',
  ): Promise<Json> {
    const url = new URL(endpoint.url);
    const pool = this.#poolFor(endpoint);
    const bytes = Buffer.byteLength(json);
    const headers = {
      Accept: 'application/json, */*',
      'Content-Type': 'application/json',
      'Content-Length': bytes,
      'User-Agent': 'kube-apiserver-admission',
      ...endpoint.headers,
    };
    const queueOptions = { bytes: bytes * retainedPerByte, maxWaitMs: timeoutMs * maxQueueShare };
    // Creating a signal is expensive, so the caller and the deadline abort the same one.
    const aborter = new AbortController();
    const stopForwarding = forwardAbort(signal, aborter);
    const [response, body] = await pool.calls
      .run(
        () =>
          exchangeInTime(endpoint, {
            authority: url.host,
            path: `${url.pathname}${url.search}`,
            headers,
            body: Buffer.from(json),
            signal: aborter.signal,
            pool,
            deadline: new Deadline(timeoutMs, aborter),
            user,
          }),
        { signal: aborter.signal, key: user, ...queueOptions },
      )
      .finally(stopForwarding);
    if (body.length <= maxImmediateBytes)
      return parseWebhookResponse(response, body, json, endpoint.maxExtraValues);
    await this.#yieldFor(body.length);
    const parsed = parseWebhookResponse(response, body, json, endpoint.maxExtraValues);
    markLargeValue(parsed);
    return parsed;
  }

  close(): void {
    for (const pool of this.#pools.values()) closePool(pool);
    this.#pools.clear();
  }

  #poolFor(endpoint: WebhookEndpoint): Pool {
    const { address, names, caBundle, skipsVerification, clientCertificate } = endpoint;
    const id = JSON.stringify([
      address,
      endpoint.isExternal,
      names,
      caBundle,
      skipsVerification,
      clientCertificate?.certificate,
    ]);
    const pool = this.#pools.get(id) ?? createPool(endpoint);
    this.#pools.delete(id);
    this.#evictIdlePools();
    this.#pools.set(id, pool);
    return pool;
  }

  #evictIdlePools(): void {
    for (const [id, pool] of this.#pools) {
      if (this.#pools.size < this.#maxPools) return;
      if (!pool.calls.isEmpty) continue;
      closePool(pool);
      this.#pools.delete(id);
    }
  }
}

function createPool(endpoint: WebhookEndpoint): Pool {
  const tls = tlsOptionsFor(endpoint);
  const url = new URL(endpoint.url);
  const isProxied = endpoint.isExternal === true && chooseProxy(url) !== undefined;
  return {
    address: endpoint.address,
    isProxied,
    agent: new WebhookAgent(tls, isProxied ? url : undefined),
    http2: new Http2Fallback({ ...tls, ...endpoint.address }),
    calls: new ConcurrencyLimiter({
      maxActive: maxCalls,
      maxOverflow: maxOverflowCalls,
      queueFullError,
    }),
    largeResponses: new ConcurrencyLimiter({ maxActive: maxLargeResponses, queueFullError }),
  };
}

function closePool({ agent, http2 }: Pool): void {
  agent.destroy();
  http2.close();
}

/** The response headers arrived, but reading the body failed. */
class BodyError extends Error {}

function describeFailure(error: unknown, endpoint: WebhookEndpoint, deadline: Deadline): Error {
  const isBodyError = error instanceof BodyError;
  const cause = isBodyError ? error.cause : error;
  const reason = deadline.hasExpired
    ? 'context deadline exceeded'
    : toGoErrorMessage(cause, `${endpoint.address.host}:${endpoint.address.port}`);
  const operation = isBodyError
    ? 'unexpected error when reading response body. Please retry. Original error'
    : `Post ${JSON.stringify(endpoint.url)}`;
  return new Error(`${operation}: ${reason}`, { cause });
}

/** The timeout starts when the call gets a connection, since earlier delays are this server's. */
class Deadline {
  readonly #timeoutMs: number;
  readonly #aborter: AbortController;
  #timer: AbortSignal | undefined;
  hasExpired = false;

  constructor(timeoutMs: number, aborter: AbortController) {
    this.#timeoutMs = timeoutMs;
    this.#aborter = aborter;
  }

  /** Only the first call has an effect. */
  start(): void {
    if (this.#timer !== undefined) return;
    this.#timer = AbortSignal.timeout(this.#timeoutMs);
    this.#timer.addEventListener('abort', this.#expire, { once: true });
  }

  cancel(): void {
    this.#timer?.removeEventListener('abort', this.#expire);
  }

  readonly #expire = (): void => {
    this.hasExpired = true;
    this.#aborter.abort(this.#timer?.reason);
  };
}

async function exchangeInTime(
  endpoint: WebhookEndpoint,
  call: CallContext,
): Promise<[WebhookResponse, Buffer]> {
  try {
    return await exchange(call);
  } catch (error) {
    throw describeFailure(error, endpoint, call.deadline);
  } finally {
    call.deadline.cancel();
  }
}

async function exchange(call: CallContext): Promise<[WebhookResponse, Buffer]> {
  for (let retries = 0; ; retries++) {
    const response = await post(call);
    const body = await readBody(response, call);
    const delayMs = retryDelayMs(response);
    if (delayMs === undefined || retries === maxRetries) return [response, body];
    // Sleeps for the delay, or rejects when the call is aborted.
    await once(AbortSignal.timeout(delayMs), 'abort', { signal: call.signal });
  }
}

/** Like client-go, it retries a 429 or 5xx response whose Retry-After is a number of seconds. */
function retryDelayMs({ statusCode, headers }: WebhookResponse): number | undefined {
  if (statusCode !== 429 && statusCode < 500) return undefined;
  const seconds = headers['retry-after'] ?? '';
  return /^\d{1,6}$/.test(seconds) ? Number(seconds) * 1000 : undefined;
}

async function post(call: CallContext): Promise<WebhookResponse> {
  const { http2 } = call.pool;
  if (!http2.isConnected) return postHttp1(call);
  call.deadline.start();
  return (await http2.post(call)) ?? postHttp1(call);
}

/** Falls back to HTTP/2 if the server does not speak HTTP/1.1, and no proxy is in between. */
const postHttp1 = (call: CallContext): Promise<WebhookResponse> =>
  new Promise((resolve, reject) => {
    const { pool, authority, path, headers, signal } = call;
    const options = {
      method: 'POST',
      ...pool.address,
      path,
      headers: { Host: authority, ...headers },
      maxHeaderSize: maxHeaderBytes,
      signal,
      agent: pool.agent,
      fairnessKey: call.user,
      callSignal: signal,
    };
    // A proxied request gets its socket only once the proxy has connected to the webhook.
    if (pool.isProxied) call.deadline.start();
    let hasResponse = false;
    const request = httpsRequest(options, (body) => {
      hasResponse = true;
      resolve({ statusCode: body.statusCode ?? 0, headers: body.headers, body });
    });
    request.once('socket', () => {
      call.deadline.start();
    });
    // Node.js reports a 101 response through this event only.
    request.once('upgrade', (_response, socket) => {
      socket.destroy();
      reject(new Error('the webhook has switched to another protocol'));
    });
    request.on('error', (error: NodeJS.ErrnoException) => {
      // From then on, the body reports errors.
      if (hasResponse) return;
      // The webhook closed an idle connection just as it was reused, so it never read the request.
      if (request.reusedSocket && error.code === 'ECONNRESET') resolve(postHttp1(call));
      // Safe because an HTTPS request has a TLS socket.
      else if (!pool.isProxied && mayRequireHttp2(error, request.socket as TLSSocket | null))
        resolve(postHttp2(call, error));
      else reject(error);
    });
    request.end(call.body);
  });

/** Such a server rejects the ALPN offer, or ignores it and then cannot parse the request. */
const mayRequireHttp2 = (error: NodeJS.ErrnoException, socket: TLSSocket | null): boolean =>
  error.message.includes('no application protocol') ||
  (socket?.alpnProtocol === false && /^(HPE_|ECONNRESET|EPIPE)/.test(error.code ?? ''));

async function postHttp2(call: CallContext, http1Error: Error): Promise<WebhookResponse> {
  const response = await call.pool.http2.post(call);
  if (response === undefined) throw http1Error;
  return response;
}

/** The size limit applies after decompression. */
async function readBody(response: WebhookResponse, call: CallContext): Promise<Buffer> {
  const { largeResponses } = call.pool;
  const maxBytes = maxResponseBytes(call.body.length);
  const chunks: Buffer[] = [];
  let size = 0;
  let isLarge = false;
  try {
    // Safe because the stream has no text encoding.
    for await (const chunk of decompress(response) as AsyncIterable<Buffer>) {
      size += chunk.length;
      checkResponseBytes(size, maxBytes);
      if (size > largeResponseBytes && !isLarge) {
        await largeResponses.acquire({ signal: call.signal });
        isLarge = true;
      }
      chunks.push(chunk);
    }
  } catch (error) {
    throw new BodyError('', { cause: error });
  } finally {
    if (isLarge) largeResponses.release();
  }
  return Buffer.concat(chunks);
}

/** The pipeline passes every error on to the stream that it returns. */
const decompress = ({ headers, body }: WebhookResponse): Readable =>
  headers['content-encoding']?.toLowerCase() === 'gzip'
    ? pipeline(body, createGunzip(), () => undefined)
    : body;
