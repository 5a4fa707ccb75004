// Compares indexed and paged lists, and watches, with a plain scan of the store after each of many
// random operations. The expected results share no code with the cache or the selectors.
import { setImmediate } from 'node:timers/promises';
import type { WatchFilter } from '../../../../apiserver/storage/cache/cache-watcher.ts';
import type { WatchCache } from '../../../../apiserver/storage/cache/watch-cache.ts';
import { decodeKey, encodeKey } from '../../../../apiserver/storage/keys.ts';
import { prefixEnd, type Op } from '../../../../store/index.ts';
import { until } from '../../../support/until.ts';
import {
  deletePod,
  describeEntry,
  filterOf,
  list,
  openCachedPods,
  podPrefix,
  putPod,
  watch,
  type CachedPods,
  type RemoteClient,
} from './cached-pods.ts';
import { selectSeeds } from '../../../support/seeds.ts';

interface Pod {
  readonly path: string;
  readonly revision: number;
  readonly labels: Readonly<Record<string, string>>;
  readonly node: string;
}

interface Query {
  readonly filter: WatchFilter;
  readonly matches: (pod: Pod) => boolean;
}

interface OpenList {
  readonly filter: WatchFilter;
  readonly cache: WatchCache;
  readonly revision: number;
  readonly remaining: string[];
  readonly continueToken: string;
}

interface OpenWatch extends Query {
  readonly client: RemoteClient;
  readonly expected: string[];
}

// Namespaces and values are prefixes of one another, to test the bounds of ranges.
const namespaces = ['a', 'a', 'a', 'a-b', 'a0'];
const apps = ['', 'w', 'w1', 'w10'];
const nodes = ['', 'n', 'n/a', `${'n'.repeat(253)}1`, `${'n'.repeat(253)}2`];

class Scenario {
  readonly counts = { laterPages: 0, expiredTokens: 0, events: 0 };
  readonly #pods: CachedPods;
  readonly #lists: OpenList[] = [];
  readonly #watches: OpenWatch[] = [];
  #randomState: number;
  #scanned = new Map<string, Pod>();
  #revision = 0;
  #compactedAt = 0;

  constructor(pods: CachedPods, seed: number) {
    this.#pods = pods;
    this.#randomState = seed;
  }

