// Connects the API client to the server of a kubeconfig's current context, with its credentials.
import { validateHeaderValue } from 'node:http';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { checkServerIdentity, TLSSocket, type ConnectionOptions } from 'node:tls';
import {
  basicAuthorization,
  impersonationHeaders,
  readCredentials,
  readServerEndpoint,
  type RequestHeaders,
  type ServerEndpoint,
} from '../../apiserver/kubeconfig/connection.js';
import { clientTlsOptions, serverNameOf } from '../../runtime/net/tls-options.js';
import { systemTimer, type Timer } from '../../runtime/timer.js';
import { ApiClient } from '../api-client.js';
import { RequestRefusedError, type Connection, type ConnectionRequest } from './connection.js';
import { dial } from './dial.js';
import type { ExpiringCredentials } from './exec-plugin.js';
import { Http1Connection } from './http1-connection.js';
import { Http2Connection } from './http2-connection.js';
import { readClientConfig, type ClientConfig } from './kubeconfig-loader.js';
import type { ClientTransport, HttpRequest, HttpResponse } from './transport.js';

/** A server refuses the requests that crossed its GOAWAY frame. */
const maxAttempts = 3;
/** The kubelet rotates a Pod's token. client-go reads the file again after the same time. */
const tokenFileMaxAgeMs = 60_000;

/** Without a `path`, it reads $KUBECONFIG, ./frontdesk-data/kubeconfig or ~/.kube/config. */
export async function openClient(path: string | undefined): Promise<ApiClient> {
  const config = await readClientConfig(path);
  return new ApiClient(await HttpTransport.open(config), { namespace: config.namespace });
}

/** The connections and headers that belong to one set of credentials. */
interface Session {
  /** Undefined for an http:// server. */
  readonly tls: ConnectionOptions | undefined;
  /** The client certificate in PEM. */
  readonly certificate: string | undefined;
  readonly connections: Set<Connection>;
  readonly headers: RequestHeaders;
  readonly expiresAtMs: number;
}

export class HttpTransport implements ClientTransport {
  readonly #config: ClientConfig;
  readonly #server: ServerEndpoint;
  readonly #timer: Timer;
  #session: Session;
  #renewal: Promise<void> | undefined;

  private constructor(
    config: ClientConfig,
    server: ServerEndpoint,
    session: Session,
    timer: Timer,
  ) {
    this.#config = config;
    this.#server = server;
    this.#session = session;
    this.#timer = timer;
  }

  /** The timer limits the handshakes and schedules the pings. */
  static async open(config: ClientConfig, timer = systemTimer): Promise<HttpTransport> {
    const server = await readServerEndpoint(config.cluster);
    return new HttpTransport(config, server, await openSession(config, server), timer);
  }

