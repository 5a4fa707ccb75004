// Keeps a command that streams a large file small. By itself, V8 lets more than 100 MB of dead
// buffers and young objects accumulate.
import { getHeapStatistics } from 'node:v8';
import type { Clock } from '../../runtime/time/clock.ts';
import { exposeCollector, tuneV8 } from '../../runtime/memory/v8-flags.ts';

const maxGarbageBytes = 8 << 20;
/** A measurement takes longer than reading a page. */
const intervalMs = 2;

export interface GarbageLimit {
  /** Collects the garbage if there is too much. Call it often. */
  readonly check: () => void;
  /** Restores V8's defaults. */
  readonly stop: () => void;
}

export function limitGarbage(clock: Clock): GarbageLimit {
  const stop = tuneV8('streaming');
  const collect = exposeCollector();
  const measure = (): number => getHeapStatistics().external_memory;
  let liveBytes = measure();
  let measuredMs = 0;
  const check = (): void => {
    if (clock.monotonic() - measuredMs < intervalMs) return;
    measuredMs = clock.monotonic();
    if (measure() < liveBytes + maxGarbageBytes) return;
    collect();
    liveBytes = measure();
  };
  return { check, stop };
}
