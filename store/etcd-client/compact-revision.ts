// Finds an etcd's compaction revision. No RPC reports it, so this module does a binary search with
// historical reads. If it has not changed since the last search, one read is enough.
import type { Revision } from '../kv.ts';

/** Reports whether the revision is still readable, that is, not compacted. */
export type RevisionProbe = (revision: Revision) => Promise<boolean>;

export class CompactRevisionFinder {
  /** The highest compaction revision seen so far, or 0 if there was none. */
  #known: Revision = 0;

  note(revision: Revision): void {
    this.#known = Math.max(this.#known, revision);
  }

  /** `current` must be a readable revision. */
  async find(current: Revision, isReadable: RevisionProbe): Promise<Revision> {
    // Revision 0 would read the latest state. A restored etcd may be behind the cached value.
    const from = Math.min(this.#known, current);
    const isUnchanged = from === 0 ? current <= 1 || (await isReadable(1)) : await isReadable(from);
    if (isUnchanged) return from;
    let compacted = Math.max(1, from);
    let readable = current;
    while (readable - compacted > 1) {
      const middle = Math.floor((compacted + readable) / 2);
      if (await isReadable(middle)) readable = middle;
      else compacted = middle;
    }
    this.#known = readable;
    return readable;
  }
}
