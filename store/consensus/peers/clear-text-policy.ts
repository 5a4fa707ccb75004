// Decides whether a member that has TLS still uses clear text. It does so only while its cluster moves
// to TLS: it listens on both http and https, and another member has no https URL yet.
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { Clock } from '../../../runtime/time/clock.js';
import type { Peer } from '../transport.js';

const isSecure = (url: string): boolean => /^(?:https|unixs):/.test(url);

export class ClearTextPolicy {
  readonly #clock: Clock;
  /** How long an open connection has to finish its calls. Its peer is dialing again by then. */
  readonly #graceMs: number;
  readonly #listensWithTls: boolean;
  readonly #listensInClear: boolean;
  readonly #clearSockets = new Set<Socket>();
  #allPeersHaveTls = false;

  constructor(listenUrls: readonly string[], clock: Clock, graceMs: number) {
    this.#clock = clock;
    this.#graceMs = graceMs;
    this.#listensWithTls = listenUrls.some(isSecure);
    this.#listensInClear = !listenUrls.every(isSecure);
  }

  get #requiresTls(): boolean {
    return this.#listensWithTls && (this.#allPeersHaveTls || !this.#listensInClear);
  }

  setPeers(peers: readonly Peer[]): void {
    this.#allPeersHaveTls = peers.every(({ urls }) => urls.some(isSecure));
    if (!this.#requiresTls) return;
    for (const socket of this.#clearSockets) {
      const cancel = this.#clock.after(this.#graceMs, () => socket.destroy());
      socket.once('close', cancel);
    }
    this.#clearSockets.clear();
  }

  /** Returns false if an incoming connection must be closed. */
  admit(socket: Socket): boolean {
    if (!this.#listensWithTls || socket instanceof TLSSocket) return true;
    if (this.#requiresTls) return false;
    this.#clearSockets.add(socket);
    socket.once('close', () => this.#clearSockets.delete(socket));
    return true;
  }

  /** The member list may still have the http URL of a member that was restarted with https. */
  toDialUrl(url: string): string {
    return this.#requiresTls ? url.replace(/^http:/, 'https:') : url;
  }

  /** Returns the URLs to try in turn, with the encrypted ones first. */
  toDialUrls(listed: readonly string[]): readonly string[] {
    const urls = [...new Set(listed.map((url) => this.toDialUrl(url)))];
    if (!this.#listensWithTls) return urls;
    return [...urls.filter(isSecure), ...urls.filter((url) => !isSecure(url))];
  }
}
