// Node.js runtime metrics, under prom-client's names. Its collectDefaultMetrics leaks an event-loop
// monitor and a GC observer, whereas these stop when the cluster does.
import { constants, PerformanceObserver, type PerformanceEntry } from 'node:perf_hooks';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { getHeapSpaceStatistics } from 'node:v8';
import { Histogram } from 'prom-client';
import {
  measureLoopDelay,
  metric,
  processMetrics,
  type MetricFamily,
} from '../../../store/index.js';

const gcKinds: ReadonlyMap<unknown, string> = new Map([
  [constants.NODE_PERFORMANCE_GC_MAJOR, 'major'],
  [constants.NODE_PERFORMANCE_GC_MINOR, 'minor'],
  [constants.NODE_PERFORMANCE_GC_INCREMENTAL, 'incremental'],
  [constants.NODE_PERFORMANCE_GC_WEAKCB, 'weakcb'],
]);

export class RuntimeMetrics {
  readonly #delay = measureLoopDelay();
  /** The durations of garbage collections. */
  readonly collections = new Histogram({
    name: 'nodejs_gc_duration_seconds',
    help: 'Garbage collection duration by kind: major, minor, incremental or weakcb.',
    labelNames: ['kind'],
    buckets: [0.001, 0.01, 0.1, 1, 2, 5],
    registers: [],
  });

  /** Measures until `lifetime` aborts. */
  constructor(lifetime: AbortSignal) {
    const observer = new PerformanceObserver((list) => {
      for (const entry of list.getEntries())
        this.collections.observe({ kind: kindOf(entry) }, entry.duration / 1000);
    });
    observer.observe({ entryTypes: ['gc'] });
    const stop = (): void => {
      observer.disconnect();
      this.#delay.stop();
    };
    if (lifetime.aborted) stop();
    else lifetime.addEventListener('abort', stop, { once: true });
  }

  async families(): Promise<readonly MetricFamily[]> {
    return [
      // The remaining process metrics are etcd's aliases for some of these.
      ...processMetrics().filter(({ name }) => name.startsWith('process_')),
      ...cpuFamilies(),
      await currentLag(),
      ...this.#delay.families(),
      ...activityFamilies(),
      ...heapFamilies(),
      versionFamily(),
    ];
  }
}

function kindOf(entry: PerformanceEntry): string {
  const detail: unknown = Reflect.get(entry, 'detail');
  return gcKinds.get(Reflect.get(Object(detail), 'kind')) ?? 'other';
}

function cpuFamilies(): MetricFamily[] {
  const { user, system } = process.cpuUsage();
  const seconds = (mode: string, value: number): MetricFamily =>
    metric('counter', `process_cpu_${mode}_seconds_total`, `Total ${mode} CPU time.`, value / 1e6);
  return [seconds('user', user), seconds('system', system)];
}

async function currentLag(): Promise<MetricFamily> {
  const sinceMs = performance.now();
  await nextTurn();
  const seconds = (performance.now() - sinceMs) / 1000;
  return metric(
    'gauge',
    'nodejs_eventloop_lag_seconds',
    'Current event-loop lag in seconds.',
    seconds,
  );
}

/**
 * Reports what keeps the process alive. Handles and requests come from undocumented Node.js
 * functions.
 */
function activityFamilies(): MetricFamily[] {
  const namesFrom = (method: string): string[] => {
    const getter: unknown = Reflect.get(process, method);
    const found: unknown = typeof getter === 'function' ? Reflect.apply(getter, process, []) : [];
    return Array.isArray(found) ? found.map(classOf) : [];
  };
  return [
    ...countedByType('resources', process.getActiveResourcesInfo()),
    ...countedByType('handles', namesFrom('_getActiveHandles')),
    ...countedByType('requests', namesFrom('_getActiveRequests')),
  ];
}

function classOf(value: unknown): string {
  const constructorFunction: unknown = Reflect.get(Object(value), 'constructor');
  return typeof constructorFunction === 'function' ? constructorFunction.name : '';
}

function countedByType(category: string, names: readonly string[]): MetricFamily[] {
  const counts = new Map<string, number>();
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
  const name = `nodejs_active_${category}`;
  return [
    gauges(name, `Active ${category} by type.`, 'type', counts),
    metric('gauge', `${name}_total`, `Active ${category}.`, names.length),
  ];
}

function heapFamilies(): MetricFamily[] {
  const { heapTotal, heapUsed, external } = process.memoryUsage();
  const spaces = getHeapSpaceStatistics();
  const ofSpaces = (measure: string, sizeOf: (space: (typeof spaces)[number]) => number) =>
    gauges(
      `nodejs_heap_space_size_${measure}_bytes`,
      `Size of the heap's spaces: ${measure}.`,
      'space',
      new Map(spaces.map((space) => [space.space_name.replace(/_space$/, ''), sizeOf(space)])),
    );
  return [
    metric('gauge', 'process_heap_bytes', 'Size of the heap.', heapTotal),
    metric('gauge', 'nodejs_heap_size_total_bytes', 'Size of the heap.', heapTotal),
    metric('gauge', 'nodejs_heap_size_used_bytes', 'Used heap size in bytes.', heapUsed),
    metric(
      'gauge',
      'nodejs_external_memory_bytes',
      'Memory used outside the V8 heap, in bytes.',
      external,
    ),
    ofSpaces('total', (space) => space.space_size),
    ofSpaces('used', (space) => space.space_used_size),
    ofSpaces('available', (space) => space.space_available_size),
  ];
}

function versionFamily(): MetricFamily {
  const [major = '', minor = '', patch = ''] = process.versions.node.split('.');
  const labels = { version: process.version, major, minor, patch };
  return metric('gauge', 'nodejs_version_info', 'Version of Node.', 1, labels);
}

const gauges = (
  name: string,
  help: string,
  label: string,
  values: ReadonlyMap<string, number>,
): MetricFamily => ({
  name,
  help,
  type: 'gauge',
  lines: [...values].map(([key, value]) => ({ suffix: '', labels: { [label]: key }, value })),
});
