// Downloads a file from a URL that the user names. It uses node:http, because fetch() takes
// neither TLS options nor a proxy for a single request.
import { request as httpRequest, type ClientRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest, type RequestOptions } from 'node:https';
import { pipeline } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { createGunzip } from 'node:zlib';
import { forwardAbort } from '../concurrency/forward-abort.ts';
import { errorMessage } from '../text/error-message.ts';
import { readInputStream } from '../files/read-input.ts';
import { systemTimer, type Timer } from '../time/timer.ts';
import { hostAndPort } from './host-and-port.ts';
import { chooseProxy, connectTlsTo } from './proxy.ts';
import { clientTlsOptions, serverNameOf } from './tls-options.ts';

const idleTimeoutMs = 30_000;
const maxRedirects = 20;
const redirectStatuses = [301, 302, 303, 307, 308];
/** The wait before each retry, unless the server asks for a longer one. */
const retryDelaysMs = [100, 500, 1500];
/** If the server asks for a longer wait than this, the download fails at once. */
const maxRetryAfterMs = 10_000;

export interface DownloadOptions {
  readonly signal?: AbortSignal | undefined;
  readonly timer?: Timer;
}

export class HttpStatusError extends Error {
  readonly status: number;
  readonly retryAfterMs: number;

  constructor({ statusCode = 0, headers }: IncomingMessage) {
    super(`the server returned ${statusCode}`);
    this.status = statusCode;
    // The header holds either seconds or a date (RFC 9110, section 10.2.3).
    const text = headers['retry-after'] ?? '0';
    const serverNowMs = Date.parse(headers.date ?? '');
    const delayMs = /^\d+$/.test(text) ? Number(text) * 1000 : Date.parse(text) - serverNowMs;
    this.retryAfterMs = delayMs > 0 ? delayMs : 0;
  }

  get isTemporary(): boolean {
    return this.status === 429 || this.status >= 500;
  }
}

export const isHttpUrl = (text: string): boolean => /^https?:\/\//.test(text);

/**
 * Follows redirects, uses the environment's proxy, and retries a 429, a 5xx and a lost connection.
 *
 * @throws HttpStatusError if the last response is not a success.
 */
export async function download(url: string, options: DownloadOptions = {}): Promise<Buffer> {
  for (const delayMs of retryDelaysMs) {
    try {
      return await downloadOnce(url, options);
    } catch (error) {
      const requestedMs = error instanceof HttpStatusError ? error.retryAfterMs : 0;
      if (!isRetryable(error) || requestedMs > maxRetryAfterMs) throw error;
      await sleep(Math.max(delayMs, requestedMs), undefined, { signal: options.signal });
    }
  }
  return downloadOnce(url, options);
}

class ConnectionLostError extends Error {}

const isRetryable = (error: unknown): boolean =>
  error instanceof HttpStatusError ? error.isTemporary : error instanceof ConnectionLostError;

async function downloadOnce(
  url: string,
  { signal, timer = systemTimer }: DownloadOptions,
): Promise<Buffer> {
  const attempt = new AbortController();
  const stopForwarding = signal && forwardAbort(signal, attempt);
  const startTimeout = (): (() => void) =>
    timer.after(idleTimeoutMs, () => {
      attempt.abort(new Error(`no response within ${idleTimeoutMs / 1000} s`));
    });
  let cancelTimeout = startTimeout();
  async function* restartingTimeout(body: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of body) {
      cancelTimeout();
      cancelTimeout = startTimeout();
      yield chunk;
    }
  }
  try {
    const body = bodyOf(await followRedirects(new URL(url), attempt.signal));
    // The callers name the URL, without its secrets.
    const bytes = await readInputStream(restartingTimeout(body), 'it');
    attempt.signal.throwIfAborted();
    return bytes;
  } catch (error) {
    attempt.signal.throwIfAborted();
    throw explain(error);
  } finally {
    cancelTimeout();
    stopForwarding?.();
  }
}

function explain(error: unknown): unknown {
  // A host with several addresses fails with one error for each, and an empty message.
  if (error instanceof AggregateError) return new Error(errorMessage(error.errors[0]));
  // Node.js says only "aborted" or "socket hang up" when the server closes the connection.
  const isLost = error instanceof Error && 'code' in error && error.code === 'ECONNRESET';
  return isLost ? new ConnectionLostError('the connection was lost', { cause: error }) : error;
}

async function followRedirects(first: URL, signal: AbortSignal): Promise<IncomingMessage> {
  let url = first;
  for (let redirects = 0; redirects <= maxRedirects; redirects++) {
    const request = await createRequest(url, signal);
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request.on('response', resolve).on('error', reject).end();
    });
    const { statusCode = 0, headers } = response;
    if (statusCode >= 200 && statusCode < 300) return response;
    response.destroy();
    if (!redirectStatuses.includes(statusCode) || headers.location === undefined)
      throw new HttpStatusError(response);
    url = new URL(headers.location, url);
  }
  throw new Error(`it redirects more than ${maxRedirects} times`);
}

async function createRequest(url: URL, signal: AbortSignal): Promise<ClientRequest> {
  if (url.username + url.password !== '')
    throw new Error('a user or a password in the URL is not supported');
  const headers = {
    Host: url.host,
    Accept: '*/*',
    'Accept-Encoding': 'gzip',
    'User-Agent': 'frontdesk',
  };
  if (url.protocol === 'https:') {
    const socket = await connectTlsTo(url, clientTlsOptions(), signal);
    return httpsRequest(url, { headers, signal, createConnection: () => socket });
  }
  const proxy = chooseProxy(url);
  // With NODE_USE_ENV_PROXY, the global agents would choose a proxy by rules of their own.
  if (proxy === undefined) return httpRequest(url, { headers, signal, agent: false });
  // Most proxies refuse a tunnel to port 80, so they get the whole URL (RFC 9112, section 3.2.2).
  const credentials = decodeURIComponent(`${proxy.username}:${proxy.password}`);
  const authorization = credentials !== ':' && {
    'Proxy-Authorization': `Basic ${Buffer.from(credentials).toString('base64')}`,
  };
  return requestOf(proxy)(proxy.origin, {
    ...(proxy.protocol === 'https:' && tlsOptionsOf(proxy)),
    path: url.origin + url.pathname + url.search,
    headers: { ...headers, ...authorization },
    signal,
    agent: false,
  });
}

const requestOf = ({ protocol }: URL): typeof httpsRequest =>
  protocol === 'https:' ? httpsRequest : httpRequest;

/** The certificate is checked against `host`. SNI does not allow an IP address. */
function tlsOptionsOf(url: URL): RequestOptions {
  const { host } = hostAndPort(url.href);
  return { ...clientTlsOptions(), host, servername: serverNameOf(host) };
}

/** The pipeline passes an error of the response on to the stream that it returns. */
const bodyOf = (response: IncomingMessage): AsyncIterable<Buffer> =>
  response.headers['content-encoding'] === 'gzip'
    ? pipeline(response, createGunzip(), () => undefined)
    : response;
