// Validates a Pod's affinity, tolerations, topology spread constraints, and scheduling and
// readiness gates.
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import { validateLabelValue } from '../../../apimachinery/validation/names.ts';
import {
  reportLevelsUp,
  reportWithoutIndex,
  ifAnySet,
  objectValidator,
  ifSet,
  eachItem,
  mustBeNonEmpty,
  type ObjectValidator,
  reportAs,
  evenIfUnset,
  uniqueBy,
  fromRelease,
} from '../../validation/validators.ts';
import {
  getObject,
  getObjects,
  isSet,
  getString,
  getStringMap,
  getStrings,
} from '../../../apimachinery/field-accessors.ts';
import {
  atLeast,
  between,
  dnsLabel,
  labelSelector,
  qualifiedName,
  oneOf,
} from '../../validation/value-validators.ts';
import { nodeSelector, preferredTerm } from './node-selector.ts';

const labelKeyNames = eachItem(qualifiedName);

/** Label keys are merged into `labelSelector`, so the selector must be set. */
const labelKeys =
  (field: string): ObjectValidator =>
  (term, ctx) => {
    if (getStrings(term, field).length === 0) return;
    if (getObject(term, 'labelSelector') !== undefined)
      ctx.check(field, term[field], labelKeyNames);
    else
      ctx.forbidden(field, 'must not be specified when labelSelector is not set', {
        reads: ['labelSelector'],
      });
  };

/**
 * Rejects a key that is in both `matchLabelKeys` and the selector. `mergeLabelKeys` adds each key
 * to the selector once, so only a second occurrence came from the user.
 */
const checkKeysNotInSelector: ObjectValidator = (term, ctx) => {
  const indexes = new Map(getStrings(term, 'matchLabelKeys').map((key, index) => [key, index]));
  if (indexes.size === 0) return;
  const selector = getObject(term, 'labelSelector');
  const seen = new Set(Object.keys(getStringMap(selector, 'matchLabels')));
  for (const expression of getObjects(selector, 'matchExpressions')) {
    const key = getString(expression, 'key');
    const index = indexes.get(key);
    if (index !== undefined && seen.has(key))
      ctx.invalid(`[${index}]`, key, 'exists in both matchLabelKeys and labelSelector', {
        manifestField: ctx.path(`matchLabelKeys[${index}]`),
      });
    seen.add(key);
  }
};

const checkDisjointLabelKeys: ObjectValidator = (term, ctx) => {
  const mismatched = new Set(getStrings(term, 'mismatchLabelKeys'));
  if (mismatched.size === 0) return;
  for (const [index, key] of getStrings(term, 'matchLabelKeys').entries())
    if (mismatched.has(key))
      ctx.invalid(
        `matchLabelKeys[${index}]`,
        key,
        'exists in both matchLabelKeys and mismatchLabelKeys',
      );
};

const podAffinityTerm = objectValidator(
  {
    labelSelector,
    namespaceSelector: labelSelector,
    namespaces: reportAs('namespace', eachItem(reportWithoutIndex(dnsLabel))),
  },
  labelKeys('matchLabelKeys'),
  labelKeys('mismatchLabelKeys'),
  checkDisjointLabelKeys,
  checkKeysNotInSelector,
  { topologyKey: [mustBeNonEmpty('can not be empty'), qualifiedName] },
);

const weight = between(1, 100, 'must be in the range 1-100');
const requiredField = 'requiredDuringSchedulingIgnoredDuringExecution';
const preferredField = 'preferredDuringSchedulingIgnoredDuringExecution';

const podAffinity = objectValidator({
  [requiredField]: eachItem(podAffinityTerm),
  [preferredField]: eachItem({ weight, podAffinityTerm: evenIfUnset(podAffinityTerm) }),
});

export const affinity = objectValidator({
  nodeAffinity: {
    [requiredField]: nodeSelector,
    [preferredField]: eachItem({ weight, preference: preferredTerm }),
  },
  podAffinity,
  podAntiAffinity: podAffinity,
});

export const taintEffect = oneOf('NoSchedule', 'PreferNoSchedule', 'NoExecute');

