// The CRD state that the controllers have observed, on which their writes are conditional.
import type { Resource } from '../../kinds/resource.js';
import type { RestDeps } from '../../rest/rest-deps.js';
import type { RangeCondition } from '../../storage/preconditions.js';

export interface ObservedCrds {
  readonly resource: Resource;
  /** Resolves once every existing CRD has been delivered. */
  readonly synced: () => Promise<void>;
  /**
   * The revision of the newest delivered CRD. The cache's own revision can be ahead of it while the
   * CRDs restored by a cluster reset are still being delivered.
   */
  readonly revision: () => number;
}

/** Returns the condition that no CRD has been written since the last one observed. */
export const noNewerCrds = (
  { layout }: RestDeps,
  { resource, revision }: ObservedCrds,
): RangeCondition => ({ prefix: layout.prefix(resource), revision: revision() });
