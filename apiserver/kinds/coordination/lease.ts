// Strategy for Lease.
import { column, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { against, facts, given, optional } from '../validation/validators.js';
import { text } from '../validation/field-accessors.js';
import { atLeast, notNegative, oneOf, qualifiedName } from '../validation/value-validators.js';

const spec = facts(
  {
    leaseDurationSeconds: given(atLeast(1, 'must be greater than 0')),
    leaseTransitions: given(notNegative),
  },
  (spec, at) => {
    const strategy = text(spec, 'strategy');
    const known = 'OldestEmulationVersion';
    // kube-apiserver also reports the path `spec.strategy.strategy`.
    if (strategy.includes('/')) at.check('strategy.strategy', strategy, qualifiedName);
    else at.check('strategy.strategy', strategy, optional(oneOf(known)));
    if (text(spec, 'preferredHolder') !== '' && strategy === '')
      at.forbidden('preferredHolder', 'may only be specified if `strategy` is defined');
  },
);

export const lease: Kind = {
  columns: withNameAndAge(
    column('Holder', 'Identity of the current holder.', 'spec.holderIdentity'),
  ),

  validate: against({ spec }),
  allowCreateOnUpdate: true,
  allowUnconditionalUpdate: false,
};
