// The connections to one webhook. Shaking hands takes a millisecond or two of everybody's time, so only a few new ones begin in a turn of
// the event loop: many requests that all need one do not hold others up. Those for whom they are take turns.
import { Agent, type RequestOptions } from 'node:https';
import { isIP } from 'node:net';
import type { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers';
import { createSecureContext } from 'node:tls';
import { clientTlsOptions } from '../../store/index.js';
import { misnamed } from './certificate-names.js';

/** Whom to believe that it is the webhook. */
export interface Trust {
  /** Its certificate is for one of these. */
  readonly names: readonly string[];
  /** PEM; undefined: the system's authorities. */
  readonly authorities: string | undefined;
  /** Somebody who runs this server has said where it is, and no authority with it. */
  readonly isTrusted: boolean;
  /** PEM: what is shown to the webhook. */
  readonly caller?: { readonly certificate: string; readonly key: string };
}

const beginningsPerTurn = 4;

/** Inherits because that is how Node lets one say how connections are made. */
export class WebhookAgent extends Agent {
  /** By whom the connection is for. The first is next. */
  readonly #waiting = new Map<string, (() => void)[]>();
  /** In this turn. */
  #begun = 0;

  constructor({ names, authorities, isTrusted, caller }: Trust) {
    super({
      keepAlive: true,
      // Made once: reading certificates takes longer than the rest of a connection.
      secureContext: createSecureContext(
        clientTlsOptions({ ca: authorities, cert: caller?.certificate, key: caller?.key }),
      ),
      // Addresses are no names for TLS.
      servername: names.find((name) => isIP(name) === 0) ?? '',
      rejectUnauthorized: !isTrusted,
      checkServerIdentity: (_host, certificate) => {
        const problems = names.map((name) => misnamed(name, certificate));
        return problems.includes(undefined) ? undefined : problems[0];
      },
    });
  }

  override createConnection(
    options: RequestOptions & { readonly whom?: string },
    made: (error: Error | null, socket?: Duplex) => void,
  ): undefined {
    const begin = (): void => {
      const socket = super.createConnection(options);
      if (socket) made(null, socket);
    };
    if (this.#waiting.size === 0 && this.#begun === 0) setImmediate(this.#nextTurn);
    const { whom = '' } = options;
    const his = this.#waiting.get(whom);
    if (his === undefined) this.#waiting.set(whom, [begin]);
    else his.push(begin);
    this.#beginSome();
    return undefined;
  }

  readonly #nextTurn = (): void => {
    this.#begun = 0;
    this.#beginSome();
    if (this.#begun > 0) setImmediate(this.#nextTurn);
  };

  #beginSome(): void {
    while (this.#begun < beginningsPerTurn) {
      const begin = this.#takeNext();
      if (begin === undefined) return;
      this.#begun++;
      begin();
    }
  }

  #takeNext(): (() => void) | undefined {
    const [next] = this.#waiting;
    if (next === undefined) return undefined;
    const [whom, his] = next;
    const begin = his.shift();
    this.#waiting.delete(whom);
    if (his.length > 0) this.#waiting.set(whom, his);
    return begin;
  }
}
