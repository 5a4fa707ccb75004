// Arranges the steps of the Raft view in rows, and computes how far each message has come.
import { clamp } from '../playback/animation.ts';
import { maxReportDelayMs } from '../playback/causal-queue.ts';
import type { Flight, Note, RaftStep } from '../playback/raft-steps.ts';
import { currentIndexOf } from '../playback/schedule.ts';
import { isBackgroundStep } from './background-steps.ts';
import type { PlaybackData } from './frame.ts';

/**
 * A message is `lost` only if a known fault stopped it. A missing receipt alone makes it
 * `unconfirmed`, because a busy member omits reports, and a killed one loses its last ones.
 */
export type Fate = 'on its way' | 'delivered' | 'lost' | 'held' | 'unconfirmed';

export interface Arrow {
  readonly flight: Flight;
  readonly fate: Fate;
  /** From 0 at the sender to 1 at the end of the arrow. */
  readonly progress: number;
  /** The number of equal messages that the arrow stands for. */
  count: number;
}

export type Row =
  | { readonly type: 'note'; readonly note: Note; text: string; count: number }
  /** Stands for `count` messages about background entries, or from before the recording. */
  | { readonly type: 'fold'; readonly isStartup: boolean; count: number }
  /** Messages of one type that all leave `hub`, or all arrive there. None causes another. */
  | { readonly type: 'arrows'; readonly hub: string; readonly arrows: Arrow[] };

type Item = Arrow | (Row & { type: 'note' });

function fateOf({ receipt, isBlocked, heldBy, at }: Flight, latestAt: number): Fate {
  if (heldBy !== undefined) return 'held';
  if (receipt !== undefined) return receipt.outcome === 'dropped' ? 'lost' : 'delivered';
  if (isBlocked) return 'lost';
  return latestAt - at > maxReportDelayMs ? 'unconfirmed' : 'on its way';
}

const isPreVote = (step: RaftStep): boolean =>
  step.type === 'note' ? step.kind === 'timeout' : step.message.type.startsWith('pre-vote');

/** Members repeat these steps for as long as they get no further. */
function isRetry(step: RaftStep): boolean {
  if (step.type === 'note' || isPreVote(step)) return isPreVote(step);
  const { message } = step.request ?? step;
  return message.type === 'append' && message.entries.length === 0;
}

/** The pre-votes of a minority stay folded while the majority replicates entries. */
function endRetries(retries: Map<string, Item>, step: RaftStep): void {
  const endsPreVotes = step.type === 'note' && step.entries === undefined;
  for (const [key, item] of retries)
    if (endsPreVotes || !isPreVote('flight' in item ? item.flight : item.note)) retries.delete(key);
}

/** Counts a retry with an equal earlier one. Returns false if it needs a row of its own. */
function foldRetry(retries: Map<string, Item>, item: Item): boolean {
  const key =
    'flight' in item
      ? item.flight.key + item.fate + (item.flight.receipt?.outcome ?? '')
      : `${item.note.member} ${item.note.text}`;
  const first = retries.get(key);
  if (first) {
    first.count++;
    return true;
  }
  // The reply to this request must not be counted in a row above it.
  if ('flight' in item)
    for (const [otherKey, other] of retries)
      if ('flight' in other && other.flight.request?.key === item.flight.key)
        retries.delete(otherKey);
  retries.set(key, item);
  return false;
}

/**
 * While a breakpoint holds its followers' replies, a leader sends an empty append with each
 * heartbeat. These and their replies are left out, as heartbeats are.
 */
function withoutHeldRetries(steps: readonly RaftStep[]): RaftStep[] {
  const retries = new Set<RaftStep | undefined>();
  let heldTerm: number | undefined;
  for (const step of steps) {
    if (step.type === 'note' || !('term' in step.message)) continue;
    if (step.isLateArrival) heldTerm = undefined;
    else if (step.heldBy === 'breakpoint') heldTerm = step.message.term;
    if (step.message.term === heldTerm && isRetry(step)) retries.add(step).add(step.request);
  }
  return steps.filter((step) => !retries.has(step));
}

const isReply = ({ message }: Flight): boolean => message.type.endsWith('-reply');

/** Returns the end of the message that is not its row's hub. */
export const spokeOf = (flight: Flight): string => (isReply(flight) ? flight.sender : flight.to);

function addArrow(rows: Row[], arrow: Arrow): void {
  const { flight } = arrow;
  const hub = isReply(flight) ? flight.to : flight.sender;
  const last = rows.at(-1);
  const fits = ({ flight: other }: Arrow): boolean =>
    other.message.type === flight.message.type &&
    other.isLateArrival === flight.isLateArrival &&
    spokeOf(other) !== spokeOf(flight);
  if (last?.type === 'arrows' && last.hub === hub && last.arrows.every(fits))
    last.arrows.push(arrow);
  else rows.push({ type: 'arrows', hub, arrows: [arrow] });
}

/** A leader's notes on its log continue its last note, which saves a row. */
function addNote(rows: Row[], row: Row & { type: 'note' }): void {
  const last = rows.at(-1);
  const { entries, member } = row.note;
  if (
    entries !== undefined &&
    last?.type === 'note' &&
    last.note.member === member &&
    last.text === last.note.text
  )
    last.text += `, ${row.text}`;
  else rows.push(row);
}

export interface RowOptions {
  /** Leaves out the steps up to this real time. */
  readonly since: number;
  readonly foldsBackground: boolean;
}

/** Returns the rows up to the playback time, oldest first. */
export function rowsAt(
  { schedule, eventStore }: PlaybackData,
  playbackTime: number,
  { since, foldsBackground }: RowOptions,
): Row[] {
  const latestAt = schedule.realTimeAt(schedule.end);
  const rows: Row[] = [];
  /** The retries since the last other step. A repetition only raises their count. */
  const retries = new Map<string, Item>();
  const { raftSteps } = schedule;
  const steps = raftSteps.slice(0, currentIndexOf(raftSteps, playbackTime) + 1);
  for (const step of foldsBackground ? withoutHeldRetries(steps) : steps) {
    if (step.at <= since) continue;
    if (foldsBackground && isBackgroundStep(eventStore, step)) {
      const last = rows.at(-1);
      if (step.type === 'note' || step.isLateArrival) continue;
      const isStartup = step.at <= eventStore.recordingStart;
      if (last?.type === 'fold' && last.isStartup === isStartup) last.count++;
      else rows.push({ type: 'fold', isStartup, count: 1 });
      continue;
    }
    const item: Item =
      step.type === 'note'
        ? { type: 'note', note: step, text: step.text, count: 1 }
        : {
            flight: step,
            fate: fateOf(step, latestAt),
            progress: clamp((playbackTime - step.from) / step.seconds),
            count: 1,
          };
    if (!isRetry(step)) endRetries(retries, step);
    else if (foldRetry(retries, item)) continue;
    if ('flight' in item) addArrow(rows, item);
    else addNote(rows, item);
  }
  return rows;
}

/** A quorum is counted from the latest replies, so a frame does not read the earlier steps. */
const maxCountedSteps = 2000;

/** Returns the latest messages that have arrived, whether or not a row shows them. */
export function listArrived({ schedule }: PlaybackData, playbackTime: number): Flight[] {
  const latestAt = schedule.realTimeAt(schedule.end);
  const end = currentIndexOf(schedule.raftSteps, playbackTime) + 1;
  return schedule.raftSteps
    .slice(Math.max(end - maxCountedSteps, 0), end)
    .filter((step) => step.type === 'flight')
    .filter((it) => playbackTime >= it.from + it.seconds && fateOf(it, latestAt) === 'delivered');
}
