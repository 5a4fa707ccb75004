// A small API client. Its transport knows the server and the credentials.
import { setTimeout as delay } from 'node:timers/promises';
import type { Status } from '../apiserver/apimachinery/api-error.js';
import { parseTrustedJson } from '../apiserver/apimachinery/json/json.js';
import { isJsonObject } from '../apiserver/apimachinery/kube-object.js';
import type { WatchEvent } from '../apiserver/apimachinery/local-client-types.js';
import { readDocuments } from '../apiserver/apimachinery/manifest-reader.js';
import type { ClientTransport, HttpRequest, HttpResponse } from './transport/transport.js';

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

export interface ApiClientOptions {
  /** The namespace of the kubeconfig's context. */
  readonly namespace: string;
  readonly userAgent?: string;
  /** Ends the client's requests and waits. */
  readonly signal?: AbortSignal | undefined;
  /** The limit for each request, including its response's body. By default, or with 0, there is none. */
  readonly requestTimeoutMs?: number | undefined;
}

export class ServerError extends Error {
  readonly code: number;
  /** Undefined if the response was not a Status, such as the error page of a proxy. */
  readonly status: Status | undefined;

  constructor(code: number, message: string, status?: Status) {
    super(message);
    this.name = 'ServerError';
    this.code = code;
    this.status = status;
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
  readonly #userAgent: string;
  readonly #signal: AbortSignal | undefined;
  readonly #requestTimeoutMs: number;

  constructor(transport: ClientTransport, options: ApiClientOptions) {
    this.namespace = options.namespace;
    this.#transport = transport;
    this.#userAgent = options.userAgent ?? 'frontdesk/0.1';
    this.#signal = options.signal;
    this.#requestTimeoutMs = options.requestTimeoutMs ?? 0;
  }

  /** Returns the parsed body. Throws a ServerError if the request fails. */
  async json(apiRequest: ApiRequest): Promise<unknown> {
    const { body } = await this.send(apiRequest);
    return parseTrustedJson(body);
  }

  async send(apiRequest: ApiRequest): Promise<ApiResponse> {
    const response = await this.#request(apiRequest);
    const warnings = response.warnings.map(warningText);
    return { code: response.code, body: await readBody(response), warnings };
  }

  /** Yields the text of a streaming response as it arrives. */
  async *stream(apiRequest: ApiRequest): AsyncGenerator<string> {
    const { body } = await this.#request(apiRequest);
    const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
    for await (const chunk of body) yield decoder.decode(chunk, { stream: true });
    yield decoder.decode();
  }

  /** Yields the lines of a streaming response as they arrive. */
  async *lines(apiRequest: ApiRequest): AsyncGenerator<string> {
    const { body } = await this.#request(apiRequest);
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
    return delay(durationMs, undefined, { signal: this.#signal });
  }

  close(): void {
    this.#transport.close();
  }

  async #request(apiRequest: ApiRequest): Promise<HttpResponse> {
    const { method = 'GET', path, body, onWarning } = apiRequest;
    const { accept = 'application/json', contentType = 'application/json' } = apiRequest;
    const signal = combineSignals(this.#signal, apiRequest.signal);
    signal.throwIfAborted();
    const response = await this.#requestWithinTimeout({
      method,
      path,
      headers: {
        Accept: accept,
        'User-Agent': this.#userAgent,
        ...(body !== undefined && { 'Content-Type': contentType }),
      },
      body: body === undefined ? undefined : Buffer.from(body),
      signal,
    });
    for (const header of response.warnings) onWarning?.(warningText(header));
    if (response.code >= 400) throw toServerError(await readBody(response), response.code);
    return response;
  }

  async #requestWithinTimeout(request: HttpRequest): Promise<HttpResponse> {
    const timeoutMs = this.#requestTimeoutMs;
    if (timeoutMs === 0) return this.#transport.request(request);
    const timeout = AbortSignal.timeout(Math.ceil(timeoutMs));
    const signal = AbortSignal.any([request.signal, timeout]);
    const response = await this.#transport
      .request({ ...request, signal })
      .catch((error: unknown) => {
        throw timeout.aborted ? new RequestTimeoutError(timeoutMs, false) : error;
      });
    async function* body(): AsyncGenerator<Uint8Array> {
      try {
        yield* response.body;
      } catch (error) {
        throw timeout.aborted ? new RequestTimeoutError(timeoutMs, true) : error;
      }
    }
    return { ...response, body: body() };
  }
}

/** Avoids AbortSignal.any where it can, because each call leaks a little on a long-lived signal. */
const combineSignals = (first?: AbortSignal, second?: AbortSignal): AbortSignal =>
  first && second
    ? AbortSignal.any([first, second])
    : (first ?? second ?? new AbortController().signal);

/** Parses one line of a watch. Throws a ServerError for an ERROR event. */
export function parseWatchEvent<T>(line: string): WatchEvent<T> {
  // Safe because each line of a watch is an event.
  const event = parseTrustedJson(line) as unknown as
    WatchEvent<T> | { type: 'ERROR'; object: Status };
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
function toServerError(body: string, code: number): ServerError {
  try {
    const status = readDocuments(Buffer.from(body))[0]?.value;
    if (isJsonObject(status) && typeof status['message'] === 'string') {
      const reason = typeof status['reason'] === 'string' ? ` (${status['reason']})` : '';
      const message = `error from server${reason}: ${status['message']}`;
      // Safe because the fields that callers read from a Status are optional.
      return new ServerError(code, message, status as unknown as Status);
    }
  } catch {
    // Any other body is shown as it is.
  }
  const text = body.trim() === '' ? `status ${code}` : body.trim();
  return new ServerError(code, `error from server: ${text}`);
}

/** Extracts the text of `299 - "text"`. The header is UTF-8, which Node.js reads as Latin-1. */
const warningText = (header: string): string =>
  Buffer.from(header, 'latin1')
    .toString()
    .replace(/^\d{3} \S+ "(.*)"$/s, '$1')
    .replace(/\\(.)/g, '$1');
