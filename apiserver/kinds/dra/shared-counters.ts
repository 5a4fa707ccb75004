// Validates DRA device sharing: shared counter sets and the request policies of consumable
// capacity.
import {
  addQuantities,
  compareQuantities,
  formatQuantity,
  quantityValue,
  type Quantity,
} from '../../apimachinery/quantity.ts';
import { isJsonObject } from '../../apimachinery/kube-object.ts';
import {
  type FieldValidator,
  objectValidator,
  ifSet,
  stopAtFirstError,
  eachItem,
  mustBeNonEmpty,
  type ObjectValidator,
} from '../validation/validators.ts';
import {
  getObject,
  getObjects,
  getBool,
  getString,
  isEmpty,
  isSet,
} from '../../apimachinery/field-accessors.ts';
import { asQuantity, isNegative } from '../validation/quantities.ts';
import { maxItems } from '../validation/value-validators.ts';
import type { ValidationContext } from '../validation/validation-context.ts';
import { mapKeys, uniqueItem } from './device-attributes.ts';
import { declaredLabel } from '../validation/declared-formats.ts';

const maxCounters = 32;

const counters = mustBeNonEmpty(
  stopAtFirstError((value, ctx) => {
    const count = isJsonObject(value) ? Object.keys(value).length : 0;
    if (count === 0) ctx.required();
    if (count > maxCounters) ctx.tooMany('', count, maxCounters);
  }, mapKeys(declaredLabel)),
);

export const sharedCounters = [
  maxItems(8),
  eachItem(objectValidator({ name: mustBeNonEmpty(declaredLabel), counters }, uniqueItem('name'))),
] as const;

export const consumesCounters = [
  maxItems(2),
  eachItem(
    objectValidator(
      { counterSet: mustBeNonEmpty(declaredLabel), counters },
      uniqueItem('counterSet'),
    ),
  ),
] as const;

/** Before Kubernetes 1.35, a device could consume only the counters of its own ResourceSlice. */
export const checkCounterReferences: ObjectValidator = (spec, ctx) => {
  // Without the gate, a real server drops the fields, but a nominal release keeps them.
  if (!ctx.release.hasRule('DRAPartitionableDevices')) return;
  const counterSets = new Map(
    getObjects(spec, 'sharedCounters').map((set) => [
      set['name'],
      getObject(set, 'counters') ?? {},
    ]),
  );
  const message = (what: string): string =>
    `must reference a ${what} defined in the ResourceSlice sharedCounters`;
  ctx.each('devices', getObjects(spec, 'devices'), (device) => {
    ctx.each('consumesCounters', getObjects(device, 'consumesCounters'), (consumption) => {
      const setName = getString(consumption, 'counterSet');
      const defined = counterSets.get(setName);
      if (defined === undefined) {
        ctx.invalid('counterSet', setName, message('counterSet'));
        return;
      }
      for (const name of Object.keys(getObject(consumption, 'counters') ?? {}))
        if (!Object.hasOwn(defined, name)) ctx.invalid('counters', name, message('counter'));
    });
  });
};

const formatValue = (value: Quantity): string => formatQuantity(value);
const isGreater = (a: Quantity, b: Quantity): boolean => compareQuantities(a, b) > 0;

/** Validates a request policy against the device's total capacity. */
const requestPolicyValidator = (total: Quantity): FieldValidator =>
  objectValidator((policy, ctx) => {
    const hasValues = !isEmpty(policy['validValues']);
    const hasRange = isSet(policy, 'validRange');
    const field = hasValues ? 'validValues' : 'validRange';
    const defaultValue = asQuantity(policy['default']);
    if (hasValues && hasRange)
      ctx.forbidden(
        '',
        'exactly one policy can be specified, cannot specify "validValues" and "validRange" at the same time',
      );
    else if (!hasValues && !hasRange) return;
    else if (defaultValue === undefined)
      ctx.required('default', `required when ${field} is defined`);
    else
      ctx.check(
        field,
        policy[field],
        hasValues
          ? validValuesValidator(total, defaultValue)
          : validRangeValidator(total, defaultValue),
      );
  });

const maxValidValues = 10;

