// The immediate deletion of a Pod takes two writes: the first sets its deletionTimestamp, and the
// second removes it. This file removes a Pod whose server stopped between them.
import type { ObjectMeta } from '../../apiserver/apimachinery/kube-object.ts';
import { WorkQueue } from '../../runtime/concurrency/work-queue.ts';
import { awaitsRemoval } from '../framework/bulk-delete.ts';
import { stopOnAbort } from '../framework/leader-election.ts';
import type { ControllerContext } from '../framework/types.ts';
import type { ItemClient } from './item-client.ts';
import { resourceId, type Item } from './item.ts';

/** The time that a running server gets for its second write, so that webhooks see one deletion. */
const secondWriteTimeoutMs = 5_000;

export class InterruptedDeletions {
  readonly #context: ControllerContext;
  readonly #queue: WorkQueue<Item>;
  /** The function that cancels each Pod's timer, by item ID. */
  readonly #timers = new Map<string, () => void>();

  constructor(context: ControllerContext, client: ItemClient) {
    this.#context = context;
    this.#queue = new WorkQueue((item) => finishDeletion(client, item), context);
    stopOnAbort(context.signal, () => {
      for (const cancel of this.#timers.values()) cancel();
    });
  }

  /** A Pod from a list, such as the first one of a term, is removed without a delay. */
  onTerminating(item: Item, metadata: ObjectMeta, isFromList: boolean): void {
    if (resourceId(item.resource) !== 'pods' || !awaitsRemoval(metadata)) return;
    const enqueue = (): void => {
      this.#queue.add(item.id, item);
    };
    this.forget(item);
    if (isFromList) enqueue();
    else this.#timers.set(item.id, this.#context.clock.after(secondWriteTimeoutMs, enqueue));
  }

  forget({ id }: Item): void {
    this.#timers.get(id)?.();
    this.#timers.delete(id);
  }
}

async function finishDeletion(client: ItemClient, item: Item): Promise<void> {
  const found = await client.get(item);
  // A cluster reset may have restored the Pod.
  if (found.state !== 'present' || !awaitsRemoval(found.value.metadata)) return;
  const { uid, resourceVersion } = found.value.metadata;
  await client.delete(item, { preconditions: { uid, resourceVersion } });
}
