// A controller may refresh a status long after its other work, as with `RequeueAfter`. A long run
// then shows a second correct value for the field, such as `role: replica` after `role: primary`.
import type { Difference } from '../model/difference.js';
import { isStatusPath } from '../model/field-path.js';
import { groupOf, type State } from '../model/state.js';

/** `values.actual` is the late value. */
export type StatusChange = Difference & { readonly type: 'field' };

export const isStatusChange = (difference: Difference): difference is StatusChange =>
  difference.type === 'field' && isStatusPath(difference.field);

/** A value with a digit may be a counter, a duration or an ID, which is different each time. */
export const mayVary = ({ values }: StatusChange): boolean => /\d/.test(values.actual ?? '');

export const isSameChange = (change: StatusChange, other: Difference): boolean =>
  other.type === 'field' &&
  other.object === change.object &&
  other.field === change.field &&
  other.values.actual === change.values.actual;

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
