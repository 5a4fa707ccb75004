// Validates a NodeSelector, as used by Pods and PersistentVolumes.
import {
  type FieldValidator,
  objectValidator,
  eachItem,
  ifNonEmpty,
  mustBeNonEmpty,
  type ObjectValidator,
  fromRelease,
} from '../../validation/validators.ts';
import { getString, getStrings } from '../../../apimachinery/field-accessors.ts';
import {
  forbidden,
  labelValue,
  qualifiedName,
  subdomain,
  stringWhere,
} from '../../validation/value-validators.ts';
import { dependingOn } from '../../validation/union-validators.ts';

const invalidOperatorMessage = 'not a valid selector operator';

const valuesRequired = {
  values: mustBeNonEmpty("must be specified when `operator` is 'In' or 'NotIn'"),
};
const valuesForbidden = {
  values: ifNonEmpty(
    forbidden("may not be specified when `operator` is 'Exists' or 'DoesNotExist'"),
  ),
};
const singleValue: ObjectValidator = (requirement, ctx) => {
  if (getStrings(requirement, 'values').length !== 1)
    ctx.required('values', "must be specified single value when `operator` is 'Lt' or 'Gt'");
};

const checkOperator = dependingOn('operator', {
  In: valuesRequired,
  NotIn: valuesRequired,
  Exists: valuesForbidden,
  DoesNotExist: valuesForbidden,
  Gt: singleValue,
  Lt: singleValue,
  otherwise: { operator: stringWhere(() => false, invalidOperatorMessage) },
});

const checkFieldRequirement: ObjectValidator = (requirement, ctx) => {
  const operator = getString(requirement, 'operator');
  const key = getString(requirement, 'key');
  if (operator !== 'In' && operator !== 'NotIn')
    ctx.invalid('operator', operator, invalidOperatorMessage);
  else if (getStrings(requirement, 'values').length !== 1)
    ctx.required(
      'values',
      "must be only one value when `operator` is 'In' or 'NotIn' for node field selector",
    );
  if (key !== 'metadata.name') ctx.invalid('key', key, 'not a valid field selector key');
  else ctx.check('values', requirement['values'], eachItem(subdomain));
};

const labelRequirement = objectValidator(checkOperator, { key: qualifiedName });

const termValidator = (expression: FieldValidator): FieldValidator =>
  objectValidator({
    matchExpressions: eachItem(expression),
    matchFields: eachItem(objectValidator(checkFieldRequirement)),
  });

export const nodeSelector = objectValidator({
  nodeSelectorTerms: mustBeNonEmpty(
    'must have at least one node selector term',
    eachItem(
      termValidator(
        objectValidator(labelRequirement, { values: fromRelease(33, eachItem(labelValue)) }),
      ),
    ),
  ),
});

/** A preferred term may contain invalid label values. It then never matches. */
export const preferredTerm = termValidator(labelRequirement);
