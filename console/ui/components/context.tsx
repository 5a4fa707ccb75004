// The shared props of the timeline and the request flow view: the frame, the layout and the columns.
import type { AppState } from '../state/app-state.tsx';
import type { Layout } from '../view-model/timeline-layout.ts';
import type { ColumnView, EntryState, Frame } from '../view-model/frame.ts';
import { clamp } from '../playback/animation.ts';
import type { FlowLayout } from '../view-model/flow-layout.ts';

export interface TimelineContext {
  readonly app: AppState;
  readonly layout: Layout;
  readonly frame: Frame;
  /** Returns the x coordinate of a column. */
  readonly x: (columnNumber: number) => number;
  /** Returns a column's opacity. Columns fade out at the left edge and are hidden beyond `now`. */
  readonly fade: (columnNumber: number) => number;
}

export function createTimelineContext(app: AppState): TimelineContext {
  const layout = app.layout.value;
  const frame = app.frame.value;
  const width = layout.columnWidth / frame.density;
  const x = (columnNumber: number): number => layout.nowX - (frame.position - columnNumber) * width;
  const fade = (columnNumber: number): number =>
    clamp((x(columnNumber) - layout.left + 14) / 22) *
    clamp((layout.nowX + 14 - x(columnNumber)) / 12);
  return { app, layout, frame, x, fade };
}

export const bottomOf = ({ memberYs, logY }: Layout): number => (memberYs.at(-1) ?? logY - 56) + 16;

export const minLabelSize = 12;

/** Returns how many columns share one label (1, 2, 5, 10, ...), so that labels do not overlap. */
export function labelInterval({ layout, frame }: TimelineContext): number {
  const labelWidth = String(frame.revision).length * minLabelSize * 0.6 + 8;
  const needed = labelWidth / (layout.columnWidth / frame.density);
  return [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000].find((each) => each >= needed) ?? 5000;
}

/** Returns the revision that a rejected write conflicted with. */
export function conflictingRevision({ narrated, rows }: Frame): number | undefined {
  if (narrated?.request.response?.code !== 409) return undefined;
  const { name, plural } = narrated.request;
  return rows.find(({ key }) => key.includes(`/${plural}/`) && key.endsWith(`/${name}`))?.state
    ?.revision;
}

export interface FlowContext extends TimelineContext {
  readonly flow: FlowLayout;
}

/** Only the entry of the narrated request stays highlighted after its commit. */
export const cellStateOf = ({ narrated }: Frame, { isNarrated }: ColumnView, state: EntryState) =>
  state !== 'committed' || (isNarrated && (narrated?.opacity ?? 0) > 0.2) ? state : 'earlier';
