// A small API client for the server and credentials of a kubeconfig's current context.
import { Agent as HttpAgent, request, type IncomingMessage } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import { checkServerIdentity } from 'node:tls';
import {
  basicAuthorization,
  impersonationHeaders,
  readCredentials,
  readServerEndpoint,
  type RequestHeaders,
  type ServerEndpoint,
} from '../../apiserver/kubeconfig/connection.js';
import { isJsonObject } from '../../apiserver/apimachinery/kube-object.js';
import { readDocuments } from '../../apiserver/apimachinery/manifest-reader.js';
import { clientTlsOptions, serverNameOf } from '../../runtime/net/tls-options.js';
import { readClientConfig, type ClientConfig, type ConfigOverrides } from './kubeconfig-loader.js';
import { runExecPlugin, type ExpiringCredentials } from './exec-plugin.js';
import { parseTrustedJson } from '../../apiserver/apimachinery/json/json.js';

export interface ApiResponse {
  readonly code: number;
  readonly body: string;
  readonly warnings: readonly string[];
}

export interface ApiRequest {
  readonly method?: string;
  readonly path: string;
  readonly accept?: string;
  readonly contentType?: string;
  readonly body?: string;
}

export class ServerError extends Error {
  readonly code: number;
  constructor(code: number, message: string) {
    super(message);
    this.name = 'ServerError';
    this.code = code;
  }
}

/** The connections and headers that belong to one set of credentials. */
interface Session {
  readonly agent: HttpAgent;
  readonly headers: RequestHeaders;
  readonly expiresAtMs: number;
}

export class ApiClient {
  readonly #config: ClientConfig;
  readonly #server: ServerEndpoint;
  #session: Session;
  #renewal: Promise<void> | undefined;

  private constructor(config: ClientConfig, server: ServerEndpoint, session: Session) {
    this.#config = config;
    this.#server = server;
    this.#session = session;
  }

  /** Without a `path`, it reads $KUBECONFIG, ./frontdesk-data/kubeconfig or ~/.kube/config. */
  static async open(path: string | undefined, overrides?: ConfigOverrides): Promise<ApiClient> {
    return ApiClient.with(await readClientConfig(path, overrides));
  }

  static async with(config: ClientConfig): Promise<ApiClient> {
    const server = await readServerEndpoint(config.cluster);
    return new ApiClient(config, server, await openSession(config, server));
  }

  get namespace(): string {
    return this.#config.namespace;
  }

  /** Returns the parsed body. Throws a ServerError if the request fails. */
  async json(apiRequest: ApiRequest): Promise<unknown> {
    const { body } = await this.send(apiRequest);
    return parseTrustedJson(body);
  }

  async send(apiRequest: ApiRequest): Promise<ApiResponse> {
    const response = await this.#startRequest(apiRequest);
    const body = await readBody(response);
    const code = response.statusCode ?? 0;
    if (code >= 400) throw new ServerError(code, errorMessage(body, code));
    const warnings = response.headersDistinct['warning'] ?? [];
    return { code, body, warnings: warnings.map(warningText) };
  }

  /** Yields the lines of a streaming response as they arrive. */
  async *lines(apiRequest: ApiRequest): AsyncGenerator<string> {
    const response = await this.#startRequest(apiRequest);
    const code = response.statusCode ?? 0;
    if (code >= 400) throw new ServerError(code, errorMessage(await readBody(response), code));
    response.setEncoding('utf8');
    let partialLine = '';
    for await (const chunk of response) {
      const lines = `${partialLine}${String(chunk)}`.split('\n');
      partialLine = lines.pop() ?? '';
      yield* lines.filter((line) => line !== '');
    }
  }

  close(): void {
    this.#session.agent.destroy();
  }

