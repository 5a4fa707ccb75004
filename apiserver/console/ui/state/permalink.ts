// A link that reproduces what is seen: the last revision that counts, and the milliseconds since it does. Real time is the same for
// everybody who looks; the showing is laid out anew in each browser.
import type { Memory } from './event-store.js';
import { shownOf } from '../playback/animation.js';
import type { Picture, Story } from '../view-model/frame.js';

const since = (memory: Memory, revision: number): number | undefined =>
  memory.column(memory.placeOfRevision(revision) ?? Infinity)?.appliedAt;

/** `revision=118&t=3.402`; empty before anything is known. */
export function linkTo(memory: Memory, { revision, real }: Picture): string {
  if (revision === 0) return '';
  const appliedAt = since(memory, revision);
  if (appliedAt === undefined || real === 0) return `revision=${revision}`;
  // Written before the first fact, and seen later.
  if (appliedAt === 0) return `at=${real.toFixed(3)}`;
  return `revision=${revision}&t=${(real - appliedAt).toFixed(3)}`;
}

/** Shown time; undefined: the link names nothing that is remembered. */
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
