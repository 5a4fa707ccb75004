// The HTTP/1.1 connections to one webhook. A TLS handshake blocks the event loop for a millisecond
// or two, so only a few start per iteration, round-robin by user.
import { Agent, type RequestOptions } from 'node:https';
import type { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers';
import type { ConnectionOptions } from 'node:tls';
import { connectTlsTo } from '../../runtime/net/proxy.ts';
import { clientTlsOptions, serverNameOf } from '../../runtime/net/tls-options.ts';
import { verifySan } from './verify-san.ts';

/** How the webhook and this server authenticate each other. */
export interface WebhookTlsConfig {
  /** The webhook's certificate must be valid for one of these. */
  readonly names: readonly string[];
  /** A PEM bundle. The default is the system's root CAs. */
  readonly caBundle: string | undefined;
  /** Skips verification. Only the server's operator can ask for that. */
  readonly skipsVerification: boolean;
  /** The client certificate and its key, in PEM. */
  readonly clientCertificate?: { readonly certificate: string; readonly key: string };
}

export const tlsOptionsFor = ({
  names,
  caBundle,
  skipsVerification,
  clientCertificate,
}: WebhookTlsConfig): ConnectionOptions => ({
  // The context is shared because parsing certificates costs more than the rest of a connection.
  ...clientTlsOptions({
    ca: skipsVerification ? [] : caBundle,
    cert: clientCertificate?.certificate,
    key: clientCertificate?.key,
  }),
  servername: names.map(serverNameOf).find((name) => name !== '') ?? '',
  rejectUnauthorized: !skipsVerification,
  checkServerIdentity: (_host, certificate) => {
    const problems = names.map((name) => verifySan(name, certificate));
    return problems.includes(undefined) ? undefined : problems[0];
  },
});

const maxHandshakesPerIteration = 4;

/** Node.js passes these options of a request on to the agent. */
interface CallOptions {
  /** Connections are opened round-robin by this key. */
  readonly fairnessKey?: string;
  /** Cancels the wait for a proxy. Node.js removes the request's own `signal` from the options. */
  readonly callSignal?: AbortSignal;
}

/** Subclassing is how Node.js lets an agent control when connections are opened. */
export class WebhookAgent extends Agent {
  /** The pending connections of each user. The first user is next. */
  readonly #waiting = new Map<string, (() => void)[]>();
  /** The handshakes started in this event-loop iteration. */
  #handshakesStarted = 0;

  readonly #tls: ConnectionOptions;
  readonly #proxiedUrl: URL | undefined;

  /** `proxiedUrl` is the webhook's URL if a forward proxy applies to it. */
  constructor(tls: ConnectionOptions, proxiedUrl?: URL) {
    const options = { ...tls, ALPNProtocols: ['http/1.1'] };
    super({ ...options, keepAlive: true });
    this.#tls = options;
    this.#proxiedUrl = proxiedUrl;
  }

  override createConnection(
    options: RequestOptions & CallOptions,
    onCreated: (error: Error | null, socket?: Duplex) => void,
  ): undefined {
    const connect = (): void => {
      if (this.#proxiedUrl && options.callSignal) {
        connectTlsTo(this.#proxiedUrl, this.#tls, options.callSignal).then((socket) => {
          onCreated(null, socket);
        }, onCreated);
        return;
      }
      const socket = super.createConnection(options);
      if (socket) onCreated(null, socket);
    };
    // In any other state, `#nextIteration` is already scheduled.
    if (this.#waiting.size === 0 && this.#handshakesStarted === 0)
      setImmediate(this.#nextIteration);
    const { fairnessKey = '' } = options;
    const queue = this.#waiting.get(fairnessKey);
    if (queue === undefined) this.#waiting.set(fairnessKey, [connect]);
    else queue.push(connect);
    this.#startHandshakes();
    return undefined;
  }

  readonly #nextIteration = (): void => {
    this.#handshakesStarted = 0;
    this.#startHandshakes();
    if (this.#handshakesStarted > 0) setImmediate(this.#nextIteration);
  };

  #startHandshakes(): void {
    while (this.#handshakesStarted < maxHandshakesPerIteration) {
      const connect = this.#takeNext();
      if (connect === undefined) return;
      this.#handshakesStarted++;
      connect();
    }
  }

  #takeNext(): (() => void) | undefined {
    const [next] = this.#waiting;
    if (next === undefined) return undefined;
    const [fairnessKey, queue] = next;
    const connect = queue.shift();
    // Reinsertion moves the user to the end of the map.
    this.#waiting.delete(fairnessKey);
    if (queue.length > 0) this.#waiting.set(fairnessKey, queue);
    return connect;
  }
}
