// The state of this process's JavaScript heap. heap-monitor.ts keeps it current if frontdesk owns
// the process. In a library's process, other code may fill the heap, so it never counts as full.
import { metric, type MetricFamily } from './metrics.js';

export interface HeapState {
  /** While this is true, writes that add data are rejected, and optional results are not cached. */
  isFull: boolean;
  /** While this is true too, updates are also rejected, because each adds to the history. */
  isExhausted?: boolean;
  /** True from somewhat below the usage at which the heap is full. It includes garbage. */
  isShort?: boolean;
  /** The size of the old generation, including garbage. */
  usedBytes: number;
  /** The size at which V8 aborts the process, or 0 if the heap is not monitored. */
  limitBytes: number;
  /** True once a container is so full that fragmentation could take it past its limit. */
  avoidsFragmentation?: boolean;
  /**
   * Call it for each copy of a cached object, because a list can copy more than a container's free
   * memory between two polls. It may collect garbage.
   */
  onCopy?: (bytes: number) => void;
}

/** The open TLS connections of clients. V8's statistics omit most of their memory. */
export const clientConnections = { count: 0, bytesEach: 96 * 1024 };

export const heap: HeapState = { isFull: false, usedBytes: 0, limitBytes: 0 };

/** While this is true, data that only saves time must not grow (see reclaimable.ts). */
export const isMemoryShort = (): boolean => heap.isFull || heap.isShort === true;

export const heapMetrics = (): readonly MetricFamily[] => [
  metric(
    'gauge',
    'frontdesk_heap_full',
    'Whether writes are rejected because of the heap (1) or not (0).',
    Number(heap.isFull),
  ),
  metric(
    'gauge',
    'frontdesk_heap_used_bytes',
    "Size of the JavaScript heap's old generation, including garbage.",
    heap.usedBytes,
  ),
  metric(
    'gauge',
    'frontdesk_heap_limit_bytes',
    'Limit of the old generation, or 0 if it is not monitored.',
    heap.limitBytes,
  ),
];
