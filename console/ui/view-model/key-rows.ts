// Computes the timeline's key rows for a frame. Some keys have their own row, and all others share
// one.
import { changesIn } from '../state/entry-revisions.js';
import type { EventStore } from '../state/event-store.js';
import { easedProgress } from '../playback/animation.js';
import { formatBytes } from '../captions/format.js';
import { isCustomResourceKey } from '../captions/key-kinds.js';
import type { View } from './types.js';
import type { KeyListItem } from './key-list.js';
import type { Schedule } from '../playback/schedule.js';
import { stateAt } from '../state/key-history.js';
import type { KeyState } from '../state/records.js';
import { lastIndexAtMost } from '../state/monotonic-series.js';
import type { RequestPosition } from './request-position.js';

export interface Dot {
  readonly place: number;
  readonly revision: number;
  readonly isDeletion: boolean;
}

export interface TimelineRow {
  readonly key: string;
  /** The fraction of the full row height, which animates rows in and out. */
  readonly size: number;
  readonly state: KeyState | undefined;
  readonly dots: readonly Dot[];
  /** The column ranges in which the key exists. The last range may be open-ended. */
  readonly spans: readonly (readonly [from: number, to: number])[];
}

export interface OtherKeysRow {
  readonly count: number;
  /** The most recently changed key. */
  readonly last: string;
  readonly dots: readonly {
    readonly place: number;
    readonly revision: number;
    readonly changes: number;
  }[];
}

interface RowContext {
  readonly playbackTime: number;
  readonly revision: number;
  readonly first: number;
  readonly view: View;
  readonly active: RequestPosition | undefined;
  readonly step: number;
}

const growSeconds = 0.7;

export function rowsAt(eventStore: EventStore, schedule: Schedule, context: RowContext) {
  const { playbackTime, revision, first, view, step } = context;
  const sizes = sizesAt(schedule, playbackTime, view);
  const pendingKey =
    context.active?.comparesFor === undefined ? '' : context.active.request.txn?.key;
  const rows = view.listed
    ? view.listed.map((listed) =>
        listed.key.endsWith('/')
          ? prefixRow(eventStore, listed, context)
          : rowOf(eventStore, listed.key, 1, context),
      )
    : [...sizes.keys()]
        .sort(byCreation(eventStore))
        .map((key) => rowOf(eventStore, key, sizes.get(key) ?? 1, context))
        .filter(
          ({ state, dots, key }) => state !== undefined || dots.length > 0 || key === pendingKey,
        );
  const own = new Set(rows.map(({ key }) => key));
  const existingCount = rows.filter(({ state }) => state !== undefined).length;
  return { rows, others: othersAt(eventStore, own, { revision, first, existingCount, step }) };
}

/** An object is created after the one that caused it, so this also sorts owners before dependents. */
function byCreation(eventStore: EventStore): (one: string, other: string) => number {
  const createdAt = (key: string): number =>
    eventStore.key(key)?.states[0]?.revision ?? Number.MAX_SAFE_INTEGER;
  return (one, other) => createdAt(one) - createdAt(other) || (one < other ? -1 : 1);
}

function sizesAt({ rows }: Schedule, playbackTime: number, view: View): Map<string, number> {
  const index = lastIndexAtMost(rows, playbackTime, ({ from }) => from);
  const now = rows[index] ?? { from: 0, keys: [] };
  const before = rows[index - 1]?.keys ?? now.keys;
  const grown = easedProgress(playbackTime, now.from, now.from + growSeconds);
  const sizes = new Map<string, number>();
  const shownKeys = now.keys.slice(0, view.rows);
  const oldKeys = before.slice(0, view.rows);
  for (const key of shownKeys) sizes.set(key, oldKeys.includes(key) ? 1 : grown);
  if (grown < 1) for (const key of oldKeys) if (!sizes.has(key)) sizes.set(key, 1 - grown);
  return sizes;
}

