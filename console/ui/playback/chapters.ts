// Picks the notable events that are labeled under the time slider, preferring the newest that fit.
import type { EventStore } from '../state/event-store.ts';
import type { Action, CaptionCue, Scene, Schedule } from './schedule.ts';
import { isInteractive, nameOf } from '../captions/requests.ts';
import { memberStateAt } from '../state/records.ts';
import { nameInKey } from '../captions/format.ts';

export interface Chapter {
  readonly from: number;
  /** The start of the next notable event, which may have no label of its own. */
  readonly until: number;
  readonly title: string;
  /** The label's distance from the slider's left end. */
  readonly x: number;
}

interface SliderRange {
  readonly first: number;
  readonly end: number;
  /** The width of the whole slider. */
  readonly width: number;
  readonly widthOf: (title: string) => number;
}

const gap = 18;
const fixedTitles: Partial<Record<Scene, string>> = {
  compacted: 'Compaction',
  snapshot: 'Snapshot',
  restored: 'Restore',
  recovered: 'Recovery',
  busy: 'Busy',
};

function titleOf(
  { scene, request: id, member, at, action }: CaptionCue,
  eventStore: EventStore,
): string | undefined {
  const request = eventStore.requests.get(id ?? '');
  switch (scene) {
    case 'request':
      return request && isInteractive(request)
        ? `${request.verb} ${nameOf(request) || request.plural}`
        : undefined;
    case 'action':
      return action && actionTitle(action, eventStore);
    case 'rejected':
      // Before it creates an object, apply reads it and finds none.
      if (request?.verb === 'get' && request.response?.code === 404) return undefined;
      return request?.response?.code === 409 ? 'Conflict' : 'Rejected';
    case 'fault': {
      const state = memberStateAt(eventStore.members.get(member ?? ''), at);
      return `${member ?? ''} ${state === 'slow disk' ? 'slow' : state}`;
    }
    default:
      return fixedTitles[scene];
  }
}

/** In a lesson on controllers, only conflicts and new objects get a label. */
function actionTitle({ type, key, revision }: Action, eventStore: EventStore): string | undefined {
  if (type === 'conflict') return 'Conflict';
  const isCreation = type === 'write' && eventStore.changeOf(key, revision)?.version === 1;
  return isCreation ? `create ${nameInKey(key)}` : undefined;
}

/** After the newest event, member events take priority over users' commands. */
const isMemberEvent = ({ scene }: CaptionCue): boolean =>
  scene === 'fault' || scene === 'recovered';

export function chapters(
  { cues }: Schedule,
  eventStore: EventStore,
  range: SliderRange,
): readonly Chapter[] {
  const { first, end, width, widthOf } = range;
  const newest = cues
    .slice(-500)
    .filter((cue) => titleOf(cue, eventStore) !== undefined)
    .reverse();
  const found: (Chapter & { readonly labelWidth: number })[] = [];
  for (const cue of new Set([...newest.slice(0, 1), ...newest.filter(isMemberEvent), ...newest])) {
    const title = titleOf(cue, eventStore) ?? '';
    const until = newest[newest.indexOf(cue) - 1]?.from ?? Infinity;
    const labelWidth = widthOf(title) + gap;
    // A label near the end moves left until it fits.
    const x = Math.min(((cue.from - first) / (end - first)) * width, width + gap - labelWidth);
    const isFree = found.every(
      (other) => x + labelWidth <= other.x || other.x + other.labelWidth <= x,
    );
    if (isFree && x >= 0) found.push({ from: cue.from, until, title, x, labelWidth });
  }
  return found.sort((a, b) => a.from - b.from);
}
