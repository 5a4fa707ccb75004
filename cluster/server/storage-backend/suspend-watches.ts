// Ends the API's watches while this server cannot follow the store, and refuses new ones, so that
// their clients move to a server that can. In a partition they would otherwise stay open, and miss
// the majority's writes without an error. kube-apiserver does the same when its cacher loses the
// etcd watch (Cacher.terminateAllWatchers in k8s.io/apiserver).
//
// Unlike there, the caches keep their objects. Authentication and RBAC read them, and must work
// while an operator examines the outage. They catch up when the store does.
import type { WatchCacheManager } from '../../../apiserver/storage/cache/watch-cache-manager.ts';
import { sleep, type Clock } from '../../../runtime/time/clock.ts';
import { encodeUtf8 } from '../../../runtime/text/utf8.ts';
import { StoreError, type KeyValueStore, type MemberApi } from '../../../store/index.ts';
import type { Log } from '../logger.ts';
import type { NoLeaderTimeout } from './no-leader-timeout.ts';
import { isTransientStoreError } from './read-retry-store.ts';
import type { FindOutage, Outage } from './types.ts';

const checkIntervalMs = 2_000;
/** /readyz fails from the start of an outage, so a load balancer has this long to drop the server. */
const maxOutageMs = 10_000;

interface SuspendWatchesDeps {
  readonly findOutage: FindOutage;
  readonly caches: Pick<WatchCacheManager, 'suspendWatches' | 'resumeWatches'>;
  readonly clock: Clock;
  readonly log: Log;
}

/** Runs until `signal` aborts. */
export async function suspendWatchesInOutages(
  { findOutage, caches, clock, log }: SuspendWatchesDeps,
  signal: AbortSignal,
): Promise<void> {
  let outageSinceMs: number | undefined;
  let isSuspended = false;
  for (;;) {
    await sleep(clock, checkIntervalMs, signal);
    const outage = signal.aborted ? undefined : await findOutage();
    if (signal.aborted) return;
    if (outage === undefined) {
      if (isSuspended) log('watches are served again', {});
      caches.resumeWatches();
      outageSinceMs = undefined;
      isSuspended = false;
      continue;
    }
    outageSinceMs ??= clock.monotonic();
    if (clock.monotonic() - outageSinceMs < maxOutageMs) continue;
    if (!isSuspended) log('watches are ended and refused', { reason: outage.reason });
    caches.suspendWatches(outage.reason);
    isSuspended = true;
  }
}

/** An election is not an outage, until it has taken so long that requests fail. */
export function findMemberOutage(
  { healthProblem }: Pick<MemberApi, 'healthProblem'>,
  noLeaderTimeout: Pick<NoLeaderTimeout, 'hasExpired' | 'reason'>,
): Outage | undefined {
  if (noLeaderTimeout.hasExpired) return { reason: noLeaderTimeout.reason };
  // A member still applies changes while a commit to its database is slow or its data differs.
  const isApplying = healthProblem?.cause === 'backend' || healthProblem?.cause === 'corruption';
  return isApplying ? undefined : healthProblem;
}

/** Reads the key of /readyz. The etcd client resumes its watches silently, so they show no outage. */
export async function findEtcdOutage(
  store: Pick<KeyValueStore, 'range'>,
  keyRoot: string,
): Promise<Outage | undefined> {
  try {
    await store.range({ key: encodeUtf8(`${keyRoot}/health`) });
    return undefined;
  } catch (error) {
    // Any other error, such as a denied permission, comes from a working etcd.
    const isUnavailable =
      error instanceof StoreError && (error.code === 'stopped' || isTransientStoreError(error));
    return isUnavailable ? { reason: error.message } : undefined;
  }
}
