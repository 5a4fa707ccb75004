// Strategy for LimitRange. For each resource and type, min <= defaultRequest <= default <= max.
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import { compareQuantities, formatQuantity, type Quantity } from '../../apimachinery/quantity.ts';
import type { Kind } from '../kind.ts';
import type { StrategyContext } from '../resource.ts';
import { defaults, itemDefaults } from '../validation/defaults.ts';
import {
  createValidator,
  objectValidator,
  stopAtFirstError,
  eachItem,
  type ObjectValidator,
  unique,
} from '../validation/validators.ts';
import { getObject, getString } from '../../apimachinery/field-accessors.ts';
import type { ValidationContext } from '../validation/validation-context.ts';
import {
  addMissingResources,
  canonicalResourceList,
  quantityEntries,
  asQuantity,
} from '../validation/quantities.ts';
import { containerResourceName, resourceName } from '../validation/resource-list.ts';
import { allowsOvercommit } from '../validation/resource-names.ts';
import { qualifiedName, stringWhere } from '../validation/value-validators.ts';

const lists = ['max', 'min', 'default', 'defaultRequest', 'maxLimitRequestRatio'] as const;
type LimitListName = (typeof lists)[number];

/**
 * For a Container limit, fills `default` from `max`, and `defaultRequest` from `default` and `min`.
 * Empty lists are omitted.
 */
function defaultContainerLimits(limit: JsonObject): void {
  if (getString(limit, 'type') !== 'Container') return;
  const limits = addMissingResources({ ...getObject(limit, 'default') }, getObject(limit, 'max'));
  const requests = addMissingResources({ ...getObject(limit, 'defaultRequest') }, limits);
  addMissingResources(requests, getObject(limit, 'min'));
  for (const [list, values] of Object.entries({ default: limits, defaultRequest: requests }))
    if (Object.keys(values).length > 0) limit[list] = values;
    else Reflect.deleteProperty(limit, list);
}

const standardTypes = ['Pod', 'Container', 'PersistentVolumeClaim'];

const limitType = stopAtFirstError(
  qualifiedName,
  stringWhere(
    (type) => type.includes('/') || standardTypes.includes(type),
    'must be a standard limit type or fully qualified',
  ),
);

/** Defaults apply to containers, so a limit of type Pod cannot have them. */
const isMisplaced = (list: LimitListName, type: string): boolean =>
  type === 'Pod' && (list === 'default' || list === 'defaultRequest');

const checkNames: ObjectValidator = (limit, ctx) => {
  const type = getString(limit, 'type');
  const name = type === 'Pod' || type === 'Container' ? containerResourceName : resourceName;
  for (const list of lists) {
    const entries = quantityEntries(getObject(limit, list));
    if (!isMisplaced(list, type))
      for (const [resource] of entries) ctx.check(`${list}[${resource}]`, resource, name);
    else if (entries.length > 0) ctx.forbidden(list, "may not be specified when `type` is 'Pod'");
  }
};

const checkStorageLimit: ObjectValidator = (limit, ctx) => {
  const isLimited = ['min', 'max'].some(
    (list) => getObject(limit, list)?.['storage'] !== undefined,
  );
  if (getString(limit, 'type') === 'PersistentVolumeClaim' && !isLimited)
    ctx.required(
      'limits',
      'either minimum or maximum storage value is required, but neither was provided',
      { reads: ['min', 'max'] },
    );
};

/** The name of each list's value in an error message. */
const valueNames = {
  min: 'min',
  max: 'max',
  default: 'default',
  defaultRequest: 'default request',
};

/** For each resource, the value in the list `low` must not exceed the one in the list `high`. */
interface OrderRule {
  readonly low: keyof typeof valueNames;
  readonly high: keyof typeof valueNames;
  /** The list that the error's field path names. */
  readonly field: LimitListName;
  /** Which value the error quotes as invalid. kube-apiserver does not always quote the field's. */
  readonly quotes: 'low' | 'high';
  /** Replaces the usual name of the high value in the message. */
  readonly highName?: string;
}

const orderRules: readonly OrderRule[] = [
  { low: 'min', high: 'max', field: 'min', quotes: 'low' },
  { low: 'min', high: 'defaultRequest', field: 'defaultRequest', quotes: 'high' },
  { low: 'defaultRequest', high: 'max', field: 'defaultRequest', quotes: 'low' },
  {
    low: 'defaultRequest',
    high: 'default',
    field: 'defaultRequest',
    quotes: 'low',
    highName: 'default limit',
  },
  { low: 'min', high: 'default', field: 'default', quotes: 'low' },
  { low: 'default', high: 'max', field: 'default', quotes: 'high' },
];

