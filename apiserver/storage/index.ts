// All that the REST layer may import from this directory: ResourceStorage, and the types and
// helpers of its arguments, results and errors. A lint rule enforces this.
export { fieldAttribute, labelAttribute, type Equality } from './cache/attribute.js';
export { decodeContinue } from './cache/continue-token.js';
export type { StoredEntry } from './cache/entry.js';
export type { ListVersion } from './cache/lists.js';
export type { ReadVersion, WatchStart } from './cache/read-version.js';
export type {
  CacheEntry,
  ListedEntry,
  ListPage,
  PreparedWatch,
  Stop,
  WatchFrameEvent,
  WatchSink,
} from './cache/watch-cache-types.js';
export type { WatchFilter } from './cache/cache-watcher.js';
export type { Codec } from './codec.js';
export type { LockHandle } from './key-locks.js';
export { maxObjectBytes, objectTooLarge } from './object-size.js';
export { requireUnchanged, retry, type WritePrecondition } from './preconditions.js';
export type { ResourceStorage } from './resource-storage.js';
export type { StorageProvider } from './storage-provider.js';
export type {
  Mutation,
  Outcome,
  StoredObject,
  WriteOptions,
  WriteResult,
} from './storage-types.js';
export { isStoreFull, toApiError } from './store-errors.js';
