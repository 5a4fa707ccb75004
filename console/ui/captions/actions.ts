// Captions for the columns of the controller view: a write, its user and its cause.
import type { EventStore } from '../state/event-store.ts';
import type { ActionView } from '../view-model/controller-chart.ts';
import { formatDuration, kindOf, nameInKey, resourceInKey } from './format.ts';
import type { KeyRevision } from '../view-model/writers.ts';
import type { Caption } from './detail-panel.ts';

const describeKey = (key: string): string => `${kindOf(resourceInKey(key))} \`${nameInKey(key)}\``;

/** Returns a clause such as "Pod `web` was created at revision 12". */
export function describeChange(eventStore: EventStore, { key, revision }: KeyRevision): string {
  const state = eventStore.changeOf(key, revision);
  const verb = state?.isDeleted ? 'deleted' : state?.version === 1 ? 'created' : 'updated';
  return `${describeKey(key)} was ${verb} at revision ${revision}`;
}

export function actionCaption(eventStore: EventStore, action: ActionView | undefined): Caption {
  if (action === undefined)
    return {
      headline: 'Who writes, and why',
      description: 'Each write appears here with its user and the watch event that caused it.',
    };
  const { type, user, key, revision, cause, state, at } = action;
  const kind = kindOf(resourceInKey(key));
  if (type === 'conflict')
    return {
      headline: `${user} gets 409 Conflict.`,
      description: `Nothing is written: ${eventStore.requests.get(action.request ?? '')?.response?.message ?? ''}.`,
    };
  if (type === 'late event')
    return {
      headline: `The watch event arrives ${formatDuration(at - (eventStore.revisions.get(revision)?.at ?? at))} late.`,
      description: `Only now does ${user} learn that ${describeChange(eventStore, action)}.`,
    };
  const verb = state?.isDeleted
    ? 'deletes the'
    : state?.version === 1
      ? 'creates a'
      : 'updates the';
  // The summary of a Pod names its node once it has one (see value-summary.ts).
  const isBinding = user === 'kube-scheduler' && state?.summary.includes(', on ') === true;
  const reason = cause ? `Its watch reported that ${describeChange(eventStore, cause)}. ` : '';
  const value = state?.summary ? `: ${state.summary}` : '';
  return {
    headline: `${user} ${isBinding ? 'assigns the Pod to a node' : `${verb} ${kind}`}.`,
    description: `${reason}This write to \`${nameInKey(key)}\` is revision ${revision}${value}.`,
  };
}
