// Strategy for Lease.
import { column, withNameAndAge } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { createValidator, objectValidator, ifSet, ifNonEmpty } from '../validation/validators.ts';
import { getString } from '../../apimachinery/field-accessors.ts';
import { atLeast, notNegative, oneOf, qualifiedName } from '../validation/value-validators.ts';

const spec = objectValidator(
  {
    leaseDurationSeconds: ifSet(atLeast(1, 'must be greater than 0')),
    leaseTransitions: ifSet(notNegative),
  },
  (spec, ctx) => {
    const strategy = getString(spec, 'strategy');
    const builtInStrategy = 'OldestEmulationVersion';
    // kube-apiserver also reports the path `spec.strategy.strategy`.
    if (strategy.includes('/')) ctx.check('strategy.strategy', strategy, qualifiedName);
    else ctx.check('strategy.strategy', strategy, ifNonEmpty(oneOf(builtInStrategy)));
    if (getString(spec, 'preferredHolder') !== '' && strategy === '')
      ctx.forbidden('preferredHolder', 'may only be specified if `strategy` is defined', {
        reads: ['strategy'],
      });
  },
);

export const lease: Kind = {
  columns: withNameAndAge(
    column('Holder', 'Identity of the current holder.', 'spec.holderIdentity'),
  ),

  validate: createValidator({ spec }),
  allowCreateOnUpdate: true,
  allowUnconditionalUpdate: false,
  checksNameOn: ['create'],
  checksFinalizerNamesOn: [],
};
