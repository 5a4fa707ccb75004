// Marks each ServiceCIDR Ready, and holds its finalizer until every IPAddress in it is deleted or
// covered by another ServiceCIDR (KEP-1880). Equivalent to kube-controller-manager's
// service-cidr-controller.
import { setCondition, type Condition } from '../crd/conditions.js';
import { parseCidr } from '../apimachinery/ip.js';
import type { KubeObject } from '../apimachinery/kube-object.js';
import { formatTime } from '../apimachinery/time.js';
import type { Resource } from '../kinds/resource.js';
import { texts } from '../kinds/validation/field-accessors.js';
import { addressManager } from '../kinds/core/service/cidrs.js';
import { AddressRange } from '../kinds/core/service/allocator-ranges.js';
import { serviceCidrFinalizer } from '../kinds/networking/service-cidr.js';
import { cacheOf, type RestDeps } from '../rest/rest-deps.js';
import type { StoredEntry } from '../storage/cache/entry.js';
import { inform } from '../storage/informer.js';
import type { ControllerContext } from './framework/types.js';
import { controllerClient, onlyWhile, refOf, unlessGone } from './framework/client.js';
import { WorkQueue } from './framework/work-queue.js';

export const serviceCidrsName = 'service-cidr-controller';
/** The ServiceAccount to which the controller's role is bound. */
const account = 'service-cidrs-controller';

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
  const { rest } = context;
  const ranges = rest.catalog.find('networking.k8s.io', 'v1', 'servicecidrs');
  const addresses = rest.catalog.find('networking.k8s.io', 'v1', 'ipaddresses');
  if (ranges === undefined || addresses === undefined) return;
  /** The names of the ServiceCIDRs that are being deleted. */
  const leaving = new Set<string>();
  const queue = new WorkQueue((name: string) => settle(rest, ranges, addresses, name), context, 1);
  const lookAgain = (): void => {
    for (const name of leaving) queue.add(name, name);
  };
  inform({
    ...context,
    cache: () => cacheOf(rest, ranges),
    tell: ({ path, after }) => {
      if (after?.parse().metadata.deletionTimestamp === undefined) leaving.delete(path);
      else leaving.add(path);
      if (after !== undefined) queue.add(path, path);
      // A new ServiceCIDR may cover the addresses of a terminating one.
      lookAgain();
    },
  });
  inform({
    ...context,
    cache: () => cacheOf(rest, addresses),
    tell: ({ after }) => {
      if (after === undefined) lookAgain();
    },
  });
}

async function settle(
  rest: RestDeps,
  ranges: Resource,
  addresses: Resource,
  name: string,
): Promise<void> {
  const cache = cacheOf(rest, ranges);
  const found = (await cache.get(name, { type: 'fresh' }))?.read();
  if (found === undefined) return;
  const ref = refOf(ranges, undefined, name);
  const client = controllerClient(rest, account);
  const say = async (state: Condition): Promise<void> => {
    const now = formatTime(rest.clock.now());
    if (!setCondition(structuredClone(found), now, state)) return;
    const change = (object: KubeObject): boolean => setCondition(object, now, state);
    await unlessGone(client.change(ref, change, { subresource: 'status' }));
  };
  if (found.metadata.deletionTimestamp === undefined) {
    if (hold(structuredClone(found))) await unlessGone(client.change(ref, hold));
    await say(ready);
    return;
  }
  const others = cache.all().filter((entry) => entry.name !== name && !isLeaving(entry));
  if (await isNeeded(rest, addresses, found, others)) {
    await say(inUse);
    return;
  }
  const guards = () => others.map((entry) => onlyWhile(ranges, entry.name, entry));
  await unlessGone(controllerClient(rest, account, guards).change(ref, release));
}

const isLeaving = (entry: StoredEntry): boolean =>
  entry.parse().metadata.deletionTimestamp !== undefined;

/** Returns true if a Service's IP address is in this ServiceCIDR and in none of the others. */
async function isNeeded(
  rest: RestDeps,
  addresses: Resource,
  range: KubeObject,
  others: readonly StoredEntry[],
): Promise<boolean> {
  const own = rangesOf(range);
  const theirs = others.flatMap((entry) => rangesOf(entry.parse()));
  const cache = cacheOf(rest, addresses);
  await cache.ready({ type: 'fresh' });
  for (const { name, labels } of cache.all()) {
    await cache.slices.step();
    if (labels['ipaddress.kubernetes.io/managed-by'] !== addressManager) continue;
    const covers = (one: AddressRange): boolean => one.covers(name);
    if (own.some(covers) && !theirs.some(covers)) return true;
  }
  return false;
}

/** Skips invalid CIDRs, which may have been written directly to the store. */
const rangesOf = (object: KubeObject): readonly AddressRange[] =>
  texts(object, 'spec', 'cidrs')
    .filter((cidr) => parseCidr(cidr) !== undefined)
    .map((cidr) => new AddressRange(cidr));

/** Adds the finalizer. Returns false if it is present or the object is being deleted. */
function hold({ metadata }: KubeObject): boolean {
  const { finalizers = [], deletionTimestamp } = metadata;
  if (deletionTimestamp !== undefined || finalizers.includes(serviceCidrFinalizer)) return false;
  metadata.finalizers = [...finalizers, serviceCidrFinalizer];
  return true;
}

function release({ metadata }: KubeObject): boolean {
  const { finalizers = [], deletionTimestamp } = metadata;
  if (deletionTimestamp === undefined || !finalizers.includes(serviceCidrFinalizer)) return false;
  metadata.finalizers = finalizers.filter((one) => one !== serviceCidrFinalizer);
  return true;
}
