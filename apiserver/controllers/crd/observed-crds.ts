// What the controllers of definitions have been told, as the ground of what they write.
import type { Resource } from '../../kinds/resource.js';
import type { RestDeps } from '../../rest/rest-deps.js';
import type { RangeCondition } from '../../storage/preconditions.js';

export interface ToldDefinitions {
  readonly resource: Resource;
  /** Resolves when all definitions have been looked at once. */
  readonly synced: () => Promise<void>;
  /**
   * Of the newest one told. Not the cache's: that is ahead while a reset's definitions, which it has already, are still
   * being told.
   */
  readonly revision: () => number;
}

/** No definition has been written but those that were told. */
export const nothingNewer = (
  { layout }: RestDeps,
  { resource, revision }: ToldDefinitions,
): RangeCondition => ({ below: layout.prefix(resource), revision: revision() });
