// Compares the flags with what earlier starts have stored. A flag that has changed takes effect, is
// reported in the log, or stops the start before the server has written anything.
// test/cluster/server/stored-settings.gate.test.ts has the cases.
import type { ApiDeps } from '../../apiserver/api-deps.ts';
import { deleteStaleApiServices } from '../../apiserver/bootstrap/stale-api-services.ts';
import {
  extendServiceRanges,
  listNodePortsOutside,
  readServiceIp,
} from '../../apiserver/bootstrap/stored-service-settings.ts';
import { detectLayout, detectRoot, hasRoot } from '../../apiserver/storage/detect-layout.ts';
import { systemTimeMs } from '../../runtime/time/clock.ts';
import { BootstrapError, StoreError, type KeyValueStore } from '../../store/index.ts';
import type { Config } from '../flags/config.ts';
import type { RenewablePki } from './certs/rotation.ts';
import type { ServerContext } from './server-context.ts';
import { writeAtStart } from './storage-backend/write-at-start.ts';
import { retryUntilStoreAvailable } from './storage-backend/read-retry-store.ts';

export interface StoredCluster {
  /** True if no server has created its objects under --etcd-prefix yet. */
  readonly isNew: boolean;
  readonly storageLayout: Config['storageLayout'];
}

/**
 * Existing keys decide the layout. `--storage-layout` applies to a new store.
 * @throws BootstrapError if the embedded store has its objects under another prefix.
 */
export async function findStoredCluster(
  config: Config,
  context: ServerContext,
): Promise<StoredCluster> {
  const { keyRoot, storageLayout: preferred } = config;
  const { store, inMemory, isExternal, log } = context;
  if (inMemory) return { isNew: true, storageLayout: preferred };
  const [exists, storageLayout] = await Promise.all([
    hasRoot(store, keyRoot),
    detectLayout(store, keyRoot, preferred),
  ]);
  const otherRoot = exists ? undefined : await findOtherRoot(store, keyRoot);
  // Several clusters can share an external etcd, each under its own prefix.
  if (otherRoot !== undefined && !isExternal)
    throw new BootstrapError(
      `this cluster's objects are under ${otherRoot}, not under ${keyRoot}. Start this member with --etcd-prefix=${otherRoot}`,
    );
  if (otherRoot !== undefined)
    log('--etcd-prefix starts a new cluster beside another', { prefix: keyRoot, other: otherRoot });
  if (storageLayout !== preferred)
    log('the store keeps its key layout', { 'storage-layout': storageLayout });
  return { isNew: !exists, storageLayout };
}

async function findOtherRoot(store: KeyValueStore, keyRoot: string): Promise<string | undefined> {
  try {
    const root = await detectRoot(store);
    // Another member of a new cluster may have created the first objects meanwhile.
    return root !== keyRoot && (await hasRoot(store, root)) ? root : undefined;
  } catch (error) {
    // An etcd user may be limited to its own prefix.
    if (error instanceof StoreError && error.code === 'permission-denied') return undefined;
    throw error;
  }
}

/** Applies the flags to the default objects that an earlier start has created. */
export async function updateDefaultObjects(
  config: Config,
  context: ServerContext,
  deps: ApiDeps,
  pki: Pick<RenewablePki, 'renew'>,
): Promise<void> {
  const { clock, starting } = context;
  await writeAtStart(context, 'apply the Service ranges', () => applyRanges(config, context, deps));
  await writeAtStart(context, 'delete stale APIServices', () => deleteStaleApiServices(deps));
  // The `kubernetes` Service keeps its address if the range changes, and Pods verify that address.
  const serviceIp = await retryUntilStoreAvailable(() => readServiceIp(deps), clock, starting);
  if (serviceIp) await pki.renew(systemTimeMs(), [serviceIp]);
}

/** Adds a second IP family, and reports the ranges that the stored objects contradict. */
async function applyRanges(
  { serviceIpRanges, nodePortRange }: Config,
  { log }: ServerContext,
  deps: ApiDeps,
): Promise<void> {
  const stored = await extendServiceRanges(deps, serviceIpRanges);
  if (stored !== undefined && stored.join() !== serviceIpRanges.join())
    log('--service-cluster-ip-range differs from the stored range, which stays in use', {
      flag: serviceIpRanges.join(),
      stored: stored.join(),
      advice: adviseOnRanges(serviceIpRanges, stored),
    });
  const ports = await listNodePortsOutside(deps, nodePortRange);
  if (ports.length > 0)
    log('Services keep node ports outside --service-node-port-range', {
      count: String(ports.length),
      example: String(ports[0]),
    });
}

/** As in kube-apiserver, the flag decides the IP families, and the ServiceCIDRs the addresses. */
function adviseOnRanges(ranges: readonly string[], stored: readonly string[]): string {
  const familyOf = (range: string): string => (range.includes(':') ? 'IPv6' : 'IPv4');
  const missing = ranges.map(familyOf).find((family) => !stored.map(familyOf).includes(family));
  return missing === undefined
    ? 'Restart with the stored range. To get more addresses, create another ServiceCIDR.'
    : `New Services that need an ${missing} address fail with "range is full" unless another ServiceCIDR has one. Restart with the stored range, or add the ${missing} range after it.`;
}
