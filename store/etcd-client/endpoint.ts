// The connection to one etcd server. It is opened on demand and reopens automatically. A call to an
// unreachable endpoint fails at once, so that the caller can try another.
import { checkServerIdentity } from 'node:tls';
import {
  Client,
  connectivityState,
  credentials,
  type ChannelCredentials,
  type ChannelOptions,
} from '@grpc/grpc-js';
import type { Clock } from '../../runtime/time/clock.ts';
import { clientTlsOptions, serverNameOf } from '../../runtime/net/tls-options.ts';

/** All values are PEM. */
export interface EtcdClientTls {
  /** The CA bundle that verifies the servers. The default is the system's root CAs. */
  readonly ca?: Uint8Array;
  /** The client's own certificate and key. */
  readonly cert?: Uint8Array;
  readonly key?: Uint8Array;
  /** Returns the values for the next connection. The result is the same object until they change. */
  readonly latest?: () => EtcdClientTls;
}

export type CallEffect = 'reads' | 'writes';

/** The pages of a range have a connection of their own, because gRPC limits messages by channel. */
export type Connection = 'main' | 'pages';

/** The connection for pages refuses a larger response. */
export const maxPageBytes = 8 * 2 ** 20;

const keepaliveMs = 30_000;
const keepaliveTimeoutMs = 10_000;
const reconnectMs = { min: 100, max: 1_000 };
/** How long a call waits for a pending connection. */
const connectTimeoutMs = 2_000;

export class Endpoint {
  readonly url: string;
  /** The unary calls in flight. `reset` and `close` cancel them. */
  readonly calls = new Map<{ cancel(): void }, CallEffect>();
  readonly #clock: Clock;
  readonly #createClient: (overrides?: ChannelOptions) => Client;
  readonly #latestTls: () => EtcdClientTls | undefined;
  readonly #tlsByClient = new WeakMap<Client, EtcdClientTls | undefined>();
  #client: Client;
  #pageClient: Client | undefined;
  #isClosed = false;

  /** Throws a TypeError if the URL is invalid. */
  constructor(url: string, tls: EtcdClientTls | undefined, clock: Clock) {
    this.url = url;
    this.#clock = clock;
    const { target, isSecure } = parseEndpoint(url, tls !== undefined);
    const address = ipAddressOf(target);
    const options = {
      // grpc-js always sends an SNI name, and Node.js rejects an IP address as one.
      ...(address !== undefined && { 'grpc.ssl_target_name_override': 'etcd.invalid' }),
      'grpc.keepalive_time_ms': keepaliveMs,
      'grpc.keepalive_timeout_ms': keepaliveTimeoutMs,
      'grpc.initial_reconnect_backoff_ms': reconnectMs.min,
      'grpc.max_reconnect_backoff_ms': reconnectMs.max,
      // Only etcd's flags limit the size of a value.
      'grpc.max_receive_message_length': -1,
      'grpc.max_send_message_length': -1,
      // retrying-client.ts decides whether to retry a call.
      'grpc.enable_retries': 0,
      'grpc.service_config_disable_resolution': 1,
      'grpc.use_local_subchannel_pool': 1,
      'grpc.enable_http_proxy': 0,
      'grpc.enable_channelz': 0,
      'grpc-node.flow_control_window': 4 * 2 ** 20,
    };
    this.#latestTls = tls?.latest ?? (() => tls);
    this.#createClient = (overrides) => {
      const latest = this.#latestTls();
      const security = isSecure ? tlsCredentials(latest, address) : credentials.createInsecure();
      const client = new Client(target, security, { ...options, ...overrides });
      this.#tlsByClient.set(client, latest);
      return client;
    };
    this.#client = this.#createClient();
  }

  get client(): Client {
    this.#client = this.#closeIfOutdated(this.#client) ?? this.#createClient();
    return this.#client;
  }

  clientFor(connection: Connection): Client {
    // After `close`, the main client makes the call fail.
    if (connection === 'main' || this.#isClosed) return this.client;
    this.#pageClient &&= this.#closeIfOutdated(this.#pageClient);
    this.#pageClient ??= this.#createClient({ 'grpc.max_receive_message_length': maxPageBytes });
    return this.#pageClient;
  }

  /**
   * A gRPC client keeps its certificates, so after a renewal it is closed once it has lost its
   * connection. Returns the client if it stays open.
   */
  #closeIfOutdated(client: Client): Client | undefined {
    if (this.#tlsByClient.get(client) === this.#latestTls()) return client;
    const state = client.getChannel().getConnectivityState(false);
    if (state !== connectivityState.IDLE && state !== connectivityState.TRANSIENT_FAILURE)
      return client;
    client.close();
    return undefined;
  }

  /** Resolves to true once connecting has succeeded or failed, and to false after a timeout or a reset. */
  async settled(): Promise<boolean> {
    const channel = this.client.getChannel();
    const deadline = this.#clock.now() + connectTimeoutMs;
    for (;;) {
      const state = channel.getConnectivityState(true);
      if (state === connectivityState.SHUTDOWN) return false;
      if (state !== connectivityState.CONNECTING && state !== connectivityState.IDLE) return true;
      const hasStateChanged = await new Promise<boolean>((resolve) => {
        channel.watchConnectivityState(state, deadline, (error) => {
          resolve(error === undefined);
        });
      });
      if (!hasStateChanged) return false;
    }
  }

  /** Cancels the reads in flight, which are then retried on the current endpoint. */
  cancelReads(): void {
    for (const [call, effect] of this.calls) if (effect === 'reads') call.cancel();
  }

  /** Gives up a connection that hangs, with its calls. The next call opens a new one. */
  reset(): void {
    if (this.#isClosed) return;
    this.#disconnect();
    this.#client = this.#createClient();
  }

  close(): void {
    this.#isClosed = true;
    this.#disconnect();
  }

  #disconnect(): void {
    for (const call of this.calls.keys()) call.cancel();
    this.#client.close();
    this.#pageClient?.close();
    this.#pageClient = undefined;
  }
}

