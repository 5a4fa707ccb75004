// Chooses how much of a request to narrate and how long to dwell on each step. The first write is
// shown in full, later writes more quickly, and controllers' writes briefly. Detail drops when
// playback falls behind.
import type { Gate, Time } from '../../events.js';
import { isChatter, isPerson, isWrite } from '../captions/client-kinds.js';
import type { Memory } from '../state/event-store.js';
import type { Scene, Thread } from './schedule.js';
import type { Request } from '../state/records.js';

/**
 * `hurried` shows only the start and end of a user's write, and `brief` only the start of a write.
 */
export type Manner = 'first' | 'later' | 'hurried' | 'brief' | 'read';

/**
 * Dwell times in seconds, for the first write and for later ones. If a dwell is too short to read,
 * the previous caption stays.
 */
const rests: Partial<Record<Scene, readonly [number, number]>> = {
  'asks for': [2.4, 1.6],
  may: [1.9, 0.45],
  filled: [2.8, 1.8],
  rules: [1.7, 0.4],
  compare: [2.4, 1.6],
  written: [2, 0.5],
  enough: [2.5, 1.7],
  revision: [2.2, 1.4],
  told: [2, 0.5],
  answered: [2.4, 1.6],
};
const readableFrom = 1;
/** Returns the dwell time for each member's disk write. */
export const savedRestOf = (manner?: Manner): number =>
  manner === 'brief' || manner === 'hurried' ? 0.12 : 0.35;
/** The fraction of the dwell time that is used at the `brief` level. */
const briefShare = 0.4;
const behindMax = { whole: 12, program: 16, brief: 25 };
/**
 * A read that the same client follows with another request within this time is part of the same
 * command.
 */
export const sameCommandMs = 110;

export interface Followed {
  readonly thread: Thread;
  readonly request: Request;
  readonly manner: Manner;
  /**
   * The steps that have been narrated. Later entries cause the same steps, so only the first of
   * each belongs to this request.
   */
  readonly done: Set<string>;
}

/** The only scenes that get a caption at these detail levels. */
const told: Partial<Record<Manner, readonly Scene[]>> = {
  hurried: ['asks for', 'answered'],
  brief: ['asks for'],
};

/** The dwell for the admission step if no fields were changed. */
export const emptyRest = { seconds: 0.5, isReadable: false };

export function restOf(
  scene: Scene,
  manner: Manner,
): { readonly seconds: number; readonly isReadable: boolean } {
  const [first, later] = rests[scene] ?? [2, 2];
  const seconds = manner === 'first' ? first : later;
  const isReadable = seconds >= readableFrom && (told[manner]?.includes(scene) ?? true);
  if (manner === 'hurried') return { seconds: isReadable ? seconds : seconds * 0.2, isReadable };
  return { seconds: manner === 'brief' ? seconds * briefShare : seconds, isReadable };
}

export interface Circumstances {
  readonly memory: Memory;
  /** The seconds of playback that are scheduled but not yet shown. */
  readonly behind: number;
  /** The keys that have their own row. */
  readonly rows: readonly string[];
  readonly isBusy: boolean;
  /** True if no write has been narrated yet. */
  readonly isFirst: boolean;
}

/** Returns undefined if the request should not be narrated. */
export function mannerFor(request: Request, now: Circumstances): Manner | undefined {
  const { behind, isBusy, rows, isFirst } = now;
  if (behind > behindMax.brief || isChatter(request) || request.plural === '') return undefined;
  if (!isWrite(request)) return isWorthReading(request, now) && !isBusy ? 'read' : undefined;
  if (!isPerson(request)) {
    const isKnown = rows.some((key) => key.endsWith(`/${request.name}`));
    return behind < behindMax.program && isKnown && !isBusy ? 'brief' : undefined;
  }
  if (isBusy) return 'brief';
  if (behind > behindMax.whole) return 'hurried';
  return isFirst ? 'first' : 'later';
}

function isWorthReading(request: Request, { memory, behind }: Circumstances): boolean {
  if (!isPerson(request) || behind > 2) return false;
  for (const other of memory.requests.values()) {
    const isSame = other.agent === request.agent && other.member === request.member;
    const after = other.at - request.at;
    if (isSame && after > 0 && after < sameCommandMs && other.plural !== '') return false;
  }
  return true;
}

const sameMomentMs = 40;

/** Returns true if the request was paused at this breakpoint at about the time `now`. */
export function isStoppedAt(request: Request | undefined, gate: Gate, now: Time): boolean {
  const hold = request?.holds.at(-1);
  return hold?.gate === gate && Math.abs(hold.from - now) < sameMomentMs;
}
