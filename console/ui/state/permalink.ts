// Permalinks to a point in time, expressed as the last applied revision and the milliseconds since
// it was applied. Links use real time, because playback time differs between browsers.
import type { EventStore } from './event-store.ts';
import { playbackTimeOfColumn } from '../playback/animation.ts';
import type { Frame, PlaybackData } from '../view-model/frame.ts';

const appliedAtOf = (eventStore: EventStore, revision: number): number | undefined =>
  eventStore.columnOfRevision(revision)?.appliedAt;

/** Returns a query such as `revision=118&t=3.402`, or an empty string if no revision is known. */
export function buildPermalink(eventStore: EventStore, { revision, realTime }: Frame): string {
  if (revision === 0) return '';
  const appliedAt = appliedAtOf(eventStore, revision);
  if (appliedAt === undefined || realTime === 0) return `revision=${revision}`;
  // The revision predates the first event, so only an absolute time is available.
  if (appliedAt === 0) return `at=${realTime.toFixed(3)}`;
  return `revision=${revision}&t=${(realTime - appliedAt).toFixed(3)}`;
}

/** Returns the playback time for a link, or undefined if its revision is unknown. */
export function resolvePermalink(
  { eventStore, schedule }: PlaybackData,
  link: string,
): number | undefined {
  const query = new URLSearchParams(link);
  const at = Number(query.get('at'));
  if (at > 0) return schedule.playbackTimeAt(at);
  const revision = Number(query.get('revision'));
  const columnNumber = eventStore.columnNumberOfRevision(revision);
  if (columnNumber === undefined) return undefined;
  const appliedAt = appliedAtOf(eventStore, revision);
  if (!appliedAt) return playbackTimeOfColumn(schedule, columnNumber + 1);
  return schedule.playbackTimeAt(appliedAt + Number(query.get('t') ?? 0));
}
