// Formats durations as `kubectl get` shows them, such as `47h` or `2d3h`. Values are truncated,
// never rounded.

const sizes = { s: 1, m: 60, h: 3_600, d: 86_400, y: 365 * 86_400 };
type Unit = keyof typeof sizes;

/** Each entry gives the units for durations shorter than `below` seconds. */
const spans: readonly (readonly [below: number, unit: Unit, rest?: Unit])[] = [
  [2 * sizes.m, 's'],
  [10 * sizes.m, 'm', 's'],
  [3 * sizes.h, 'm'],
  [8 * sizes.h, 'h', 'm'],
  [2 * sizes.d, 'h'],
  [8 * sizes.d, 'd', 'h'],
  [2 * sizes.y, 'd'],
  [8 * sizes.y, 'y', 'd'],
  [Infinity, 'y'],
];
const shortSpans: typeof spans = [
  [sizes.m, 's'],
  [sizes.h, 'm'],
  [sizes.d, 'h'],
  [sizes.y, 'd'],
  [Infinity, 'y'],
];

export const humanDuration = (ms: number): string => told(ms, spans);

/** Formats a duration in a single unit. */
export const shortHumanDuration = (ms: number): string => told(ms, shortSpans);

function told(ms: number, by: typeof spans): string {
  const seconds = Math.trunc(ms / 1_000);
  // Tolerates one second of clock skew between machines.
  if (seconds < -1) return '<invalid>';
  if (seconds <= 0) return '0s';
  const [, unit, rest] = by.find(([below]) => seconds < below) ?? [0, 'y'];
  const left = rest === undefined ? 0 : Math.floor((seconds % sizes[unit]) / sizes[rest]);
  return `${Math.floor(seconds / sizes[unit])}${unit}${left === 0 ? '' : `${left}${rest}`}`;
}

/** Formats the time elapsed since a timestamp such as `2026-01-01T00:00:00Z`. */
export function since(timestamp: string, nowMs: number): string {
  const thenMs = Date.parse(timestamp);
  return Number.isNaN(thenMs) ? '<unknown>' : humanDuration(nowMs - thenMs);
}
