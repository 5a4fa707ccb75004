// The immediate deletion of a Pod takes two writes: the first sets its deletionTimestamp, and the
// second removes it. This reconciler removes a Pod whose server stopped between them.
import { parseTime } from '../../apiserver/apimachinery/time.js';
import { controllerIdentity } from '../framework/client.js';
import { listerFor } from '../framework/listed-kinds.js';
import { startReconciler } from '../framework/reconcile/start-reconciler.js';
import { remove } from '../framework/reconcile/writes.js';
import { awaitsRemoval, terminatingMetadata } from '../framework/terminating.js';
import type { ControllerContext } from '../framework/types.js';
import { collectorName } from './item-client.js';

/** The time that a running server gets for its second write, so that webhooks see one deletion. */
const secondWriteTimeoutMs = 5_000;

export async function finishInterruptedDeletions(context: ControllerContext): Promise<void> {
  const { api } = context;
  const startRevision = await listerFor(api, 'Pod').sync();
  await startReconciler(context, {
    kind: 'Pod',
    identity: controllerIdentity(collectorName),
    concurrency: 8,
    filter: (entry) => {
      const metadata = terminatingMetadata(entry);
      return metadata !== undefined && awaitsRemoval(metadata);
    },
    reconcile: (pod, { nowMs }) => {
      const { resourceVersion, deletionTimestamp = '' } = pod.metadata;
      const isFromEarlierTerm = Number(resourceVersion) <= startRevision;
      const ageMs = api.objectTimeMs() - (parseTime(deletionTimestamp) ?? 0);
      if (isFromEarlierTerm || ageMs >= secondWriteTimeoutMs) return { writes: [remove(pod)] };
      return { requeueAtMs: nowMs + secondWriteTimeoutMs - ageMs };
    },
  });
}
