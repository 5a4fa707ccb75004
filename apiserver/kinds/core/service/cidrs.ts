// Finds the ranges to allocate cluster IPs from: those of ServiceCIDRs that are ready and not being
// deleted (KEP-1880). An allocation commits only if that is still true.
import type { KubeObject } from '../../../apimachinery/kube-object.js';
import { unchanged } from '../../../storage/preconditions.js';
import type { AllocationContext } from '../../resource.js';
import { children, text, texts } from '../../validation/field-accessors.js';
import { AddressRange } from './allocator-ranges.js';

export const addressManager = 'ipallocator.k8s.io';

export interface OfferedRange {
  readonly range: AddressRange;
  /**
   * Call after allocating from the range. Makes the write conditional on an unchanged ServiceCIDR.
   */
  readonly use: () => void;
}

/**
 * Lists the ranges of the default ServiceCIDR first. Falls back to `configured` if no ServiceCIDR
 * exists yet.
 */
export async function offeredRanges(
  { stored, guards }: AllocationContext,
  configured: readonly AddressRange[],
): Promise<readonly OfferedRange[]> {
  const found = await stored('networking.k8s.io', 'servicecidrs');
  if (found.length === 0) return configured.map((range) => ({ range, use: () => undefined }));
  return found
    .filter((entry) => isOffered(entry.parse()))
    .sort((a, b) => Number(b.name === 'kubernetes') - Number(a.name === 'kubernetes'))
    .flatMap((entry) =>
      texts(entry.parse(), 'spec', 'cidrs').map((cidr) => ({
        range: new AddressRange(cidr),
        use: () => {
          guards.push(unchanged({ key: entry.key, revision: entry.revision }));
        },
      })),
    );
}

const isOffered = (object: KubeObject): boolean =>
  object.metadata.deletionTimestamp === undefined &&
  children(object, 'status', 'conditions').some(
    (condition) => text(condition, 'type') === 'Ready' && text(condition, 'status') === 'True',
  );
