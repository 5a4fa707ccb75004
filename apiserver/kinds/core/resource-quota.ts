// Strategy for ResourceQuota. Validates resource names, and that the scopes are compatible with the
// resources and with each other.
import { isJsonObject, type JsonObject } from '../../apimachinery/kube-object.js';
import { column, objectAt, textOr, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { defaults } from '../validation/defaults.js';
import {
  against,
  againstOld,
  atList,
  type Fact,
  facts,
  optional,
  required,
  type Rule,
} from '../validation/validators.js';
import { child, children, text, texts } from '../validation/field-accessors.js';
import { canonicalAmounts, quantities } from '../validation/quantities.js';
import { isQuotaResourceName, isStandardQuotaName } from '../validation/resource-names.js';
import { checkAmount } from '../validation/resource-list.js';
import { withStatus } from '../validation/status.js';
import { format, refused } from '../validation/value-validators.js';

const podScopes = [
  'Terminating',
  'NotTerminating',
  'BestEffort',
  'NotBestEffort',
  'CrossNamespacePodAffinity',
];
const scopes = new Set([...podScopes, 'PriorityClass', 'VolumeAttributesClass']);
const computeNames = /^(?:pods|cpu|memory|(?:requests|limits)\.(?:cpu|memory))$/;

/** Returns true if a quota with this scope may track the resource. */
function fits(scope: string, resource: string): boolean {
  if (scope === 'BestEffort') return resource === 'pods';
  if (scope === 'VolumeAttributesClass')
    return ['persistentvolumeclaims', 'requests.storage'].includes(resource);
  return computeNames.test(resource);
}

const quotaName = format(isQuotaResourceName);

const amounts: Fact = (list, at) => {
  for (const [name, amount] of quantities(isJsonObject(list) ? list : undefined))
    at.check(`[${name}]`, name, (_name, at) => {
      quotaName(name, at);
      checkAmount(name, amount, at);
    });
};

const areOpposed = (names: readonly string[]): boolean =>
  ['BestEffort', 'Terminating'].some(
    (name) => names.includes(name) && names.includes(`Not${name}`),
  );

/** The standard resource names that the quota tracks, and its scope selector. */
interface Counted {
  readonly names: readonly string[];
  readonly selector: JsonObject | undefined;
}

const checkScopes: Rule<Counted> = (spec, at) => {
  const listed = [...texts(spec, 'scopes')];
  const refuse = (why: string): void => {
    at.invalid('scopes', listed, why);
  };
  for (const scope of listed) {
    if (!scopes.has(scope)) refuse('unsupported scope');
    else if (at.scope.names.some((name) => !fits(scope, name)))
      refuse('unsupported scope applied to resource');
  }
  if (areOpposed(listed)) refuse('conflicting scopes');
};

const someValues = required(
  "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector",
);
const noValues = optional(
  refused("must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector"),
);

const expression = facts<Counted>((expression, at) => {
  const scope = text(expression, 'scopeName');
  const operator = text(expression, 'operator');
  const { names, selector } = at.scope;
  if (!scopes.has(scope)) at.invalid('scopeName', scope, 'unsupported scope');
  else if (names.some((name) => !fits(scope, name)))
    at.invalid('', selector, 'unsupported scope applied to resource');
  if (podScopes.includes(scope) && operator !== 'Exists')
    at.invalid('operator', operator, `must be 'Exists' when scope is any of ${podScopeNames}`);
  if (operator === 'In' || operator === 'NotIn')
    at.check('values', expression['values'], someValues);
  else if (operator === 'Exists' || operator === 'DoesNotExist')
    at.check('values', expression['values'], noValues);
  else at.invalid('operator', operator, 'not a valid selector operator');
});

const podScopeNames = podScopes
  .map((scope) => `ResourceQuotaScope${scope}`)
  .join(', ')
  .replace(/, (?=[^,]*$)/, ' or ');

const checkSelector: Rule<Counted> = (spec, at) => {
  const path = 'scopeSelector.matchExpressions';
  const expressions = children(spec, 'scopeSelector', 'matchExpressions');
  at.each(path, expressions, atList(expression));
  if (areOpposed(expressions.map((expression) => text(expression, 'scopeName'))))
    at.invalid(path, [...texts(spec, 'scopes')], 'conflicting scopes');
};

const counted = facts<Counted>(checkScopes, checkSelector);

const spec = facts({ hard: amounts }, (spec, at) => {
  const names = Object.keys(child(spec, 'hard') ?? {})
    .filter(isStandardQuotaName)
    .sort();
  counted(spec, at.with({ names, selector: child(spec, 'scopeSelector') }));
});

const isLimit = (resource: string): boolean => resource.startsWith('limits.');

const quotaUse =
  (wanted: (resource: string) => boolean) =>
  (quota: JsonObject): string =>
    Object.keys(objectAt(quota, 'status', 'hard'))
      .filter(wanted)
      .sort()
      .map((resource) => {
        const used = textOr('0', quota, 'status', 'used', resource);
        return `${resource}: ${used}/${textOr('0', quota, 'status', 'hard', resource)}`;
      })
      .join(', ');

export const resourceQuota: Kind = {
  shortNames: ['quota'],
  returnsDeletedObject: true,
  columns: withNameAndAge(
    column(
      'Request',
      'Usage and hard limit of each resource, except limits.*.',
      quotaUse((it) => !isLimit(it)),
    ),
    column('Limit', 'Usage and hard limit of each limits.* resource.', quotaUse(isLimit)),
  ),

  applyDefaults: defaults({
    spec: defaults({ hard: canonicalAmounts }),
    status: defaults({ hard: canonicalAmounts, used: canonicalAmounts }),
  }),
  ...withStatus(),
  validate: against({ spec }),
  validateUpdate: againstOld((quota, at) => {
    const after = texts(quota, 'spec', 'scopes');
    const before = texts(at.scope, 'spec', 'scopes');
    if ([...after].sort().join() !== [...before].sort().join())
      at.invalid('spec.scopes', [...after], 'field is immutable');
  }),
  validateStatusUpdate: against({ status: { hard: amounts, used: amounts } }),
};
