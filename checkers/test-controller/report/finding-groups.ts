// Decides which findings of test-controller probably show the same bug, so that a report prints it
// once. For example, a controller that generates a password again after a crash does so after a
// lost response too, and both findings name the same field of the same Secret.
import type { FieldPath } from '../model/field-path.js';
import type { ControllerFindingType } from '../model/types.js';

/** A `Subject`, or for a denied request, its permission in place of an object. */
type Damage = Readonly<{ object: string; field?: FieldPath | undefined }>;

/** The parts of a finding that decide its group. */
export interface Symptom {
  readonly type: ControllerFindingType;
  /** The objects and fields that differ from the runs without a fault. */
  readonly subjects: readonly Damage[];
  readonly fault: string | undefined;
  /** For a fault at a write, its label, such as `create Secret default/db`. */
  readonly write: string | undefined;
}

/** Returns the number of each symptom's group. The numbers start at 1, in the order of appearance. */
export function groupByBug(symptoms: readonly Symptom[]): number[] {
  const groups: Symptom[][] = [];
  return symptoms.map((symptom) => {
    const group = groups.find((members) => members.some((member) => isSameBug(member, symptom)));
    if (group === undefined) {
      groups.push([symptom]);
      return groups.length;
    }
    group.push(symptom);
    return groups.indexOf(group) + 1;
  });
}

function isSameBug(a: Symptom, b: Symptom): boolean {
  // If a controller keeps writing, the fields that differ are arbitrary, so only the type counts.
  if (a.type === 'never-at-rest' || b.type === 'never-at-rest') return a.type === b.type;
  // Every field that differs in one finding also differs in the other.
  if (includesAll(a.subjects, b.subjects) || includesAll(b.subjects, a.subjects)) return true;
  const sharesObject = a.subjects.some(({ object }) =>
    b.subjects.some((it) => it.object === object),
  );
  const isAtSameWrite = a.write !== undefined && a.write === b.write;
  if (isAtSameWrite) return a.type === b.type || sharesObject;
  // One bug can show at several writes of an object. For example, a controller that does not retry
  // a failed creation does not retry a failed update either.
  return sharesObject && a.type === b.type && a.fault === b.fault;
}

/** Whether `all` has each of `some`. */
function includesAll(all: readonly Damage[], some: readonly Damage[]): boolean {
  // A finding without subjects matches only others without any, or it would join every group.
  if (some.length === 0) return all.length === 0;
  return some.every(({ object, field }) =>
    all.some((it) => it.object === object && it.field === field),
  );
}
