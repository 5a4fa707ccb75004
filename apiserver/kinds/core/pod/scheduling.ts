// Validates a Pod's affinity, tolerations, topology spread constraints, and scheduling and
// readiness gates.
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import { isLabelValue } from '../../../apimachinery/validation/names.js';
import {
  atList,
  facts,
  given,
  list,
  required,
  type Rule,
  shownAs,
  struct,
  uniqueBy,
} from '../../validation/validators.js';
import { child, children, isSet, text, textMap, texts } from '../../validation/field-accessors.js';
import {
  atLeast,
  between,
  dnsLabel,
  labelSelector,
  qualifiedName,
} from '../../validation/value-validators.js';
import { nodeSelector, preferredTerm } from './node-selector.js';

const keys = list(qualifiedName);

/** Label keys are merged into `labelSelector`, so the selector must be set. */
const labelKeys =
  (field: string): Rule =>
  (term, at) => {
    if (texts(term, field).length === 0) return;
    if (child(term, 'labelSelector') !== undefined) at.check(field, term[field], keys);
    else at.forbidden(field, 'must not be specified when labelSelector is not set');
  };

/**
 * Rejects a key that is in both `matchLabelKeys` and the selector. `mergeLabelKeys` adds each key
 * to the selector once, so only a second occurrence came from the user.
 */
const keyOnce =
  (shownAt: string): Rule =>
  (term, at) => {
    const indexes = firstIndexes(texts(term, 'matchLabelKeys'));
    if (indexes.size === 0) return;
    const selector = child(term, 'labelSelector');
    const seen = new Set(Object.keys(textMap(selector, 'matchLabels')));
    for (const expression of children(selector, 'matchExpressions')) {
      const key = text(expression, 'key');
      const index = indexes.get(key);
      if (index !== undefined && seen.has(key))
        at.invalid(`${shownAt}[${index}]`, key, 'exists in both matchLabelKeys and labelSelector');
      seen.add(key);
    }
  };

function firstIndexes(keys: readonly string[]): ReadonlyMap<string, number> {
  const indexes = new Map<string, number>();
  for (const [index, key] of keys.entries()) if (!indexes.has(key)) indexes.set(key, index);
  return indexes;
}

const keyInOneList: Rule = (term, at) => {
  const mismatched = new Set(texts(term, 'mismatchLabelKeys'));
  if (mismatched.size === 0) return;
  for (const [index, key] of texts(term, 'matchLabelKeys').entries())
    if (mismatched.has(key))
      at.invalid(
        `matchLabelKeys[${index}]`,
        key,
        'exists in both matchLabelKeys and mismatchLabelKeys',
      );
};

const podAffinityTerm = facts(
  {
    labelSelector,
    namespaceSelector: labelSelector,
    namespaces: shownAs('namespace', list(atList(dnsLabel))),
  },
  labelKeys('matchLabelKeys'),
  labelKeys('mismatchLabelKeys'),
  keyInOneList,
  keyOnce(''),
  { topologyKey: [required('can not be empty'), qualifiedName] },
);

const weight = between(1, 100, 'must be in the range 1-100');
const needed = 'requiredDuringSchedulingIgnoredDuringExecution';
const preferred = 'preferredDuringSchedulingIgnoredDuringExecution';

const podAffinity = facts({
  [needed]: list(podAffinityTerm),
  [preferred]: list({ weight, podAffinityTerm: struct(podAffinityTerm) }),
});

export const affinity = facts({
  nodeAffinity: {
    [needed]: nodeSelector,
    [preferred]: list({ weight, preference: preferredTerm }),
  },
  podAffinity,
  podAntiAffinity: podAffinity,
});

export const toleration = facts((toleration, at) => {
  const key = text(toleration, 'key');
  const operator = text(toleration, 'operator');
  const effect = text(toleration, 'effect');
  const value = text(toleration, 'value');
  if (key !== '') at.check('key', toleration['key'], qualifiedName);
  else if (operator !== 'Exists')
    at.invalid(
      'operator',
      operator,
      'operator must be Exists when `key` is empty, which means "match all values and all keys"',
    );
  if (isSet(toleration, 'tolerationSeconds') && effect !== 'NoExecute')
    at.invalid('effect', effect, "effect must be 'NoExecute' when `tolerationSeconds` is set");
  if (operator === 'Equal' || operator === '') {
    const problems = isLabelValue(value);
    if (problems.length > 0) at.invalid('operator', value, problems.join(';'));
  } else if (operator === 'Exists' && value !== '')
    at.invalid('operator', value, "value must be empty when `operator` is 'Exists'");
  // `Lt` and `Gt` require a feature gate that is disabled.
  else if (['Lt', 'Gt'].includes(operator))
    at.unsupported('operator', operator, ['Equal', 'Exists', 'Lt', 'Gt']);
  else if (operator !== 'Exists') at.unsupported('operator', operator, ['Equal', 'Exists']);
});

const positive = atLeast(1, 'must be greater than zero');

const spreadDomain = facts({ maxSkew: positive, topologyKey: required('can not be empty') });
const spreadRest = facts(
  { minDomains: given(positive) },
  (constraint, at) => {
    const action = text(constraint, 'whenUnsatisfiable');
    if (isSet(constraint, 'minDomains') && action !== 'DoNotSchedule')
      at.invalid(
        'minDomains',
        constraint['minDomains'],
        `can only use minDomains if whenUnsatisfiable=DoNotSchedule, not ${action}`,
      );
  },
  labelKeys('matchLabelKeys'),
  keyOnce('matchLabelKeys'),
  { labelSelector },
);

/**
 * Among constraints with the same `topologyKey` and `whenUnsatisfiable`, all but the last are
 * reported as duplicates.
 */
export const checkSpread: Rule = (spec, at) => {
  const constraints = children(spec, 'topologySpreadConstraints');
  if (constraints.length === 0) return;
  const domainOf = (constraint: JsonObject): string =>
    ['topologyKey', 'whenUnsatisfiable'].map((field) => text(constraint, field)).join(', ');
  const last = new Map(constraints.map((constraint, index) => [domainOf(constraint), index]));
  at.each('topologySpreadConstraints', constraints, (constraint, _at, index) => {
    const domain = domainOf(constraint);
    spreadDomain(constraint, at);
    if (last.get(domain) !== index) at.duplicate('{topologyKey, whenUnsatisfiable}', `{${domain}}`);
    spreadRest(constraint, at);
  });
};

export const gates = {
  schedulingGates: list(
    facts((gate, at) => {
      qualifiedName(gate['name'], at);
    }, uniqueBy('name')),
  ),
  readinessGates: list({ conditionType: qualifiedName }),
};
