// Connects to an external etcd cluster and returns it as a KeyValueStore.
import { systemClock, type Clock } from '../../runtime/time/clock.ts';
import { StoreError } from '../errors.ts';
import type { KeyValueStore } from '../kv.ts';
import { RetryingClient } from './retrying-client.ts';
import { Endpoint, type EtcdClientTls } from './endpoint.ts';
import { Endpoints } from './endpoints.ts';
import { EtcdStore } from './etcd-store.ts';
import { AuthTokenCache, type EtcdUser } from './token.ts';

export type { EtcdClientTls } from './endpoint.ts';
export type { EtcdUser } from './token.ts';

export interface EtcdClientOptions {
  /** Members of one cluster: `http://host:port`, `https://…`, `host:port` or `unix://path`. */
  readonly endpoints: readonly string[];
  readonly tls?: EtcdClientTls;
  readonly user?: EtcdUser;
  /**
   * The prefix of the keys that the client uses. A user whose permissions are limited to a prefix
   * needs it for `status` and for watch progress.
   */
  readonly prefix?: string;
  readonly clock?: Clock;
  /** Aborts the wait for the first response. */
  readonly signal?: AbortSignal;
  /** How long to wait for the first response. Default 10 s. */
  readonly connectTimeoutMs?: number;
  /** The request timeout. Default 10 s, which is longer than etcd's own 7 s. */
  readonly requestTimeoutMs?: number;
  /** How long a request keeps retrying while no endpoint is reachable. Default 2.5 s. */
  readonly unreachableTimeoutMs?: number;
  /** Called with the two URLs when the client has moved to another member, and that one responds. */
  readonly onEndpointChange?: (from: string, to: string) => void;
}

const retryMs = 200;
/** Errors that occur while etcd is starting or unreachable. */
const transientCodes: readonly string[] = ['stopped', 'timeout', 'no-leader', 'leader-changed'];

/**
 * Resolves when a server has responded.
 * @throws TypeError if an endpoint is not a URL, or StoreError (such as `stopped`).
 */
export async function connectEtcd(options: EtcdClientOptions): Promise<KeyValueStore> {
  const clock = options.clock ?? systemClock;
  const endpoints = new Endpoints(
    options.endpoints.map((url) => new Endpoint(url, options.tls, clock)),
  );
  const token = options.user && new AuthTokenCache(endpoints, options.user, clock);
  const limits = {
    requestTimeoutMs: options.requestTimeoutMs ?? 10_000,
    unreachableTimeoutMs: options.unreachableTimeoutMs ?? 2_500,
  };
  const client = new RetryingClient(endpoints, token, clock, limits);
  const store = new EtcdStore(client, clock, options.prefix);
  const start = clock.monotonic();
  for (;;) {
    try {
      await store.status();
      store.startFailover(options.onEndpointChange);
      return store;
    } catch (error) {
      const isTimedOut = clock.monotonic() - start >= (options.connectTimeoutMs ?? 10_000);
      const isFinal = error instanceof StoreError && !transientCodes.includes(error.code);
      if (isTimedOut || isFinal || options.signal?.aborted === true) {
        await store.close();
        throw error;
      }
    }
    await client.pause(retryMs);
  }
}
