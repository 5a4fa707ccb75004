// Validates lists of metav1.Condition, which most newer kinds use for `status.conditions`.
import { isConditionReason } from '../../apimachinery/validation/names.js';
import { against, facts, list, present, required, unique } from './validators.js';
import { atLeast, bytesMax, format, oneOf, qualifiedName } from './value-validators.js';

const condition = facts({
  type: [unique, qualifiedName],
  status: oneOf('False', 'True', 'Unknown'),
  observedGeneration: atLeast(0, 'must be greater than or equal to zero'),
  lastTransitionTime: present(),
  reason: required(format(isConditionReason), bytesMax(1024)),
  message: bytesMax(32 * 1024),
});

export const metaConditions = list(condition);

/** A `validateStatusUpdate` function for kinds that only need their conditions checked. */
export const checkConditions = against({ status: { conditions: metaConditions } });
