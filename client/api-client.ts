// A small API client. Its transport knows the server and the credentials.
import { setTimeout as delay } from 'node:timers/promises';
import type { Status } from '../apiserver/apimachinery/api-error.ts';
import { parseTrustedJson } from '../apiserver/apimachinery/json/json.ts';
import { isJsonObject } from '../apiserver/apimachinery/kube-object.ts';
import type { WatchEvent } from '../apiserver/apimachinery/local-client-types.ts';
import { readDocuments } from '../apiserver/apimachinery/manifest-reader.ts';
import {
  ConnectionLostError,
  type ClientTransport,
  type HttpRequest,
  type HttpResponse,
} from './transport/transport.ts';

export interface ApiResponse {
  readonly code: number;
  readonly body: string;
  readonly warnings: readonly string[];
}

export interface ApiRequest {
  readonly method?: string;
  readonly path: string;
  readonly accept?: string;
  readonly contentType?: string | undefined;
  readonly body?: string | undefined;
  /** Ends this request alone. */
  readonly signal?: AbortSignal | undefined;
  /** Receives the warnings of any response, also of a stream or a failure. */
  readonly onWarning?: ((text: string) => void) | undefined;
}

type InternalRequest = ApiRequest & Pick<HttpRequest, 'acceptsGzip'>;

export interface ApiClientOptions {
  /** The namespace of the kubeconfig's context. */
  readonly namespace: string;
  readonly userAgent?: string;
  /** Ends the client's requests and waits. */
  readonly signal?: AbortSignal | undefined;
  /** The limit for each request, with its retries and its response's body. By default, or with 0, there is none. */
  readonly requestTimeoutMs?: number | undefined;
  /** How often a request is repeated after a Retry-After, or a GET after a lost connection. Default: 0. */
  readonly maxRetries?: number | undefined;
  /** Called before the wait for each retry. */
  readonly onRetry?: ((error: unknown, delayMs: number) => void) | undefined;
}

/** The default of client-go. */
export const kubectlMaxRetries = 10;
const lostConnectionDelayMs = 1000;

export class ServerError extends Error {
  readonly code: number;
  /** Undefined if the response was not a Status, such as the error page of a proxy. */
  readonly status: Status | undefined;
  /** From the Retry-After header. Flow control sends it without a Status. */
  readonly retryAfterSeconds: number | undefined;

  constructor(code: number, message: string, status?: Status, retryAfterSeconds?: number) {
    super(message);
    this.name = 'ServerError';
    this.code = code;
    this.status = status;
    this.retryAfterSeconds = retryAfterSeconds;
  }
}

export class RequestTimeoutError extends Error {
  /** Whether the response had begun, as that of a watch does at once. */
  readonly hasResponse: boolean;

  constructor(timeoutMs: number, hasResponse: boolean) {
    super(`the request did not finish within ${timeoutMs / 1000}s (--request-timeout)`);
    this.name = 'RequestTimeoutError';
    this.hasResponse = hasResponse;
  }
}

const newline = 0x0a;

export class ApiClient {
  readonly namespace: string;
  readonly #transport: ClientTransport;
  readonly #options: ApiClientOptions;

  constructor(transport: ClientTransport, options: ApiClientOptions) {
    this.namespace = options.namespace;
    this.#transport = transport;
    this.#options = options;
  }

  /** Returns the parsed body. Throws a ServerError if the request fails. */
  async json(apiRequest: ApiRequest): Promise<unknown> {
    const { body } = await this.send(apiRequest);
    return parseTrustedJson(body);
  }

