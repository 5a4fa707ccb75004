// Serves /inspect/v1/moment: the range of retained revisions and, with ?time=2026-01-02T03:04:05Z,
// the revision at that time.
import { badRequest, gone } from '../../apimachinery/api-error.js';
import type { Timeline } from '../../storage/revision-timeline.js';
import { guarded } from '../../storage/store-errors.js';
import type { KeyValueStore } from '../../../store/index.js';
import { jsonReply } from '../response/json-body.js';
import type { Call, Reply } from '../request-context.js';

export interface MomentParts {
  readonly store: KeyValueStore;
  readonly timeline: Timeline;
}

export async function momentReply(call: Call, { store, timeline }: MomentParts): Promise<Reply> {
  const { revision, compactRevision } = await guarded(store.status());
  const oldest = Math.max(1, compactRevision);
  const reach = { revision, oldest, oldestTime: textOf(timeline.timeOf(oldest)) };
  const time = call.query.get('time');
  if (time === null) return jsonReply(call, reach);
  const timeMs = Date.parse(time);
  if (Number.isNaN(timeMs)) throw badRequest(`invalid time ${JSON.stringify(time)}`);
  const then = timeline.revisionAt(timeMs);
  if (then === undefined)
    throw gone(
      `this server has recorded times only since ${textOf(timeline.beginMs) ?? 'now'}: specify a revision instead, ${oldest} or later`,
    );
  if (then < oldest)
    throw gone(`the history at that time has been compacted: the oldest revision is ${oldest}`);
  return jsonReply(call, { ...reach, then });
}

const textOf = (timeMs: number | undefined): string | undefined =>
  timeMs === undefined ? undefined : new Date(timeMs).toISOString();
