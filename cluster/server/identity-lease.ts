// Keeps a Lease in kube-system that shows that this API server is running (KEP-1965). As in
// kube-apiserver, the Lease outlives the process, and any server deletes it once it has expired.
import { createHash, randomUUID } from 'node:crypto';
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.ts';
import { sleep, type Clock } from '../../runtime/time/clock.ts';
import type { Log } from './logger.ts';

export interface IdentityLeaseOptions {
  readonly client: LocalClient;
  readonly hostname: string;
  /** The server's own URL, which tells apart the servers of one host. */
  readonly url: string;
  readonly clock: Clock;
  readonly log: Log;
  readonly signal: AbortSignal;
}

interface Lease {
  readonly spec?: { readonly renewTime?: string; readonly leaseDurationSeconds?: number };
}

const leases = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', namespace: 'kube-system' };
const identityLabel = 'apiserver.kubernetes.io/identity';
const component = 'kube-apiserver';
const leaseDurationSeconds = 3600;
const renewIntervalMs = 10_000;
const maxLabelLength = 63;

/** Resolves after the first attempt to write the Lease, and renews it until the signal aborts. */
export async function keepIdentityLease(options: IdentityLeaseOptions): Promise<void> {
  const { client, hostname, url, clock, log, signal } = options;
  const digest = createHash('sha256').update(`${hostname} ${url}`).digest('hex');
  const name = `apiserver-${digest.slice(0, 26)}`;
  const holderIdentity = `${name}_${randomUUID()}`;
  const { apiVersion, kind, namespace } = leases;
  const labels = { [identityLabel]: component, 'kubernetes.io/hostname': toLabelValue(hostname) };
  let isFailing = false;
  const renew = async (): Promise<void> => {
    const renewTime = new Date(clock.now()).toISOString().replace('Z', '000Z');
    const spec = { holderIdentity, leaseDurationSeconds, renewTime };
    try {
      const lease = { apiVersion, kind, metadata: { namespace, name, labels }, spec };
      await client.apply(lease, { fieldManager: component, force: true });
      await deleteExpired(client, clock.now());
      isFailing = false;
    } catch (error) {
      // An outage of etcd is logged once, and not at every interval.
      if (!isFailing && !signal.aborted) log('failed to renew the identity Lease', { name }, error);
      isFailing = true;
    }
  };
  const renewPeriodically = async (): Promise<void> => {
    for (;;) {
      await sleep(clock, renewIntervalMs, signal);
      if (signal.aborted) return;
      await renew();
    }
  };
  await renew();
  void renewPeriodically();
}

async function deleteExpired(client: LocalClient, nowMs: number): Promise<void> {
  const labelSelector = `${identityLabel}=${component}`;
  const { items } = await client.list<Lease>(leases, { labelSelector });
  for (const { metadata, spec } of items) {
    const expiresAtMs =
      Date.parse(spec?.renewTime ?? '') + (spec?.leaseDurationSeconds ?? 0) * 1000;
    if (expiresAtMs > nowMs) continue;
    const { name, resourceVersion } = metadata;
    // If the Lease has just been renewed or deleted, nothing is left to do. Other errors are retried
    // at the next interval.
    await client
      .delete({ ...leases, name }, { preconditions: { resourceVersion } })
      .catch(() => undefined);
  }
}

const toLabelValue = (hostname: string): string =>
  hostname
    .replace(/[^\w.-]/g, '-')
    .slice(0, maxLabelLength)
    .replace(/^[-_.]+|[-_.]+$/g, '');
