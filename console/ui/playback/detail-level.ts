// Chooses how much of a request to narrate and how long to show each step. The first write is
// shown in full, later writes more quickly, and controllers' writes briefly. Detail drops when
// playback falls behind. In a lesson, only the stages that it is about get captions.
import type { Time } from '../../events.ts';
import type { LessonFocus } from '../../lessons/lesson.ts';
import type { EventStore } from '../state/event-store.ts';
import type { MarkerLocation, RequestTrack, Scene } from './schedule.ts';
import type { RequestRecord } from '../state/records.ts';
import { isBackgroundNoise, isInteractive, isWrite } from '../captions/requests.ts';

/**
 * `hurried` shows only the start and end of a user's write, and `brief` only the start of a write.
 * A lesson's focus shows only the stages that the lesson is about.
 */
export type DetailLevel =
  | 'first'
  | 'later'
  | 'hurried'
  | 'brief'
  | 'read'
  | Exclude<LessonFocus, 'controllers'>;

/**
 * Display times in seconds, for the first write and for later ones. If a time is too short to read,
 * the previous caption stays.
 */
const displaySeconds: Partial<Record<Scene, readonly [number, number]>> = {
  request: [2.4, 1.6],
  auth: [1.9, 0.45],
  defaulted: [2.8, 1.8],
  validation: [1.7, 0.4],
  compare: [2.4, 1.6],
  appended: [2, 0.5],
  committed: [2.5, 1.7],
  revision: [2.2, 1.4],
  delivered: [2, 0.5],
  response: [2.4, 1.6],
};
const minReadableSeconds = 1;
/** Returns the display time for each member's disk write. */
export const diskDisplaySeconds = (detailLevel?: DetailLevel): number =>
  detailLevel === 'first' || detailLevel === 'later' || detailLevel === 'raft' ? 0.35 : 0.12;
/** The fraction of the display time that is used at the `brief` level. */
const briefFactor = 0.4;
/**
 * As the backlog grows, narration first shortens users' requests (`full`), then leaves out those of
 * controllers (`controller`), and then stops (`any`).
 */
const maxBacklogSeconds = { full: 12, controller: 16, any: 25, raft: 45 };
/**
 * A read that the same client follows with another request within this time is part of the same
 * command.
 */
export const sameCommandMs = 110;
const afterDeleteMs = 1_000;

export interface NarratedRequest {
  readonly track: RequestTrack;
  readonly request: RequestRecord;
  readonly detailLevel: DetailLevel;
  /**
   * The steps that have been narrated. Later entries cause the same steps, so only the first of
   * each belongs to this request.
   */
  readonly done: Set<string>;
}

/** The only scenes that get a caption at these detail levels. */
const captionedScenes: Partial<Record<DetailLevel, readonly Scene[]>> = {
  hurried: ['request', 'response'],
  brief: ['request'],
  'api-server': ['request', 'defaulted', 'response'],
  store: ['request', 'revision', 'delivered'],
  raft: ['request', 'appended', 'committed'],
};
const focusedDisplaySeconds = 1.4;
const skippedDisplaySeconds = 0.12;

/** The display time for the admission step if no fields were changed. */
export const noDefaultsDisplayTime = { seconds: 0.5, isReadable: false };

export function getDisplayTime(
  scene: Scene,
  detailLevel: DetailLevel,
): { readonly seconds: number; readonly isReadable: boolean } {
  if (detailLevel === 'api-server' || detailLevel === 'store' || detailLevel === 'raft') {
    const isReadable = captionedScenes[detailLevel]?.includes(scene) === true;
    return { seconds: isReadable ? focusedDisplaySeconds : skippedDisplaySeconds, isReadable };
  }
  const [first, later] = displaySeconds[scene] ?? [2, 2];
  const seconds = detailLevel === 'first' ? first : later;
  const isReadable =
    seconds >= minReadableSeconds && (captionedScenes[detailLevel]?.includes(scene) ?? true);
  if (detailLevel === 'hurried')
    return { seconds: isReadable ? seconds : seconds * 0.2, isReadable };
  return { seconds: detailLevel === 'brief' ? seconds * briefFactor : seconds, isReadable };
}

export interface NarrationContext {
  readonly eventStore: EventStore;
  /** The seconds of playback that are scheduled but not yet shown. */
  readonly backlogSeconds: number;
  /** The keys that have their own row. */
  readonly rows: readonly string[];
  readonly isBusy: boolean;
  /** True if no write has been narrated since the focus changed. */
  readonly isFirst: boolean;
  readonly focus: LessonFocus | undefined;
}

/** Returns undefined if the request should not be narrated. */
export function chooseDetailLevel(
  request: RequestRecord,
  context: NarrationContext,
): DetailLevel | undefined {
  const { backlogSeconds, isBusy, rows, isFirst, focus } = context;
  // An election alone takes about as long as the usual limit, and the write that follows belongs to it.
  const limit = focus === 'raft' ? maxBacklogSeconds.raft : maxBacklogSeconds.any;
  if (backlogSeconds > limit || isBackgroundNoise(request) || request.plural === '')
    return undefined;
  // ControllerNarrator describes the writes of these lessons.
  if (focus === 'controllers') return undefined;
  if (!isWrite(request)) return shouldNarrateRead(request, context) && !isBusy ? 'read' : undefined;
  if (!isInteractive(request)) {
    const hasRow = rows.some((key) => key.endsWith(`/${request.name}`));
    return backlogSeconds < maxBacklogSeconds.controller && hasRow && !isBusy ? 'brief' : undefined;
  }
  if (isBusy) return 'brief';
  if (focus !== undefined) return focus === 'api-server' && isFirst ? 'first' : focus;
  if (backlogSeconds > maxBacklogSeconds.full) return 'hurried';
  return isFirst ? 'first' : 'later';
}

function shouldNarrateRead(
  request: RequestRecord,
  { eventStore, backlogSeconds }: NarrationContext,
): boolean {
  if (!isInteractive(request) || backlogSeconds > maxBacklogSeconds.full) return false;
  for (const other of eventStore.requests.values()) {
    const isSameClient = other.agent === request.agent && other.member === request.member;
    const laterByMs = other.at - request.at;
    // `kubectl delete` reads the object afterwards, to wait until it is gone.
    const sinceResponse = request.at - (other.response?.at ?? Infinity);
    const isAfterDelete =
      other.verb === 'delete' && sinceResponse >= 0 && sinceResponse < afterDeleteMs;
    if (isSameClient && isAfterDelete && other.plural === request.plural && request.name !== '')
      return false;
    if (isSameClient && laterByMs > 0 && laterByMs < sameCommandMs && other.plural !== '')
      return false;
  }
  return true;
}

const simultaneousMs = 40;

/** Returns true if the request was paused before this location at about the time `now`. */
export function isPausedAt(
  request: RequestRecord | undefined,
  location: MarkerLocation,
  now: Time,
): boolean {
  const hold = request?.holds.at(-1);
  return hold?.breakpoint === location && Math.abs(hold.from - now) < simultaneousMs;
}
