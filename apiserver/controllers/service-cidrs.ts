// Marks each ServiceCIDR Ready, and holds its finalizer until every IPAddress in it is deleted or
// covered by another ServiceCIDR (KEP-1880). Equivalent to kube-controller-manager's
// service-cidr-controller.
import { setCondition, type Condition } from '../crd/conditions.js';
import { parseCidr } from '../apimachinery/ip.js';
import type { KubeObject } from '../apimachinery/kube-object.js';
import { formatTime } from '../apimachinery/time.js';
import type { Resource } from '../kinds/resource.js';
import { getStrings } from '../kinds/validation/field-accessors.js';
import { ipAllocatorName } from '../kinds/core/service/cidrs.js';
import { AddressRange } from '../kinds/core/service/allocator-ranges.js';
import { serviceCidrFinalizer } from '../kinds/networking/service-cidr.js';
import { cacheOf, type RestDeps } from '../rest/rest-deps.js';
import type { StoredEntry } from '../storage/cache/entry.js';
import { startInformer } from '../storage/informer.js';
import type { ControllerContext } from './framework/types.js';
import {
  controllerClient,
  whileUnchanged,
  objectRef,
  ignoreNotFoundOrConflict,
} from './framework/client.js';
import { WorkQueue } from './framework/work-queue.js';
import { yieldBeforeItem } from '../../runtime/scheduler/yield.js';

export const serviceCidrControllerName = 'service-cidr-controller';
/** The ServiceAccount to which the controller's role is bound. */
const serviceAccountName = 'service-cidrs-controller';

const ready: Condition = {
  type: 'Ready',
  status: 'True',
  reason: '',
  message: 'Kubernetes Service CIDR is ready',
};
const inUse: Condition = {
  type: 'Ready',
  status: 'False',
  reason: 'Terminating',
  message:
    'There are still IPAddresses referencing the ServiceCIDR, please remove them or create a new ServiceCIDR',
};

export function startServiceCidrs(context: ControllerContext): void {
  const { deps } = context;
  const ranges = deps.resources.find('networking.k8s.io', 'v1', 'servicecidrs');
  const addresses = deps.resources.find('networking.k8s.io', 'v1', 'ipaddresses');
  if (ranges === undefined || addresses === undefined) return;
  /** The names of the ServiceCIDRs that are being deleted. */
  const terminating = new Set<string>();
  const queue = new WorkQueue(
    (name: string) => reconcile(deps, ranges, addresses, name),
    context,
    1,
  );
  const requeueTerminating = (): void => {
    for (const name of terminating) queue.add(name, name);
  };
  startInformer({
    ...context,
    cache: () => cacheOf(deps, ranges),
    onChange: ({ path, after }) => {
      if (after?.parse().metadata.deletionTimestamp === undefined) terminating.delete(path);
      else terminating.add(path);
      if (after !== undefined) queue.add(path, path);
      // A new ServiceCIDR may cover the addresses of a terminating one.
      requeueTerminating();
    },
  });
  startInformer({
    ...context,
    cache: () => cacheOf(deps, addresses),
    onChange: ({ after }) => {
      if (after === undefined) requeueTerminating();
    },
  });
}

async function reconcile(
  deps: RestDeps,
  ranges: Resource,
  addresses: Resource,
  name: string,
): Promise<void> {
  const cache = cacheOf(deps, ranges);
  const found = (await cache.get(name, { type: 'fresh' }))?.read();
  if (found === undefined) return;
  const ref = objectRef(ranges, undefined, name);
  const client = controllerClient(deps, serviceAccountName);
  const updateCondition = async (state: Condition): Promise<void> => {
    const now = formatTime(deps.clock.now());
    if (!setCondition(structuredClone(found), now, state)) return;
    const change = (object: KubeObject): boolean => setCondition(object, now, state);
    await ignoreNotFoundOrConflict(client.change(ref, change, { subresource: 'status' }));
  };
  if (found.metadata.deletionTimestamp === undefined) {
    if (addFinalizer(structuredClone(found)))
      await ignoreNotFoundOrConflict(client.change(ref, addFinalizer));
    await updateCondition(ready);
    return;
  }
  const others = cache.all().filter((entry) => entry.name !== name && !isTerminating(entry));
  if (await isNeeded(deps, addresses, found, others)) {
    await updateCondition(inUse);
    return;
  }
  const preconditions = () => others.map((entry) => whileUnchanged(ranges, entry.name, entry));
  await ignoreNotFoundOrConflict(
    controllerClient(deps, serviceAccountName, preconditions).change(ref, removeFinalizer),
  );
}

const isTerminating = (entry: StoredEntry): boolean =>
  entry.parse().metadata.deletionTimestamp !== undefined;

/** Returns true if a Service's IP address is in this ServiceCIDR and in none of the others. */
async function isNeeded(
  deps: RestDeps,
  addresses: Resource,
  range: KubeObject,
  others: readonly StoredEntry[],
): Promise<boolean> {
  const own = rangesOf(range);
  const otherRanges = others.flatMap((entry) => rangesOf(entry.parse()));
  const cache = cacheOf(deps, addresses);
  await cache.ready({ type: 'fresh' });
  for (const { name, labels } of cache.all()) {
    await yieldBeforeItem();
    if (labels['ipaddress.kubernetes.io/managed-by'] !== ipAllocatorName) continue;
    const covers = (one: AddressRange): boolean => one.covers(name);
    if (own.some(covers) && !otherRanges.some(covers)) return true;
  }
  return false;
}

/** Skips invalid CIDRs, which may have been written directly to the store. */
const rangesOf = (object: KubeObject): readonly AddressRange[] =>
  getStrings(object, 'spec', 'cidrs')
    .filter((cidr) => parseCidr(cidr) !== undefined)
    .map((cidr) => new AddressRange(cidr));

/** Adds the finalizer. Returns false if it is present or the object is being deleted. */
function addFinalizer({ metadata }: KubeObject): boolean {
  const { finalizers = [], deletionTimestamp } = metadata;
  if (deletionTimestamp !== undefined || finalizers.includes(serviceCidrFinalizer)) return false;
  metadata.finalizers = [...finalizers, serviceCidrFinalizer];
  return true;
}

function removeFinalizer({ metadata }: KubeObject): boolean {
  const { finalizers = [], deletionTimestamp } = metadata;
  if (deletionTimestamp === undefined || !finalizers.includes(serviceCidrFinalizer)) return false;
  metadata.finalizers = finalizers.filter((one) => one !== serviceCidrFinalizer);
  return true;
}
