// /inspect/v1/moment: how far back the past reaches; with ?time=2026-01-02T03:04:05Z also the revision of then.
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
  if (Number.isNaN(timeMs)) throw badRequest(`${JSON.stringify(time)} is no time`);
  const then = timeline.revisionAt(timeMs);
  if (then === undefined)
    throw gone(
      `this server knows times since ${textOf(timeline.beginMs) ?? 'now'}: name a revision, from ${oldest} on`,
    );
  if (then < oldest) throw gone(`that time is compacted away: the oldest revision is ${oldest}`);
  return jsonReply(call, { ...reach, then });
}

const textOf = (timeMs: number | undefined): string | undefined =>
  timeMs === undefined ? undefined : new Date(timeMs).toISOString();
