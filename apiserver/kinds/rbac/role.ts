// Strategies for Role and ClusterRole.
import type { Kind } from '../kind.ts';
import {
  createValidator,
  type FieldValidator,
  objectValidator,
  eachItem,
  mustBeNonEmpty,
} from '../validation/validators.ts';
import { isEmpty, getStrings } from '../../apimachinery/field-accessors.ts';
import { labelSelector } from '../validation/value-validators.ts';
import { declaredRequired } from '../validation/declared-formats.ts';

const policyRule = (isNamespaced: boolean): FieldValidator =>
  objectValidator(
    { verbs: declaredRequired('verbs must contain at least one value') },
    (rule, ctx) => {
      const urls = getStrings(rule, 'nonResourceURLs');
      if (urls.length === 0) {
        ctx.check('', rule, resourceRule);
        return;
      }
      const reject = (detail: string): void => {
        ctx.invalid('nonResourceURLs', [...urls], detail);
      };
      if (isNamespaced) reject('namespaced rules cannot apply to non-resource URLs');
      if (['apiGroups', 'resources', 'resourceNames'].some((field) => !isEmpty(rule[field])))
        reject('rules cannot apply to both regular resources and non-resource URLs');
    },
  );

const resourceRule = objectValidator({
  apiGroups: mustBeNonEmpty('resource rules must supply at least one api group'),
  resources: mustBeNonEmpty('resource rules must supply at least one resource'),
});

const aggregationRule = objectValidator({
  clusterRoleSelectors: mustBeNonEmpty(
    'at least one clusterRoleSelector required if aggregationRule is non-nil',
    eachItem((selector, ctx) => {
      const before = ctx.errors.length;
      labelSelector(selector, ctx);
      if (ctx.errors.length > before)
        ctx.invalid('', null, 'invalid label selector.', { origin: 'summary' });
    }),
  ),
});

const roleKind = (isNamespaced: boolean): Kind => ({
  nameFormat: 'path-segment',
  validate: createValidator({ rules: eachItem(policyRule(isNamespaced)), aggregationRule }),
  allowCreateOnUpdate: true,
});

export const role = roleKind(true);
export const clusterRole = roleKind(false);
