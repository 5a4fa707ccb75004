// Validators shared by the Dynamic Resource Allocation (DRA) kinds: attribute and capacity names,
// pool names and binding conditions.
import { isCIdentifier } from '../../apimachinery/validation/names.js';
import {
  all,
  type Fact,
  facts,
  list,
  required,
  type Rule,
  unique,
} from '../validation/validators.js';
import { asText, isEmpty, texts } from '../validation/field-accessors.js';
import {
  bytesMax,
  csiDriverName,
  format,
  itemsMax,
  qualifiedName,
  subdomain,
} from '../validation/value-validators.js';

const shortName = all(bytesMax(32), format(isCIdentifier));

/**
 * Validates an attribute or capacity name: `memory` if it is specific to the driver, or
 * `example.com/memory` if several drivers share it.
 */
export const deviceFact: Fact = (value, at) => {
  const text = asText(value);
  if (text === '') {
    at.required('', 'name required');
    return;
  }
  const parts = text.split('/');
  const [name = '', domain] = parts.reverse();
  if (domain === '') at.required('', 'the domain must not be empty');
  // The domain has the format of a CSI driver name and is case-insensitive.
  else if (domain !== undefined) csiDriverName(domain, at);
  if (name === '') at.required('', 'the name must not be empty');
  // kube-apiserver does not validate the name if there is more than one slash.
  else if (parts.length <= 2) shortName(name, at);
};

/**
 * A pool name consists of DNS subdomains separated by slashes, so that a driver can prefix it with
 * the node name.
 */
export const poolName: Fact = required(bytesMax(253), (name, at) => {
  for (const part of asText(name).split('/')) subdomain(part, at);
});

const conditions = [itemsMax(4), list([qualifiedName, unique])] as const;

const checkConditions: Rule = (device, at) => {
  const hoped = texts(device, 'bindingConditions');
  const feared = texts(device, 'bindingFailureConditions');
  at.each('bindingFailureConditions', feared, (condition, at) => {
    if (hoped.includes(condition))
      at.invalid('', condition, 'bindingFailureConditions must not overlap with bindingConditions');
  });
  for (const [field, other] of [
    ['bindingConditions', 'bindingFailureConditions'],
    ['bindingFailureConditions', 'bindingConditions'],
  ] as const)
    if (isEmpty(device[field]) && !isEmpty(device[other]))
      at.invalid(field, null, `${field} are required to use ${other}`);
};

/**
 * Validates the conditions that a Pod waits for before it is bound, and those that fail the
 * binding.
 */
export const bindingConditions = facts(
  { bindingConditions: conditions, bindingFailureConditions: conditions },
  checkConditions,
);
