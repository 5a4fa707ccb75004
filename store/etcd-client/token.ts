// Caches the etcd auth token. It is fetched on first use, shared by all calls, and fetched again
// when etcd rejects it because it expired or the server restarted.
import { Metadata } from '@grpc/grpc-js';
import type { Clock } from '../../runtime/time/clock.ts';
import { methodType } from '../etcd-server/codec.ts';
import { callUnary } from './unary-call.ts';
import type { Endpoints } from './endpoints.ts';

export interface EtcdUser {
  readonly name: string;
  readonly password: string;
}

const authenticate = methodType('etcdserverpb.Auth/Authenticate');
const authenticateTimeoutMs = 5_000;

export class AuthTokenCache {
  readonly #endpoints: Endpoints;
  readonly #user: EtcdUser;
  readonly #clock: Clock;
  #value: Promise<string> | undefined;

  constructor(endpoints: Endpoints, user: EtcdUser, clock: Clock) {
    this.#endpoints = endpoints;
    this.#user = user;
    this.#clock = clock;
  }

  /** @throws StoreError such as `auth-failed`, `auth-not-enabled` or `stopped`. */
  value(): Promise<string> {
    if (this.#value === undefined) {
      const pending = this.#fetch();
      this.#value = pending;
      pending.catch(() => {
        if (this.#value === pending) this.#value = undefined;
      });
    }
    return this.#value;
  }

  invalidate(): void {
    this.#value = undefined;
  }

  async #fetch(): Promise<string> {
    const endpoint = this.#endpoints.current;
    const bytes = authenticate.request.encode(this.#user);
    const deadline = this.#clock.now() + authenticateTimeoutMs;
    const options = { metadata: new Metadata(), deadline, effect: 'reads' } as const;
    const result = await callUnary(endpoint, authenticate, bytes, options);
    if ('response' in result) return result.response.token;
    if (result.failure.isTransient) this.#endpoints.markFailed(endpoint);
    throw result.failure.error;
  }
}
