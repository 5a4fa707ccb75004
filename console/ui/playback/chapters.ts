// Picks the notable events that are labeled under the time slider, preferring the newest that fit.
import type { EventStore } from '../state/event-store.js';
import type { CaptionCue, Scene, Schedule } from './schedule.js';
import { isInteractive, nameOf } from '../captions/requests.js';
import { memberStateAt } from '../state/records.js';

export interface Chapter {
  readonly from: number;
  /** The start of the next notable event, which may have no label of its own. */
  readonly until: number;
  readonly title: string;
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
  { scene, request: id, member, at }: CaptionCue,
  eventStore: EventStore,
): string | undefined {
  const request = eventStore.requests.get(id ?? '');
  switch (scene) {
    case 'request':
      return request && isInteractive(request)
        ? `${request.verb} ${nameOf(request) || request.plural}`
        : undefined;
    case 'rejected':
      return request?.response?.code === 409 ? 'Conflict' : 'Rejected';
    case 'fault': {
      const state = memberStateAt(eventStore.members.get(member ?? ''), at);
      return `${member ?? ''} ${state === 'slow disk' ? 'slow' : state}`;
    }
    default:
      return fixedTitles[scene];
  }
}

/** Member events take priority over users' commands. */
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
  const found: (Chapter & { readonly x: number; readonly labelWidth: number })[] = [];
  for (const cue of [
    ...newest.filter(isMemberEvent),
    ...newest.filter((other) => !isMemberEvent(other)),
  ]) {
    const title = titleOf(cue, eventStore) ?? '';
    const until = newest[newest.indexOf(cue) - 1]?.from ?? Infinity;
    const x = ((cue.from - first) / (end - first)) * width;
    const labelWidth = widthOf(title) + gap;
    const isFree = found.every(
      (other) => x + labelWidth <= other.x || other.x + other.labelWidth <= x,
    );
    if (isFree && x + labelWidth <= width)
      found.push({ from: cue.from, until, title, x, labelWidth });
  }
  return found.sort((a, b) => a.from - b.from);
}
