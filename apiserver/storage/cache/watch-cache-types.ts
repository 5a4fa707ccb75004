// The types that pass from the watch cache through rest/ to http/. Entries hold wire-ready JSON.
import type { KubeObject } from '../../apimachinery/kube-object.ts';

/** One object as it is served: immutable, shared by every reader. */
export interface CacheEntry {
  readonly key: string;
  /** mod revision = metadata.resourceVersion */
  readonly revision: number;
  /** The object's wire-ready JSON, with its resourceVersion. It must not be mutated. */
  readonly bytes: Uint8Array;
  readonly labels: Readonly<Record<string, string>>;
  /** Returns the value of one of the resource's selectable fields, or '' if it is absent. */
  field(path: string): string;
}

export interface ListedEntry extends Pick<CacheEntry, 'bytes'> {
  /** The object that `bytes` encodes, if it is available without parsing. It must not be mutated. */
  readonly decoded?: KubeObject | undefined;
  /**
   * Like `bytes`, but it may lack zero values such as `"ready":false`, which an early release or an
   * etcd client did not store. Looking for them parses the object, and only whole objects in JSON
   * or YAML need them: protobuf, cells and selectors treat an absent field as zero. A read of
   * `bytes` can replace it.
   */
  readonly sparseBytes?: Uint8Array;
  /** About the length of `bytes`, which it does not compute. */
  readonly sizeBytes?: number;
  /** @throws UnreadableValue if any part of the stored value is invalid. */
  parse?(): unknown;
}

export const sparseBytesOf = (entry: ListedEntry): Uint8Array => entry.sparseBytes ?? entry.bytes;

export interface ListPage {
  /** metadata.resourceVersion of the list. */
  readonly revision: number;
  readonly entries: readonly ListedEntry[];
  readonly continueToken?: string;
  readonly remainingItemCount?: number;
}

export type WatchEventType = 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR';

/**
 * One event, shared by all watchers that receive it with this type. `frames` caches its encoding
 * per format (JSON, Table, ...), so that it is encoded once for all watchers.
 */
export interface WatchFrameEvent {
  readonly type: WatchEventType;
  readonly object: ListedEntry;
  readonly frames: Map<string, Uint8Array>;
  /** The previous state. Set only for MODIFIED. */
  readonly before?: Pick<CacheEntry, 'bytes'> | undefined;
  /** BOOKMARK only: the one that ends the initial events of a WatchList. */
  readonly endsInitialEvents?: boolean;
}

/**
 * A watch that has passed all checks but sends nothing yet. A watch has two phases, because an
 * error needs an HTTP status, while events can only follow the response headers.
 */
export interface PreparedWatch {
  /**
   * Starts sending events to the sink. WatcherSet.openWatcher implements it. Conversion webhooks
   * and fault rules wrap it to put a sink of their own in between.
   */
  readonly start: (sink: WatchSink) => Stop;
}

/** The receiver of a watch's events: an HTTP response, or the queue of an in-process client. */
export interface WatchSink {
  /** The ID of the watch request, for tracing. */
  readonly id?: string;
  /** Identifies the client's connection. An in-process sink has none, and its events are not paced. */
  readonly connection?: object | undefined;
  /**
   * Returns false to apply backpressure until `drained` resolves. Without `drained`, the watch
   * ends.
   */
  send(events: readonly WatchFrameEvent[]): boolean;
  /**
   * Reserves memory for a large event that no other watcher shares. If it returns a promise, the
   * event must wait for that. The promise never rejects.
   */
  reserve?(bytes: number): Promise<void> | undefined;
  /** Called when the watcher has caught up, if it has called `reserve`. */
  endReservation?(): void;
  /** Resolves when the sink can accept more events or the client has disconnected. */
  drained?(): Promise<void>;
  /** Called when the server ends the watch. The HTTP layer handles timeouts itself. */
  end(): void;
}

export type Stop = () => void;
