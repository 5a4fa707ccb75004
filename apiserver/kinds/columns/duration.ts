// Formats durations as `kubectl get` shows them, such as `47h` or `2d3h`. Values are truncated,
// never rounded.
import type { Age, Cell, CellValue } from '../resource.ts';

const unitSeconds = { s: 1, m: 60, h: 3_600, d: 86_400, y: 365 * 86_400 };
type Unit = keyof typeof unitSeconds;

/** Each entry gives the units for durations shorter than `below` seconds. */
const ranges: readonly (readonly [below: number, unit: Unit, minorUnit?: Unit])[] = [
  [2 * unitSeconds.m, 's'],
  [10 * unitSeconds.m, 'm', 's'],
  [3 * unitSeconds.h, 'm'],
  [8 * unitSeconds.h, 'h', 'm'],
  [2 * unitSeconds.d, 'h'],
  [8 * unitSeconds.d, 'd', 'h'],
  [2 * unitSeconds.y, 'd'],
  [8 * unitSeconds.y, 'y', 'd'],
  [Infinity, 'y'],
];

export function humanDuration(ms: number): string {
  const seconds = Math.trunc(ms / 1_000);
  // Tolerates one second of clock skew between machines.
  if (seconds < -1) return '<invalid>';
  if (seconds <= 0) return '0s';
  const [, unit, minorUnit] = ranges.find(([below]) => seconds < below) ?? [0, 'y'];
  const remainder =
    minorUnit === undefined
      ? 0
      : Math.floor((seconds % unitSeconds[unit]) / unitSeconds[minorUnit]);
  return `${Math.floor(seconds / unitSeconds[unit])}${unit}${remainder === 0 ? '' : `${remainder}${minorUnit}`}`;
}

/** Takes a timestamp such as `2026-01-01T00:00:00Z`. */
export const ageOf = (timestamp: string): Age => ({ sinceMs: Date.parse(timestamp) });

/** Formats the time elapsed since a timestamp. */
export const formatAge = (timestamp: string, nowMs: number): string =>
  printAge(ageOf(timestamp), nowMs);

/** Returns what a cell shows at the time `nowMs`. */
export const cellValueAt = (cell: Cell, nowMs: number): CellValue =>
  typeof cell === 'object' && cell !== null ? printAge(cell, nowMs) : cell;

const printAge = ({ sinceMs, prefix = '', suffix = '' }: Age, nowMs: number): string =>
  prefix + (Number.isNaN(sinceMs) ? '<unknown>' : humanDuration(nowMs - sinceMs)) + suffix;
