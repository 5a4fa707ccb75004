// Measures event loop delay for /metrics, and reports when the event loop was blocked.
import { monitorEventLoopDelay } from 'node:perf_hooks';
import type { Clock } from '../time/clock.ts';
import { metric, type MetricFamily } from './metrics.ts';

export interface EventLoopStall {
  readonly heldMs: number;
  /**
   * CPU time used in that period. If it is far below `heldMs`, the process was starved of CPU or
   * suspended.
   */
  readonly cpuMs: number;
}

const checkIntervalMs = 250;
const minStallMs = 500;
/** The minimum interval between reports, so that logging does not add to an overload. */
const reportIntervalMs = 10_000;

/**
 * Calls `report` when a timer fires at least 500 ms late, at most once per `reportIntervalMs`.
 * Returns a function that stops the monitor.
 */
export function monitorEventLoopStalls(
  clock: Clock,
  report: (stall: EventLoopStall) => void,
): () => void {
  let cancel = (): void => undefined;
  let silentUntilMs = -Infinity;
  const check = (): void => {
    const sinceMs = clock.monotonic();
    const usedBefore = process.cpuUsage();
    cancel = clock.after(checkIntervalMs, () => {
      const nowMs = clock.monotonic();
      const heldMs = nowMs - sinceMs - checkIntervalMs;
      check();
      if (heldMs < minStallMs || nowMs < silentUntilMs) return;
      silentUntilMs = nowMs + reportIntervalMs;
      const { user, system } = process.cpuUsage(usedBefore);
      report({ heldMs, cpuMs: (user + system) / 1000 });
    });
  };
  check();
  return () => {
    cancel();
  };
}

const resolutionMs = 20;
const nanosecondsPerSecond = 1e9;

export interface LoopDelayMonitor {
  /** Returns the statistics since the previous call, under prom-client's metric names. */
  families(): readonly MetricFamily[];
  stop(): void;
}

export function measureLoopDelay(): LoopDelayMonitor {
  const delays = monitorEventLoopDelay({ resolution: resolutionMs });
  delays.enable();
  return {
    families() {
      const statistics: Readonly<Record<string, number>> = {
        min: delays.min,
        max: delays.max,
        mean: delays.mean,
        stddev: delays.stddev,
        p50: delays.percentile(50),
        p90: delays.percentile(90),
        p99: delays.percentile(99),
      };
      const isEmpty = delays.count === 0;
      delays.reset();
      return Object.entries(statistics).map(([name, value]) =>
        metric(
          'gauge',
          `nodejs_eventloop_lag_${name}_seconds`,
          `Delay of the event loop since the last scrape: ${name}.`,
          isEmpty ? 0 : value / nanosecondsPerSecond,
        ),
      );
    },
    stop() {
      delays.disable();
    },
  };
}
