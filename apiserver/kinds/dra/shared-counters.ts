// Validates DRA device sharing: shared counter sets and the request policies of consumable
// capacity.
import {
  addQuantities,
  compareQuantities,
  formatQuantity,
  quantityValue,
  type Quantity,
} from '../../apimachinery/quantity.js';
import { isJsonObject } from '../../apimachinery/kube-object.js';
import {
  type Fact,
  facts,
  given,
  inTurn,
  keys,
  list,
  required,
  type Rule,
  unique,
} from '../validation/validators.js';
import { child, flag, isEmpty, isSet } from '../validation/field-accessors.js';
import { quantityOf } from '../validation/quantities.js';
import { dnsLabel, itemsMax } from '../validation/value-validators.js';

const countersMax = 32;

const counters = required(
  inTurn((value, at) => {
    const count = isJsonObject(value) ? Object.keys(value).length : 0;
    if (count === 0) at.required();
    if (count > countersMax) at.tooMany('', count, countersMax);
  }, keys(dnsLabel)),
);

export const sharedCounters = [
  itemsMax(8),
  list({ name: required(dnsLabel, unique), counters }),
] as const;

export const consumesCounters = [
  itemsMax(2),
  list({ counterSet: required(dnsLabel, unique), counters }),
] as const;

const amount = (value: Quantity): string => formatQuantity(value);
const isMore = (a: Quantity, b: Quantity): boolean => compareQuantities(a, b) > 0;

/** Validates a request policy against the device's total capacity. */
const policyFor = (whole: Quantity): Fact =>
  facts((policy, at) => {
    const hasValues = !isEmpty(policy['validValues']);
    const hasRange = isSet(policy, 'validRange');
    const field = hasValues ? 'validValues' : 'validRange';
    const usual = quantityOf(policy['default']);
    if (hasValues && hasRange)
      at.forbidden(
        '',
        'exactly one policy can be specified, cannot specify "validValues" and "validRange" at the same time',
      );
    else if (!hasValues && !hasRange) return;
    else if (usual === undefined) at.required('default', `required when ${field} is defined`);
    else
      at.check(field, policy[field], hasValues ? valuesFor(whole, usual) : rangeFor(whole, usual));
  });

const optionsMax = 10;

const valuesFor =
  (whole: Quantity, usual: Quantity): Fact =>
  (value, at) => {
    const options = (Array.isArray(value) ? value : []).flatMap((item) => quantityOf(item) ?? []);
    if (options.length > optionsMax) {
      at.tooMany('', options.length, optionsMax);
      return;
    }
    for (const [index, option] of options.entries()) {
      const [field, shown, before] = [`[${index}]`, amount(option), options[index - 1]];
      if (before !== undefined && isMore(before, option))
        at.invalid(field, shown, 'values must be sorted in ascending order');
      if (isMore(option, whole))
        at.invalid(field, shown, `option is larger than capacity value: ${amount(whole)}`);
      if (options.slice(0, index).some((each) => quantityValue(each) === quantityValue(option)))
        at.duplicate(field, String(quantityValue(option)));
    }
    if (!options.some((option) => compareQuantities(option, usual) === 0))
      at.invalid('', amount(usual), 'default value is not valid according to the requestPolicy');
  };

const rangeFor = (whole: Quantity, usual: Quantity): Fact =>
  facts((range, at) => {
    const [min, max, step] = ['min', 'max', 'step'].map((field) => quantityOf(range[field]));
    if (min === undefined) {
      at.required('min', 'required when validRange is defined');
      return;
    }
    const most = amount(whole);
    if (isMore(min, whole))
      at.invalid('min', amount(min), `min is larger than capacity value: ${most}`);
    if (isMore(min, usual))
      at.invalid('min', amount(usual), `default is less than min: ${amount(min)}`);
    if (max !== undefined) {
      if (isMore(min, max))
        at.invalid('max', amount(min), `min is larger than max: ${amount(max)}`);
      if (isMore(max, whole))
        at.invalid('max', amount(max), `max is larger than capacity value: ${most}`);
      if (isMore(usual, max))
        at.invalid('max', amount(usual), `default is more than max: ${amount(max)}`);
    }
    if (step === undefined) return;
    const second = addQuantities(min, step);
    if (isMore(second, whole))
      at.invalid(
        'step',
        amount(step),
        `one step ${amount(second)} is larger than capacity value: ${most}`,
      );
    const size = quantityValue(step);
    for (const value of max === undefined ? [usual] : [usual, max])
      if (size === 0n || (quantityValue(value) - quantityValue(min)) % size !== 0n)
        at.invalid(
          'step',
          amount(value),
          `value is not a multiple of a given step (${amount(step)}) from (${amount(min)})`,
        );
  });

/** Validates request policies, which are allowed only with `allowMultipleAllocations`. */
export const checkPolicies: Rule = (device, at) => {
  for (const [name, capacity] of Object.entries(child(device, 'capacity') ?? {})) {
    if (!isJsonObject(capacity) || !isSet(capacity, 'requestPolicy')) continue;
    const field = `capacity[${name}].requestPolicy`;
    const whole = quantityOf(capacity['value']);
    if (!flag(device, 'allowMultipleAllocations'))
      at.forbidden(field, 'allowMultipleAllocations must be true');
    else if (whole !== undefined)
      at.check(field, capacity['requestPolicy'], given(policyFor(whole)));
  }
};
