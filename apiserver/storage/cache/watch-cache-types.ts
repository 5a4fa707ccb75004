// Types that pass from the watch cache through rest/ to http/: entries are finished JSON, parsed once.
import type { KubeObject } from '../../apimachinery/kube-object.js';

/** One object as it is served: immutable, shared by every reader. */
export interface CacheEntry {
  readonly key: string;
  /** mod revision = metadata.resourceVersion */
  readonly revision: number;
  /** Finished JSON of the object, with resourceVersion; never mutated. */
  readonly bytes: Uint8Array;
  readonly labels: Readonly<Record<string, string>>;
  /** Values of the resource's selectable fields. */
  readonly fields: Readonly<Record<string, string>>;
}

export interface ListedEntry extends Pick<CacheEntry, 'bytes'> {
  /** Of bytes that were asked for: they are not kept, so the next to ask has them made again. */
  readonly isGrown?: boolean;
  /** The same object, which nobody may change. */
  read?(): KubeObject;
}

export interface ListPage {
  /** metadata.resourceVersion of the list. */
  readonly revision: number;
  readonly entries: readonly ListedEntry[];
  readonly continueToken?: string;
  readonly remainingItemCount?: number;
}

export type WatchEventType = 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR';

/**
 * One event, shared by all watchers that get it as this type. `frames` caches its finished bytes for each
 * form (json, table, ...) so that it is encoded once however many watch.
 */
export interface WatchFrameEvent {
  readonly type: WatchEventType;
  readonly object: ListedEntry;
  readonly frames: Pick<Map<string, Uint8Array>, 'get' | 'has'> & {
    set(form: string, bytes: Uint8Array): unknown;
  };
  /** MODIFIED only: as it was. */
  readonly before?: Pick<CacheEntry, 'bytes'>;
  /** BOOKMARK only: the one that ends the initial events of a WatchList. */
  readonly endsInitialEvents?: boolean;
}

export interface WatchSink {
  /** Of the request that watches, for the trace. */
  readonly id?: string;
  /** False: that is enough for now, the rest once it has `drained`; a sink that cannot tell is ended. */
  send(events: readonly WatchFrameEvent[]): boolean;
  /** Resolves once there is room again, or nobody left to read. */
  drained?(): Promise<void>;
  /** The watch ended on the server's side (timeout is http's own). */
  end(): void;
}

export type Stop = () => void;
