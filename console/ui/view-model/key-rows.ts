// Computes the timeline's key rows for a frame. Some keys have their own row, and all others share
// one.
import { formatBytes } from '../../../runtime/text/format-bytes.ts';
import { changesIn } from '../state/entry-revisions.ts';
import type { EventStore } from '../state/event-store.ts';
import { easedProgress } from '../playback/animation.ts';
import { isInternalKey } from '../../key-categories.ts';
import { isCustomResourceKey, pluralize } from '../captions/format.ts';
import type { KeyListItem } from './key-list.ts';
import { currentIndexOf, type Schedule } from '../playback/schedule.ts';
import { stateAt } from '../state/key-history.ts';
import type { KeyState } from '../state/records.ts';
import { lastIndexAtMost } from '../state/monotonic-series.ts';
import type { FrameContext, ViewCapacity } from './frame-context.ts';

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
  /** The most recently changed key that is not internal. */
  readonly last: string;
  readonly dots: readonly (Omit<Dot, 'isDeletion'> & { readonly changes: number })[];
}

const growSeconds = 0.7;

export function rowsAt(eventStore: EventStore, schedule: Schedule, context: FrameContext) {
  const { playbackTime, view } = context;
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
  return { rows, others: othersAt(eventStore, rows, context) };
}

/**
 * Yields the last column of each group, up to column `last`. Groups are aligned to multiples of
 * their size, so that they scroll without flickering.
 */
export function* drawnColumns(eventStore: EventStore, context: FrameContext, last: number) {
  const { first, groupSize } = context;
  for (let n = first - (first % groupSize) + groupSize - 1; n <= last; n += groupSize) {
    const column = eventStore.column(n);
    if (column) yield column;
  }
}

/** Returns the drawn columns that have changed keys by the displayed revision. */
function changedColumns(eventStore: EventStore, context: FrameContext) {
  const last = eventStore.columnNumberOfRevision(context.revision) ?? context.first;
  return [...drawnColumns(eventStore, context, last)].flatMap((column) => {
    const { columnNumber, revision } = column;
    return revision === undefined
      ? []
      : { columnNumber, revision, ...changesIn(eventStore, column) };
  });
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
  const index = currentIndexOf(rows, playbackTime);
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
  { storeRevision, first, groupSize }: FrameContext,
): TimelineRow {
  const history = eventStore.key(key);
  if (history === undefined) return { key, size, state: undefined, dots: [], spans: [] };
  const dots: Dot[] = [];
  const spans: [number, number][] = [];
  let from: number | undefined;
  // Changes beyond the left edge only determine whether the key exists there.
  const last = lastIndexAtMost(history.states, storeRevision, (state) => state.revision);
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
  return { key, size, state: stateAt(history, storeRevision), dots, spans };
}

/** Builds one row for a key prefix, with a dot wherever any key under it changed. */
function prefixRow(
  eventStore: EventStore,
  { key, count, bytes }: KeyListItem,
  context: FrameContext,
): TimelineRow {
  const dots = changedColumns(eventStore, context)
    .filter(({ changes }) => changes.some((change) => change.key.startsWith(key)))
    .map(({ columnNumber, revision }) => ({ columnNumber, revision, isDeletion: false }));
  const summary = `${pluralize(count, 'key')}${bytes === 0 ? '' : `, ${formatBytes(bytes)}`}`;
  const state = { revision: context.revision, isDeleted: false, version: 1, bytes, summary };
  return { key, size: 1, state, dots, spans: [[-Infinity, Infinity]] };
}

function othersAt(eventStore: EventStore, rows: readonly TimelineRow[], context: FrameContext) {
  const keysWithRow = new Set(rows.map(({ key }) => key));
  let last = '';
  const dots = changedColumns(eventStore, context).flatMap(({ changes, more, ...dot }) => {
    const others = changes.filter(
      (each) => !keysWithRow.has(each.key) && !eventStore.isHidden(each),
    );
    last = others.find(({ key }) => !isInternalKey(key))?.key ?? last;
    const count = (more + others.length) * context.groupSize;
    return count > 0 ? { ...dot, changes: count } : [];
  });
  const existingCount = rows.filter(({ state }) => state !== undefined).length;
  const count = Math.max(0, eventStore.keyHistories.countAt(context.storeRevision) - existingCount);
  return { count, last, dots };
}

/**
 * Picks the initial rows: the most recently changed custom resources, and then objects of common
 * kinds in the default namespace. A new cluster has neither, and shows its namespaces.
 */
export function initialRows(eventStore: EventStore, max: number): readonly string[] {
  const commonKeys =
    /^\/registry\/(?:pods|deployments|configmaps|services|secrets|statefulsets|jobs)\/default\/(?!kube)/;
  const existing = [...eventStore.keyHistories.keys.values()].filter(({ exists }) => exists);
  const objects = existing.filter(({ key }) => commonKeys.test(key) || isCustomResourceKey(key));
  const namespaces = existing.filter(({ key }) => key.startsWith('/registry/namespaces/'));
  return (objects.length > 0 ? objects : namespaces)
    .sort((a, b) => (b.states.at(-1)?.revision ?? 0) - (a.states.at(-1)?.revision ?? 0))
    .map(({ key }) => key)
    .sort((a, b) => Number(isCustomResourceKey(b)) - Number(isCustomResourceKey(a)))
    .slice(0, max);
}
