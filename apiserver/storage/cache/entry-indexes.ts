// Indexes the objects of one kind by the attributes that clients select. An index is built when a
// request first needs it. Only the index of Pods by node is built ahead of any request.
import { toUtf8SortKey } from '../../apimachinery/utf8-compare.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import { yieldBeforeItem } from '../../../runtime/scheduler/yield.ts';
import { fieldAttribute, type Attribute } from './attribute.ts';
import type { WatchFilter } from './cache-watcher.ts';
import { createEntryTree, type EntryTree } from './entry-range.ts';
import type { EntryTable } from './entry-table.ts';
import type { StoredEntry } from './entry.ts';
import { ExpiringMap } from './expiring-map.ts';
import type { Memory } from '../../../runtime/memory/memory.ts';

/** An index in use is never evicted, because building one costs more than a scan. */
const maxIndexes = 8;
const maxUnusedMs = 10 * 60_000;
/** Fewer objects than this are scanned. */
const minIndexedObjects = 100;
/** A request for a smaller share of the kind scans its namespace while the index is built. */
const minShareToWait = 0.25;
/** Longer values share the keys of their first characters. */
const maxValueLength = 253;
/** Reading an attribute can parse the object, which costs this many times as much as sending it. */
const parseCostFactor = 4;

export const nodeNameField = 'spec.nodeName';
const nodeName = fieldAttribute(nodeNameField);

/** An object's key in an index is this prefix and its path. The length keeps values apart. */
export const indexPrefixOf = (value: string): string =>
  `${value.length}:${value.slice(0, maxValueLength)}/`;

class EntryIndex {
  readonly attribute: Attribute;
  readonly tree = createEntryTree();
  /**
   * An index fails at an unreadable object, which may have any value. Requests then scan, and so
   * report that object, until the index has expired and is built again.
   */
  state: 'building' | 'ready' | 'failed' = 'building';
  /** Resolves when the build has ended, whatever its outcome. */
  built: Promise<void> = Promise.resolve();

  constructor(attribute: Attribute) {
    this.attribute = attribute;
  }

  update(before: StoredEntry | undefined, after: StoredEntry | undefined): void {
    if (this.state === 'failed') return;
    try {
      const oldKey = before && this.#keyOf(before);
      const newKey = after && this.#keyOf(after);
      if (oldKey !== undefined && oldKey !== newKey) this.tree.delete(oldKey);
      if (after !== undefined && newKey !== undefined) this.tree.set(newKey, after);
    } catch {
      this.state = 'failed';
      this.tree.clear();
    }
  }

  #keyOf(entry: StoredEntry): string | undefined {
    const value = this.attribute.read(entry);
    if (value === undefined) return undefined;
    // Unlike `+`, `join` returns a flat string, which is smaller and faster to compare.
    return toUtf8SortKey([indexPrefixOf(value), entry.path].join(''));
  }
}

export class EntryIndexes {
  readonly #indexes: ExpiringMap<string, EntryIndex>;
  readonly #memory: Memory;

  constructor(clock: Clock, memory: Memory) {
    this.#memory = memory;
    this.#indexes = new ExpiringMap(clock, memory, maxUnusedMs);
  }

  /** Builds or renews the indexes for a request. Returns a promise if it should wait for them. */
  prepare(table: EntryTable, filter: WatchFilter): Promise<unknown> | undefined {
    const { namespace, name, equalities = [] } = filter;
    if (equalities.length === 0 || name !== undefined) return undefined;
    const hasAtLeast = (count: number): boolean => table.count(namespace, count) >= count;
    if (!hasAtLeast(minIndexedObjects)) return undefined;
    const builds: Promise<void>[] = [];
    for (const { attribute } of equalities) {
      const index = this.#buildOrRenew(table, attribute);
      if (index?.state === 'building') builds.push(index.built);
    }
    const shouldWait = builds.length > 0 && hasAtLeast(table.size * minShareToWait);
    return shouldWait ? Promise.all(builds) : undefined;
  }

  /**
   * Builds or renews the index by node, which every kubelet needs, as upstream's cache has it from
   * the start. If memory is tight, it is left to the first request.
   */
  prepareForKubelets(table: EntryTable): void {
    if (table.size >= minIndexedObjects && !this.#memory.isAtLeast('tight'))
      this.#buildOrRenew(table, nodeName);
  }

  /** Must be called for every change to the table. */
  update(before: StoredEntry | undefined, after: StoredEntry | undefined): void {
    if (this.#indexes.size === 0) return;
    for (const index of this.#indexes.values()) index.update(before, after);
  }

  /** Returns a clone of each complete index, by the ID of its attribute. */
  cloneTrees(): ReadonlyMap<string, EntryTree> {
    const trees = new Map<string, EntryTree>();
    for (const { state, attribute, tree } of this.#indexes.values())
      if (state === 'ready') trees.set(attribute.id, tree.clone());
    return trees;
  }

  clear(): void {
    this.#indexes.clear();
  }

  #buildOrRenew(table: EntryTable, attribute: Attribute): EntryIndex | undefined {
    const index = this.#indexes.get(attribute.id) ?? this.#tryCreate(table, attribute);
    if (index !== undefined && index.state !== 'failed') this.#indexes.set(attribute.id, index);
    return index;
  }

  #tryCreate(table: EntryTable, attribute: Attribute): EntryIndex | undefined {
    if (this.#indexes.size >= maxIndexes || this.#memory.isAtLeast('short')) return undefined;
    const index = new EntryIndex(attribute);
    this.#indexes.set(attribute.id, index);
    index.built = this.#build(table, index);
    return index;
  }

  async #build(table: EntryTable, index: EntryIndex): Promise<void> {
    for (const entry of table.cloneTree().values()) {
      const admitted = yieldBeforeItem(entry.sizeBytes * parseCostFactor);
      if (admitted) await admitted;
      if (this.#indexes.get(index.attribute.id) !== index) return;
      // An object that has changed since the build began has already passed through `update`.
      if (table.get(entry.path) === entry) index.update(undefined, entry);
      if (index.state === 'failed') return;
    }
    index.state = 'ready';
  }
}