  send(apiRequest: ApiRequest): Promise<ApiResponse> {
    return this.#request({ ...apiRequest, acceptsGzip: true }, async (response) => ({
      code: response.code,
      body: await readBody(response),
      warnings: response.warnings.map(warningText),
    }));
  }

  /** Resolves to the body of a streaming response, once its head has arrived. */
  bytes(apiRequest: ApiRequest): Promise<AsyncIterable<Uint8Array>> {
    return this.#request(apiRequest, (response) => response.body);
  }

  /** Yields the text of a streaming response as it arrives. */
  async *stream(apiRequest: ApiRequest): AsyncGenerator<string> {
    const body = await this.bytes(apiRequest);
    const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
    for await (const chunk of body) yield decoder.decode(chunk, { stream: true });
    yield decoder.decode();
  }

  /** Yields the lines of a streaming response as they arrive. */
  async *lines(apiRequest: ApiRequest): AsyncGenerator<string> {
    const body = await this.bytes(apiRequest);
    // Only whole lines are decoded, which takes much less time than a streaming decoder.
    let partialLine: Uint8Array[] = [];
    for await (const chunk of body) {
      const end = chunk.lastIndexOf(newline);
      if (end === -1) {
        partialLine.push(chunk);
        continue;
      }
      const text = Buffer.concat([...partialLine, chunk.subarray(0, end)]).toString();
      partialLine = [chunk.subarray(end + 1)];
      for (const line of text.split('\n')) if (line !== '') yield line;
    }
  }

  /** Waits between two polls. Rejects when the client's signal aborts. */
  pause(durationMs: number): Promise<void> {
    return delay(durationMs, undefined, { signal: this.#options.signal });
  }

  close(): void {
    this.#transport.close();
  }

  /** A failure of `read` is retried too, so it must not pass on a part of the body. */
  async #request<T>(
    apiRequest: InternalRequest,
    read: (response: HttpResponse) => T | Promise<T>,
  ): Promise<T> {
    const { requestTimeoutMs: timeoutMs = 0, maxRetries = 0, onRetry } = this.#options;
    const timeout = timeoutMs === 0 ? undefined : AbortSignal.timeout(Math.ceil(timeoutMs));
    const request = this.#toHttpRequest(apiRequest, timeout);
    const { signal } = request;
    for (let retries = 0; ; retries++) {
      try {
        signal.throwIfAborted();
        const received = await this.#transport.request(request);
        const response = timeout ? explainTimeout(received, timeout, timeoutMs) : received;
        for (const header of response.warnings) apiRequest.onWarning?.(warningText(header));
        if (response.code >= 400) throw await toServerError(response);
        return await read(response);
      } catch (error) {
        if (timeout?.aborted === true && !(error instanceof RequestTimeoutError))
          throw new RequestTimeoutError(timeoutMs, false);
        const delayMs = retryDelayMs(error, request.method);
        if (delayMs === undefined || retries >= maxRetries || signal.aborted) throw error;
        onRetry?.(error, delayMs);
        // If the signal ends the wait, the next attempt throws its reason.
        await delay(delayMs, undefined, { signal }).catch(() => undefined);
      }
    }
  }

  #toHttpRequest(apiRequest: InternalRequest, timeout: AbortSignal | undefined): HttpRequest {
    const { method = 'GET', path, body, acceptsGzip = false } = apiRequest;
    const { accept = 'application/json', contentType = 'application/json' } = apiRequest;
    const { userAgent = 'frontdesk/0.1', signal } = this.#options;
    return {
      method,
      path,
      headers: {
        Accept: accept,
        'User-Agent': userAgent,
        ...(body !== undefined && { 'Content-Type': contentType }),
      },
      body: body === undefined ? undefined : Buffer.from(body),
      acceptsGzip,
      signal: combineSignals(combineSignals(signal, apiRequest.signal), timeout),
    };
  }
}

/** Returns undefined for a failure that client-go does not retry (rest/with_retry.go). */
function retryDelayMs(error: unknown, method: string): number | undefined {
  if (error instanceof ConnectionLostError)
    return method === 'GET' ? lostConnectionDelayMs : undefined;
  if (!(error instanceof ServerError) || error.retryAfterSeconds === undefined) return undefined;
  return error.code === 429 || error.code >= 500 ? error.retryAfterSeconds * 1000 : undefined;
}

function explainTimeout(
  response: HttpResponse,
  timeout: AbortSignal,
  timeoutMs: number,
): HttpResponse {
  async function* body(): AsyncGenerator<Uint8Array> {
    try {
      yield* response.body;
    } catch (error) {
      throw timeout.aborted ? new RequestTimeoutError(timeoutMs, true) : error;
    }
  }
  return { ...response, body: body() };
}

const combineSignals = (first?: AbortSignal, second?: AbortSignal): AbortSignal =>
  first && second
    ? AbortSignal.any([first, second])
    : (first ?? second ?? new AbortController().signal);

/** Parses one line of a watch. Throws a ServerError for an ERROR event. */
export function parseWatchEvent<T>(line: string): WatchEvent<T> {
  // Safe because each line of a watch is an event.
  const event = parseTrustedJson(line) as unknown as
    | WatchEvent<T>
    | { type: 'ERROR'; object: Status };
  if (event.type !== 'ERROR') return event;
  const { code = 500, message = '' } = event.object;
  throw new ServerError(code, message, event.object);
}

async function readBody({ body }: HttpResponse): Promise<string> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of body) chunks.push(chunk);
  return Buffer.concat(chunks).toString();
}

/** The body is usually a Status, in JSON or YAML. */
async function toServerError(response: HttpResponse): Promise<ServerError> {
  const { code, retryAfter = '', credentialProblem } = response;
  const hint = credentialProblem === undefined ? '' : `; ${credentialProblem}`;
  const body = await readBody(response);
  // Like client-go, this ignores a date. Six digits are within the range of a timer.
  const retryAfterSeconds = /^\d{1,6}$/.test(retryAfter) ? Number(retryAfter) : undefined;
  try {
    const status = readDocuments(Buffer.from(body))[0]?.value;
    if (isJsonObject(status) && typeof status['message'] === 'string') {
      const reason = typeof status['reason'] === 'string' ? ` (${status['reason']})` : '';
      status['message'] += hint;
      const message = `error from server${reason}: ${status['message']}`;
      // Safe because the fields that callers read from a Status are optional.
      return new ServerError(code, message, status as unknown as Status, retryAfterSeconds);
    }
  } catch {
    // Any other body is shown as it is.
  }
  const text = body.trim() === '' ? `status ${code}` : body.trim();
  return new ServerError(code, `error from server: ${text}${hint}`, undefined, retryAfterSeconds);
}

/** Extracts the text of `299 - "text"`. The header is UTF-8, which Node.js reads as Latin-1. */
const warningText = (header: string): string =>
  Buffer.from(header, 'latin1')
    .toString()
    .replace(/^\d{3} \S+ "(.*)"$/s, '$1')
    .replace(/\\(.)/g, '$1');
