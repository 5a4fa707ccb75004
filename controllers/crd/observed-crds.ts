// The CRD state that the controllers have observed, on which their writes are conditional.
import type { Resource } from '../../apiserver/kinds/resource.ts';
import type { RangeCondition } from '../../apiserver/storage/preconditions.ts';
import type { ControllerApi } from '../framework/controller-api.ts';

export interface ObservedCrds {
  readonly resource: Resource;
  /**
   * Resolves once every existing CRD of the API group has been delivered.
   * @throws UnknownStateError if one of them cannot be read.
   */
  readonly synced: (group: string) => Promise<void>;
  /**
   * The revision of the newest delivered CRD. The cache's own revision can be ahead of it while the
   * CRDs restored by a cluster reset are still being delivered.
   */
  readonly revision: () => number;
  /** Whether every change of a CRD up to the revision has been delivered. */
  readonly hasReached: (revision: number) => boolean;
}

/** Returns the condition that no CRD has been written since the last one observed. */
export const noNewerCrds = (
  { storage }: ControllerApi,
  { resource, revision }: ObservedCrds,
): RangeCondition => ({ prefix: storage.layout.prefix(resource), revision: revision() });
