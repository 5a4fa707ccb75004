// The labels of the request stages: a title, and a note with the result once the request has
// reached the stage.
import type { RequestStage } from '../../events.js';
import { formatStatusLine } from './http.js';
import { pluralize, requesterName } from './format.js';
import type { RequestPosition } from '../view-model/request-position.js';

const titles: Readonly<Record<RequestStage, string>> = {
  client: 'Client',
  auth: 'Authentication, authorization',
  admission: 'Defaults and admission',
  validation: 'Validation',
  transaction: 'Store transaction',
};

export const stageTitle = (stage: RequestStage, narrated?: RequestPosition): string =>
  stage === 'client' && narrated ? requesterName(narrated.request) : titles[stage];

export function stageNote(
  stage: RequestStage,
  { request, hasResponse, isRejected, to }: RequestPosition,
): string {
  const { txn, response, defaulted = [], verb, plural, passed } = request;
  const code = response?.code ?? 0;
  const isRejectedHere = isRejected && passed[stage] === undefined;
  // Other codes, such as those of a conflict or a lost quorum, are not decisions of authorization,
  // admission or validation, so those stages show no note.
  if (
    isRejectedHere &&
    ![400, 401, 403, 422].includes(code) &&
    stage !== 'client' &&
    stage !== 'transaction'
  )
    return '';
  switch (stage) {
    case 'client':
      return hasResponse ? formatStatusLine(request) : `${verb} ${plural}`;
    case 'auth':
      if (isRejectedHere) return `denied: ${verb} ${plural}`;
      return to === 'auth' ? `checking ${requesterName(request)}` : `allowed: ${verb} ${plural}`;
    case 'admission':
      if (isRejectedHere) return 'rejected';
      return defaulted.length === 0 ? 'passed' : `${pluralize(defaulted.length, 'field')} set`;
    case 'validation':
      return isRejectedHere ? 'failed' : to === 'validation' ? 'checking' : 'passed';
    case 'transaction':
      if (txn === undefined)
        return response?.expected ? `not at revision ${response.expected}` : '';
      return `${txn.expected === 0 ? 'if the key is absent' : `if at revision ${txn.expected}`}: ${txn.deletes ? 'delete' : 'put'}`;
  }
}