export const toleration = objectValidator((toleration, ctx) => {
  const key = getString(toleration, 'key');
  const operator = getString(toleration, 'operator');
  const effect = getString(toleration, 'effect');
  const value = getString(toleration, 'value');
  if (key !== '') ctx.check('key', toleration['key'], qualifiedName);
  else if (operator !== 'Exists')
    ctx.invalid(
      'operator',
      operator,
      'operator must be Exists when `key` is empty, which means "match all values and all keys"',
      { reads: ['key'] },
    );
  if (isSet(toleration, 'tolerationSeconds') && effect !== 'NoExecute')
    ctx.invalid('effect', effect, "effect must be 'NoExecute' when `tolerationSeconds` is set");
  if (operator === 'Equal' || operator === '') {
    const errors = validateLabelValue(value);
    if (errors.length > 0)
      ctx.invalid('operator', value, errors.join(';'), {
        manifestField: ctx.path('value'),
        ...validateLabelValue.advise?.(value),
      });
  } else if (operator === 'Exists' && value !== '')
    ctx.invalid('operator', value, "value must be empty when `operator` is 'Exists'", {
      manifestField: ctx.path('value'),
      reads: ['operator'],
    });
  // `Lt` and `Gt` require a feature gate that is disabled.
  else if (['Lt', 'Gt'].includes(operator))
    ctx.unsupported('operator', operator, ['Equal', 'Exists', 'Lt', 'Gt']);
  else if (operator !== 'Exists') ctx.unsupported('operator', operator, ['Equal', 'Exists']);
  if (effect !== '') ctx.check('effect', effect, taintEffect);
});

const positive = atLeast(1, 'must be greater than zero');

const spreadDomain = objectValidator({
  maxSkew: positive,
  topologyKey: mustBeNonEmpty('can not be empty'),
  whenUnsatisfiable: oneOf('DoNotSchedule', 'ScheduleAnyway'),
});
/** Before 1.34, the keys are not merged into the selector, so even one use is a conflict. */
const checkKeysUnusedBySelector: ObjectValidator = (constraint, ctx) => {
  const selector = getObject(constraint, 'labelSelector');
  const used = new Set([
    ...Object.keys(getStringMap(selector, 'matchLabels')),
    ...getObjects(selector, 'matchExpressions').map(({ key }) => key),
  ]);
  ctx.each('matchLabelKeys', getStrings(constraint, 'matchLabelKeys'), (key) => {
    if (used.has(key)) ctx.invalid('', key, 'exists in both matchLabelKeys and labelSelector');
  });
};

const inclusionPolicy = ifSet(oneOf('Honor', 'Ignore'));

const spreadOptions = objectValidator(
  {
    minDomains: ifSet(positive),
    nodeAffinityPolicy: inclusionPolicy,
    nodeTaintsPolicy: inclusionPolicy,
  },
  (constraint, ctx) => {
    const action = getString(constraint, 'whenUnsatisfiable');
    if (isSet(constraint, 'minDomains') && action !== 'DoNotSchedule')
      ctx.invalid(
        'minDomains',
        constraint['minDomains'],
        `can only use minDomains if whenUnsatisfiable=DoNotSchedule, not ${action}`,
        { reads: ['whenUnsatisfiable'] },
      );
  },
  labelKeys('matchLabelKeys'),
  fromRelease(
    34,
    objectValidator(checkKeysNotInSelector),
    objectValidator(checkKeysUnusedBySelector),
  ),
  { labelSelector },
);

/**
 * Among constraints with the same `topologyKey` and `whenUnsatisfiable`, all but the last are
 * reported as duplicates.
 */
export const checkTopologySpread: ObjectValidator = ifAnySet(
  ['topologySpreadConstraints'],
  (spec, ctx) => {
    const constraints = getObjects(spec, 'topologySpreadConstraints');
    if (constraints.length === 0) return;
    const constraintKey = (constraint: JsonObject): string =>
      ['topologyKey', 'whenUnsatisfiable'].map((field) => getString(constraint, field)).join(', ');
    const last = new Map(
      constraints.map((constraint, index) => [constraintKey(constraint), index]),
    );
    ctx.each('topologySpreadConstraints', constraints, (constraint, _ctx, index) => {
      const domain = constraintKey(constraint);
      spreadDomain(constraint, ctx);
      if (last.get(domain) !== index)
        ctx.duplicate('{topologyKey, whenUnsatisfiable}', `{${domain}}`);
      spreadOptions(constraint, ctx);
    });
  },
);

export const gateFields = {
  schedulingGates: eachItem(
    objectValidator({ name: reportLevelsUp(1, qualifiedName) }, uniqueBy('name')),
  ),
  readinessGates: eachItem({ conditionType: qualifiedName }),
};
