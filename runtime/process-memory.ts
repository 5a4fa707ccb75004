// Measures the memory of this process against its two limits, V8's old generation and the
// container, and asks V8 for the collections that heap-monitor.ts needs.
import type * as V8 from 'node:v8';
import { measureMemory } from 'node:vm';
import type { Clock } from './clock.js';
import { CollectorTuner } from './collector-tuner.js';
import { readMemoryLimitBytes } from './container-memory.js';
import { ContainerMonitor } from './container-monitor.js';
import { fractionOf, type Usage } from './heap-level.js';
import { heap } from './heap.js';
import { lowerV8ThreadPriority } from './v8-thread-priority.js';

/** Below this share of a container, the room that a full one keeps free covers any fragmentation. */
const avoidFragmentationAbove = 0.25;

export interface ProcessMemory {
  /** Returns the usage of the limit that is closer, including garbage. */
  measure(): Usage;
  /** Runs a major collection, which blocks the event loop. */
  collectNow(): Promise<void>;
  /**
   * Waits for an incremental collection. That can take half a minute, so a new limit of the
   * container ends the wait.
   */
  collectIncrementally(): Promise<'collected' | 'resized'>;
}

/** Follows the container's limit until the process exits. Each measurement also updates `heap`. */
export async function observeProcessMemory(clock: Clock): Promise<ProcessMemory> {
  const v8 = await import('node:v8');
  const nodeFlags = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ');
  heap.limitBytes = oldSpaceLimitBytes(nodeFlags, v8.getHeapStatistics().heap_size_limit);
  const container = new ContainerMonitor(v8, readMemoryLimitBytes);
  heap.onCopy = (bytes) => {
    container.onCopy(bytes);
  };
  void container.run(clock);
  const tuner = new CollectorTuner(
    { setFlagsFromString: v8.setFlagsFromString, lowerV8ThreadPriority },
    nodeFlags,
    process.versions.v8,
  );

  const collect = async (execution: 'eager' | 'default'): Promise<void> => {
    // Above 80%, V8 would abort as soon as four collections in a row take most of the time.
    v8.setFlagsFromString('--no-detect-ineffective-gcs-near-heap-limit');
    await measureMemory({ execution });
  };
  return {
    measure() {
      const usage = measureCloserLimit(v8, container);
      tuner.update(heap.usedBytes);
      return usage;
    },
    collectNow: () => collect('eager'),
    collectIncrementally() {
      const resized = new Promise<'resized'>((resolve) => {
        container.onResize = () => {
          resolve('resized');
        };
      });
      return Promise.race([collect('default').then(() => 'collected' as const), resized]);
    },
  };
}

function measureCloserLimit(v8: typeof V8, monitor: ContainerMonitor): Usage {
  const oldSpace = measureOldSpace(v8);
  const container = monitor.measure();
  heap.usedBytes = oldSpace.usedBytes;
  heap.avoidsFragmentation =
    container !== undefined && container.usedBytes > avoidFragmentationAbove * container.limitBytes;
  return container && fractionOf(container) > fractionOf(oldSpace) ? container : oldSpace;
}

function measureOldSpace(v8: typeof V8): Usage {
  const spaces = v8
    .getHeapSpaceStatistics()
    .filter((space) => !space.space_name.startsWith('new_'));
  return {
    setting: '--max-old-space-size',
    usedBytes: spaces.reduce((sum, space) => sum + space.space_used_size, 0),
    limitBytes: heap.limitBytes,
    rangeBytes: heap.limitBytes,
  };
}

/** V8 reports only the sum of both generations. By default, the young one has less than 5% of it. */
export function oldSpaceLimitBytes(nodeFlags: string, heapLimitBytes: number): number {
  const flag = [...nodeFlags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1);
  const flagBytes = Number(flag?.[1] ?? 0) * 2 ** 20;
  return flagBytes > 0 ? Math.min(flagBytes, heapLimitBytes) : Math.floor(heapLimitBytes * 0.95);
}

/** Node.js warns once that `measureMemory` is experimental, which an operator cannot act on. */
export const isHeapMonitorWarning = ({ name, message }: Error): boolean =>
  name === 'ExperimentalWarning' && message.startsWith('vm.measureMemory');
