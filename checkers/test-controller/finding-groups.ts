// Decides which findings of test-controller probably show the same bug, so that a report prints it
// once. For example, a controller that generates a password again after a crash does so after a
// lost response too, and both findings name the same field of the same Secret.
import type { Subject } from './difference.js';
import type { RunType } from './fault-types.js';
import type { ControllerFindingType } from './types.js';

export interface Symptom {
  readonly type: ControllerFindingType;
  /** The objects and fields that differ from the runs without a fault. */
  readonly subjects: readonly Subject[];
  readonly fault: RunType | undefined;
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
  const isAtSameWrite = a.write !== undefined && a.write === b.write;
  // If a controller keeps writing, the fields that differ are arbitrary, so only the type counts.
  if (a.type === 'never-at-rest' || b.type === 'never-at-rest') return a.type === b.type;
  // One finding shows all the damage of the other.
  if (covers(a.subjects, b.subjects) || covers(b.subjects, a.subjects)) return true;
  const sharesObject = a.subjects.some(({ object }) =>
    b.subjects.some((it) => it.object === object),
  );
  if (isAtSameWrite) return a.type === b.type || sharesObject;
  // A controller that does not retry the creation of an object does not retry its update either.
  return sharesObject && a.type === b.type && a.fault === b.fault;
}

/** Whether `all` has each of `some`. */
function covers(all: readonly Subject[], some: readonly Subject[]): boolean {
  // Otherwise, a finding without subjects would match every other finding.
  if (some.length === 0) return all.length === 0;
  return some.every(({ object, field }) =>
    all.some((it) => it.object === object && it.field === field),
  );
}
