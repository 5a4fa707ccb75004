// Marks each ServiceCIDR Ready, and holds its finalizer until every IPAddress in it is deleted or
// covered by another ServiceCIDR (KEP-1880). Equivalent to kube-controller-manager's
// service-cidr-controller.
import { yieldBeforeItem } from '../runtime/scheduler/yield.ts';
import { parseCidr } from '../apiserver/apimachinery/ip.ts';
import type { KubeObject } from '../apiserver/apimachinery/kube-object.ts';
import { setCondition, type Condition } from '../apiserver/crd/conditions.ts';
import { AddressRange } from '../apiserver/kinds/core/service/allocator-ranges.ts';
import { ipAllocatorName } from '../apiserver/kinds/core/service/cidrs.ts';
import { serviceCidrFinalizer } from '../apiserver/kinds/networking/service-cidr.ts';
import { getStrings } from '../apiserver/apimachinery/field-accessors.ts';
import type { StoredEntry } from '../apiserver/storage/cache/entry.ts';
import { controllerIdentity, whileUnchanged } from './framework/client.ts';
import { resourceFor } from './framework/listed-kinds.ts';
import type { ListerReconciler } from './framework/reconcile/reconciler.ts';
import { addFinalizer, removeFinalizer, updateCopy } from './framework/reconcile/writes.ts';
import type { ControllerContext } from './framework/types.ts';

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

export function createServiceCidrController({ api }: ControllerContext): ListerReconciler {
  const resource = resourceFor(api, 'ServiceCIDR');
  return {
    kind: 'ServiceCIDR',
    identity: controllerIdentity('service-cidrs-controller'),
    watches: {
      // A new ServiceCIDR may cover the addresses of a terminating one.
      ServiceCIDR: () => 'all',
      IPAddress: ({ after }) => (after === undefined ? 'all' : []),
    },
    reconcile: async (cidr, { cluster, now }) => {
      const { name, deletionTimestamp, finalizers = [] } = cidr.metadata;
      const hasFinalizer = finalizers.includes(serviceCidrFinalizer);
      const withCondition = (condition: Condition) => ({
        writes: [updateCopy(cidr, 'status', (copy) => setCondition(copy, now, condition))],
      });
      if (deletionTimestamp === undefined) {
        if (hasFinalizer) return withCondition(ready);
        return { writes: [addFinalizer(cidr, serviceCidrFinalizer)] };
      }
      const others = (await cluster('ServiceCIDR').list()).filter(
        (entry) => entry.name !== name && !isTerminating(entry),
      );
      if (await isNeeded(cidr, others, await cluster('IPAddress').list()))
        return withCondition(inUse);
      if (!hasFinalizer) return {};
      const preconditions = () =>
        others.map((entry) => whileUnchanged(resource, entry.name, entry));
      return { writes: [{ ...removeFinalizer(cidr, serviceCidrFinalizer), preconditions }] };
    },
  };
}

const isTerminating = (entry: StoredEntry): boolean =>
  entry.read().metadata.deletionTimestamp !== undefined;

/** Returns true if a Service's IP address is in this ServiceCIDR and in none of the others. */
async function isNeeded(
  cidr: KubeObject,
  others: readonly StoredEntry[],
  addresses: readonly StoredEntry[],
): Promise<boolean> {
  const ownRanges = rangesOf(cidr);
  const otherRanges = others.flatMap((entry) => rangesOf(entry.read()));
  for (const address of addresses) {
    await yieldBeforeItem();
    if (address.labels['ipaddress.kubernetes.io/managed-by'] !== ipAllocatorName) continue;
    const covers = (range: AddressRange): boolean => range.covers(address.name);
    if (ownRanges.some(covers) && !otherRanges.some(covers)) return true;
  }
  return false;
}

/** Skips invalid CIDRs, which may have been written directly to the store. */
const rangesOf = (object: KubeObject): readonly AddressRange[] =>
  getStrings(object, 'spec', 'cidrs')
    .filter((cidr) => parseCidr(cidr) !== undefined)
    .map((cidr) => new AddressRange(cidr));
