// Two members' watch caches of Pods over one in-memory store, with the REST layer's selectors.
import { builtInResources } from '../../../../apiserver/kinds/built-in-resources.ts';
import { defaultRelease } from '../../../../apiserver/releases/release.ts';
import { selectionOf } from '../../../../apiserver/rest/selector-predicate.ts';
import type { WatchFilter } from '../../../../apiserver/storage/cache/cache-watcher.ts';
import { listPage, type ListQuery } from '../../../../apiserver/storage/cache/lists.ts';
import type { WatchStart } from '../../../../apiserver/storage/cache/read-version.ts';
import {
  WatchCacheManager,
  type WatchCache,
} from '../../../../apiserver/storage/cache/watch-cache-manager.ts';
import type {
  ListedEntry,
  ListPage,
  WatchFrameEvent,
  WatchSink,
} from '../../../../apiserver/storage/cache/watch-cache-types.ts';
import { encodeKey, KeyLayout } from '../../../../apiserver/storage/keys.ts';
import type { KeyValueStore, Op } from '../../../../store/index.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { openInMemoryStore } from '../../../support/stores/in-memory-store.ts';
import { kinds } from '../../../support/objects/kinds.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';

const resource = builtInResources(kinds).find(({ plural }) => plural === 'pods')!;
export const podPrefix = '/registry/pods/';

export const filterOf = (
  labelSelector: string,
  fieldSelector = '',
  namespace?: string,
): WatchFilter =>
  selectionOf(resource, namespace, { labelSelector, fieldSelector }, defaultRelease);

export function putPod(path: string, labels: object = {}, nodeName?: string): Op {
  const [namespace, name] = path.split('/');
  const metadata = { name, namespace, labels };
  const pod = { kind: 'Pod', apiVersion: 'v1', metadata, spec: { nodeName } };
  return { type: 'put', key: encodeKey(podPrefix + path), value: Buffer.from(JSON.stringify(pod)) };
}

export const deletePod = (path: string): Op => ({
  type: 'delete',
  key: encodeKey(podPrefix + path),
});

/** Many watchers receive the same bytes. */
const descriptions = new WeakMap<Uint8Array, string>();

/** Returns `namespace/name@resourceVersion`, or the code of a Status. */
export function describeEntry({ bytes }: ListedEntry): string {
  const known = descriptions.get(bytes);
  if (known !== undefined) return known;
  const { metadata, code } = JSON.parse(Buffer.from(bytes).toString());
  const description = String(
    code ?? `${metadata.namespace}/${metadata.name}@${metadata.resourceVersion}`,
  );
  descriptions.set(bytes, description);
  return description;
}

export const list = (cache: WatchCache, query: Partial<ListQuery>): Promise<ListPage> =>
  listPage(cache, { version: { type: 'fresh' }, limit: 0, continueToken: '', ...query });

/** The sink of a client with a connection of its own. */
export class RemoteClient implements WatchSink {
  readonly connection = {};
  readonly lines: string[] = [];
  sendCount = 0;
  isEnded = false;
  /** While this is set, the sink is full. */
  blocked: Promise<void> | undefined;
  stop = (): void => undefined;

  send(events: readonly WatchFrameEvent[]): boolean {
    this.sendCount++;
    for (const { type, object } of events) this.lines.push(`${type} ${describeEntry(object)}`);
    return this.blocked === undefined;
  }

  async drained(): Promise<void> {
    await this.blocked;
    this.blocked = undefined;
  }

  end(): void {
    this.isEnded = true;
  }
}

export async function watch(
  cache: WatchCache,
  filter: WatchFilter = {},
  from: WatchStart = { type: 'now' },
): Promise<RemoteClient> {
  const client = new RemoteClient();
  client.stop = (await cache.prepareWatch(from, { ...filter, bookmarks: false })).start(client);
  return client;
}

export interface CachedPods {
  readonly clock: SteppedClock;
  readonly store: KeyValueStore;
  readonly cache: WatchCache;
  readonly otherCache: WatchCache;
  /** Resolves with the transaction's revision, once `cache` has reached it. */
  readonly write: (ops: readonly Op[]) => Promise<number>;
  /** Removes the kind from the member of `cache`, as the deletion of a CRD does. */
  readonly removeKind: () => void;
}

export async function openCachedPods(
  maxHistoryCount = 1000,
  storeFields = {},
): Promise<CachedPods> {
  const clock = new SteppedClock();
  const store = Object.assign(openInMemoryStore(new SteppedClock()), storeFields);
  const stop = new AbortController();
  onTestFinished(() => {
    stop.abort();
    return store.close();
  });
  const startMember = async (): Promise<WatchCacheManager> => {
    const limits = { maxHistoryCount, maxHistoryBytes: 2 ** 24 };
    const caches = new WatchCacheManager(store, new KeyLayout(), clock, { limits });
    await caches.start(stop.signal);
    return caches;
  };
  const [member, otherMember] = [await startMember(), await startMember()];
  const write = async (success: readonly Op[]): Promise<number> => {
    const { revision } = await store.txn({ compare: [], success, failure: [] });
    await member.reached(revision);
    return revision;
  };
  return {
    clock,
    store,
    cache: member.for(resource),
    otherCache: otherMember.for(resource),
    write,
    removeKind: () => {
      member.remove(resource);
    },
  };
}
