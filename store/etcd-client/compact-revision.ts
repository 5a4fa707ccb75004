// Finds an etcd's compaction revision. No RPC reports it, so this module does a binary search with
// historical reads. If it has not changed since the last search, one read is enough.
import type { Revision } from '../kv.js';

/** Reports whether the revision is still readable, that is, not compacted. */
export type IsKept = (revision: Revision) => Promise<boolean>;

export class CompactRevision {
  #known: Revision = 0;

  note(revision: Revision): void {
    this.#known = Math.max(this.#known, revision);
  }

  /** `current` must be a readable revision. */
  async find(current: Revision, isKept: IsKept): Promise<Revision> {
    // Revision 0 would read the latest state. A restored etcd may be behind the cached value.
    const from = Math.min(this.#known, current);
    if (from === 0 ? current <= 1 || (await isKept(1)) : await isKept(from)) return from;
    let gone = Math.max(1, from);
    let kept = current;
    while (kept - gone > 1) {
      const middle = Math.floor((gone + kept) / 2);
      if (await isKept(middle)) kept = middle;
      else gone = middle;
    }
    this.#known = kept;
    return kept;
  }
}
