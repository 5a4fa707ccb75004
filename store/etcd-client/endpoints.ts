// Tracks which of a cluster's endpoints is in use. A failure of the current endpoint advances to
// the next. A late failure from a previous endpoint is ignored. failover.ts handles an endpoint that
// does not respond at all.
import type { Endpoint } from './endpoint.ts';

export class Endpoints {
  readonly all: readonly Endpoint[];
  #index = 0;

  /** Throws a TypeError if `all` is empty. */
  constructor(all: readonly Endpoint[]) {
    if (all.length === 0) throw new TypeError('no etcd endpoints');
    this.all = all;
  }

  get current(): Endpoint {
    const endpoint = this.all[this.#index % this.all.length];
    if (endpoint === undefined) throw new TypeError('no etcd endpoints');
    return endpoint;
  }

  markFailed(failed: Endpoint): void {
    if (this.current === failed) this.#index = (this.#index + 1) % this.all.length;
  }

  use(endpoint: Endpoint): void {
    this.#index = this.all.indexOf(endpoint);
  }

  close(): void {
    for (const endpoint of this.all) endpoint.close();
  }
}
