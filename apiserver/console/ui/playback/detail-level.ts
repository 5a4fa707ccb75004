// Manner: how much is told of a request, and how long each step rests: the first write in full, later ones shorter, programs in brief.
// When the showing is behind, less is told of each.
import type { Gate, Time } from '../../events.js';
import { isChatter, isPerson, isWrite } from '../captions/client-kinds.js';
import type { Memory } from '../state/event-store.js';
import type { Scene, Thread } from './schedule.js';
import type { Request } from '../state/records.js';

/** `hurried`: of a person's write its beginning and its end; `brief`: of a program's its beginning. */
export type Manner = 'first' | 'later' | 'hurried' | 'brief' | 'read';

/** Seconds of rest: when it is told for the first time, and later. Where the second is short, the sentence before stays. */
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
/** For each disk. */
export const savedRestOf = (manner?: Manner): number =>
  manner === 'brief' || manner === 'hurried' ? 0.12 : 0.35;
/** Of the later rests, for programs, and when the viewer is behind. */
const briefShare = 0.4;
const behindMax = { whole: 12, program: 16, brief: 25 };
/** A tool that reads and then writes within this time has read in order to write. */
export const sameCommandMs = 110;

export interface Followed {
  readonly thread: Thread;
  readonly request: Request;
  readonly manner: Manner;
  /** Later entries are committed and applied, too: of each step only the first is its own. */
  readonly done: Set<string>;
}

/** Of these manners only some scenes have a sentence. */
const told: Partial<Record<Manner, readonly Scene[]>> = {
  hurried: ['asks for', 'answered'],
  brief: ['asks for'],
};

/** Nothing was filled in. */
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
  /** Seconds that are still to be shown. */
  readonly behind: number;
  /** Keys with a line of their own. */
  readonly rows: readonly string[];
  readonly isBusy: boolean;
  /** No write has been told yet. */
  readonly isFirst: boolean;
}

/** Undefined: it is not followed. */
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

/** The step before a gate and the stop at it are one moment. */
export function isStoppedAt(request: Request | undefined, gate: Gate, now: Time): boolean {
  const hold = request?.holds.at(-1);
  return hold?.gate === gate && Math.abs(hold.from - now) < sameMomentMs;
}
