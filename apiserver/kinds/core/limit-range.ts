// Strategy for LimitRange. For each resource and type, min <= defaultRequest <= default <= max.
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import { compareQuantities, formatQuantity, type Quantity } from '../../apimachinery/quantity.js';
import type { Kind } from '../kind.js';
import type { StrategyContext } from '../resource.js';
import { defaults, itemDefaults } from '../validation/defaults.js';
import {
  createValidator,
  objectValidator,
  stopAtFirstError,
  eachItem,
  type ObjectValidator,
  unique,
} from '../validation/validators.js';
import { getObject, getString } from '../../apimachinery/field-accessors.js';
import type { ValidationContext } from '../validation/validation-context.js';
import {
  addMissingResources,
  canonicalResourceList,
  quantityEntries,
  asQuantity,
} from '../validation/quantities.js';
import { containerResourceName, resourceName } from '../validation/resource-list.js';
import { allowsOvercommit } from '../validation/resource-names.js';
import { qualifiedName, stringWhere } from '../validation/value-validators.js';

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
    );
};

/**
 * Ordering constraints. Each entry has the smaller list, the larger list, the list to report the
 * error on, the list whose value is reported, and the names of the first two in the message.
 */
const orderConstraints: readonly [
  low: LimitListName,
  high: LimitListName,
  reportedList: LimitListName,
  reportedValueList: LimitListName,
  lowName: string,
  highName: string,
][] = [
  ['min', 'max', 'min', 'min', 'min', 'max'],
  ['min', 'defaultRequest', 'defaultRequest', 'defaultRequest', 'min', 'default request'],
  ['defaultRequest', 'max', 'defaultRequest', 'defaultRequest', 'default request', 'max'],
  [
    'defaultRequest',
    'default',
    'defaultRequest',
    'defaultRequest',
    'default request',
    'default limit',
  ],
  ['min', 'default', 'default', 'min', 'min', 'default'],
  ['default', 'max', 'default', 'max', 'default', 'max'],
];

const checkOrders: ObjectValidator = (limit, ctx) => {
  const names = lists
    .filter((list) => !isMisplaced(list, getString(limit, 'type')))
    .flatMap((list) => quantityEntries(getObject(limit, list)).map(([name]) => name));
  for (const name of new Set(names))
    checkOrder(name, (list) => asQuantity(getObject(limit, list)?.[name]), ctx);
};

function checkOrder(
  name: string,
  quantityIn: (list: LimitListName) => Quantity | undefined,
  ctx: ValidationContext,
): void {
  for (const [low, high, reportedList, reportedValueList, lowName, highName] of orderConstraints) {
    const [lowValue, highValue, reportedValue] = [
      quantityIn(low),
      quantityIn(high),
      quantityIn(reportedValueList),
    ];
    if (
      lowValue === undefined ||
      highValue === undefined ||
      compareQuantities(lowValue, highValue) <= 0
    )
      continue;
    ctx.invalid(
      `${reportedList}[${name}]`,
      formatQuantity(reportedValue ?? lowValue),
      `${lowName} value ${formatQuantity(lowValue)} is greater than ${highName} value ${formatQuantity(highValue)}`,
    );
  }
  ctx.check(`maxLimitRequestRatio[${name}]`, undefined, (_value, ctx) => {
    checkRatio(quantityIn('maxLimitRequestRatio'), quantityIn('min'), quantityIn('max'), ctx);
  });
  const [defaultLimit, request] = [quantityIn('default'), quantityIn('defaultRequest')];
  if (defaultLimit === undefined || request === undefined || allowsOvercommit(name)) return;
  // For a resource that cannot be overcommitted, the request must equal the limit.
  if (compareQuantities(defaultLimit, request) !== 0)
    ctx.invalid(
      `defaultRequest[${name}]`,
      formatQuantity(request),
      `default value ${formatQuantity(defaultLimit)} must equal to defaultRequest value ${formatQuantity(request)} in ${name}`,
    );
}

function checkRatio(
  ratio: Quantity | undefined,
  min: Quantity | undefined,
  max: Quantity | undefined,
  ctx: ValidationContext,
): void {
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
  checkOrders,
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
