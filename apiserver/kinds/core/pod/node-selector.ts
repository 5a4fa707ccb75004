// Validates a NodeSelector, as used by Pods and PersistentVolumes.
import {
  type Fact,
  facts,
  list,
  optional,
  required,
  type Rule,
} from '../../validation/validators.js';
import { text, texts } from '../../validation/field-accessors.js';
import {
  forbidden,
  labelValue,
  qualifiedName,
  subdomain,
  textThat,
} from '../../validation/value-validators.js';
import { dependingOn } from '../../validation/union-validators.js';

const noOperator = 'not a valid selector operator';

const some = { values: required("must be specified when `operator` is 'In' or 'NotIn'") };
const none = {
  values: optional(forbidden("may not be specified when `operator` is 'Exists' or 'DoesNotExist'")),
};
const one: Rule = (requirement, at) => {
  if (texts(requirement, 'values').length !== 1)
    at.required('values', "must be specified single value when `operator` is 'Lt' or 'Gt'");
};

const checkOperator = dependingOn('operator', {
  In: some,
  NotIn: some,
  Exists: none,
  DoesNotExist: none,
  Gt: one,
  Lt: one,
  otherwise: { operator: textThat(() => false, noOperator) },
});

const checkFieldRequirement: Rule = (requirement, at) => {
  const operator = text(requirement, 'operator');
  const key = text(requirement, 'key');
  if (operator !== 'In' && operator !== 'NotIn') at.invalid('operator', operator, noOperator);
  else if (texts(requirement, 'values').length !== 1)
    at.required(
      'values',
      "must be only one value when `operator` is 'In' or 'NotIn' for node field selector",
    );
  if (key !== 'metadata.name') at.invalid('key', key, 'not a valid field selector key');
  else at.check('values', requirement['values'], list(subdomain));
};

const labelRequirement = facts(checkOperator, { key: qualifiedName });

const termOf = (expression: Fact): Fact =>
  facts({ matchExpressions: list(expression), matchFields: list(facts(checkFieldRequirement)) });

export const nodeSelector = facts({
  nodeSelectorTerms: required(
    'must have at least one node selector term',
    list(termOf(facts(labelRequirement, { values: list(labelValue) }))),
  ),
});

/** A preferred term may contain invalid label values. It then never matches. */
export const preferredTerm = termOf(labelRequirement);
