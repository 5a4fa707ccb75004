// Permalinks to a point in time, expressed as the last applied revision and the milliseconds since
// it was applied. Links use real time, because playback time differs between browsers.
import type { Memory } from './event-store.js';
import { shownOf } from '../playback/animation.js';
import type { Picture, Story } from '../view-model/frame.js';

const since = (memory: Memory, revision: number): number | undefined =>
  memory.column(memory.placeOfRevision(revision) ?? Infinity)?.appliedAt;

/** Returns a query such as `revision=118&t=3.402`, or an empty string if no revision is known. */
export function linkTo(memory: Memory, { revision, real }: Picture): string {
  if (revision === 0) return '';
  const appliedAt = since(memory, revision);
  if (appliedAt === undefined || real === 0) return `revision=${revision}`;
  // The revision predates the first event, so only an absolute time is available.
  if (appliedAt === 0) return `at=${real.toFixed(3)}`;
  return `revision=${revision}&t=${(real - appliedAt).toFixed(3)}`;
}

/** Returns the playback time for a link, or undefined if its revision is unknown. */
export function shownFrom({ memory, programme }: Story, link: string): number | undefined {
  const query = new URLSearchParams(link);
  const at = Number(query.get('at'));
  if (at > 0) return programme.shownAt(at);
  const revision = Number(query.get('revision'));
  const place = memory.placeOfRevision(revision);
  if (place === undefined) return undefined;
  const appliedAt = since(memory, revision);
  if (!appliedAt) return shownOf(programme, place + 1);
  return programme.shownAt(appliedAt + Number(query.get('t') ?? 0));
}
