// Node.js runtime metrics. prom-client's own event loop and GC collectors can never be stopped, so
// those two are replaced with ones that stop when the cluster does.
import { constants, PerformanceObserver, type PerformanceEntry } from 'node:perf_hooks';
import { setImmediate } from 'node:timers/promises';
import { Gauge, Histogram, Registry } from 'prom-client';
import collectHeap from 'prom-client/lib/metrics/heapSizeAndUsed.js';
import collectHeapSpaces from 'prom-client/lib/metrics/heapSpacesSizeAndUsed.js';
import collectHandles from 'prom-client/lib/metrics/processHandles.js';
import collectRequests from 'prom-client/lib/metrics/processRequests.js';
import collectResources from 'prom-client/lib/metrics/processResources.js';
import collectVersion from 'prom-client/lib/metrics/version.js';
import { measureLoopDelay } from '../../../runtime/metrics/event-loop-monitor.ts';
import { processMetrics, type MetricSource } from '../../../runtime/metrics/prometheus.ts';

const collectors = [
  collectResources,
  collectHandles,
  collectRequests,
  collectHeap,
  collectHeapSpaces,
  collectVersion,
];

const gcKinds: ReadonlyMap<unknown, string> = new Map([
  [constants.NODE_PERFORMANCE_GC_MAJOR, 'major'],
  [constants.NODE_PERFORMANCE_GC_MINOR, 'minor'],
  [constants.NODE_PERFORMANCE_GC_INCREMENTAL, 'incremental'],
  [constants.NODE_PERFORMANCE_GC_WEAKCB, 'weakcb'],
]);

/** Measures until `lifetime` aborts. Returns a function that lists the metrics for a scrape. */
export function startRuntimeMetrics(lifetime: AbortSignal): () => MetricSource[] {
  const registry = new Registry();
  for (const collect of collectors) collect(registry);
  new Gauge({
    name: 'nodejs_eventloop_lag_seconds',
    help: 'Current event-loop lag in seconds.',
    registers: [registry],
    async collect() {
      // The first wait lets the rest of the scrape finish, so that it does not count as lag.
      await setImmediate();
      const sinceMs = performance.now();
      await setImmediate();
      this.set((performance.now() - sinceMs) / 1000);
    },
  });
  const gcSeconds = new Histogram({
    name: 'nodejs_gc_duration_seconds',
    help: 'Garbage collection duration by kind: major, minor, incremental or weakcb.',
    labelNames: ['kind'],
    buckets: [0.001, 0.01, 0.1, 1, 2, 5],
    registers: [registry],
  });
  const observer = new PerformanceObserver((list) => {
    for (const entry of list.getEntries())
      gcSeconds.observe({ kind: kindOf(entry) }, entry.duration / 1000);
  });
  observer.observe({ entryTypes: ['gc'] });
  const delay = measureLoopDelay();
  const stop = (): void => {
    observer.disconnect();
    delay.stop();
  };
  if (lifetime.aborted) stop();
  else lifetime.addEventListener('abort', stop, { once: true });
  return () => [...processMetrics(), ...delay.families(), registry];
}

function kindOf(entry: PerformanceEntry): string {
  const detail: unknown = Reflect.get(entry, 'detail');
  return gcKinds.get(Reflect.get(Object(detail), 'kind')) ?? 'other';
}
