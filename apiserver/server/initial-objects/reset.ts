// The store's contents at the moment the cluster became ready. reset() restores them in one step;
// watches, caches and controllers receive an event for each object that changes.
import type { WatchCaches } from '../../storage/cache/watch-cache-manager.js';
import type { Member, ResetRow } from '../../../store/index.js';

export class StartingPoint {
  readonly #member: Pick<Member, 'reset'>;
  readonly #caches: WatchCaches;
  readonly #rows: readonly ResetRow[];

  private constructor(
    member: Pick<Member, 'reset'>,
    caches: WatchCaches,
    rows: readonly ResetRow[],
  ) {
    this.#member = member;
    this.#caches = caches;
    this.#rows = rows;
  }

  static async take(
    member: Pick<Member, 'reset' | 'store'>,
    caches: WatchCaches,
  ): Promise<StartingPoint> {
    const everything = { key: new Uint8Array(1), end: new Uint8Array(1) };
    const { kvs } = await member.store.range(everything);
    const rows = kvs.map(({ key, value }) => ({ key, value }));
    return new StartingPoint(member, caches, rows);
  }

  /** Resolves when all caches hold the restored state and only its CRDs are served. */
  async goBack(): Promise<void> {
    await this.#caches.told(await this.#member.reset(this.#rows));
  }
}
