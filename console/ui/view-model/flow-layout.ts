// The layout of the request flow view: a horizontal path from the client to the watchers, with the
// members' logs in parallel. It uses the same units as the timeline layout.
import type { RequestStage } from '../../events.ts';
import type { Layout } from './timeline-layout.ts';
import { clamp, lerp } from '../playback/animation.ts';
import type { MarkerLocation } from '../playback/schedule.ts';
import type { Frame } from './frame.ts';
import { leaderOf } from './members.ts';
import type { RequestPosition } from './request-position.ts';

export type FlowStop = RequestStage | 'before:admission' | 'before:transaction' | 'before:disk';

export type FlowLayout = Readonly<ReturnType<typeof computeFlowLayout>>;

/** On a phone, the view keeps this width and pans with the request. */
const widthOnPhone = 1180;
/** The position of each stop, as a fraction of the distance from the left edge to the logs. */
const stopFractions: Readonly<Record<FlowStop, number>> = {
  client: 0.015,
  auth: 0.17,
  'before:admission': 0.28,
  admission: 0.39,
  validation: 0.6,
  'before:transaction': 0.71,
  transaction: 0.81,
  'before:disk': 0.955,
};

export function computeFlowLayout(layout: Layout) {
  const { height, pad, isNarrow, memberYs, barY, fontSize, smallFontSize } = layout;
  const width = isNarrow ? widthOnPhone : layout.width;
  const inner = width - 2 * pad;
  const count = memberYs.length;
  const memberSpacing =
    count > 3 ? 60 : isNarrow ? 92 : Math.round(lerp(88, 112, clamp((height - 720) / 180)));
  const top = isNarrow ? 250 : Math.round(lerp(226, 266, clamp((height - 720) / 180)));
  const y = top + (memberSpacing * Math.max(2, count - 1)) / 2;
  const tableX = pad + inner * 0.465;
  const logFrom = count === 0 ? pad + inner * 0.66 : tableX;
  const logTo = pad + inner * 0.705;
  const entrySize = count > 3 ? 26 : 34;
  const stops = Object.fromEntries(
    Object.entries(stopFractions).map(([stop, share]) => [stop, pad + (logFrom - pad) * share]),
  ) as Record<FlowStop, number>; // Safe because the keys are unchanged.
  const lastMemberY = y + (memberSpacing * (count - 1)) / 2;
  const tableY = Math.max(lastMemberY, y + memberSpacing) + 86;
  // On a phone, the detail panel goes below the logs.
  const below = isNarrow ? lastMemberY + 62 : y + 66;
  const revisionX = pad + inner * 0.842;
  return {
    width,
    pad,
    /** The y coordinate of the path. */
    y,
    stops,
    /** The horizontal extent of the logs. */
    logFrom,
    logTo,
    entrySize,
    fontSize,
    smallFontSize,
    revisionX,
    nextEntryX: logTo - entrySize / 2 - 12,
    entrySpacing: entrySize + 8,
    memberYs: Array.from({ length: count }, (_, n) => y + (n - (count - 1) / 2) * memberSpacing),
    quorumX: pad + inner * 0.752,
    watchersX: pad + inner * 0.9,
    watcherYs: [y - memberSpacing * 0.62, y + memberSpacing * 0.62],
    commandY: isNarrow ? 216 : y - 112,
    panel: {
      top: below,
      width: isNarrow ? layout.width - 2 * pad : tableX - pad - 24,
      height: barY - 36 - below,
    },
    table: { x: tableX, y: tableY, rows: Math.max(0, Math.floor((barY - 36 - tableY) / 26)) },
  };
}

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface FlowPosition extends Point {
  /**
   * 1 while the request is drawn as a labeled capsule, and 0 once it has shrunk into a log entry or
   * a response.
   */
  readonly expansion: number;
  /** The x coordinate up to which the path is highlighted. */
  readonly reachedX: number;
}

const isStop = (location: MarkerLocation, { stops }: FlowLayout): location is FlowStop =>
  location in stops;

/**
 * The `key` location is drawn at the transaction before the write, and at the revision after it.
 */
function pointOf(
  flow: FlowLayout,
  frame: Frame,
  location: MarkerLocation,
  isWritten: boolean,
): Point {
  const { y, stops, nextEntryX, revisionX, memberYs } = flow;
  if (location === 'key') return { x: isWritten ? revisionX : stops.transaction, y };
  if (isStop(location, flow)) return { x: stops[location], y };
  const leader = frame.members.findIndex((member) => member === leaderOf(frame.members));
  return { x: nextEntryX, y: memberYs[Math.max(0, leader)] ?? y };
}

export function getFlowPosition(
  flow: FlowLayout,
  frame: Frame,
  narrated: RequestPosition,
): FlowPosition {
  const { from, to, progress, visited, hasResponse, isRejected } = narrated;
  const wasWritten = visited.has('log') || (flow.memberYs.length === 0 && hasResponse);
  const start = pointOf(flow, frame, from, wasWritten && to !== 'log');
  const end = pointOf(flow, frame, to, wasWritten);
  const point = { x: lerp(start.x, end.x, progress), y: lerp(start.y, end.y, progress) };
  const farthest = [...visited].map((location) => pointOf(flow, frame, location, false).x);
  const isSmall = to === 'log' || (wasWritten && to === 'key') || (hasResponse && !isRejected);
  return {
    ...point,
    expansion: isSmall ? clamp(from === 'log' || hasResponse ? 0 : 1 - progress) : 1,
    reachedX: hasResponse ? point.x : Math.max(point.x, ...farthest),
  };
}
