// etcd's simple tokens: 16 letters, a dot and the log index of the login. Every member learns a
// token by applying that entry and expires it by its own clock, and a restart discards all tokens.
// Tokens are therefore not replicated state, and no apply result may depend on them.
import type { Clock } from '../../runtime/time/clock.ts';

/** The default of etcd's --auth-token-ttl. */
export const defaultSimpleTokenTtlMs = 300_000;
const tokenLettersLength = 16;
const letters = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';
/** Beyond this limit, the least recently used token is evicted and its user must log in again. */
const maxTokens = 100_000;

interface Session {
  readonly user: string;
  expiresAtMs: number;
}

export class SimpleTokens {
  readonly #clock: Clock;
  readonly #ttlMs: number;
  /** In LRU order, which is also expiry order because all tokens have the same TTL. */
  readonly #sessions = new Map<string, Session>();

  constructor(clock: Clock, ttlMs: number) {
    this.#clock = clock;
    this.#ttlMs = ttlMs;
  }

  assign(user: string, tokenLetters: string, index: number): string {
    this.#dropExpired();
    const token = `${tokenLetters}.${index}`;
    this.#sessions.set(token, { user, expiresAtMs: this.#clock.monotonic() + this.#ttlMs });
    const [oldest = token] = this.#sessions.keys();
    if (this.#sessions.size > maxTokens) this.#sessions.delete(oldest);
    return token;
  }

  /** Returns the token's user and resets its TTL, or undefined if it is unknown or expired. */
  userOf(token: string): string | undefined {
    const session = this.#sessions.get(token);
    if (session === undefined) return undefined;
    const nowMs = this.#clock.monotonic();
    this.#sessions.delete(token);
    if (session.expiresAtMs <= nowMs) return undefined;
    session.expiresAtMs = nowMs + this.#ttlMs;
    this.#sessions.set(token, session);
    return session.user;
  }

  dropUser(user: string): void {
    for (const [token, session] of this.#sessions) {
      if (session.user === user) this.#sessions.delete(token);
    }
  }

  clear(): void {
    this.#sessions.clear();
  }

  #dropExpired(): void {
    const nowMs = this.#clock.monotonic();
    for (const [token, { expiresAtMs }] of this.#sessions) {
      if (expiresAtMs > nowMs) return;
      this.#sessions.delete(token);
    }
  }
}

/** `randomBelow` must be cryptographically secure, because the letters are the token's secret. */
export function generateTokenLetters(randomBelow: (bound: number) => number): string {
  let prefix = '';
  for (let i = 0; i < tokenLettersLength; i++)
    prefix += letters.charAt(randomBelow(letters.length));
  return prefix;
}

/** Returns the log index in a simple token, or undefined if the token is malformed. */
export function tokenIndex(token: string): number | undefined {
  const match = /^[^.]+\.(\d{1,15})$/.exec(token);
  return match ? Number(match[1]) : undefined;
}
