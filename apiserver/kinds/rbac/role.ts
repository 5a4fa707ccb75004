// Strategies for Role and ClusterRole.
import type { Kind } from '../kind.js';
import { against, type Fact, facts, list, required } from '../validation/validators.js';
import { isEmpty, texts } from '../validation/field-accessors.js';
import { labelSelector } from '../validation/value-validators.js';

const policyRule = (isNamespaced: boolean): Fact =>
  facts({ verbs: required('verbs must contain at least one value') }, (rule, at) => {
    const urls = texts(rule, 'nonResourceURLs');
    if (urls.length === 0) {
      at.check('', rule, resourceRule);
      return;
    }
    const refuse = (why: string): void => {
      at.invalid('nonResourceURLs', [...urls], why);
    };
    if (isNamespaced) refuse('namespaced rules cannot apply to non-resource URLs');
    if (['apiGroups', 'resources', 'resourceNames'].some((field) => !isEmpty(rule[field])))
      refuse('rules cannot apply to both regular resources and non-resource URLs');
  });

const resourceRule = facts({
  apiGroups: required('resource rules must supply at least one api group'),
  resources: required('resource rules must supply at least one resource'),
});

const aggregationRule = facts({
  clusterRoleSelectors: required(
    'at least one clusterRoleSelector required if aggregationRule is non-nil',
    list(labelSelector),
  ),
});

const roleKind = (isNamespaced: boolean): Kind => ({
  name: 'path-segment',
  validate: against({ rules: list(policyRule(isNamespaced)), aggregationRule }),
  allowCreateOnUpdate: true,
});

export const role = roleKind(true);
export const clusterRole = roleKind(false);
