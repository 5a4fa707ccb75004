// The HTTP/1.1 connections to one webhook. A TLS handshake blocks the event loop for a millisecond
// or two, so only a few start per iteration, round-robin by user.
import { Agent, type RequestOptions } from 'node:https';
import type { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers';
import { createSecureContext, type ConnectionOptions } from 'node:tls';
import { clientTlsOptions, serverNameOf } from '../../runtime/net/tls-options.js';
import { verifySan } from './verify-san.js';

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
  secureContext: createSecureContext(
    clientTlsOptions({
      ca: caBundle,
      cert: clientCertificate?.certificate,
      key: clientCertificate?.key,
    }),
  ),
  servername: names.map(serverNameOf).find((name) => name !== '') ?? '',
  rejectUnauthorized: !skipsVerification,
  checkServerIdentity: (_host, certificate) => {
    const problems = names.map((name) => verifySan(name, certificate));
    return problems.includes(undefined) ? undefined : problems[0];
  },
});

const maxHandshakesPerIteration = 4;

/** Subclassing is how Node.js lets an agent control when connections are opened. */
export class WebhookAgent extends Agent {
  /** The pending connections of each user. The first user is next. */
  readonly #waiting = new Map<string, (() => void)[]>();
  /** The handshakes started in this event-loop iteration. */
  #handshakesStarted = 0;

  constructor(tls: ConnectionOptions) {
    super({ ...tls, keepAlive: true, ALPNProtocols: ['http/1.1'] });
  }

  override createConnection(
    options: RequestOptions & { readonly fairnessKey?: string },
    onCreated: (error: Error | null, socket?: Duplex) => void,
  ): undefined {
    const connect = (): void => {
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
