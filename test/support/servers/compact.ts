import { defaultCompactionIntervalMs } from '../../../controllers/compactor.ts';
import type { ApiClient } from '../clients/api-client.ts';
import type { DeferredTimerClock } from '../clocks/deferred-timer-clock.ts';

/** Fires the compactor's timer until `revision` is no longer readable. */
export async function compact(
  api: ApiClient,
  clock: DeferredTimerClock,
  revision: string,
): Promise<void> {
  // The compactor keeps the newest revision, so there must be a newer one.
  await api.post('/api/v1/namespaces', { metadata: { generateName: 'newer-' } });
  const old = `/api/v1/namespaces?resourceVersion=${revision}&resourceVersionMatch=Exact`;
  while ((await api.get(old)).code !== 410) clock.pass(defaultCompactionIntervalMs);
}
