// Connects the API client to the server of a kubeconfig's current context, with its credentials.
import { Agent as HttpAgent, request } from 'node:http';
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
import { clientTlsOptions, serverNameOf } from '../../runtime/net/tls-options.js';
import { ApiClient } from './api-client.js';
import { runExecPlugin, type ExpiringCredentials } from './exec-plugin.js';
import { readClientConfig, type ClientConfig } from './kubeconfig-loader.js';
import type { ClientTransport, HttpRequest, HttpResponse } from './transport.js';

/** Without a `path`, it reads $KUBECONFIG, ./frontdesk-data/kubeconfig or ~/.kube/config. */
export async function openClient(path: string | undefined): Promise<ApiClient> {
  const config = await readClientConfig(path);
  return new ApiClient(await HttpTransport.open(config), { namespace: config.namespace });
}

/** The connections and headers that belong to one set of credentials. */
interface Session {
  readonly agent: HttpAgent;
  readonly headers: RequestHeaders;
  readonly expiresAtMs: number;
}

export class HttpTransport implements ClientTransport {
  readonly #config: ClientConfig;
  readonly #server: ServerEndpoint;
  #session: Session;
  #renewal: Promise<void> | undefined;

  private constructor(config: ClientConfig, server: ServerEndpoint, session: Session) {
    this.#config = config;
    this.#server = server;
    this.#session = session;
  }

  static async open(config: ClientConfig): Promise<HttpTransport> {
    const server = await readServerEndpoint(config.cluster);
    return new HttpTransport(config, server, await openSession(config, server));
  }

  async request({ method, path, headers, body, signal }: HttpRequest): Promise<HttpResponse> {
    if (Date.now() >= this.#session.expiresAtMs) await (this.#renewal ??= this.#renew());
    const { url, host, port } = this.#server;
    return new Promise((resolve, reject) => {
      const outgoing = request(
        {
          agent: this.#session.agent,
          protocol: url.protocol,
          host,
          port,
          defaultPort: url.protocol === 'https:' ? 443 : 80,
          method,
          path: `${url.pathname.replace(/\/$/, '')}${path}`,
          headers: {
            ...headers,
            ...this.#session.headers,
            ...(body !== undefined && { 'Content-Length': body.length }),
          },
          signal,
        },
        (response) => {
          const warnings = response.headersDistinct['warning'] ?? [];
          resolve({ code: response.statusCode ?? 0, warnings, body: response });
        },
      );
      outgoing.once('error', reject);
      outgoing.end(body);
    });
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
