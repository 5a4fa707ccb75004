// Records a response for the audit log. Lists are recorded only for deletecollection, where they
// are the only record of what was deleted.
import type { RestRequest, RestReply } from '../../rest/rest-request.ts';
import { getListLayout } from '../response/list-body.ts';
import type { AuditRecorder, ConvertedResponse } from '../request-context.ts';

export function recordReply(
  recorder: AuditRecorder,
  reply: RestReply,
  { verb, resource }: Pick<RestRequest, 'verb' | 'resource'>,
  converted?: ConvertedResponse,
): void {
  if (reply.type === 'object') recorder.recordResponse(reply.entry.bytes, converted);
  if (reply.type === 'status') recorder.recordStatus(reply.status);
  if (reply.type === 'list' && verb === 'deletecollection')
    recorder.recordListResponse(getListLayout(resource), reply.page, converted);
}
