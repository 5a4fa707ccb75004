// Serves /inspect/v1/moment: the range of retained revisions and, with ?time=2026-01-02T03:04:05Z,
// the revision at that time.
import { badRequest, gone } from '../../apimachinery/api-error.js';
import { mapStoreErrors } from '../../storage/store-errors.js';
import { jsonReply } from '../response/json-body.js';
import type { RequestContext, Reply } from '../request-context.js';
import type { ObjectHistoryDeps } from './object-history.js';

export async function revisionAtTimeReply(
  context: RequestContext,
  { deps, timeline }: ObjectHistoryDeps,
): Promise<Reply> {
  const { revision, compactRevision } = await mapStoreErrors(deps.store.status());
  const oldest = Math.max(1, compactRevision);
  const range = { revision, oldest, oldestTime: toIsoString(timeline.timeOf(oldest)) };
  const time = context.query.get('time');
  if (time === null) return jsonReply(context, range);
  const timeMs = Date.parse(time);
  if (Number.isNaN(timeMs)) throw badRequest(`invalid time ${JSON.stringify(time)}`);
  const revisionAtTime = timeline.revisionAt(timeMs);
  if (revisionAtTime === undefined)
    throw gone(
      `this server has recorded times only since ${toIsoString(timeline.beginMs) ?? 'now'}: specify a revision instead, ${oldest} or later`,
    );
  if (revisionAtTime < oldest)
    throw gone(`the history at that time has been compacted: the oldest revision is ${oldest}`);
  return jsonReply(context, { ...range, then: revisionAtTime });
}

const toIsoString = (timeMs: number | undefined): string | undefined =>
  timeMs === undefined ? undefined : new Date(timeMs).toISOString();
