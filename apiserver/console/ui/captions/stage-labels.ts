// The labels of the request stages: a title, and a note with the result once the request has
// reached the stage.
import type { RequestStage } from '../../events.js';
import { formatCommand, formatOutcome } from './kubectl-commands.js';
import { pluralize, requesterName } from './format.js';
import type { RequestPosition } from '../view-model/request-position.js';

const titles: Readonly<Record<RequestStage, string>> = {
  client: 'Client',
  permission: 'Authentication, authorization',
  admission: 'Defaults and admission',
  rules: 'Validation',
  transaction: 'Store transaction',
};

export const stageTitle = (station: RequestStage, thread?: RequestPosition): string =>
  station === 'client' && thread ? requesterName(thread.request) : titles[station];

export function stageNote(
  station: RequestStage,
  { request, isAnswered, isRefused, to }: RequestPosition,
): string {
  const { asks, answered, filled = [], verb, plural, passed } = request;
  // A rejected request has not passed the stage that rejected it.
  const isRejectedHere = isRefused && answered !== undefined && passed[station] === undefined;
  switch (station) {
    case 'client':
      return isAnswered ? formatOutcome(request) : formatCommand(request);
    case 'permission':
      if (isRejectedHere) return `denied: ${verb} ${plural}`;
      return to === 'permission'
        ? `checking ${requesterName(request)}`
        : `allowed: ${verb} ${plural}`;
    case 'admission':
      if (isRejectedHere) return 'rejected';
      return filled.length === 0 ? 'no changes' : `${pluralize(filled.length, 'field')} set`;
    case 'rules':
      return isRejectedHere ? 'failed' : to === 'rules' ? 'checking' : 'passed';
    case 'transaction':
      if (asks === undefined)
        return answered?.expected ? `if at revision ${answered.expected}` : '';
      return `${asks.expected === 0 ? 'if the key is absent' : `if at revision ${asks.expected}`}: ${asks.deletes ? 'delete' : 'put'}`;
  }
}
