// A controller may refresh a status long after its other work, as with `RequeueAfter`. A long run
// then shows a second correct value for the field, such as `role: replica` after `role: primary`.
import type { Difference } from '../model/difference.ts';
import { isStatusPath } from '../model/field-path.ts';
import { groupOf, type State } from '../model/state.ts';

/** `values.actual` is the late value. */
export type StatusChange = Difference & { readonly type: 'field' };

export const isStatusChange = (difference: Difference): difference is StatusChange =>
  difference.type === 'field' && isStatusPath(difference.field);

export type LateStatus = StatusChange & {
  /** Whether the field changed several times during the wait, as a counter does. */
  readonly isPeriodic: boolean;
};

export function toLateStatus(change: StatusChange, before: State, after: State): LateStatus {
  const countChanges = (state: State): number =>
    groupOf(state, change.object).changes().get(change.field) ?? 0;
  return { ...change, isPeriodic: countChanges(after) - countChanges(before) > 1 };
}

/**
 * One long run cannot show which part of a value varies. A word with three digits may, as a duration
 * or an ID does, and so may any number in a periodic value. A count of replicas is neither.
 */
export function hasLateValue(difference: Difference, late: LateStatus): boolean {
  const { type, object, field } = difference;
  if (type !== 'field' || object !== late.object || field !== late.field) return false;
  const minDigits = late.isPeriodic ? 1 : 3;
  const mask = (value: string | undefined): string | undefined =>
    value?.replace(/[\w.]+/g, (word) => (word.replace(/\D/g, '').length >= minDigits ? '*' : word));
  return mask(difference.values.actual) === mask(late.values.actual);
}

/** Returns the state `after`, in which the changed fields have their values of `before`. */
export function undoChanges(changes: readonly StatusChange[], before: State, after: State): State {
  const objects = new Map(after.objects);
  const state = { ...after, objects };
  for (const { object, field } of changes) {
    const group = groupOf(state, object);
    const fields = new Map(group.fields());
    const earlierValues = groupOf(before, object).fields().get(field);
    if (earlierValues === undefined) fields.delete(field);
    else fields.set(field, earlierValues);
    objects.set(object, { ...group, fields: () => fields });
  }
  return state;
}
