// Computes the messages of the Raft view for a frame: where each is, and what it says.
import { clamp } from '../playback/animation.js';
import {
  currentIndexOf,
  flightSecondsOf,
  type Flight,
  type Schedule,
} from '../playback/schedule.js';
import { lastIndexAtMost } from '../state/monotonic-series.js';
import type { Frame } from './frame.js';

export interface MessageView extends Flight {
  readonly label: string;
  /** From 0 at the sender to 1 at the receiver. A lost or held message stops on its way. */
  readonly progress: number;
  readonly state: 'on its way' | 'delivered' | 'lost' | 'held';
}

const labels: Readonly<Record<Flight['kind'], (flight: Flight) => string>> = {
  write: () => 'write',
  read: () => 'read',
  response: ({ index, isRefusal }) =>
    `${index} ${isRefusal ? 'error' : index === 201 ? 'Created' : 'OK'}`,
  forward: () => 'write',
  append: ({ index }) => `entry ${index}`,
  'append-reply': ({ index, isRefusal }) => (isRefusal ? `lack ${index}` : `ack ${index}`),
  commit: ({ index }) => `commit ${index}`,
  elected: () => 'elected',
  crash: () => 'crash',
  heartbeat: () => '♥',
  'pre-vote': () => 'pre-vote?',
  'pre-vote-reply': ({ isRefusal }) => (isRefusal ? 'no' : 'yes'),
  vote: () => 'vote?',
  'vote-reply': ({ isRefusal }) => (isRefusal ? 'no' : 'yes'),
};

/** The part of its way after which a lost or held message stops. */
const stopsAt = 0.55;
const heartbeatFlightMs = 800;
const maxRecent = 120;

function toView(flight: Flight, elapsed: number, playbackTime: number): MessageView {
  const { isLost, heldUntil, kind } = flight;
  const view = { ...flight, label: labels[kind](flight) };
  if (!isLost && heldUntil === undefined)
    return { ...view, progress: clamp(elapsed), state: elapsed < 1 ? 'on its way' : 'delivered' };
  if (elapsed < stopsAt) return { ...view, progress: elapsed, state: 'on its way' };
  if (heldUntil === undefined) return { ...view, progress: stopsAt, state: 'lost' };
  if (playbackTime < heldUntil) return { ...view, progress: stopsAt, state: 'held' };
  const progress = clamp(stopsAt + (playbackTime - heldUntil) / flightSecondsOf(flight));
  return { ...view, progress, state: progress < 1 ? 'on its way' : 'delivered' };
}

/** Returns the latest messages that were sent after `since`, oldest first. */
export function recentMessages(
  { flights }: Schedule,
  { playbackTime }: Frame,
  since: number,
): MessageView[] {
  const end = currentIndexOf(flights, playbackTime) + 1;
  return flights
    .slice(Math.max(0, end - maxRecent), end)
    .filter(({ at }) => at > since)
    .map((flight) =>
      toView(flight, (playbackTime - flight.from) / flightSecondsOf(flight), playbackTime),
    );
}

/** Heartbeats move in real time, so they are hidden while narration has nearly stopped it. */
export function heartbeatsAt(schedule: Schedule, frame: Frame): MessageView[] {
  const { playbackTime, realTime, members } = frame;
  const isSlowed =
    playbackTime < schedule.end && schedule.realTimeAt(playbackTime + 0.1) - realTime < 50;
  if (isSlowed) return [];
  const end = lastIndexAtMost(schedule.heartbeats, realTime, ({ at }) => at) + 1;
  const isLeader = (sender: string): boolean =>
    members.some(
      ({ name, role, state }) => name === sender && role === 'leader' && state !== 'down',
    );
  return schedule.heartbeats
    .slice(Math.max(0, end - members.length), end)
    .filter(({ at, sender }) => realTime - at < heartbeatFlightMs && isLeader(sender))
    .map((flight) => toView(flight, (realTime - flight.at) / heartbeatFlightMs, playbackTime));
}

/** Counts the members whose reply has reached `member`. */
export const countReplies = (
  messages: readonly MessageView[],
  member: string,
  isReply: (message: MessageView) => boolean,
): number =>
  new Set(
    messages
      .filter(({ to, state, isRefusal }) => to === member && state === 'delivered' && !isRefusal)
      .filter(isReply)
      .map(({ sender }) => sender),
  ).size;