/** One resource, such as cpu, with its value in each list of a limit. */
interface ResourceLimits extends Readonly<Record<LimitListName, Quantity | undefined>> {
  readonly name: string;
}

function resourceLimitsOf(limit: JsonObject, name: string): ResourceLimits {
  const valueIn = (list: LimitListName) => asQuantity(getObject(limit, list)?.[name]);
  return {
    name,
    min: valueIn('min'),
    max: valueIn('max'),
    default: valueIn('default'),
    defaultRequest: valueIn('defaultRequest'),
    maxLimitRequestRatio: valueIn('maxLimitRequestRatio'),
  };
}

const checkResources: ObjectValidator = (limit, ctx) => {
  const names = lists
    .filter((list) => !isMisplaced(list, getString(limit, 'type')))
    .flatMap((list) => quantityEntries(getObject(limit, list)).map(([name]) => name));
  for (const name of new Set(names)) {
    const resource = resourceLimitsOf(limit, name);
    for (const rule of orderRules) checkOrder(resource, rule, ctx);
    ctx.check(`maxLimitRequestRatio[${name}]`, undefined, (_value, ctx) => {
      checkRatio(resource, ctx);
    });
    checkOvercommit(resource, ctx);
  }
};

function checkOrder(resource: ResourceLimits, rule: OrderRule, ctx: ValidationContext): void {
  const low = resource[rule.low];
  const high = resource[rule.high];
  if (low === undefined || high === undefined || compareQuantities(low, high) <= 0) return;
  const { highName = valueNames[rule.high] } = rule;
  ctx.invalid(
    `${rule.field}[${resource.name}]`,
    formatQuantity(rule.quotes === 'low' ? low : high),
    `${valueNames[rule.low]} value ${formatQuantity(low)} is greater than ${highName} value ${formatQuantity(high)}`,
  );
}

/** For a resource that cannot be overcommitted, the request must equal the limit. */
function checkOvercommit(resource: ResourceLimits, ctx: ValidationContext): void {
  const { name, default: defaultLimit, defaultRequest: request } = resource;
  if (defaultLimit === undefined || request === undefined || allowsOvercommit(name)) return;
  if (compareQuantities(defaultLimit, request) !== 0)
    ctx.invalid(
      `defaultRequest[${name}]`,
      formatQuantity(request),
      `default value ${formatQuantity(defaultLimit)} must equal to defaultRequest value ${formatQuantity(request)} in ${name}`,
    );
}

function checkRatio(resource: ResourceLimits, ctx: ValidationContext): void {
  const { maxLimitRequestRatio: ratio, min, max } = resource;
  if (ratio === undefined) return;
  const formatted = formatQuantity(ratio);
  if (ratio.nano < 1_000_000_000n) ctx.invalid('', formatted, `ratio ${formatted} is less than 1`);
  if (min === undefined || max === undefined || min.nano === 0n) return;
  const maxRatio = Number(max.nano) / Number(min.nano);
  if (Number(ratio.nano) / 1e9 > maxRatio)
    ctx.invalid(
      '',
      formatted,
      `ratio ${formatted} is greater than max/min = ${maxRatio.toFixed(6)}`,
    );
}

const limit = objectValidator(
  { type: [limitType, unique] },
  checkNames,
  checkStorageLimit,
  checkResources,
);

/** Generates a UUID as the name if there is none. No other kind may be created without a name. */
function defaultName({ metadata }: KubeObject, { random }: StrategyContext): void {
  const digit = (): string => Math.floor(random() * 16).toString(16);
  if (metadata.generateName === undefined)
    metadata.name ||= 'xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx'.replaceAll('x', digit);
}

export const limitRange: Kind = {
  shortNames: ['limits'],
  prepareForCreate: defaultName,
  applyDefaults: defaults({
    spec: defaults({
      limits: itemDefaults(
        Object.fromEntries(lists.map((list) => [list, canonicalResourceList])),
        defaultContainerLimits,
      ),
    }),
  }),
  validate: createValidator({ spec: { limits: eachItem(limit) } }),
  allowCreateOnUpdate: true,
};