function rowOf(
  eventStore: EventStore,
  key: string,
  size: number,
  { revision, first, step }: RowContext,
): TimelineRow {
  const history = eventStore.key(key);
  if (history === undefined) return { key, size, state: undefined, dots: [], spans: [] };
  const dots: Dot[] = [];
  const spans: [number, number][] = [];
  let from: number | undefined;
  // Changes beyond the left edge only determine whether the key exists there.
  const last = lastIndexAtMost(history.states, revision, (state) => state.revision);
  for (let index = last; index >= 0; index--) {
    const state = history.states[index];
    if (state === undefined) break;
    const place = eventStore.placeOfRevision(state.revision) ?? -Infinity;
    if (place >= first) {
      // Skip dots that would be too close to distinguish.
      const next = dots[0]?.place ?? Infinity;
      if (next - place >= step)
        dots.unshift({ place, revision: state.revision, isDeletion: state.isDeleted });
      continue;
    }
    if (!state.isDeleted) from = -Infinity;
    break;
  }
  for (const { place, isDeletion } of dots) {
    if (isDeletion && from !== undefined) spans.push([from, place]);
    from = isDeletion ? undefined : (from ?? place);
  }
  if (from !== undefined) spans.push([from, Infinity]);
  return { key, size, state: stateAt(history, revision), dots, spans };
}

/** Builds one row for a key prefix, with a dot wherever any key under it changed. */
function prefixRow(
  eventStore: EventStore,
  { key, count, bytes }: KeyListItem,
  { revision, first, step }: RowContext,
): TimelineRow {
  const dots: Dot[] = [];
  const last = eventStore.placeOfRevision(revision) ?? first;
  for (let place = first - (first % step) + step - 1; place <= last; place += step) {
    const column = eventStore.column(place);
    const at = column?.revision;
    if (column === undefined || at === undefined) continue;
    const { changes } = changesIn(eventStore, column);
    if (changes.some((change) => change.key.startsWith(key))) {
      dots.push({ place, revision: at, isDeletion: false });
    }
  }
  const summary = `${count.toLocaleString('en')} ${count === 1 ? 'key' : 'keys'}${bytes === 0 ? '' : `, ${formatBytes(bytes)}`}`;
  const state = { revision, isDeleted: false, version: 1, bytes, summary };
  return { key, size: 1, state, dots, spans: [[-Infinity, Infinity]] };
}

function othersAt(
  eventStore: EventStore,
  own: ReadonlySet<string>,
  {
    revision,
    first,
    existingCount,
    step,
  }: { revision: number; first: number; existingCount: number; step: number },
): OtherKeysRow {
  const dots: { place: number; revision: number; changes: number }[] = [];
  let lastKey = '';
  const last = eventStore.placeOfRevision(revision) ?? first;
  for (let place = first - (first % step) + step - 1; place <= last; place += step) {
    const column = eventStore.column(place);
    const at = column?.revision;
    if (column === undefined || at === undefined) continue;
    const written = changesIn(eventStore, column);
    const others = written.changes.filter(
      (change) => !own.has(change.key) && !eventStore.isHidden(change),
    );
    const changes = written.more + others.length;
    lastKey = others[0]?.key ?? lastKey;
    if (changes > 0) dots.push({ place, revision: at, changes: changes * step });
  }
  return {
    count: Math.max(0, eventStore.registry.countAt(revision) - existingCount),
    last: lastKey,
    dots,
  };
}

/**
 * Picks the initial rows: the most recently changed custom resources, and then objects of common
 * kinds in the default namespace.
 */
export function initialRows(eventStore: EventStore, max: number): readonly string[] {
  const names =
    /^\/registry\/(?:pods|deployments|configmaps|services|secrets|statefulsets|jobs)\/default\/(?!kube)/;
  return [...eventStore.registry.keys.values()]
    .filter(({ key, exists }) => exists && (names.test(key) || isCustomResourceKey(key)))
    .sort((a, b) => (b.states.at(-1)?.revision ?? 0) - (a.states.at(-1)?.revision ?? 0))
    .map(({ key }) => key)
    .sort((a, b) => Number(isCustomResourceKey(b)) - Number(isCustomResourceKey(a)))
    .slice(0, max);
}
