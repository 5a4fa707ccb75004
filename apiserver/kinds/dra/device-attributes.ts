// What several kinds of devices have in common. How drivers name what they tell of a device: `memory`, or `example.com/memory` for what
// several drivers tell.
import { isCIdentifier } from '../../apimachinery/validation/names.js';
import { all, type Fact, facts, list, required, type Rule, unique } from '../validation/validators.js';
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

export const deviceFact: Fact = (value, at) => {
  const text = asText(value);
  if (text === '') {
    at.required('', 'name required');
    return;
  }
  const parts = text.split('/');
  const [name = '', domain] = parts.reverse();
  if (domain === '') at.required('', 'the domain must not be empty');
  // It has the form of a CSI driver's name, in any case.
  else if (domain !== undefined) csiDriverName(domain, at);
  if (name === '') at.required('', 'the name must not be empty');
  // A real API server does not look at a name behind two slashes.
  else if (parts.length <= 2) shortName(name, at);
};

/** Subdomains between slashes: a driver may put the node's name before that of one of its pools. */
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

/** What a Pod waits for that got the device, and what makes it give up. */
export const bindingConditions = facts(
  { bindingConditions: conditions, bindingFailureConditions: conditions },
  checkConditions,
);
