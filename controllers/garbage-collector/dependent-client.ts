// Reads and writes objects for the garbage collector, whether this server or an extension API server
// stores them. An object that is gone or has changed is not an error.
import assert from 'node:assert/strict';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.js';
import type {
  DeleteOptions,
  LocalClient,
} from '../../apiserver/apimachinery/local-client-types.js';
import type { AggregatedClient, AggregatedRef } from '../framework/aggregated-apis.js';
import {
  ignoreNotFoundOrConflict,
  updateIfUnchanged,
  type ObjectRef,
} from '../framework/client.js';

type Ref = ObjectRef | AggregatedRef;
type Change = (object: KubeObject) => boolean;

export const isAggregated = (ref: Ref): ref is AggregatedRef => 'isAggregated' in ref.resource;

export class DependentClient {
  readonly #local: LocalClient;
  readonly #aggregated: AggregatedClient | undefined;

  constructor(local: LocalClient, aggregated: AggregatedClient | undefined) {
    this.#local = local;
    this.#aggregated = aggregated;
  }

  get #remote(): AggregatedClient {
    assert(this.#aggregated !== undefined);
    return this.#aggregated;
  }

  get(ref: Ref): Promise<KubeObject | undefined> {
    return ignoreNotFoundOrConflict(
      isAggregated(ref) ? this.#remote.get(ref) : this.#local.get(ref),
    );
  }

  async delete(ref: Ref, options: DeleteOptions): Promise<void> {
    await ignoreNotFoundOrConflict<unknown>(
      isAggregated(ref) ? this.#remote.delete(ref, options) : this.#local.delete(ref, options),
    );
  }

  async change(ref: Ref, change: Change): Promise<void> {
    if (!isAggregated(ref)) {
      await ignoreNotFoundOrConflict(this.#local.change(ref, change));
      return;
    }
    const object = await this.get(ref);
    if (object === undefined || !change(object)) return;
    // A conflict must cause a retry, because the caller relies on the change.
    await this.#remote.updateMetadata(ref, object);
  }

  /** `seen` is the state on which the change was decided. */
  async changeIfUnchanged(ref: Ref, seen: KubeObject, change: Change): Promise<void> {
    if (!isAggregated(ref))
      await updateIfUnchanged(this.#local, ref, seen.metadata.resourceVersion, change);
    else if (change(seen)) await ignoreNotFoundOrConflict(this.#remote.updateMetadata(ref, seen));
  }
}
