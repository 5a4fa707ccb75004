// Finds the ranges to allocate cluster IPs from: those of ServiceCIDRs that are ready and not being
// deleted (KEP-1880). An allocation commits only if that is still true.
import type { KubeObject } from '../../../apimachinery/kube-object.ts';
import {
  requireUnchanged,
  type KeyCondition,
  type WritePrecondition,
} from '../../../storage/preconditions.ts';
import type { AllocationContext } from '../../resource.ts';
import { getStrings } from '../../../apimachinery/field-accessors.ts';
import { isConditionTrue } from '../../validation/status.ts';
import { AddressRange } from './allocator-ranges.ts';

export const ipAllocatorName = 'ipallocator.k8s.io';

export interface AllocatableRange {
  readonly range: AddressRange;
  /**
   * Call after allocating from the range. Makes the write conditional on an unchanged ServiceCIDR.
   */
  readonly markUsed: () => void;
}

/**
 * Lists the ranges of the default ServiceCIDR first. Falls back to `configured` if no ServiceCIDR
 * exists yet.
 */
export async function listAllocatableRanges(
  { stored, preconditions }: AllocationContext,
  configured: readonly AddressRange[],
): Promise<readonly AllocatableRange[]> {
  const entries = await stored('networking.k8s.io', 'servicecidrs');
  if (entries.length === 0)
    return configured.map((range) => ({ range, markUsed: () => undefined }));
  return entries
    .filter((entry) => isAllocatable(entry.parse()))
    .sort((a, b) => Number(b.name === 'kubernetes') - Number(a.name === 'kubernetes'))
    .flatMap((entry) =>
      getStrings(entry.parse(), 'spec', 'cidrs').map((cidr) => ({
        range: new AddressRange(cidr),
        markUsed: () => {
          preconditions.push(requireAllocatable(stored, entry, cidr));
        },
      })),
    );
}

const requireAllocatable = (
  stored: AllocationContext['stored'],
  { key, revision }: KeyCondition,
  cidr: string,
): WritePrecondition => ({
  ...requireUnchanged({ key, revision }),
  renew: async () => {
    const entry = (await stored('networking.k8s.io', 'servicecidrs')).find((it) => it.key === key);
    if (entry === undefined) return 'rebuild';
    const object = entry.parse();
    const hasRange = isAllocatable(object) && getStrings(object, 'spec', 'cidrs').includes(cidr);
    return hasRange ? requireAllocatable(stored, entry, cidr) : 'rebuild';
  },
});

const isAllocatable = (object: KubeObject): boolean =>
  object.metadata.deletionTimestamp === undefined && isConditionTrue(object, 'Ready');
