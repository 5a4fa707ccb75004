// The facts about something that an object needs and that the cluster lacks: another object, Pods
// with certain labels, or a value such as a Node label. Many rules report such an absence, and
// share the assumptions of absence-assumptions.ts.
import type { Subject } from '../../snapshot/subject.ts';
import type { Problem, Target } from '../rule.ts';
import type { Labels } from './labels.ts';

export interface AbsenceFacts {
  /** Undefined if the problem is certainly a mistake, as a missing key of an existing Secret is. */
  readonly absence?: MissingObject | MissingPods | UnknownValue | undefined;
}

/** The subject refers to a target that does not exist. */
export interface MissingObject {
  readonly type: 'missing-object';
  readonly subject: Subject;
  readonly target: Target;
}

/** A selector of the subject matches nothing. */
export interface MissingPods {
  readonly type: 'no-matching-pod';
  readonly subject: Subject;
  /** The labels that the selector asks for. */
  readonly wanted: Labels;
  /** Whether some Pod has almost those labels, such as `app=shpo` for `app=shop`. */
  readonly isTypo: boolean;
  /** Whether other software may install the Pods, as with the peers of a NetworkPolicy. */
  readonly isPeer: boolean;
}

/** An object asks for something that this cluster lacks but the user's may have, such as a GPU. */
interface UnknownValue {
  readonly type: 'unknown-value';
  /** An existing value that it probably misspells. */
  readonly intended: string | undefined;
}

/** Explains an absence. It becomes a part of the problem. */
export type Diagnosis = AbsenceFacts & Pick<Problem, 'advice'>;

/**
 * Diagnoses a value that matches nothing.
 * @param intended The existing value that it probably misspells. Without one, the problem is only
 * a note.
 */
export const unknownValue = (intended: string | undefined): Diagnosis => ({
  absence: { type: 'unknown-value', intended },
  advice: intended === undefined ? '' : `; did you mean "${intended}"?`,
});
