// Records a response for the audit log. Lists are recorded only for deletecollection, where they
// are the only record of what was deleted.
import type { RestCall, RestReply } from '../../rest/rest-request.js';
import { listFormOf } from '../response/list-body.js';
import type { AuditNotes } from '../request-context.js';

export function noteReply(
  notes: AuditNotes,
  reply: RestReply,
  { verb, resource }: Pick<RestCall, 'verb' | 'resource'>,
): void {
  if (reply.type === 'object') notes.answered(reply.entry.bytes);
  if (reply.type === 'status') notes.answeredStatus(reply.status);
  if (reply.type === 'list' && verb === 'deletecollection')
    notes.answeredList(listFormOf(resource), reply.page);
}
