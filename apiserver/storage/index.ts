// All that the REST layer may import from this directory: ResourceStorage, and the types and
// helpers of its arguments, results and errors. A lint rule enforces this.
export { fieldAttribute, labelAttribute, type Equality } from './cache/attribute.ts';
export { decodeContinue } from './cache/continue-token.ts';
export type { StoredEntry } from './cache/entry.ts';
export type { ListVersion } from './cache/lists.ts';
export type { ReadVersion, WatchStart } from './cache/read-version.ts';
export type {
  CacheEntry,
  ListedEntry,
  ListPage,
  PreparedWatch,
  Stop,
  WatchFrameEvent,
  WatchSink,
} from './cache/watch-cache-types.ts';
export type { WatchFilter } from './cache/cache-watcher.ts';
export type { Codec } from './codec.ts';
export type { LockHandle } from './key-locks.ts';
export { maxObjectBytes, objectTooLarge } from './object-size.ts';
export { requireUnchanged, retry, type WritePrecondition } from './preconditions.ts';
export type { ResourceStorage } from './resource-storage.ts';
export type { StorageProvider } from './storage-provider.ts';
export type {
  Mutation,
  Outcome,
  StoredObject,
  WriteOptions,
  WriteResult,
} from './storage-types.ts';
export { isStoreFull, toApiError } from './store-errors.ts';
