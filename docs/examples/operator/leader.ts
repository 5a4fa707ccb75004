// Leader election with a Lease, as in the Kubernetes components. The leader renews the Lease, and
// another candidate takes over if it expires.
import { setTimeout as pause } from 'node:timers/promises';
import {
  ApiException,
  CoordinationV1Api,
  V1MicroTime,
  type KubeConfig,
} from '@kubernetes/client-node';

export interface Election {
  readonly namespace: string;
  readonly name: string;
  /** The candidate's identity, which must be unique. */
  readonly identity: string;
  readonly durationSeconds?: number;
}

export interface Running {
  stop(): Promise<void>;
}

/** Runs the task from `start` while this candidate is the leader, until `signal` aborts. */
export async function whileLeading(
  config: KubeConfig,
  { namespace, name, identity, durationSeconds = 15 }: Election,
  start: () => Promise<Running>,
  signal: AbortSignal,
): Promise<void> {
  const leases = config.makeApiClient(CoordinationV1Api);
  let running: Running | undefined;
  let mustRenew: NodeJS.Timeout | undefined;
  // Expiry is measured on the local clock, because other machines' clocks may differ.
  let seen = { renewal: '', atMs: 0 };

  const stepDown = async (): Promise<void> => {
    clearTimeout(mustRenew);
    const before = running;
    running = undefined;
    await before?.stop();
  };

  /** Acquires or renews the Lease. Returns false if another candidate holds it. */
  const hold = async (holderIdentity = identity): Promise<boolean> => {
    const renewTime = new V1MicroTime();
    const spec = { holderIdentity, leaseDurationSeconds: durationSeconds, renewTime };
    try {
      const lease = await leases.readNamespacedLease({ namespace, name });
      const { holderIdentity: holder = '', renewTime: renewed } = lease.spec ?? {};
      const renewal = String(renewed);
      if (renewal !== seen.renewal) seen = { renewal, atMs: performance.now() };
      const isOver = performance.now() - seen.atMs > durationSeconds * 1000;
      if (holder !== '' && holder !== identity && !isOver) return false;
      // The update carries the resourceVersion that was read, so only one candidate succeeds.
      await leases.replaceNamespacedLease({ namespace, name, body: { ...lease, spec } });
    } catch (error) {
      if (!(error instanceof ApiException) || error.code !== 404) throw error;
      await leases.createNamespacedLease({ namespace, body: { metadata: { name }, spec } });
    }
    return true;
  };

  while (!signal.aborted) {
    try {
      if (await hold()) {
        clearTimeout(mustRenew);
        mustRenew = setTimeout(() => void stepDown(), (durationSeconds * 1000 * 2) / 3);
        running ??= await start();
      } else {
        await stepDown();
      }
    } catch (error) {
      console.error(`${identity}: ${error}; trying again`);
    }
    await pause((durationSeconds * 1000) / 8, undefined, { signal }).catch(() => undefined);
  }
  const wasLeading = running !== undefined;
  await stepDown();
  // Release the Lease, so that the next leader does not have to wait for it to expire.
  if (wasLeading) await hold('').catch(() => undefined);
}