  /** Runs the exec plugin again, once for all concurrent requests. */
  async #renew(): Promise<void> {
    try {
      // The old agent may still serve a watch. Its idle sockets do not keep the process alive.
      this.#session = await openSession(this.#config, this.#server);
    } finally {
      this.#renewal = undefined;
    }
  }

  async #startRequest(apiRequest: ApiRequest): Promise<IncomingMessage> {
    if (Date.now() >= this.#session.expiresAtMs) await (this.#renewal ??= this.#renew());
    const { url, host, port } = this.#server;
    const { agent, headers } = this.#session;
    // With a string body, Node.js would encode the header bytes as UTF-8 a second time.
    const body = apiRequest.body === undefined ? undefined : Buffer.from(apiRequest.body);
    return new Promise((resolve, reject) => {
      const outgoing = request(
        {
          agent,
          protocol: url.protocol,
          host,
          port,
          defaultPort: url.protocol === 'https:' ? 443 : 80,
          method: apiRequest.method ?? 'GET',
          path: `${url.pathname.replace(/\/$/, '')}${apiRequest.path}`,
          headers: {
            Accept: apiRequest.accept ?? 'application/json',
            'User-Agent': 'frontdesk/0.1',
            ...headers,
            ...(body !== undefined && {
              'Content-Type': apiRequest.contentType ?? 'application/json',
              'Content-Length': body.length,
            }),
          },
        },
        resolve,
      );
      outgoing.once('error', reject);
      outgoing.end(body);
    });
  }
}

async function openSession(config: ClientConfig, server: ServerEndpoint): Promise<Session> {
  const { url, serverName, ca, skipsVerification } = server;
  const impersonation = impersonationHeaders(config.user);
  const isTls = url.protocol === 'https:';
  // Like kubectl, the client never sends the user's credentials over plain HTTP.
  const credentials = isTls ? await obtainCredentials(config, ca) : {};
  const { authorization = authorizationInUrl(url), keyPair, expiresAtMs = Infinity } = credentials;
  const agent = isTls
    ? new HttpsAgent({
        ...clientTlsOptions({ ca, cert: keyPair?.certificate, key: keyPair?.key }),
        keepAlive: true,
        rejectUnauthorized: !skipsVerification,
        servername: serverNameOf(serverName),
        checkServerIdentity: (_host, certificate) => checkServerIdentity(serverName, certificate),
      })
    : new HttpAgent({ keepAlive: true });
  const headers = { ...(authorization && { Authorization: authorization }), ...impersonation };
  return { agent, headers, expiresAtMs };
}

/** As in kubectl, the exec plugin runs only if the user has no other credentials. */
async function obtainCredentials(
  { user, cluster }: ClientConfig,
  ca: string | undefined,
): Promise<ExpiringCredentials> {
  const credentials = await readCredentials(user);
  if (user.exec === undefined || Object.keys(credentials).length > 0) return credentials;
  return runExecPlugin(user.exec, cluster, ca);
}

const authorizationInUrl = ({ username, password }: URL): string | undefined =>
  username === ''
    ? undefined
    : basicAuthorization(decodeURIComponent(username), decodeURIComponent(password));

async function readBody(response: IncomingMessage): Promise<string> {
  response.setEncoding('utf8');
  let text = '';
  for await (const chunk of response) text += String(chunk);
  return text;
}

/** The body is usually a Status, in JSON or YAML. */
function errorMessage(body: string, code: number): string {
  try {
    const status = readDocuments(Buffer.from(body))[0]?.value;
    if (isJsonObject(status) && typeof status['message'] === 'string') {
      const reason = typeof status['reason'] === 'string' ? ` (${status['reason']})` : '';
      return `error from server${reason}: ${status['message']}`;
    }
  } catch {
    // Any other body is shown as it is.
  }
  return `error from server: ${body.trim() === '' ? `status ${code}` : body.trim()}`;
}

/** Extracts the text of `299 - "text"`. The header is UTF-8, which Node.js reads as Latin-1. */
const warningText = (header: string): string =>
  Buffer.from(header, 'latin1')
    .toString()
    .replace(/^\d{3} \S+ "(.*)"$/s, '$1')
    .replace(/\\(.)/g, '$1');
