// Tracks reads that span several event-loop iterations. Their revisions are not physically
// compacted, and the backend stays open, until they finish. These reads never wait for a client.
import { StoreError } from '../../errors.ts';

export class ActiveReads {
  readonly #revisions = new Map<symbol, number>();
  #isClosed = false;
  #idleWaiters: (() => void)[] = [];

  /** Infinity if no read is active. */
  get oldestRevision(): number {
    let oldest = Infinity;
    for (const revision of this.#revisions.values()) oldest = Math.min(oldest, revision);
    return oldest;
  }

  begin(revision: number): () => void {
    const id = Symbol('read');
    this.#revisions.set(id, revision);
    return () => {
      this.#revisions.delete(id);
      if (this.#revisions.size > 0) return;
      for (const resolve of this.#idleWaiters.splice(0)) resolve();
    };
  }

  /** Throws 'stopped' once the store is closed. */
  check(): void {
    if (this.#isClosed) throw new StoreError('stopped');
  }

  /** Makes active reads fail at their next slice. */
  close(): void {
    this.#isClosed = true;
  }

  idle(): Promise<void> {
    if (this.#revisions.size === 0) return Promise.resolve();
    return new Promise((resolve) => this.#idleWaiters.push(resolve));
  }
}
