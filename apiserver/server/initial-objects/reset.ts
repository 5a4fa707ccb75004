// The store's contents at the moment the cluster became ready. reset() restores them in one step;
// watches, caches and controllers receive an event for each object that changes.
import type { WatchCacheManager } from '../../storage/cache/watch-cache-manager.js';
import type { Member, ResetRow } from '../../../store/index.js';

export class ResetPoint {
  readonly #member: Pick<Member, 'reset'>;
  readonly #caches: WatchCacheManager;
  readonly #rows: readonly ResetRow[];

  private constructor(
    member: Pick<Member, 'reset'>,
    caches: WatchCacheManager,
    rows: readonly ResetRow[],
  ) {
    this.#member = member;
    this.#caches = caches;
    this.#rows = rows;
  }

  static async take(
    member: Pick<Member, 'reset' | 'store'>,
    caches: WatchCacheManager,
  ): Promise<ResetPoint> {
    const everything = { key: new Uint8Array(1), end: new Uint8Array(1) };
    const { kvs } = await member.store.range(everything);
    const rows = kvs.map(({ key, value }) => ({ key, value }));
    return new ResetPoint(member, caches, rows);
  }

  /** Resolves when all caches hold the restored state and only its CRDs are served. */
  async restore(): Promise<void> {
    await this.#caches.dispatched(await this.#member.reset(this.#rows));
  }
}