  async request(request: HttpRequest): Promise<HttpResponse> {
    if (Date.now() >= this.#session.expiresAtMs) await (this.#renewal ??= this.#renew());
    const session = this.#session;
    const response = await this.#send(request, session);
    if (response.code !== 401) return response;

    // The credentials may have been replaced before they expired, so they are read again.
    this.#session = { ...this.#session, expiresAtMs: 0 };
    // An exec plugin can prompt the user, so it runs only for the next request.
    if (this.#config.user.tokenFile === undefined) return response;
    // An unread response would keep its connection busy.
    const body = Readable.from([await buffer(response.body)]);
    await (this.#renewal ??= this.#renew());
    const isRotated = this.#session.headers['Authorization'] !== session.headers['Authorization'];
    return isRotated ? this.#send(request, this.#session) : { ...response, body };
  }

  async #send(
    { method, path, headers, body, signal }: HttpRequest,
    session: Session,
  ): Promise<HttpResponse> {
    const request: ConnectionRequest = {
      method,
      path: checkPath(`${this.#server.url.pathname.replace(/\/$/, '')}${path}`),
      headers: normalizeHeaders({
        ...headers,
        ...session.headers,
        ...(body !== undefined && { 'Content-Length': String(body.length) }),
      }),
      body,
      signal,
    };
    for (let attempt = 1; ; attempt++) {
      const connection =
        [...session.connections].find(({ isAvailable }) => isAvailable) ??
        (await this.#connect(session, signal));
      try {
        return await connection.request(request);
      } catch (error) {
        if (!(error instanceof RequestRefusedError) || attempt === maxAttempts) throw error;
      }
    }
  }

  close(): void {
    for (const connection of this.#session.connections) connection.close();
  }

  async #connect({ tls, connections }: Session, signal: AbortSignal): Promise<Connection> {
    const socket = await dial({ server: this.#server, tls, timer: this.#timer, signal });
    const { url } = this.#server;
    const connection =
      socket instanceof TLSSocket && socket.alpnProtocol === 'h2'
        ? new Http2Connection(socket, url, this.#timer)
        : new Http1Connection(socket, url);
    connections.add(connection);
    socket.once('close', () => connections.delete(connection));
    return connection;
  }

  /** Reads the credentials again, once for all concurrent requests. */
  async #renew(): Promise<void> {
    try {
      const renewed = await openSession(this.#config, this.#server);
      const { certificate, connections } = this.#session;
      // A new client certificate needs new connections. The old ones may still serve a watch, and
      // the idle ones do not keep the process alive.
      this.#session = renewed.certificate === certificate ? { ...renewed, connections } : renewed;
    } finally {
      this.#renewal = undefined;
    }
  }
}

/** An HTTP/2 server would reset the stream, which looks like a lost connection. */
function checkPath(path: string): string {
  if (/[^\x21-\xff]/.test(path))
    throw new Error(`the request path ${JSON.stringify(path)} contains unescaped characters`);
  return path;
}

/**
 * Trims the values, and throws if one has a control character. Over HTTP/2, a Node.js server ignores
 * such a header, and would serve a request without its impersonation with the user's own rights.
 */
function normalizeHeaders(headers: RequestHeaders): RequestHeaders {
  const entries = Object.entries(headers).map(([name, values]) => {
    const normalize = (value: string): string => {
      validateHeaderValue(name, value);
      // String.trim() would also remove 0xA0, which is the last byte of some UTF-8 characters.
      return value.replace(/^[ \t]+|[ \t]+$/g, '');
    };
    return [name, Array.isArray(values) ? values.map(normalize) : normalize(values)] as const;
  });
  return Object.fromEntries(entries);
}

async function openSession(config: ClientConfig, server: ServerEndpoint): Promise<Session> {
  const { url, serverName, ca, skipsVerification } = server;
  const impersonation = impersonationHeaders(config.user);
  const isTls = url.protocol === 'https:';
  // Like kubectl, the client never sends the user's credentials over plain HTTP.
  const credentials = isTls ? await obtainCredentials(config, ca) : {};
  const { authorization = authorizationInUrl(url), keyPair, expiresAtMs = Infinity } = credentials;
  const tls: ConnectionOptions = {
    ...clientTlsOptions({ ca, cert: keyPair?.certificate, key: keyPair?.key }),
    ALPNProtocols: ['h2', 'http/1.1'],
    rejectUnauthorized: !skipsVerification,
    servername: serverNameOf(serverName),
    checkServerIdentity: (_host, certificate) => checkServerIdentity(serverName, certificate),
  };
  const headers = { ...(authorization && { Authorization: authorization }), ...impersonation };
  return {
    tls: isTls ? tls : undefined,
    certificate: keyPair?.certificate,
    connections: new Set(),
    headers,
    expiresAtMs,
  };
}

/** As in kubectl, the exec plugin runs only if the user has no other credentials. */
async function obtainCredentials(
  { user, cluster }: ClientConfig,
  ca: string | undefined,
): Promise<ExpiringCredentials> {
  const credentials = await readCredentials(user);
  if (user.tokenFile !== undefined)
    return { ...credentials, expiresAtMs: Date.now() + tokenFileMaxAgeMs };
  if (user.exec === undefined || Object.keys(credentials).length > 0) return credentials;
  // Most kubeconfigs have no plugin, so their commands start without node:child_process.
  const { runExecPlugin } = await import('./exec-plugin.js');
  return runExecPlugin(user.exec, cluster, ca);
}

const authorizationInUrl = ({ username, password }: URL): string | undefined =>
  username === ''
    ? undefined
    : basicAuthorization(decodeURIComponent(username), decodeURIComponent(password));
