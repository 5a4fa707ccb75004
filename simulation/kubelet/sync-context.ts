// The inputs of one pass over a Pod, and the Events, timer and memory that the pass produces.
import type { Pod } from '../../apiserver/kinds/objects.ts';
import type { Event } from '../../controllers/framework/reconcile/reconciler.ts';
import type { ContainerPlan } from '../behaviors/container-plan.ts';

/**
 * What the kubelet knows about a Pod beyond its status: times in milliseconds, back-off counters,
 * and the Events that it has recorded. A restart or a leader change loses it, which can prolong a
 * delay or repeat an Event. Keys start with a container's name, or with `/` for the Pod itself.
 */
export type PodMemory = Map<string, number | string>;

export interface SyncContext {
  readonly pod: Pod;
  readonly nowMs: number;
  readonly now: string;
  /** When the kubelet accepted the Pod. */
  readonly startMs: number;
  /** The number of failed attempts in earlier Pods of the same Job. */
  readonly earlierFailures: number;
  readonly memory: PodMemory;
  readonly events: Event[];
  wakeAtMs: number;
}

/** Returns true if the time has come, and otherwise schedules a pass for it. */
export function isDue(sync: SyncContext, atMs: number): boolean {
  if (atMs <= sync.nowMs) return true;
  sync.wakeAtMs = Math.min(sync.wakeAtMs, atMs);
  return false;
}

/** A missing timestamp, as in a status that a test wrote, is long ago. */
export const timeOf = (timestamp: string | undefined): number => Date.parse(timestamp ?? '') || 0;

/**
 * Returns the exact time for a timestamp, which is rounded down to a second. If that time is not
 * in memory, this takes the latest one that is possible, so that no delay ends early.
 */
export function recallTime(
  { memory, nowMs }: Pick<SyncContext, 'memory' | 'nowMs'>,
  key: string,
  roundedMs: number,
): number {
  const knownMs = Number(memory.get(key));
  if (knownMs >= roundedMs && knownMs < roundedMs + 1000) return knownMs;
  // A timestamp is in the future after a restart has undone `advanceTime`.
  const latestMs = Math.max(roundedMs, Math.min(roundedMs + 999, nowMs));
  memory.set(key, latestMs);
  return latestMs;
}

/** Remembers the value, and returns true if the key had another one. */
export function rememberIfChanged(
  { memory }: SyncContext,
  key: string,
  value: number | string,
): boolean {
  if (memory.get(key) === value) return false;
  memory.set(key, value);
  return true;
}

const listFields = {
  init: 'initContainers',
  sidecar: 'initContainers',
  main: 'containers',
  ephemeral: 'ephemeralContainers',
};

export function recordEvent(
  { pod, events }: SyncContext,
  { container, role }: ContainerPlan,
  [type, reason]: readonly [Event['type'], string],
  message: string,
): void {
  const fieldPath = `spec.${listFields[role]}{${container.name}}`;
  events.push({ type, object: pod, reason, message, fieldPath });
}
