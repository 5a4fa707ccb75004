// Sends plain HTTPS requests and raw watches with the admin certificate from a kubeconfig. It is
// for tests that check status codes, headers and exact bodies, which a client library would hide.
import { readFile } from 'node:fs/promises';
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { connect, type TLSSocket } from 'node:tls';
import { WatchStream } from './watch-stream.ts';

export type Json = Record<string, any>; // oxlint-disable-line typescript/no-explicit-any -- tests reach into bodies and let expect() complain

export interface ApiResponse {
  readonly code: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
  /** The parsed body. */
  readonly json: Json;
}

export interface ApiRequestOptions {
  readonly headers?: Record<string, string>;
  readonly signal?: AbortSignal;
  /** Whether to present the admin certificate. Default: true. */
  readonly isAdmin?: boolean;
}

export class ApiClient {
  readonly url: URL;
  private readonly kubeconfig: string;
  private readonly admin: Agent;
  private readonly anonymous: Agent;

  constructor(url: string, kubeconfig: string) {
    this.url = new URL(url);
    this.kubeconfig = kubeconfig;
    this.anonymous = new Agent({
      keepAlive: true,
      ca: this.kubeconfigField('certificate-authority-data'),
    });
    this.admin = new Agent({ keepAlive: true, ...this.credentials() });
  }

  static async fromKubeconfig(url: string, path: string): Promise<ApiClient> {
    return new ApiClient(url, await readFile(path, 'utf8'));
  }

  get(path: string, requestOptions: ApiRequestOptions = {}): Promise<ApiResponse> {
    return this.send('GET', path, undefined, requestOptions);
  }

  delete(path: string, body?: unknown): Promise<ApiResponse> {
    return this.send('DELETE', path, body);
  }

  post(path: string, body: unknown, requestOptions: ApiRequestOptions = {}): Promise<ApiResponse> {
    return this.send('POST', path, body, requestOptions);
  }

  put(path: string, body: unknown, requestOptions: ApiRequestOptions = {}): Promise<ApiResponse> {
    return this.send('PUT', path, body, requestOptions);
  }

  patch(
    path: string,
    type: 'json' | 'merge' | 'strategic' | 'apply',
    body: unknown,
  ): Promise<ApiResponse> {
    return this.send('PATCH', path, body, { headers: { 'Content-Type': patchTypes[type] } });
  }

  /** Sends a string or byte array unchanged, and any other body as JSON. */
  async send(
    method: string,
    path: string,
    body?: unknown,
    requestOptions: ApiRequestOptions = {},
  ): Promise<ApiResponse> {
    const response = await this.open(method, path, body, requestOptions);
    const chunks: Buffer[] = [];
    // Safe because no encoding is set on the stream.
    for await (const chunk of response) chunks.push(chunk as Buffer);
    const text = Buffer.concat(chunks).toString();
    return {
      code: response.statusCode ?? 0,
      headers: response.headers,
      text,
      get json(): Json {
        return JSON.parse(text) as Json;
      },
    };
  }

  /** Opens a watch. Rejects if the response status is not 200. */
  async watch(path: string, headers: Record<string, string> = {}): Promise<WatchStream> {
    const response = await this.open('GET', path, undefined, { headers });
    if (response.statusCode !== 200) {
      response.resume();
      throw new Error(`watch answered ${String(response.statusCode)}`);
    }
    return new WatchStream(response);
  }

  /** Resolves when the response headers arrive. The caller reads the body. */
  open(
    method: string,
    path: string,
    body?: unknown,
    requestOptions: ApiRequestOptions = {},
  ): Promise<IncomingMessage> {
    const isRaw = typeof body === 'string' || body instanceof Uint8Array;
    const bytes = body === undefined || isRaw ? body : JSON.stringify(body);
    const type: Record<string, string> = isRaw || body === undefined ? {} : jsonType;
    return new Promise((resolve, reject) => {
      const { hostname: host, port } = this.url;
      const agent = requestOptions.isAdmin === false ? this.anonymous : this.admin;
      // Node.js frames the body of a DELETE only if Content-Length is set.
      const isChunked = requestOptions.headers?.['Transfer-Encoding'] !== undefined;
      const length =
        bytes === undefined || isChunked
          ? {}
          : { 'Content-Length': String(Buffer.byteLength(bytes)) };
      const headers = { ...type, ...length, ...requestOptions.headers };
      const { signal } = requestOptions;
      const options = { agent, host, port, path, method, headers, ...(signal && { signal }) };
      const sent = request(options, resolve);
      sent.once('error', reject);
      sent.end(bytes);
    });
  }

  /** Opens a raw TLS connection, for requests that an HTTP client would not send. */
  socket(): Promise<TLSSocket> {
    return new Promise((resolve, reject) => {
      const { hostname: host, port } = this.url;
      const socket = connect({ host, port: Number(port), ...this.credentials() }, () => {
        socket.off('error', reject);
        resolve(socket);
      });
      socket.once('error', reject);
    });
  }

  close(): void {
    this.admin.destroy();
    this.anonymous.destroy();
  }

  credentials(): { ca: Buffer; cert: Buffer; key: Buffer } {
    return {
      ca: this.kubeconfigField('certificate-authority-data'),
      cert: this.kubeconfigField('client-certificate-data'),
      key: this.kubeconfigField('client-key-data'),
    };
  }

  private kubeconfigField(name: string): Buffer {
    const text = new RegExp(`${name}: (\\S+)`).exec(this.kubeconfig)?.[1];
    if (text === undefined) throw new Error(`the kubeconfig has no ${name}`);
    return Buffer.from(text, 'base64');
  }
}

const jsonType = { 'Content-Type': 'application/json' };

const patchTypes = {
  json: 'application/json-patch+json',
  merge: 'application/merge-patch+json',
  strategic: 'application/strategic-merge-patch+json',
  apply: 'application/apply-patch+yaml',
} as const;
