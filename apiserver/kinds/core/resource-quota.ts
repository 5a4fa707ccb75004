// Strategy for ResourceQuota. Validates resource names, and that the scopes are compatible with the
// resources and with each other.
import { isJsonObject, type JsonObject } from '../../apimachinery/kube-object.js';
import { column, objectAt, scalarOr, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { defaults } from '../validation/defaults.js';
import {
  createValidator,
  createUpdateValidator,
  reportWithoutIndex,
  type FieldValidator,
  objectValidator,
  ifNonEmpty,
  mustBeNonEmpty,
  type ObjectValidator,
} from '../validation/validators.js';
import {
  getObject,
  getObjects,
  getString,
  getStrings,
} from '../../apimachinery/field-accessors.js';
import { canonicalResourceList, quantityEntries } from '../validation/quantities.js';
import { validateQuotaResourceName, isStandardQuotaName } from '../validation/resource-names.js';
import { checkResourceQuantity } from '../validation/resource-list.js';
import { withStatus } from '../validation/status.js';
import { stringFormat, alwaysInvalid } from '../validation/value-validators.js';

const podScopes = [
  'Terminating',
  'NotTerminating',
  'BestEffort',
  'NotBestEffort',
  'CrossNamespacePodAffinity',
];
const scopes = new Set([...podScopes, 'PriorityClass', 'VolumeAttributesClass']);
const computeNames = /^(?:pods|cpu|memory|(?:requests|limits)\.(?:cpu|memory))$/;

function isValidForScope(scope: string, resource: string): boolean {
  if (scope === 'BestEffort') return resource === 'pods';
  if (scope === 'VolumeAttributesClass')
    return ['persistentvolumeclaims', 'requests.storage'].includes(resource);
  return computeNames.test(resource);
}

const quotaName = stringFormat(validateQuotaResourceName);

const quotaResourceList: FieldValidator = (list, ctx) => {
  for (const [name, quantity] of quantityEntries(isJsonObject(list) ? list : undefined))
    ctx.check(`[${name}]`, name, (_name, ctx) => {
      quotaName(name, ctx);
      checkResourceQuantity(name, quantity, ctx);
    });
};

const hasConflictingScopes = (names: readonly string[]): boolean =>
  ['BestEffort', 'Terminating'].some(
    (name) => names.includes(name) && names.includes(`Not${name}`),
  );

/** The standard resource names that the quota tracks, and its scope selector. */
interface QuotaContext {
  readonly names: readonly string[];
  readonly selector: JsonObject | undefined;
}

const checkScopes: ObjectValidator<QuotaContext> = (spec, ctx) => {
  const listed = [...getStrings(spec, 'scopes')];
  const reject = (detail: string): void => {
    ctx.invalid('scopes', listed, detail);
  };
  for (const scope of listed) {
    if (!scopes.has(scope)) reject('unsupported scope');
    else if (ctx.scope.names.some((name) => !isValidForScope(scope, name)))
      reject('unsupported scope applied to resource');
  }
  if (hasConflictingScopes(listed)) reject('conflicting scopes');
};

const valuesRequired = mustBeNonEmpty(
  "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector",
);
const valuesForbidden = ifNonEmpty(
  alwaysInvalid("must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector"),
);

const expression = objectValidator<QuotaContext>((expression, ctx) => {
  const scope = getString(expression, 'scopeName');
  const operator = getString(expression, 'operator');
  const { names, selector } = ctx.scope;
  if (!scopes.has(scope)) ctx.invalid('scopeName', scope, 'unsupported scope');
  else if (names.some((name) => !isValidForScope(scope, name)))
    ctx.invalid('', selector, 'unsupported scope applied to resource');
  if (podScopes.includes(scope) && operator !== 'Exists')
    ctx.invalid('operator', operator, `must be 'Exists' when scope is any of ${podScopeNames}`);
  if (operator === 'In' || operator === 'NotIn')
    ctx.check('values', expression['values'], valuesRequired);
  else if (operator === 'Exists' || operator === 'DoesNotExist')
    ctx.check('values', expression['values'], valuesForbidden);
  else ctx.invalid('operator', operator, 'not a valid selector operator');
});

const podScopeNames = podScopes
  .map((scope) => `ResourceQuotaScope${scope}`)
  .join(', ')
  .replace(/, (?=[^,]*$)/, ' or ');

const checkSelector: ObjectValidator<QuotaContext> = (spec, ctx) => {
  const path = 'scopeSelector.matchExpressions';
  const expressions = getObjects(spec, 'scopeSelector', 'matchExpressions');
  ctx.each(path, expressions, reportWithoutIndex(expression));
  if (hasConflictingScopes(expressions.map((expression) => getString(expression, 'scopeName'))))
    ctx.invalid(path, [...getStrings(spec, 'scopes')], 'conflicting scopes');
};

const scopeChecks = objectValidator<QuotaContext>(checkScopes, checkSelector);

const spec = objectValidator({ hard: quotaResourceList }, (spec, ctx) => {
  const names = Object.keys(getObject(spec, 'hard') ?? {})
    .filter(isStandardQuotaName)
    .sort();
  scopeChecks(spec, ctx.withScope({ names, selector: getObject(spec, 'scopeSelector') }));
});

const isLimit = (resource: string): boolean => resource.startsWith('limits.');

const usageCell =
  (isIncluded: (resource: string) => boolean) =>
  (quota: JsonObject): string =>
    Object.keys(objectAt(quota, 'status', 'hard'))
      .filter(isIncluded)
      .sort()
      .map((resource) => {
        const used = scalarOr('0', quota, 'status', 'used', resource);
        return `${resource}: ${used}/${scalarOr('0', quota, 'status', 'hard', resource)}`;
      })
      .join(', ');

export const resourceQuota: Kind = {
  shortNames: ['quota'],
  returnsDeletedObject: true,
  columns: withNameAndAge(
    column(
      'Request',
      'Usage and hard limit of each resource, except limits.*.',
      usageCell((resource) => !isLimit(resource)),
    ),
    column('Limit', 'Usage and hard limit of each limits.* resource.', usageCell(isLimit)),
  ),

  applyDefaults: defaults({
    spec: defaults({ hard: canonicalResourceList }),
    status: defaults({ hard: canonicalResourceList, used: canonicalResourceList }),
  }),
  ...withStatus(),
  validate: createValidator({ spec }),
  validateUpdate: createUpdateValidator((quota, ctx) => {
    const after = getStrings(quota, 'spec', 'scopes');
    const before = getStrings(ctx.old, 'spec', 'scopes');
    if ([...after].sort().join() !== [...before].sort().join())
      ctx.invalid('spec.scopes', [...after], 'field is immutable');
  }),
  validateStatusUpdate: createValidator({
    status: { hard: quotaResourceList, used: quotaResourceList },
  }),
};
