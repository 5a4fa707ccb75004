// Picks the notable events that are labeled under the time slider, preferring the newest that fit.
import { isPerson } from '../captions/client-kinds.js';
import type { Memory } from '../state/event-store.js';
import { nameOf } from '../captions/format.js';
import type { Beat, Programme } from './schedule.js';

export interface Chapter {
  readonly from: number;
  readonly title: string;
}

interface Room {
  readonly first: number;
  readonly end: number;
  /** The width of the whole slider. */
  readonly width: number;
}

const letterWidth = 8.5;
const gap = 18;

function titleOf({ scene, request: id, member, at }: Beat, memory: Memory): string | undefined {
  const request = memory.requests.get(id ?? '');
  switch (scene) {
    case 'asks for':
      return request && isPerson(request) ? nameOf(request) || request.plural : undefined;
    case 'refused':
      return request?.answered?.code === 409 ? 'A conflict' : 'Refused';
    case 'fault': {
      const wasLeader =
        memory.member(member ?? '').pulses.findLast((pulse) => pulse.at <= at)?.role === 'leads';
      return wasLeader ? 'The leader dies' : `${member ?? ''} fails`;
    }
    case 'returns':
      return 'It returns';
    case 'busy':
      return 'Busy';
    default:
      return undefined;
  }
}

/** Member events take priority over users' commands. */
const isRare = ({ scene }: Beat): boolean => scene === 'fault' || scene === 'returns';

export function chapters({ beats }: Programme, memory: Memory, room: Room): readonly Chapter[] {
  const { first, end, width } = room;
  const newest = beats.slice(-500).reverse();
  const found: (Chapter & { readonly x: number; readonly needs: number })[] = [];
  for (const beat of [...newest.filter(isRare), ...newest.filter((other) => !isRare(other))]) {
    const title = titleOf(beat, memory);
    if (title === undefined) continue;
    const x = ((beat.from - first) / (end - first)) * width;
    const needs = title.length * letterWidth + gap;
    const isFree = found.every((other) => x + needs <= other.x || other.x + other.needs <= x);
    if (isFree && x + needs <= width) found.push({ from: beat.from, title, x, needs });
  }
  return found.sort((a, b) => a.from - b.from);
}
