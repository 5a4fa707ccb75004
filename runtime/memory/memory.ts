// The state of a server's memory, for its components. Only memory-monitor.ts changes the level.
import { metric, type MetricFamily } from '../metrics/metrics.ts';
import { systemTimer, type Timer } from '../time/timer.ts';
import { ResponseBudget } from './response-budget.ts';
import { WatchBudget } from './watch-budget.ts';

const ranks = { normal: 0, tight: 1, short: 2, full: 3, exhausted: 4 };

/** Each level includes the restrictions of the lower ones. README.md lists them. */
export type MemoryLevel = keyof typeof ranks;

interface MemoryOptions {
  readonly isMonitored?: boolean;
  /** Times the clients that do not read their responses. */
  readonly clock?: Timer;
}

export class Memory {
  /** False inside another program, whose own code may fill the heap. The level then stays normal. */
  readonly isMonitored: boolean;
  readonly watches = new WatchBudget();
  readonly responses: ResponseBudget;
  level: MemoryLevel = 'normal';
  /** The size of the old generation, including garbage. */
  heapUsedBytes = 0;
  /** The size at which V8 aborts the process, or 0 if the heap is not monitored. */
  heapLimitBytes = 0;
  /** The open TLS connections of clients. V8's statistics omit most of their memory. */
  connectionCount = 0;
  /**
   * Call it for each copy of a stored object, because a list can copy more than a container's free
   * memory between two polls. It may collect garbage.
   */
  onCopy: ((bytes: number) => void) | undefined;
  /** The value of each `Reclaimable`. The keys are weak, so they need not unregister. */
  reclaimable = new WeakMap<object, unknown>();

  constructor({ isMonitored = false, clock = systemTimer }: MemoryOptions = {}) {
    this.responses = new ResponseBudget(clock);
    this.responses.onGrowth = (bytes) => this.onCopy?.(bytes);
    this.isMonitored = isMonitored;
  }

  isAtLeast(level: MemoryLevel): boolean {
    return ranks[this.level] >= ranks[level];
  }

  /** Drops the value of every `Reclaimable`. */
  reclaim(): void {
    this.reclaimable = new WeakMap();
  }
}

/**
 * Data that only saves time, such as an index. It can disappear between two tasks, and must not
 * grow while memory is short.
 */
export class Reclaimable<T> {
  readonly #create: () => T;

  constructor(create: () => T) {
    this.#create = create;
  }

  peek(memory: Memory): T | undefined {
    // Safe because only `getOrCreate` stores a value under this key.
    return memory.reclaimable.get(this) as T | undefined;
  }

  getOrCreate(memory: Memory): T {
    let value = this.peek(memory);
    if (value === undefined) {
      value = this.#create();
      memory.reclaimable.set(this, value);
    }
    return value;
  }

  drop(memory: Memory): void {
    memory.reclaimable.delete(this);
  }
}

export const heapMetrics = (memory = new Memory()): readonly MetricFamily[] => [
  metric(
    'gauge',
    'frontdesk_heap_full',
    'Whether writes are rejected because of the heap (1) or not (0).',
    Number(memory.isAtLeast('full')),
  ),
  metric(
    'gauge',
    'frontdesk_heap_used_bytes',
    "Size of the JavaScript heap's old generation, including garbage.",
    memory.heapUsedBytes,
  ),
  metric(
    'gauge',
    'frontdesk_heap_limit_bytes',
    'Limit of the old generation, or 0 if it is not monitored.',
    memory.heapLimitBytes,
  ),
  metric(
    'gauge',
    'frontdesk_response_memory_bytes',
    'Memory that responses hold until their clients have read them.',
    memory.responses.usedBytes,
  ),
  metric(
    'gauge',
    'frontdesk_response_memory_limit_bytes',
    'Budget for the memory of responses.',
    memory.responses.limitBytes,
  ),
  metric(
    'gauge',
    'frontdesk_response_memory_queued_requests',
    'Number of requests that wait for memory for their response.',
    memory.responses.queuedCount,
  ),
  metric(
    'counter',
    'frontdesk_response_memory_rejected_requests_total',
    'Number of requests that were rejected after they had waited for memory.',
    memory.responses.refusedCount,
  ),
  metric(
    'counter',
    'frontdesk_response_memory_disconnects_total',
    'Number of clients that were disconnected because they held memory and had stopped reading.',
    memory.responses.evictedCount,
  ),
];