const validValuesValidator =
  (total: Quantity, defaultValue: Quantity): FieldValidator =>
  (value, ctx) => {
    const options = (Array.isArray(value) ? value : []).flatMap((item) => asQuantity(item) ?? []);
    if (options.length > maxValidValues) {
      ctx.tooMany('', options.length, maxValidValues);
      return;
    }
    for (const [index, option] of options.entries()) {
      const field = `[${index}]`;
      const formatted = formatValue(option);
      const before = options[index - 1];
      if (before !== undefined && isGreater(before, option))
        ctx.invalid(field, formatted, 'values must be sorted in ascending order');
      if (isGreater(option, total))
        ctx.invalid(
          field,
          formatted,
          `option is larger than capacity value: ${formatValue(total)}`,
        );
      if (
        options.slice(0, index).some((earlier) => quantityValue(earlier) === quantityValue(option))
      )
        ctx.duplicate(field, String(quantityValue(option)));
    }
    if (!options.some((option) => compareQuantities(option, defaultValue) === 0))
      ctx.invalid(
        '',
        formatValue(defaultValue),
        'default value is not valid according to the requestPolicy',
      );
  };

type RangeValues = Readonly<
  Record<'default' | 'min', Quantity> & Record<'max' | 'step', Quantity | undefined>
>;

function checkStep(values: RangeValues, total: Quantity, ctx: ValidationContext): void {
  const { min, max, step } = values;
  const checksSigns = ctx.release.hasRule(37);
  if (step === undefined) return;
  if (checksSigns && step.nano <= 0n) {
    ctx.invalid('step', formatValue(step), 'must be greater than zero');
    return;
  }
  const afterOneStep = addQuantities(min, step);
  if (isGreater(afterOneStep, total))
    ctx.invalid(
      'step',
      formatValue(step),
      `one step ${formatValue(afterOneStep)} is larger than capacity value: ${formatValue(total)}`,
    );
  const before = ctx.errors.length;
  for (const [field, value] of checksSigns ? Object.entries(values) : [])
    if (value !== undefined && isNegative(value))
      ctx.invalid(field, formatValue(value), 'must be greater than or equal to 0');
  if (ctx.errors.length > before) return;
  const size = quantityValue(step);
  for (const value of max === undefined ? [values.default] : [values.default, max])
    if (size === 0n || (quantityValue(value) - quantityValue(min)) % size !== 0n)
      ctx.invalid(
        'step',
        formatValue(value),
        `value is not a multiple of a given step (${formatValue(step)}) from (${formatValue(min)})`,
      );
}

const validRangeValidator = (total: Quantity, defaultValue: Quantity): FieldValidator =>
  objectValidator((range, ctx) => {
    const [min, max, step] = ['min', 'max', 'step'].map((field) => asQuantity(range[field]));
    if (min === undefined) {
      ctx.required('min', 'required when validRange is defined');
      return;
    }
    const formattedTotal = formatValue(total);
    const namesDefault = ctx.release.hasRule(37);
    if (isGreater(min, total))
      ctx.invalid('min', formatValue(min), `min is larger than capacity value: ${formattedTotal}`);
    if (isGreater(min, defaultValue))
      ctx.invalid(
        namesDefault ? 'default' : 'min',
        formatValue(defaultValue),
        `default is less than min: ${formatValue(min)}`,
      );
    if (max !== undefined) {
      if (isGreater(min, max))
        ctx.invalid('max', formatValue(min), `min is larger than max: ${formatValue(max)}`);
      if (isGreater(max, total))
        ctx.invalid(
          'max',
          formatValue(max),
          `max is larger than capacity value: ${formattedTotal}`,
        );
      if (isGreater(defaultValue, max))
        ctx.invalid(
          namesDefault ? 'default' : 'max',
          formatValue(defaultValue),
          `default is more than max: ${formatValue(max)}`,
        );
    }
    checkStep({ default: defaultValue, min, max, step }, total, ctx);
  });

/** Validates request policies, which are allowed only with `allowMultipleAllocations`. */
export const checkRequestPolicies: ObjectValidator = (device, ctx) => {
  for (const [name, capacity] of Object.entries(getObject(device, 'capacity') ?? {})) {
    if (!isJsonObject(capacity) || !isSet(capacity, 'requestPolicy')) continue;
    const field = `capacity[${name}].requestPolicy`;
    const total = asQuantity(capacity['value']);
    if (!getBool(device, 'allowMultipleAllocations'))
      ctx.forbidden(field, 'allowMultipleAllocations must be true', {
        reads: ['allowMultipleAllocations'],
      });
    else if (total !== undefined)
      ctx.check(field, capacity['requestPolicy'], ifSet(requestPolicyValidator(total)));
  }
};
