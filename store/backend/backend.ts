// The storage backend interface and its in-memory implementation. A backend is a set of sorted byte
// maps, named after etcd's buckets, that change only through atomic commits. When commit()
// resolves, all of its writes are on disk. After a crash, either all or none of them are.
import { keyBytes, keyText, sortedMap, type SortedMap } from './sorted-map.js';

export const tableNames = [
  'key',
  'meta',
  'lease',
  'alarm',
  'cluster',
  'members',
  'members_removed',
  'auth',
  'authUsers',
  'authRoles',
] as const;
export type TableName = (typeof tableNames)[number];

export interface TableWrite {
  readonly table: TableName;
  readonly key: Uint8Array;
  /** If absent, the key is deleted. */
  readonly value?: Uint8Array;
}

export interface TableRow {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/**
 * A consistent read-only view as of one commit. It must be closed, because the file cannot reuse
 * its pages and keeps growing until then.
 */
export interface TablesView {
  get(table: TableName, key: Uint8Array): Uint8Array | undefined;
  /** Iterates over the entries with key >= start, in ascending order. */
  scan(table: TableName, start?: Uint8Array): Iterable<TableRow>;
  close(): void;
}

export interface Tables {
  /** True if nothing is persisted, so commits are cheap and may run immediately. */
  readonly volatile: boolean;
  get(table: TableName, key: Uint8Array): Uint8Array | undefined;
  /**
   * Iterates over the entries with key >= start. The bucket must not change during the iteration.
   */
  scan(table: TableName, start?: Uint8Array): Iterable<TableRow>;
  commit(writes: readonly TableWrite[]): Promise<void>;
  /** Returns a view as of the latest finished commit. */
  view(): TablesView;
  /** Returns the size on disk or in memory, including free pages. */
  fileBytes(): number;
  /** Returns the size of the pages that hold data. */
  bytesInUse(): number;
  /** Rewrites the file without its free pages. Commits wait meanwhile, and views stay valid. */
  defragment(): Promise<void>;
  close(): Promise<void>;
}

function byName<T>(make: (name: TableName) => T): Readonly<Record<TableName, T>> {
  // Safe because there is an entry for every bucket name.
  return Object.fromEntries(tableNames.map((name) => [name, make(name)])) as Record<TableName, T>;
}

/** Returns an in-memory backend, for tests and --in-memory. */
export function memoryTables(): Tables {
  return new MemoryTables();
}

class MemoryTables implements Tables {
  readonly volatile = true;
  readonly #maps = byName(() => sortedMap<Uint8Array>());
  #bytes = 0;

  get(table: TableName, key: Uint8Array): Uint8Array | undefined {
    return this.#maps[table].get(keyText(key));
  }

  scan(table: TableName, start?: Uint8Array): Iterable<TableRow> {
    return rowsOf(this.#maps[table], start);
  }

  view(): TablesView {
    return viewOf((name) => this.#maps[name]);
  }

  commit(writes: readonly TableWrite[]): Promise<void> {
    for (const { table, key, value } of writes) {
      const map = this.#maps[table];
      const text = keyText(key);
      const old = map.get(text);
      if (old !== undefined) this.#bytes -= text.length + old.length;
      if (value === undefined) map.delete(text);
      else {
        map.set(text, value);
        this.#bytes += text.length + value.length;
      }
    }
    return Promise.resolve();
  }

  fileBytes(): number {
    return this.#bytes;
  }

  bytesInUse(): number {
    return this.#bytes;
  }

  defragment(): Promise<void> {
    return Promise.resolve();
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}

/** Returns a view of buckets that are held in sorted maps. */
export function viewOf(mapOf: (name: TableName) => SortedMap<Uint8Array>): TablesView {
  // Clones are copy-on-write.
  const maps = byName((name) => mapOf(name).clone());
  return {
    get: (table, key) => maps[table].get(keyText(key)),
    scan: (table, start) => rowsOf(maps[table], start),
    close: () => undefined,
  };
}

function* rowsOf(map: SortedMap<Uint8Array>, start: Uint8Array | undefined): Iterable<TableRow> {
  for (const [key, value] of map.entries(start && keyText(start)))
    yield { key: keyBytes(key), value };
}
