// Computes the position of the narrated request in the request flow view.
import type { FlowLayout, FlowStop } from './flow-layout.js';
import { clamp, lerp } from '../playback/animation.js';
import { leaderOf } from './members.js';
import type { Frame } from './frame.js';
import type { MarkerLocation } from '../playback/schedule.js';
import type { RequestPosition } from './request-position.js';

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
