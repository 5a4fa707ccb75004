// Where the followed request is on the line at one moment, as a pure function of its thread.
import type { LineLayout, Stop } from './flow-layout.js';
import { clamp, mix } from '../playback/animation.js';
import type { Picture } from './frame.js';
import type { Place } from '../playback/schedule.js';
import type { ThreadNow } from './request-position.js';

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface OnLine extends Point {
  /** 1: a capsule with its name; 0: it has become an entry of the log, or an answer. */
  readonly isCapsule: number;
  /** As far as the rail has been travelled. */
  readonly deepest: number;
}

const isStop = (place: Place, { stops }: LineLayout): place is Stop => place in stops;

/** The key is compared at the transaction, and changed where the revision is. */
function pointOf(line: LineLayout, picture: Picture, place: Place, isWritten: boolean): Point {
  const { y, stops, next, revision, members } = line;
  if (place === 'key') return { x: isWritten ? revision : stops.transaction, y };
  if (isStop(place, line)) return { x: stops[place], y };
  const leader = picture.members.findIndex(({ role }) => role === 'leads');
  return { x: next, y: members[Math.max(0, leader)] ?? y };
}

export function onLine(line: LineLayout, picture: Picture, thread: ThreadNow): OnLine {
  const { from, to, share, been, isAnswered, isRefused } = thread;
  const wasWritten = been.has('log') || (line.members.length === 0 && isAnswered);
  const start = pointOf(line, picture, from, wasWritten && to !== 'log');
  const end = pointOf(line, picture, to, wasWritten);
  const at = { x: mix(start.x, end.x, share), y: mix(start.y, end.y, share) };
  const farthest = [...been].map((place) => pointOf(line, picture, place, false).x);
  const isSmall = to === 'log' || (wasWritten && to === 'key') || (isAnswered && !isRefused);
  return {
    ...at,
    isCapsule: isSmall ? clamp(from === 'log' || isAnswered ? 0 : 1 - share) : 1,
    deepest: isAnswered ? at.x : Math.max(at.x, ...farthest),
  };
}
