// The labels of the request stages: a title, and a note with the result once the request has
// reached the stage.
import type { RequestStage } from '../../events.js';
import { formatCommand, formatOutcome } from './kubectl-commands.js';
import { pluralize, requesterName } from './format.js';
import type { RequestPosition } from '../view-model/request-position.js';

const titles: Readonly<Record<RequestStage, string>> = {
  client: 'Client',
  permission: 'Permission',
  admission: 'Defaults and admission',
  rules: 'Rules',
  transaction: 'Transaction',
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
      if (isRejectedHere) return `may not ${verb} ${plural}`;
      return to === 'permission' ? `may ${requesterName(request)}?` : `may ${verb} ${plural}`;
    case 'admission':
      if (isRejectedHere) return 'refused';
      return filled.length === 0 ? 'nothing to add' : `${pluralize(filled.length, 'line')} more`;
    case 'rules':
      return isRejectedHere ? 'broken' : to === 'rules' ? 'all of them?' : 'all kept';
    case 'transaction':
      if (asks === undefined) return answered?.expected ? `if still ${answered.expected}` : '';
      return `${asks.expected === 0 ? 'if there is none' : `if still ${asks.expected}`}: ${asks.deletes ? 'delete' : 'put'}`;
  }
}
