// The store's contents at the moment the cluster became ready. reset() restores them in one step;
// watches, caches and controllers receive an event for each object that changes.
import type { WatchCacheManager } from '../../apiserver/storage/cache/watch-cache-manager.js';
import type { Member, ResetKeyValue } from '../../store/index.js';

export class ResetPoint {
  readonly #member: Pick<Member, 'reset'>;
  readonly #caches: WatchCacheManager;
  readonly #kvs: readonly ResetKeyValue[];

  private constructor(
    member: Pick<Member, 'reset'>,
    caches: WatchCacheManager,
    kvs: readonly ResetKeyValue[],
  ) {
    this.#member = member;
    this.#caches = caches;
    this.#kvs = kvs;
  }

  static async take(
    member: Pick<Member, 'reset' | 'store'>,
    caches: WatchCacheManager,
  ): Promise<ResetPoint> {
    // In etcd, the range from the key \0 to the end \0 means all keys.
    const everything = { key: new Uint8Array(1), end: new Uint8Array(1) };
    const { kvs } = await member.store.range(everything);
    const contents = kvs.map(({ key, value }) => ({ key, value }));
    return new ResetPoint(member, caches, contents);
  }

  /** Resolves when all caches hold the restored state and only its CRDs are served. */
  async restore(): Promise<void> {
    await this.#caches.dispatched(await this.#member.reset(this.#kvs));
  }
}
