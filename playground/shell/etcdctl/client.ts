// Sends the calls of one etcdctl command to its endpoints.
import type { EtcdMethod, EtcdRequest, EtcdResponse } from '../../cluster/etcd-protocol.ts';
import type { ShellHost } from '../types.ts';

export interface EtcdClientOptions {
  readonly endpoints: readonly string[];
  /** The limit for a call. A stream has none. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

export class EtcdClient {
  readonly #host: Pick<ShellHost, 'callEtcd'>;
  readonly #options: EtcdClientOptions;

  constructor(host: Pick<ShellHost, 'callEtcd'>, options: EtcdClientOptions) {
    this.#host = host;
    this.#options = options;
  }

  get endpoints(): readonly string[] {
    return this.#options.endpoints;
  }

  /** Returns a client whose calls end with another signal. */
  withSignal(signal: AbortSignal): EtcdClient {
    return new EtcdClient(this.#host, { ...this.#options, signal });
  }

  stream<Method extends EtcdMethod>(
    method: Method,
    request: EtcdRequest<Method>,
  ): AsyncIterable<EtcdResponse<Method>> {
    const { endpoints, signal } = this.#options;
    return this.#host.callEtcd({ endpoints, method, request }, signal);
  }

  async call<Method extends EtcdMethod>(
    method: Method,
    request: EtcdRequest<Method>,
    endpoints = this.endpoints,
  ): Promise<EtcdResponse<Method>> {
    const deadline = AbortSignal.timeout(Math.ceil(this.#options.timeoutMs));
    const signal = AbortSignal.any([this.#options.signal, deadline]);
    const responses: EtcdResponse<Method>[] = [];
    try {
      for await (const response of this.#host.callEtcd({ endpoints, method, request }, signal))
        responses.push(response);
    } catch (cause) {
      throw deadline.aborted ? new Error('context deadline exceeded', { cause }) : cause;
    }
    // A call that succeeds has exactly one response.
    return responses[0];
  }
}
