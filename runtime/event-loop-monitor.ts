// How long the event loop keeps everybody waiting: figures for /metrics, and word of each turn that took far too long.
import { monitorEventLoopDelay } from 'node:perf_hooks';
import type { Clock } from './clock.js';
import { metric, type MetricFamily } from './metrics.js';

export interface HeldUp {
  readonly heldMs: number;
  /** What the process used meanwhile. Far less than `heldMs`: the machine was busy with others, or the process was stopped. */
  readonly cpuMs: number;
}

const checkMs = 250;
const heldMsMin = 500;
/** A server that is flooded has better things to do than to say so all the time. */
const silenceMs = 10_000;

/** Calls `report` after a turn that kept a timer waiting for half a second or more, then not for a while. Returns how to stop. */
export function watchTurns(clock: Clock, report: (held: HeldUp) => void): () => void {
  let cancel = (): void => undefined;
  let silentUntilMs = -Infinity;
  const check = (): void => {
    const sinceMs = clock.monotonic();
    const usedBefore = process.cpuUsage();
    cancel = clock.after(checkMs, () => {
      const nowMs = clock.monotonic();
      const heldMs = nowMs - sinceMs - checkMs;
      check();
      if (heldMs < heldMsMin || nowMs < silentUntilMs) return;
      silentUntilMs = nowMs + silenceMs;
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

export interface LoopDelay {
  /** Since they were last asked for, under the names that Prometheus's client for Node gives them. */
  families(): readonly MetricFamily[];
  stop(): void;
}

export function measureLoopDelay(): LoopDelay {
  const delays = monitorEventLoopDelay({ resolution: resolutionMs });
  delays.enable();
  return {
    families() {
      const figures: Readonly<Record<string, number>> = {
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
      return Object.entries(figures).map(([name, value]) =>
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
