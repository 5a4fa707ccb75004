// Validates lists of metav1.Condition, which most newer kinds use for `status.conditions`.
import { validateConditionReason } from '../../apimachinery/validation/names.ts';
import {
  objectValidator,
  eachItem,
  mustBeSet,
  mustBeNonEmpty,
  unique,
  createStatusValidator,
  fromRelease,
  reportLevelsUp,
} from './validators.ts';
import { atLeast, maxBytes, stringFormat, oneOf, qualifiedName } from './value-validators.ts';

const status = oneOf('False', 'True', 'Unknown');

const condition = objectValidator({
  type: fromRelease(
    37,
    [reportLevelsUp(1, unique), mustBeNonEmpty('is required', qualifiedName)],
    [unique, qualifiedName],
  ),
  status: fromRelease(37, mustBeNonEmpty(status), status),
  observedGeneration: atLeast(0, 'must be greater than or equal to zero'),
  lastTransitionTime: mustBeSet(),
  reason: mustBeNonEmpty(stringFormat(validateConditionReason), maxBytes(1024)),
  message: maxBytes(32 * 1024),
});

export const metaConditions = eachItem(condition);

/** A `validateStatusUpdate` function for kinds that only need their conditions checked. */
export const validateStatusConditions = createStatusValidator({
  status: { conditions: metaConditions },
});
