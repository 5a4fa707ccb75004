// Validates ResourceRequirements: requests must not exceed limits, and claims must be declared by
// the Pod. Resource names and quantities are validated in resource-list.ts.
import { maxFieldErrors } from '../../../apimachinery/validation/field-error.ts';
import { isJsonObject } from '../../../apimachinery/kube-object.ts';
import { compareQuantities, formatQuantity } from '../../../apimachinery/quantity.ts';
import {
  type FieldValidator,
  ifAnySet,
  objectValidator,
  type ObjectValidator,
} from '../../validation/validators.ts';
import { getObject, getObjects, getString } from '../../../apimachinery/field-accessors.ts';
import { quantityEntries, asQuantity } from '../../validation/quantities.ts';
import { containerResourceName, resourceList } from '../../validation/resource-list.ts';
import { allowsOvercommit, isHugePages } from '../../validation/resource-names.ts';
import { dnsLabel } from '../../validation/value-validators.ts';

/** `validateName` checks each resource name. */
export const resourceRequirements = (validateName: FieldValidator): FieldValidator =>
  objectValidator(
    { limits: resourceList(validateName), requests: resourceList(validateName) },
    checkWithinLimits,
    (resources, ctx) => {
      const names = [
        ...Object.keys(getObject(resources, 'limits') ?? {}),
        ...Object.keys(getObject(resources, 'requests') ?? {}),
      ];
      if (names.some(isHugePages) && !names.includes('cpu') && !names.includes('memory'))
        ctx.forbidden('', 'HugePages require cpu or memory', { origin: 'incomplete' });
    },
  );

const checkWithinLimits: ObjectValidator = (resources, ctx) => {
  const limits = getObject(resources, 'limits');
  for (const [name, request] of quantityEntries(getObject(resources, 'requests'))) {
    if (ctx.isFull) return;
    const limit = asQuantity(limits?.[name]);
    const mayOvercommit = allowsOvercommit(name);
    if (limit !== undefined) {
      const order = compareQuantities(request, limit);
      if (order === 0 || (order < 0 && mayOvercommit)) continue;
      const relation = mayOvercommit ? 'less than or equal to' : 'equal to';
      ctx.invalid(
        'requests',
        formatQuantity(request),
        `must be ${relation} ${name} limit of ${formatQuantity(limit)}`,
        { key: name },
      );
    } else if (!mayOvercommit)
      ctx.required('limits', 'Limit must be set for non overcommitable resources');
  }
};

/** The names in the Pod's `spec.resourceClaims`. */
export interface ResourceClaimScope {
  readonly claims: ReadonlySet<string>;
}

export const checkClaims: ObjectValidator<ResourceClaimScope> = (resources, ctx) => {
  const { claims: declared } = ctx.scope;
  const seen = new Set<string>();
  /** Claims that have been referenced with a specific request. */
  const withRequest = new Set<string>();
  ctx.each('claims', getObjects(resources, 'claims'), (claim) => {
    const name = getString(claim, 'name');
    const request = getString(claim, 'request');
    if (name === '') {
      ctx.required();
      return;
    }
    if (request !== '') ctx.check('request', claim['request'], dnsLabel);
    const key = request === '' ? name : `${name}/${request}`;
    // A reference to a whole claim overlaps with every reference to one of its requests.
    const overlaps = seen.has(name) || seen.has(key) || (request === '' && withRequest.has(name));
    if (overlaps) ctx.duplicate('', seen.has(name) ? name : key);
    seen.add(key);
    if (request !== '') withRequest.add(name);
    if (declared.has(name) || ctx.errors.length >= maxFieldErrors) return;
    const names = declared.size === 0 ? ' which is empty' : `: ${[...declared].sort().join(', ')}`;
    const detail = `must be one of the names in pod.spec.resourceClaims${names}`;
    ctx.notFound('', name, detail, { reads: ['resourceClaims'] });
  });
};

const containerRequirements = resourceRequirements(containerResourceName);

export const containerResources = objectValidator<ResourceClaimScope>(
  containerRequirements,
  ifAnySet(['claims'], (resources, ctx) => {
    if (resources['claims'] !== undefined) checkClaims(resources, ctx);
  }),
);

/** Validates a ResourceList, such as `overhead`, like the limits of a container. */
export const resourceLimits: FieldValidator = (value, ctx) => {
  if (isJsonObject(value)) containerRequirements({ limits: value }, ctx);
};
