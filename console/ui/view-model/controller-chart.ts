// Computes the controller view: the latest actions, with one row per user and one per key. Both are
// sorted by first appearance, so that a cause is above its effects.
import type { Time } from '../../events.ts';
import { resourceInKey } from '../captions/format.ts';
import { currentIndexOf, type Action } from '../playback/schedule.ts';
import type { EventStore } from '../state/event-store.ts';
import type { KeyState } from '../state/records.ts';
import type { PlaybackData } from './frame.ts';
import { causeOf, writerOf, type KeyRevision } from './writers.ts';
import { requesterName } from '../captions/requests.ts';

export interface ActionView extends Action {
  readonly user: string;
  /** The change that the user's watch reported. */
  readonly cause: KeyRevision | undefined;
  /** The key's state at the action's revision. */
  readonly state: KeyState | undefined;
}

export interface ControllerChart {
  readonly actions: readonly ActionView[];
  /** Each user, with the resources whose changes it responded to. */
  readonly users: readonly { readonly name: string; readonly watches: readonly string[] }[];
  readonly keys: readonly string[];
}

export const chartLimits = { actions: 24, users: 5, keys: 6 };

export function describeAction(eventStore: EventStore, action: Action): ActionView {
  const { type, key, revision } = action;
  const request = eventStore.requests.get(action.request ?? '');
  const user = request ? requesterName(request) : writerOf(eventStore, revision);
  const cause = type === 'late event' ? { key, revision } : causeOf(eventStore, revision);
  const state = eventStore.changeOf(key, revision);
  // The watch has a row of its own, because the code that writes does not see what it has yet to get.
  const suffix = type === 'late event' ? '’s watch' : '';
  return { ...action, user: `${user ?? 'unknown'}${suffix}`, cause, state };
}

/** Returns as many of the actions between `since` and the playback time as fit. */
export function computeControllerChart(
  { eventStore, schedule }: PlaybackData,
  playbackTime: number,
  since: Time,
): ControllerChart {
  const end = currentIndexOf(schedule.actions, playbackTime) + 1;
  const actions = schedule.actions
    .slice(Math.max(0, end - chartLimits.actions), end)
    .filter(({ at }) => at > since)
    .map((action) => describeAction(eventStore, action));
  const distinct = (field: 'user' | 'key'): string[] => [
    ...new Set(actions.map((action) => action[field])),
  ];
  while (distinct('user').length > chartLimits.users || distinct('key').length > chartLimits.keys)
    actions.shift();
  const createdAt = (key: string): number => eventStore.key(key)?.states[0]?.revision ?? 0;
  const watchesOf = (name: string): string[] => [
    ...new Set(
      actions.flatMap(({ user, cause }) =>
        user === name && cause ? resourceInKey(cause.key) : [],
      ),
    ),
  ];
  return {
    actions,
    users: distinct('user').map((name) => ({ name, watches: watchesOf(name) })),
    keys: distinct('key').sort((one, other) => createdAt(one) - createdAt(other)),
  };
}
