// Caches the etcd auth token. It is fetched on first use, shared by all calls, and fetched again
// when etcd rejects it because it expired or the server restarted.
import { Metadata } from '@grpc/grpc-js';
import type { Clock } from '../../runtime/clock.js';
import { methodType } from '../etcd-server/codec.js';
import { ask } from './unary-call.js';
import type { Endpoints } from './endpoints.js';

export interface EtcdUser {
  readonly name: string;
  readonly password: string;
}

const authenticate = methodType('etcdserverpb.Auth/Authenticate');
const authenticateMaxMs = 5_000;

export class Token {
  readonly #endpoints: Endpoints;
  readonly #user: EtcdUser;
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  #value: Promise<string> | undefined;

  constructor(
    endpoints: Endpoints,
    user: EtcdUser,
    clock: Clock,
    signal: AbortSignal = new AbortController().signal,
  ) {
    this.#endpoints = endpoints;
    this.#user = user;
    this.#clock = clock;
    this.#signal = signal;
  }

  /** @throws StoreError such as `auth-failed`, `auth-not-enabled` or `stopped`. */
  value(): Promise<string> {
    if (this.#value === undefined) {
      const asked = this.#ask();
      this.#value = asked;
      asked.catch(() => {
        if (this.#value === asked) this.#value = undefined;
      });
    }
    return this.#value;
  }

  forget(): void {
    this.#value = undefined;
  }

  async #ask(): Promise<string> {
    const endpoint = this.#endpoints.current;
    const bytes = authenticate.request.encode(this.#user);
    const deadline = this.#clock.now() + authenticateMaxMs;
    const terms = { metadata: new Metadata(), deadline, signal: this.#signal };
    const answer = await ask(endpoint, authenticate, bytes, terms);
    if ('response' in answer) return answer.response.token;
    if (answer.failure.isPassing) this.#endpoints.leave(endpoint);
    throw answer.failure.error;
  }
}
