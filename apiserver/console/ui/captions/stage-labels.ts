// The labels of the request stages: a title, and a note with the result once the request has
// reached the stage.
import type { RequestStage } from '../../events.js';
import { formatCommand, formatOutcome } from './kubectl-commands.js';
import { pluralize, requesterName } from './format.js';
import type { RequestPosition } from '../view-model/request-position.js';

const titles: Readonly<Record<RequestStage, string>> = {
  client: 'Client',
  auth: 'Authentication, authorization',
  admission: 'Defaults and admission',
  validation: 'Validation',
  transaction: 'Store transaction',
};

export const stageTitle = (stage: RequestStage, active?: RequestPosition): string =>
  stage === 'client' && active ? requesterName(active.request) : titles[stage];

export function stageNote(
  stage: RequestStage,
  { request, hasResponse, isRejected, to }: RequestPosition,
): string {
  const { txn, response, defaulted = [], verb, plural, passed } = request;
  // A rejected request has not passed the stage that rejected it.
  const isRejectedHere = isRejected && response !== undefined && passed[stage] === undefined;
  switch (stage) {
    case 'client':
      return hasResponse ? formatOutcome(request) : formatCommand(request);
    case 'auth':
      if (isRejectedHere) return `denied: ${verb} ${plural}`;
      return to === 'auth' ? `checking ${requesterName(request)}` : `allowed: ${verb} ${plural}`;
    case 'admission':
      if (isRejectedHere) return 'rejected';
      return defaulted.length === 0 ? 'no changes' : `${pluralize(defaulted.length, 'field')} set`;
    case 'validation':
      return isRejectedHere ? 'failed' : to === 'validation' ? 'checking' : 'passed';
    case 'transaction':
      if (txn === undefined) return response?.expected ? `if at revision ${response.expected}` : '';
      return `${txn.expected === 0 ? 'if the key is absent' : `if at revision ${txn.expected}`}: ${txn.deletes ? 'delete' : 'put'}`;
  }
}
