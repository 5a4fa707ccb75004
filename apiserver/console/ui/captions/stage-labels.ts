// The labels of the request stages: a title, and a note with the result once the request has
// reached the stage.
import type { Station } from '../../events.js';
import { commandOf, outcomeOf } from './kubectl-commands.js';
import { plus, whoOf } from './format.js';
import type { ThreadNow } from '../view-model/request-position.js';

const titles: Readonly<Record<Station, string>> = {
  client: 'Client',
  permission: 'Permission',
  admission: 'Defaults and admission',
  rules: 'Rules',
  transaction: 'Transaction',
};

export const titleOf = (station: Station, thread?: ThreadNow): string =>
  station === 'client' && thread ? whoOf(thread.request) : titles[station];

export function noteOf(
  station: Station,
  { request, isAnswered, isRefused, to }: ThreadNow,
): string {
  const { asks, answered, filled = [], verb, plural, passed } = request;
  // A rejected request has not passed the stage that rejected it.
  const isEnd = isRefused && answered !== undefined && passed[station] === undefined;
  switch (station) {
    case 'client':
      return isAnswered ? outcomeOf(request) : commandOf(request);
    case 'permission':
      if (isEnd) return `may not ${verb} ${plural}`;
      return to === 'permission' ? `may ${whoOf(request)}?` : `may ${verb} ${plural}`;
    case 'admission':
      if (isEnd) return 'refused';
      return filled.length === 0 ? 'nothing to add' : `${plus(filled.length, 'line')} more`;
    case 'rules':
      return isEnd ? 'broken' : to === 'rules' ? 'all of them?' : 'all kept';
    case 'transaction':
      if (asks === undefined) return answered?.expected ? `if still ${answered.expected}` : '';
      return `${asks.expected === 0 ? 'if there is none' : `if still ${asks.expected}`}: ${asks.deletes ? 'delete' : 'put'}`;
  }
}
