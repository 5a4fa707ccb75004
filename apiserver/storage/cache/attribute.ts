// The labels and fields by which objects and watchers are indexed. An index only narrows the
// candidates. The request's whole selector still decides about each of them.
import type { CacheEntry } from './watch-cache-types.ts';

/** A label key or a selectable field. */
export interface Attribute {
  /** Equal for equal attributes. */
  readonly id: string;
  /** @throws UnreadableValue if the object cannot be decrypted or decoded. */
  readonly read: (entry: CacheEntry) => string | undefined;
}

/** A requirement such as `app=web` or `app in (web,db)`, which every selected object meets. */
export interface Equality {
  readonly attribute: Attribute;
  /** The attribute has one of these values, which are distinct. */
  readonly values: readonly string[];
}

export const labelAttribute = (key: string): Attribute => ({
  id: `label ${key}`,
  read: ({ labels }) => (Object.hasOwn(labels, key) ? labels[key] : undefined),
});

/** As in a field selector, an absent field counts as the empty string. */
export const fieldAttribute = (path: string): Attribute => ({
  id: `field ${path}`,
  read: (entry) => entry.field(path),
});