/** With an `address`, the certificate is checked against it and not against the SNI name. */
function tlsCredentials(tls: EtcdClientTls = {}, address?: string): ChannelCredentials {
  if ((tls.cert === undefined) !== (tls.key === undefined))
    throw new Error('an etcd client certificate and its key must be given together');
  return credentials.createFromSecureContext(clientTlsOptions(tls).secureContext, {
    checkServerIdentity: (host, certificate) => checkServerIdentity(address ?? host, certificate),
  });
}

function ipAddressOf(target: string): string | undefined {
  const host = /^dns:\[?(.+?)\]?:\d+$/.exec(target)?.[1];
  return host !== undefined && serverNameOf(host) === '' ? host : undefined;
}

/** Parses `http://host:port`, `https://…`, `unix://path` or `host:port` (TLS if `hasTls`). */
export function parseEndpoint(
  url: string,
  hasTls: boolean,
): { readonly target: string; readonly isSecure: boolean } {
  const [, scheme, rest = ''] = /^(?:(https?|unixs?):\/\/)?([^/].*|\/.*)$/.exec(url) ?? [];
  if (rest === '') throw new TypeError(`not an etcd endpoint: ${JSON.stringify(url)}`);
  if (scheme === 'unix' || scheme === 'unixs') {
    return { target: `unix:${rest}`, isSecure: scheme === 'unixs' };
  }
  const isSecure = scheme === undefined ? hasTls : scheme === 'https';
  if (!URL.canParse(`http://${rest}`)) {
    throw new TypeError(`not an etcd endpoint: ${JSON.stringify(url)}`);
  }
  const { hostname, port, pathname } = new URL(`http://${rest}`);
  if (pathname !== '/') throw new TypeError(`an etcd endpoint has no path: ${JSON.stringify(url)}`);
  return { target: `dns:${hostname}:${port === '' ? defaultPort(scheme) : port}`, isSecure };
}

const defaultPort = (scheme: string | undefined): string =>
  scheme === 'https' ? '443' : scheme === 'http' ? '80' : '2379';
