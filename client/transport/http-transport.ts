// Connects the API client to the server of a kubeconfig's current context, with its credentials.
import { X509Certificate } from 'node:crypto';
import { validateHeaderValue } from 'node:http';
import { pipeline, Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { checkServerIdentity, type ConnectionOptions } from 'node:tls';
import {
  impersonationHeaders,
  readServerEndpoint,
  type Credentials,
  type RequestHeaders,
  type ServerEndpoint,
} from '../../apiserver/kubeconfig/connection.ts';
import { keepProcessAlive } from '../../runtime/process/keep-process-alive.ts';
import { chooseProxy, parseProxyUrl } from '../../runtime/net/proxy.ts';
import { clientTlsOptions, serverNameOf } from '../../runtime/net/tls-options.ts';
import { systemTimer, type Timer } from '../../runtime/time/timer.ts';
import { ApiClient, kubectlMaxRetries } from '../api-client.ts';
import { SharedTask } from '../shared-task.ts';
import { ConnectionPool } from './connection-pool.ts';
import { headerValues, type ConnectionResponse } from './connection.ts';
import { fileMaxAgeMs, obtainCredentials } from './credentials.ts';
import { readClientConfig, type ClientConfig } from './kubeconfig-loader.ts';
import type { ClientTransport, HttpRequest, HttpResponse } from './transport.ts';

const maxRedirects = 10;
/** An exec plugin that waits for a login takes longer than the timeout of a request. */
const minRenewalMs = 300_000;

/** Without a `path`, it reads $KUBECONFIG or ./frontdesk-data/kubeconfig. */
export async function openClient(path: string | undefined): Promise<ApiClient> {
  const config = await readClientConfig(path);
  const options = { namespace: config.namespace, maxRetries: kubectlMaxRetries };
  return new ApiClient(await HttpTransport.open(config), options);
}

/** The connections and headers that belong to one set of credentials. */
interface Session {
  /** The client certificate in PEM. */
  readonly certificate: string | undefined;
  readonly pool: ConnectionPool;
  readonly headers: RequestHeaders;
  expiresAtMs: number;
  /** Whether the server has answered 401 to these credentials. */
  isRejected: boolean;
}

/** The settings that stay the same when the credentials change. */
interface SessionDeps {
  readonly config: ClientConfig;
  readonly server: ServerEndpoint;
  readonly proxy: URL | undefined;
  readonly timer: Timer;
}

export class HttpTransport implements ClientTransport {
  readonly #deps: SessionDeps;
  #session: Session;
  readonly #renewal: SharedTask<void>;

  private constructor(deps: SessionDeps, session: Session) {
    this.#deps = deps;
    this.#session = session;
    const minimumRun = { durationMs: minRenewalMs, timer: deps.timer };
    this.#renewal = new SharedTask((signal) => this.#renew(signal), minimumRun);
  }

  /** The timer limits the handshakes and schedules the pings. The signal stops an exec plugin. */
  static async open(
    config: ClientConfig,
    timer = systemTimer,
    signal?: AbortSignal,
  ): Promise<HttpTransport> {
    const server = await readServerEndpoint(config.cluster);
    const deps = { config, server, proxy: findProxy(config, server), timer };
    return new HttpTransport(deps, await keepProcessAlive(openSession(deps, signal)));
  }

  async request(request: HttpRequest): Promise<HttpResponse> {
    const { url } = this.#deps.server;
    let path = `${url.pathname.replace(/\/$/, '')}${request.path}`;
    for (let redirects = 0; ; redirects++) {
      const response = await this.#sendAuthenticated({ ...request, path });
      const isRedirect = response.code >= 300 && response.code < 400;
      const [location] = isRedirect ? headerValues(response, 'location') : [];
      if (location === undefined) return decode(response, this.#session);
      await buffer(response.body);
      const target = new URL(location, url.origin + path);
      // Another host must not get the credentials, and only 307 and 308 ask to repeat a write.
      const keepsMethod = request.method === 'GET' || response.code >= 307;
      if (target.origin !== url.origin || !keepsMethod || redirects === maxRedirects)
        throw new Error(
          `${url.host} redirected the request to ${target.origin}${target.pathname}; ` +
            "check the kubeconfig's server and credentials",
        );
      path = target.pathname + target.search;
    }
  }

  close(): void {
    this.#session.pool.close();
  }

  async #sendAuthenticated(request: HttpRequest): Promise<ConnectionResponse> {
    const { isRejected, expiresAtMs } = this.#session;
    if (isRejected || Date.now() >= expiresAtMs)
      await keepProcessAlive(this.#renewal.join(request.signal));
    const session = this.#session;
    const response = await this.#send(request, session);
    if (response.code !== 401) return response;

    // The credentials may have been replaced before they expired, so they are read again.
    session.isRejected = true;
    // An exec plugin can prompt the user, so it runs only for the next request.
    if (fileMaxAgeMs(this.#deps.config.user) === undefined) return response;
    // An unread response would keep its connection busy.
    const body = Readable.from([await buffer(response.body)]);
    await this.#renewal.join(request.signal);
    const renewed = this.#session;
    const isRotated =
      renewed.certificate !== session.certificate ||
      renewed.headers['Authorization'] !== session.headers['Authorization'];
    return isRotated ? this.#send(request, renewed) : { ...response, body };
  }

  #send(request: HttpRequest, session: Session): Promise<ConnectionResponse> {
    const { path, headers, body } = request;
    const acceptsGzip =
      request.acceptsGzip === true && this.#deps.config.cluster['disable-compression'] !== true;
    return session.pool.request({
      ...request,
      path: checkPath(path),
      headers: normalizeHeaders({
        ...headers,
        ...session.headers,
        ...(acceptsGzip && { 'Accept-Encoding': 'gzip' }),
        ...(body !== undefined && { 'Content-Length': String(body.length) }),
      }),
    });
  }

  async #renew(signal: AbortSignal): Promise<void> {
    const previous = this.#session;
    try {
      this.#session = await openSession(this.#deps, signal, previous);
    } catch (error) {
      // Files are incomplete for a moment while they are rotated, and the old credentials still work.
      const maxAgeMs = fileMaxAgeMs(this.#deps.config.user);
      if (maxAgeMs === undefined || previous.isRejected) throw error;
      previous.expiresAtMs = Date.now() + maxAgeMs;
    }
    if (this.#session.pool !== previous.pool) previous.pool.retireConnections();
  }
}

function findProxy(
  { cluster, checkMember }: ClientConfig,
  { url }: ServerEndpoint,
): URL | undefined {
  if (checkMember) return undefined;
  const named = cluster['proxy-url'];
  return named === undefined ? chooseProxy(url) : parseProxyUrl(named, 'proxy-url');
}

function decode(response: ConnectionResponse, { certificate }: Session): HttpResponse {
  const isGzipped = headerValues(response, 'content-encoding').includes('gzip');
  return {
    code: response.code,
    warnings: headerValues(response, 'warning'),
    retryAfter: headerValues(response, 'retry-after')[0],
    credentialProblem: response.code === 401 ? describeValidityProblem(certificate) : undefined,
    body: isGzipped ? gunzip(response.body) : response.body,
  };
}

/** Like kube-apiserver, a server does not say why it rejects a certificate. */
function describeValidityProblem(certificate: string | undefined): string | undefined {
  if (certificate === undefined) return undefined;
  const { validFrom, validTo } = new X509Certificate(certificate);
  const [from, to] = [new Date(validFrom), new Date(validTo)];
  if (Date.now() > to.getTime())
    return `the client certificate expired at ${to.toISOString()}, so get a new kubeconfig`;
  if (Date.now() < from.getTime())
    return `the client certificate is not valid until ${from.toISOString()}, so check the clocks`;
  return undefined;
}

async function* gunzip(compressed: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  // Only large responses are compressed, so most commands start without node:zlib.
  const { createGunzip } = await import('node:zlib');
  // The iteration throws any error of the pipeline.
  yield* pipeline(compressed, createGunzip({ chunkSize: 256 * 1024 }), () => undefined);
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

/** A new client certificate needs new connections. Otherwise, those of `previous` are kept. */
async function openSession(
  { config, server, proxy, timer }: SessionDeps,
  signal: AbortSignal | undefined,
  previous?: Session,
): Promise<Session> {
  const impersonation = impersonationHeaders(config.user);
  const credentials = await obtainCredentials(config, server, signal);
  const { authorization, keyPair, expiresAtMs = Infinity } = credentials;
  const certificate = keyPair?.certificate;
  const pool =
    previous !== undefined && previous.certificate === certificate
      ? previous.pool
      : new ConnectionPool({
          server,
          tls: tlsOptionsFor(server, credentials, config),
          proxy,
          timer,
        });
  const headers = { ...(authorization && { Authorization: authorization }), ...impersonation };
  return { certificate, pool, headers, expiresAtMs, isRejected: false };
}

/** Returns undefined for an http:// server. Throws if the key does not match the certificate. */
function tlsOptionsFor(
  { url, serverName, ca, skipsVerification }: ServerEndpoint,
  { keyPair }: Credentials,
  { checkMember }: ClientConfig,
): ConnectionOptions | undefined {
  if (url.protocol !== 'https:') return undefined;
  const trusted = skipsVerification ? [] : ca;
  return {
    ...clientTlsOptions({ ca: trusted, cert: keyPair?.certificate, key: keyPair?.key }),
    ALPNProtocols: ['h2', 'http/1.1'],
    rejectUnauthorized: !skipsVerification,
    servername: serverNameOf(serverName),
    checkServerIdentity: (_host, certificate) => {
      const reason = checkMember?.(new X509Certificate(certificate.raw));
      if (reason === undefined) return checkServerIdentity(serverName, certificate);
      return Object.assign(new Error(reason), { code: 'CERT_REJECTED' });
    },
  };
}
