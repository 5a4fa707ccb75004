// Validates ResourceRequirements: requests must not exceed limits, and claims must be declared by
// the Pod. Resource names and quantities are validated in resource-list.ts.
import { violationsMax } from '../../../apimachinery/validation/field-error.js';
import { isJsonObject } from '../../../apimachinery/kube-object.js';
import { compareQuantities, formatQuantity } from '../../../apimachinery/quantity.js';
import { type Fact, facts, type Rule } from '../../validation/validators.js';
import { child, children, text } from '../../validation/field-accessors.js';
import { quantities, quantityOf } from '../../validation/quantities.js';
import { containerResourceName, resourceList } from '../../validation/resource-list.js';
import { allowsOvercommit, isHugePages } from '../../validation/resource-names.js';
import { dnsLabel } from '../../validation/value-validators.js';

/** `validateName` checks each resource name. */
export const requirements = (validateName: Fact): Fact =>
  facts(
    { limits: resourceList(validateName), requests: resourceList(validateName) },
    checkWithinLimits,
    (resources, at) => {
      const has = (isOne: (name: string) => boolean): boolean =>
        ['limits', 'requests'].some((key) => Object.keys(child(resources, key) ?? {}).some(isOne));
      if (has(isHugePages) && !has((name) => name === 'cpu' || name === 'memory'))
        at.forbidden('', 'HugePages require cpu or memory');
    },
  );

const checkWithinLimits: Rule = (resources, at) => {
  const limits = child(resources, 'limits');
  for (const [name, request] of quantities(child(resources, 'requests'))) {
    if (at.isFull) return;
    const limit = quantityOf(limits?.[name]);
    const mayOvercommit = allowsOvercommit(name);
    if (limit !== undefined) {
      const order = compareQuantities(request, limit);
      if (order === 0 || (order < 0 && mayOvercommit)) continue;
      const relation = mayOvercommit ? 'less than or equal to' : 'equal to';
      at.invalid(
        'requests',
        formatQuantity(request),
        `must be ${relation} ${name} limit of ${formatQuantity(limit)}`,
      );
    } else if (!mayOvercommit)
      at.required('limits', 'Limit must be set for non overcommitable resources');
  }
};

/** The names in the Pod's `spec.resourceClaims`. */
interface Claims {
  readonly claims: ReadonlySet<string>;
}

const checkClaims: Rule<Claims> = (resources, at) => {
  const { claims: known } = at.scope;
  const seen = new Set<string>();
  /** Claims that have been referenced with a specific request. */
  const partly = new Set<string>();
  at.each('claims', children(resources, 'claims'), (claim) => {
    const name = text(claim, 'name');
    const request = text(claim, 'request');
    if (name === '') {
      at.required();
      return;
    }
    if (request !== '') at.check('request', claim['request'], dnsLabel);
    const key = request === '' ? name : `${name}/${request}`;
    const overlaps = seen.has(name) || seen.has(key) || (request === '' && partly.has(name));
    if (overlaps) at.duplicate('', seen.has(name) ? name : key);
    seen.add(key);
    if (request !== '') partly.add(name);
    if (known.has(name) || at.errors.length >= violationsMax) return;
    const names = known.size === 0 ? ' which is empty' : `: ${[...known].sort().join(', ')}`;
    const why = `must be one of the names in pod.spec.resourceClaims${names}`;
    at.notFound('', name, why);
  });
};

const containerRequirements = requirements(containerResourceName);

export const containerResources = facts<Claims>(containerRequirements, (resources, at) => {
  if (resources['claims'] !== undefined) checkClaims(resources, at);
});

/** Validates a ResourceList, such as `overhead`, like the limits of a container. */
export const resourceLimits: Fact = (value, at) => {
  if (isJsonObject(value)) containerRequirements({ limits: value }, at);
};
