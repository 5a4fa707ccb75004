// The inputs of one kind's watch cache: the shared store watch, the kind and the limits.
import type { EntryReader } from './entry.ts';
import type { Codec } from '../codec.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import type { KeyValueStore, Tracer } from '../../../store/index.ts';
import type { Memory } from '../../../runtime/memory/memory.ts';

/** The store watch that feeds all caches. */
export interface CacheSource {
  readonly store: KeyValueStore;
  readonly clock: Clock;
  readonly memory: Memory;
  readonly trace: Tracer;
  /** Every event up to this revision has been applied to every loaded cache. */
  readonly revision: number;
  /** Set to the reason while clients cannot watch, because the store's changes do not arrive. */
  readonly watchSuspension: string | undefined;
  /** Reads the store's current revision, and drops all caches if the store has gone back. */
  storeRevision(): Promise<number>;
  /** Reports a failure that no request receives. */
  onFailure(task: string, error: unknown): void;
  reached(revision: number): Promise<void>;
}

export interface CachedKind {
  readonly prefix: string;
  readonly codec: Codec;
  readonly isNamespaced: boolean;
  readonly selectableFields: EntryReader['selectableFields'];
  readonly fieldReaders?: EntryReader['fieldReaders'];
}

export interface CacheLimits {
  readonly maxHistoryCount: number;
  readonly maxHistoryBytes: number;
}