  async run(stepCount: number): Promise<void> {
    const weighted: [number, () => unknown][] = [
      [30, () => this.#write(1 + this.#random(12))],
      [20, () => this.#startList()],
      [45, () => this.#continueList()],
      [6, () => this.#startWatch()],
      [4, () => (this.#pick(this.#watches).client.blocked = setImmediate())],
      [2, () => this.#compact()],
      [1, () => this.#reset()],
      [1, () => this.#pods.clock.advance(this.#pick([31_000, 601_000]))],
      [1, () => this.#pods.cache.memory.reclaim()],
    ];
    const steps = weighted.flatMap(([weight, step]) => Array.from({ length: weight }, () => step));
    for (let count = 0; count < 5; count++) await this.#write(100);
    await this.#reset();
    for (let count = 0; count < stepCount; count++) await this.#pick(steps)();
    // With some seeds, no list has been open across a compaction yet.
    for (let count = 0; this.counts.expiredTokens === 0 && count < 10 * stepCount; count++)
      await this.#pick(steps)();
    await this.#checkWatches();
  }

  #random(below: number): number {
    this.#randomState = (this.#randomState * 48271) % 2147483647;
    return this.#randomState % below;
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#random(items.length)]!;
  }

  #randomQuery(): Query {
    const [app, node, name] = [this.#pick(apps), this.#pick(nodes), `p${this.#random(200)}`];
    const [labels, fields, matches] = this.#pick<[string, string, Query['matches']]>([
      ['', '', () => true],
      ['', '', () => true],
      [`app=${app}`, '', (pod) => pod.labels['app'] === app],
      [`app!=${app}`, '', (pod) => pod.labels['app'] !== app],
      ['app in (w)', '', (pod) => pod.labels['app'] === 'w'],
      ['app in (w,w1)', '', (pod) => ['w', 'w1'].includes(pod.labels['app']!)],
      ['app notin (w)', '', (pod) => pod.labels['app'] !== 'w'],
      ['tier=x,app==w1', '', (pod) => pod.labels['tier'] === 'x' && pod.labels['app'] === 'w1'],
      ['', `spec.nodeName=${node}`, (pod) => pod.node === node],
      ['', `spec.nodeName!=${node}`, (pod) => pod.node !== node],
      ['tier=x', `spec.nodeName=${node}`, (pod) => pod.labels['tier'] === 'x' && pod.node === node],
      ['', `metadata.name=${name}`, (pod) => pod.path.endsWith(`/${name}`)],
    ]);
    const namespace = this.#pick([undefined, this.#pick(namespaces)]);
    return {
      filter: filterOf(labels, fields, namespace),
      matches: (pod) => (!namespace || pod.path.startsWith(`${namespace}/`)) && matches(pod),
    };
  }

  async #scanStore(): Promise<Map<string, Pod>> {
    const key = encodeKey(podPrefix);
    const { kvs } = await this.#pods.store.range({ key, end: prefixEnd(key) });
    const pods = kvs.map((kv): Pod => {
      const path = decodeKey(kv.key, podPrefix.length);
      const known = this.#scanned.get(path);
      if (known?.revision === kv.modRevision) return known;
      const { metadata, spec } = JSON.parse(Buffer.from(kv.value).toString());
      return { path, revision: kv.modRevision, labels: metadata.labels, node: spec.nodeName ?? '' };
    });
    return new Map(pods.map((pod) => [pod.path, pod]));
  }

  #select({ matches }: Query): string[] {
    return [...this.#scanned.values()].filter(matches).map((pod) => `${pod.path}@${pod.revision}`);
  }

  async #write(count: number): Promise<void> {
    const ops = new Map<string, Op>();
    for (let index = 0; index < count; index++) {
      const path = `${this.#pick(namespaces)}/p${this.#random(200)}`;
      const labels = { app: this.#pick([undefined, ...apps]), tier: this.#pick(['x', 'y']) };
      const put = putPod(path, labels, this.#pick([undefined, ...nodes]));
      ops.set(path, this.#random(4) === 0 ? deletePod(path) : put);
    }
    const before = this.#scanned;
    this.#revision = await this.#pods.write([...ops.values()]);
    this.#scanned = await this.#scanStore();
    for (const { matches, expected } of this.#watches) {
      for (const path of ops.keys()) {
        const [was, is] = [before.get(path), this.#scanned.get(path)].map(
          (pod) => pod && matches(pod),
        );
        if (is) expected.push(`${was ? 'MODIFIED' : 'ADDED'} ${path}@${this.#revision}`);
        else if (was) expected.push(`DELETED ${path}@${this.#revision}`);
      }
    }
  }

  #pickCache(): WatchCache {
    return this.#pick([this.#pods.cache, this.#pods.otherCache]);
  }

  #startList(): Promise<void> {
    const query = this.#randomQuery();
    return this.#checkPage({
      filter: query.filter,
      cache: this.#pickCache(),
      revision: this.#revision,
      remaining: this.#select(query),
      continueToken: '',
    });
  }

  async #continueList(): Promise<void> {
    const open = this.#lists.shift();
    if (open === undefined) return;
    const cache = this.#pick([open.cache, this.#pickCache()]);
    const checked = this.#checkPage({ ...open, cache });
    const isExpired = open.revision < this.#compactedAt;
    this.counts[isExpired ? 'expiredTokens' : 'laterPages']++;
    await (isExpired ? expect(checked).rejects.toMatchObject({ code: 410 }) : checked);
  }

  async #checkPage(open: OpenList): Promise<void> {
    const { filter, cache, revision, remaining, continueToken } = open;
    const limit = this.#pick([0, 1, 3, 7, 20, 50, remaining.length]);
    const page = await list(cache, { ...filter, limit, continueToken });
    expect(page.revision).toBe(revision);
    expect(page.entries.map(describeEntry)).toEqual(remaining.splice(0, limit || Infinity));
    const isCounted = filter.selects === undefined && remaining.length > 0;
    expect(page.remainingItemCount).toBe(isCounted ? remaining.length : undefined);
    // A later page with a selector may have a token although no further object matches.
    if (remaining.length > 0 || continueToken === '' || filter.selects === undefined)
      expect(page.continueToken !== undefined).toBe(remaining.length > 0);
    if (page.continueToken) this.#lists.push({ ...open, continueToken: page.continueToken });
  }

  async #startWatch(): Promise<void> {
    const query = this.#randomQuery();
    const from = { type: 'state', version: { type: 'fresh' }, endBookmark: false } as const;
    const client = await watch(this.#pods.cache, query.filter, from);
    const expected = this.#select(query).map((line) => `ADDED ${line}`);
    this.#watches.push({ ...query, client, expected });
  }

  async #checkWatches(): Promise<void> {
    for (const { client, expected } of this.#watches) {
      await until(() => client.lines.length >= expected.length);
      this.counts.events += expected.length;
      expect(client.lines.splice(0).join('\n')).toBe(expected.splice(0).join('\n'));
    }
  }

  async #compact(): Promise<void> {
    await this.#write(20);
    await this.#checkWatches();
    this.#watches.shift()?.client.stop();
    await this.#pods.store.compact(this.#revision);
    this.#compactedAt = this.#revision;
  }

  /** With this many watchers, some changes are paced and others are sent at once. */
  async #reset(): Promise<void> {
    await this.#checkWatches();
    this.#pods.cache.reset();
    expect(this.#watches.splice(0).filter(({ client }) => !client.isEnded)).toEqual([]);
    await this.#write(10);
    while (this.#watches.length < 120) {
      const query = this.#randomQuery();
      const client = await watch(this.#pods.cache, query.filter);
      this.#watches.push({ ...query, client, expected: [] });
    }
  }
}

// The short history makes queued watchers replay from the store. With the seed 18746, no continue
// token expires in the first 300 steps.
it.each(selectSeeds(1, 18746).flatMap((seed) => [8, 1000].map((count) => [count, seed])))(
  'lists and watches equal a scan of the store, with a history of %i changes (seed %i)',
  async (historyCount, seed) => {
    const scenario = new Scenario(await openCachedPods(historyCount), seed + historyCount);
    await scenario.run(300);
    expect(Math.min(...Object.values(scenario.counts))).toBeGreaterThan(0);
  },
);
