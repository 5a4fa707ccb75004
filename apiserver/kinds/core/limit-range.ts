// Strategy for LimitRange. For each resource and type, min <= defaultRequest <= default <= max.
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import { compareQuantities, formatQuantity, type Quantity } from '../../apimachinery/quantity.js';
import type { Kind } from '../kind.js';
import type { StrategyContext } from '../resource.js';
import { defaults, each } from '../validation/defaults.js';
import { against, facts, inTurn, list, type Rule, unique } from '../validation/validators.js';
import { child, text } from '../validation/field-accessors.js';
import type { Place } from '../validation/validation-context.js';
import { addMissing, canonicalAmounts, quantities, quantityOf } from '../validation/quantities.js';
import { containerResourceName, resourceName } from '../validation/resource-list.js';
import { allowsOvercommit } from '../validation/resource-names.js';
import { qualifiedName, textThat } from '../validation/value-validators.js';

const lists = ['max', 'min', 'default', 'defaultRequest', 'maxLimitRequestRatio'] as const;
type List = (typeof lists)[number];

/**
 * For a Container limit, fills `default` from `max`, and `defaultRequest` from `default` and `min`.
 * Empty lists are omitted.
 */
function fillContainerLists(limit: JsonObject): void {
  if (text(limit, 'type') !== 'Container') return;
  const limits = addMissing({ ...child(limit, 'default') }, child(limit, 'max'));
  const requests = addMissing({ ...child(limit, 'defaultRequest') }, limits);
  addMissing(requests, child(limit, 'min'));
  for (const [list, amounts] of Object.entries({ default: limits, defaultRequest: requests }))
    if (Object.keys(amounts).length > 0) limit[list] = amounts;
    else Reflect.deleteProperty(limit, list);
}

const standardTypes = ['Pod', 'Container', 'PersistentVolumeClaim'];

const limitType = inTurn(
  qualifiedName,
  textThat(
    (type) => type.includes('/') || standardTypes.includes(type),
    'must be a standard limit type or fully qualified',
  ),
);

/** Defaults apply to containers, so a limit of type Pod cannot have them. */
const isMisplaced = (list: List, type: string): boolean =>
  type === 'Pod' && (list === 'default' || list === 'defaultRequest');

const checkNames: Rule = (limit, at) => {
  const type = text(limit, 'type');
  const name = type === 'Pod' || type === 'Container' ? containerResourceName : resourceName;
  for (const list of lists) {
    const entries = quantities(child(limit, list));
    if (!isMisplaced(list, type))
      for (const [resource] of entries) at.check(`${list}[${resource}]`, resource, name);
    else if (entries.length > 0) at.forbidden(list, "may not be specified when `type` is 'Pod'");
  }
};

const storageLimited: Rule = (limit, at) => {
  const isLimited = ['min', 'max'].some((list) => child(limit, list)?.['storage'] !== undefined);
  if (text(limit, 'type') === 'PersistentVolumeClaim' && !isLimited)
    at.required(
      'limits',
      'either minimum or maximum storage value is required, but neither was provided',
    );
};

/**
 * Ordering constraints. Each entry has the smaller list, the larger list, the list to report the
 * error on, the list whose value is reported, and the names of the first two in the message.
 */
const orders: readonly [List, List, List, List, string, string][] = [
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

const checkOrders: Rule = (limit, at) => {
  const names = lists
    .filter((list) => !isMisplaced(list, text(limit, 'type')))
    .flatMap((list) => quantities(child(limit, list)).map(([name]) => name));
  for (const name of new Set(names))
    checkOrder(name, (list) => quantityOf(child(limit, list)?.[name]), at);
};

function checkOrder(name: string, value: (list: List) => Quantity | undefined, at: Place): void {
  for (const [low, high, blamed, shown, lowWord, highWord] of orders) {
    const [a, b, c] = [value(low), value(high), value(shown)];
    if (a === undefined || b === undefined || compareQuantities(a, b) <= 0) continue;
    at.invalid(
      `${blamed}[${name}]`,
      formatQuantity(c ?? a),
      `${lowWord} value ${formatQuantity(a)} is greater than ${highWord} value ${formatQuantity(b)}`,
    );
  }
  at.check(`maxLimitRequestRatio[${name}]`, undefined, (_value, at) => {
    checkRatio(value('maxLimitRequestRatio'), value('min'), value('max'), at);
  });
  const [byDefault, request] = [value('default'), value('defaultRequest')];
  if (byDefault === undefined || request === undefined || allowsOvercommit(name)) return;
  if (compareQuantities(byDefault, request) !== 0)
    at.invalid(
      `defaultRequest[${name}]`,
      formatQuantity(request),
      `default value ${formatQuantity(byDefault)} must equal to defaultRequest value ${formatQuantity(request)} in ${name}`,
    );
}

function checkRatio(
  ratio: Quantity | undefined,
  min: Quantity | undefined,
  max: Quantity | undefined,
  at: Place,
): void {
  if (ratio === undefined) return;
  const shown = formatQuantity(ratio);
  if (ratio.nano < 1_000_000_000n) at.invalid('', shown, `ratio ${shown} is less than 1`);
  if (min === undefined || max === undefined || min.nano === 0n) return;
  const most = Number(max.nano) / Number(min.nano);
  if (Number(ratio.nano) / 1e9 > most)
    at.invalid('', shown, `ratio ${shown} is greater than max/min = ${most.toFixed(6)}`);
}

const limit = facts({ type: [limitType, unique] }, checkNames, storageLimited, checkOrders);

/** Generates a UUID as the name if there is none. No other kind may be created without a name. */
function nameIt({ metadata }: KubeObject, { random }: StrategyContext): void {
  const digit = (): string => Math.floor(random() * 16).toString(16);
  if (metadata.generateName === undefined)
    metadata.name ||= 'xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx'.replaceAll('x', digit);
}

export const limitRange: Kind = {
  shortNames: ['limits'],
  prepareForCreate: nameIt,
  applyDefaults: defaults({
    spec: defaults({
      limits: each(
        Object.fromEntries(lists.map((list) => [list, canonicalAmounts])),
        fillContainerLists,
      ),
    }),
  }),
  validate: against({ spec: { limits: list(limit) } }),
  allowCreateOnUpdate: true,
};
