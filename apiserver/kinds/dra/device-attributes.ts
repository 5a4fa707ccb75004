// Validators shared by the Dynamic Resource Allocation (DRA) kinds: attribute and capacity names,
// pool names and binding conditions.
import { stringOrEmpty } from '../../apimachinery/kube-object.ts';
import { validateCIdentifier } from '../../apimachinery/validation/names.ts';
import {
  allOf,
  type FieldValidator,
  objectValidator,
  eachItem,
  mustBeNonEmpty,
  type ObjectValidator,
  unique,
} from '../validation/validators.ts';
import { isEmpty, getStrings } from '../../apimachinery/field-accessors.ts';
import {
  maxBytes,
  csiDriverName,
  stringFormat,
  maxItems,
  qualifiedName,
  subdomain,
} from '../validation/value-validators.ts';

const shortName = allOf(maxBytes(32), stringFormat(validateCIdentifier));

/**
 * Validates an attribute or capacity name: `memory` if it is specific to the driver, or
 * `example.com/memory` if several drivers share it.
 */
export const deviceAttributeName: FieldValidator = (value, ctx) => {
  const fullName = stringOrEmpty(value);
  if (fullName === '') {
    ctx.required('', 'name required');
    return;
  }
  const segments = fullName.split('/');
  const [name = '', domain] = segments.reverse();
  if (domain === '') ctx.required('', 'the domain must not be empty');
  // The domain has the format of a CSI driver name and is case-insensitive.
  else if (domain !== undefined) csiDriverName(domain, ctx);
  if (name === '') ctx.required('', 'the name must not be empty');
  // kube-apiserver does not validate the name if there is more than one slash.
  else if (segments.length <= 2) shortName(name, ctx);
};

/**
 * A pool name consists of DNS subdomains separated by slashes, so that a driver can prefix it with
 * the node name.
 */
export const poolName: FieldValidator = mustBeNonEmpty(maxBytes(253), (name, ctx) => {
  for (const segment of stringOrEmpty(name).split('/')) subdomain(segment, ctx);
});

const conditions = [maxItems(4), eachItem([qualifiedName, unique])] as const;

const checkConditions: ObjectValidator = (device, ctx) => {
  const successConditions = getStrings(device, 'bindingConditions');
  const failureConditions = getStrings(device, 'bindingFailureConditions');
  ctx.each('bindingFailureConditions', failureConditions, (condition, ctx) => {
    if (successConditions.includes(condition))
      ctx.invalid(
        '',
        condition,
        'bindingFailureConditions must not overlap with bindingConditions',
      );
  });
  for (const [field, other] of [
    ['bindingConditions', 'bindingFailureConditions'],
    ['bindingFailureConditions', 'bindingConditions'],
  ] as const)
    if (isEmpty(device[field]) && !isEmpty(device[other]))
      ctx.invalid(field, null, `${field} are required to use ${other}`);
};

/**
 * Validates the conditions that a Pod waits for before it is bound, and those that fail the
 * binding.
 */
export const bindingConditions = objectValidator(
  { bindingConditions: conditions, bindingFailureConditions: conditions },
  checkConditions,
);
