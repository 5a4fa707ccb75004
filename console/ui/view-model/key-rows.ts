// Computes the timeline's key rows for a frame. Some keys have their own row, and all others share
// one.
import { changesIn } from '../state/entry-revisions.js';
import type { EventStore } from '../state/event-store.js';
import { easedProgress } from '../playback/animation.js';
import { formatBytes } from '../captions/format.js';
import { isCustomResourceKey } from '../captions/key-kinds.js';
import type { ViewCapacity } from './types.js';
import type { KeyListItem } from './key-list.js';
import type { Schedule } from '../playback/schedule.js';
import { stateAt } from '../state/key-history.js';
import type { KeyState } from '../state/records.js';
import { lastIndexAtMost } from '../state/monotonic-series.js';
import type { RequestPosition } from './request-position.js';

export interface Dot {
  readonly columnNumber: number;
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
    readonly columnNumber: number;
    readonly revision: number;
    readonly changes: number;
  }[];
}

interface RowContext {
  readonly playbackTime: number;
  readonly revision: number;
  readonly first: number;
  readonly view: ViewCapacity;
  readonly narrated: RequestPosition | undefined;
  readonly groupSize: number;
}

const growSeconds = 0.7;

export function rowsAt(eventStore: EventStore, schedule: Schedule, context: RowContext) {
  const { playbackTime, revision, first, view, groupSize } = context;
  const sizes = sizesAt(schedule, playbackTime, view);
  // A key that the narrated request is creating gets its row before it exists.
  const pendingKey =
    context.narrated?.secondsSinceSubmit === undefined ? '' : context.narrated.request.txn?.key;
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
  const keysWithRow = new Set(rows.map(({ key }) => key));
  const existingCount = rows.filter(({ state }) => state !== undefined).length;
  return {
    rows,
    others: othersAt(eventStore, keysWithRow, { revision, first, existingCount, groupSize }),
  };
}

/** Sorts keys by their creation, which also puts owners before their dependents. */
function byCreation(eventStore: EventStore): (one: string, other: string) => number {
  const createdAt = (key: string): number =>
    eventStore.key(key)?.states[0]?.revision ?? Number.MAX_SAFE_INTEGER;
  return (one, other) => createdAt(one) - createdAt(other) || (one < other ? -1 : 1);
}

function sizesAt(
  { rows }: Schedule,
  playbackTime: number,
  view: ViewCapacity,
): Map<string, number> {
  const index = lastIndexAtMost(rows, playbackTime, ({ from }) => from);
  const current = rows[index] ?? { from: 0, keys: [] };
  const before = rows[index - 1]?.keys ?? current.keys;
  const growth = easedProgress(playbackTime, current.from, current.from + growSeconds);
  const sizes = new Map<string, number>();
  const shownKeys = current.keys.slice(0, view.rows);
  const oldKeys = before.slice(0, view.rows);
  for (const key of shownKeys) sizes.set(key, oldKeys.includes(key) ? 1 : growth);
  if (growth < 1) for (const key of oldKeys) if (!sizes.has(key)) sizes.set(key, 1 - growth);
  return sizes;
}

function rowOf(
  eventStore: EventStore,
  key: string,
  size: number,
  { revision, first, groupSize }: RowContext,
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
    const columnNumber = eventStore.columnNumberOfRevision(state.revision) ?? -Infinity;
    if (columnNumber >= first) {
      // Skip dots that would be too close to distinguish.
      const next = dots[0]?.columnNumber ?? Infinity;
      if (next - columnNumber >= groupSize)
        dots.unshift({ columnNumber, revision: state.revision, isDeletion: state.isDeleted });
      continue;
    }
    if (!state.isDeleted) from = -Infinity;
    break;
  }
  for (const { columnNumber, isDeletion } of dots) {
    if (isDeletion && from !== undefined) spans.push([from, columnNumber]);
    from = isDeletion ? undefined : (from ?? columnNumber);
  }
  if (from !== undefined) spans.push([from, Infinity]);
  return { key, size, state: stateAt(history, revision), dots, spans };
}

/** Builds one row for a key prefix, with a dot wherever any key under it changed. */
function prefixRow(
  eventStore: EventStore,
  { key, count, bytes }: KeyListItem,
  { revision, first, groupSize }: RowContext,
): TimelineRow {
  const dots: Dot[] = [];
  const last = eventStore.columnNumberOfRevision(revision) ?? first;
  for (
    let columnNumber = first - (first % groupSize) + groupSize - 1;
    columnNumber <= last;
    columnNumber += groupSize
  ) {
    const column = eventStore.column(columnNumber);
    const columnRevision = column?.revision;
    if (column === undefined || columnRevision === undefined) continue;
    const { changes } = changesIn(eventStore, column);
    if (changes.some((change) => change.key.startsWith(key))) {
      dots.push({ columnNumber, revision: columnRevision, isDeletion: false });
    }
  }
  const summary = `${count.toLocaleString('en')} ${count === 1 ? 'key' : 'keys'}${bytes === 0 ? '' : `, ${formatBytes(bytes)}`}`;
  const state = { revision, isDeleted: false, version: 1, bytes, summary };
  return { key, size: 1, state, dots, spans: [[-Infinity, Infinity]] };
}

function othersAt(
  eventStore: EventStore,
  keysWithRow: ReadonlySet<string>,
  {
    revision,
    first,
    existingCount,
    groupSize,
  }: { revision: number; first: number; existingCount: number; groupSize: number },
): OtherKeysRow {
  const dots: { columnNumber: number; revision: number; changes: number }[] = [];
  let lastKey = '';
  const last = eventStore.columnNumberOfRevision(revision) ?? first;
  for (
    let columnNumber = first - (first % groupSize) + groupSize - 1;
    columnNumber <= last;
    columnNumber += groupSize
  ) {
    const column = eventStore.column(columnNumber);
    const columnRevision = column?.revision;
    if (column === undefined || columnRevision === undefined) continue;
    const written = changesIn(eventStore, column);
    const others = written.changes.filter(
      (change) => !keysWithRow.has(change.key) && !eventStore.isHidden(change),
    );
    const changes = written.more + others.length;
    lastKey = others[0]?.key ?? lastKey;
    if (changes > 0)
      dots.push({ columnNumber, revision: columnRevision, changes: changes * groupSize });
  }
  return {
    count: Math.max(0, eventStore.keyHistories.countAt(revision) - existingCount),
    last: lastKey,
    dots,
  };
}

/**
 * Picks the initial rows: the most recently changed custom resources, and then objects of common
 * kinds in the default namespace.
 */
export function initialRows(eventStore: EventStore, max: number): readonly string[] {
  const commonKeys =
    /^\/registry\/(?:pods|deployments|configmaps|services|secrets|statefulsets|jobs)\/default\/(?!kube)/;
  return [...eventStore.keyHistories.keys.values()]
    .filter(({ key, exists }) => exists && (commonKeys.test(key) || isCustomResourceKey(key)))
    .sort((a, b) => (b.states.at(-1)?.revision ?? 0) - (a.states.at(-1)?.revision ?? 0))
    .map(({ key }) => key)
    .sort((a, b) => Number(isCustomResourceKey(b)) - Number(isCustomResourceKey(a)))
    .slice(0, max);
}
