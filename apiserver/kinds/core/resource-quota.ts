// Strategy for ResourceQuota. Validates resource names, and that the scopes are compatible with the
// resources and with each other.
// See https://kubernetes.io/docs/concepts/policy/resource-quotas/#quota-scopes.
import { isJsonObject, type JsonObject } from '../../apimachinery/kube-object.ts';
import { compareQuantities, formatQuantity } from '../../apimachinery/quantity.ts';
import { asQuantity } from '../validation/quantities.ts';
import { column, objectAt, scalarOr, withNameAndAge } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { defaults } from '../validation/defaults.ts';
import {
  createValidator,
  createUpdateValidator,
  reportWithoutIndex,
  type FieldValidator,
  objectValidator,
  ifNonEmpty,
  mustBeNonEmpty,
  createStatusValidator,
} from '../validation/validators.ts';
import {
  getObject,
  getObjects,
  getString,
  getStrings,
  listOrNull,
} from '../../apimachinery/field-accessors.ts';
import { canonicalResourceList, quantityEntries } from '../validation/quantities.ts';
import { validateQuotaResourceName, isStandardQuotaName } from '../validation/resource-names.ts';
import { adviseResourceName, checkResourceQuantity } from '../validation/resource-list.ts';
import { withStatus } from '../validation/status.ts';
import type { ValidationContext } from '../validation/validation-context.ts';
import { stringFormat, alwaysInvalid } from '../validation/value-validators.ts';
import { equalJson } from '../../apimachinery/json/json.ts';

const podScopes = [
  'Terminating',
  'NotTerminating',
  'BestEffort',
  'NotBestEffort',
  'CrossNamespacePodAffinity',
];
const supportedScopes = new Set([...podScopes, 'PriorityClass', 'VolumeAttributesClass']);
const computeNames = /^(?:pods|cpu|memory|(?:requests|limits)\.(?:cpu|memory))$/;

/** Returns true if a quota with this scope may track the resource. */
function isValidForScope(scope: string, resource: string): boolean {
  if (scope === 'BestEffort') return resource === 'pods';
  if (scope === 'VolumeAttributesClass')
    return ['persistentvolumeclaims', 'requests.storage'].includes(resource);
  return computeNames.test(resource);
}

/** Only the standard resources of `spec.hard` count. Any scope may track an extended resource. */
const canTrackAll = (scope: string, spec: JsonObject): boolean =>
  Object.keys(getObject(spec, 'hard') ?? {})
    .filter(isStandardQuotaName)
    .every((resource) => isValidForScope(scope, resource));

const quotaName = stringFormat(validateQuotaResourceName, adviseResourceName);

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

/** Checks `spec.scopes`. */
function checkScopes(spec: JsonObject, ctx: ValidationContext): void {
  const listed = [...getStrings(spec, 'scopes')];
  const reject = (detail: string): void => {
    ctx.invalid('scopes', listed, detail);
  };
  for (const scope of listed) {
    if (!supportedScopes.has(scope)) reject('unsupported scope');
    else if (!canTrackAll(scope, spec)) reject('unsupported scope applied to resource');
  }
  if (hasConflictingScopes(listed)) reject('conflicting scopes');
}

const valuesRequired = mustBeNonEmpty(
  "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector",
);
const valuesForbidden = ifNonEmpty(
  alwaysInvalid("must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector"),
);

/** Checks one item of `spec.scopeSelector.matchExpressions`. */
function checkExpression(expression: JsonObject, spec: JsonObject, ctx: ValidationContext): void {
  const scope = getString(expression, 'scopeName');
  const operator = getString(expression, 'operator');
  if (!supportedScopes.has(scope)) ctx.invalid('scopeName', scope, 'unsupported scope');
  else if (!canTrackAll(scope, spec))
    ctx.invalid('', getObject(spec, 'scopeSelector'), 'unsupported scope applied to resource');
  if (podScopes.includes(scope) && operator !== 'Exists')
    ctx.invalid('operator', operator, `must be 'Exists' when scope is any of ${podScopeNames}`);
  if (operator === 'In' || operator === 'NotIn')
    ctx.check('values', expression['values'], valuesRequired);
  else if (operator === 'Exists' || operator === 'DoesNotExist')
    ctx.check('values', expression['values'], valuesForbidden);
  else ctx.invalid('operator', operator, 'not a valid selector operator');
}

const podScopeNames = podScopes
  .map((scope) => `ResourceQuotaScope${scope}`)
  .join(', ')
  .replace(/, (?=[^,]*$)/, ' or ');

function checkSelector(spec: JsonObject, ctx: ValidationContext): void {
  const path = 'scopeSelector.matchExpressions';
  const expressions = getObjects(spec, 'scopeSelector', 'matchExpressions');
  const validateItem = objectValidator((expression, itemCtx) => {
    checkExpression(expression, spec, itemCtx);
  });
  ctx.each(path, expressions, reportWithoutIndex(validateItem));
  if (hasConflictingScopes(expressions.map((expression) => getString(expression, 'scopeName'))))
    ctx.invalid(path, [...getStrings(spec, 'scopes')], 'conflicting scopes');
}

const spec = objectValidator({ hard: quotaResourceList }, checkScopes, checkSelector);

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

/** Warns about each resource whose quota for requests is higher than that for limits. */
function findRequestsAboveLimits(quota: JsonObject): string[] {
  const hard = getObject(quota, 'spec', 'hard') ?? {};
  return ['cpu', 'memory', 'storage', 'ephemeral-storage'].flatMap((resource) => {
    const hasShortName = resource === 'cpu' || resource === 'memory';
    const fullName = `requests.${resource}`;
    const requestName = hasShortName && !(fullName in hard) ? resource : fullName;
    const limitName = `limits.${resource}`;
    const [request, limit] = [asQuantity(hard[requestName]), asQuantity(hard[limitName])];
    if (request === undefined || limit === undefined || compareQuantities(request, limit) <= 0)
      return [];
    return `ResourceQuota ${requestName} (${formatQuantity(request)}) should be less than ${limitName} (${formatQuantity(limit)})`;
  });
}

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
    if (!equalJson([...new Set(after)].sort(), [...new Set(before)].sort()))
      ctx.invalid('spec.scopes', listOrNull(after), 'field is immutable');
  }),
  warnings: (quota, old, release) =>
    old === undefined && release.hasRule(35) ? findRequestsAboveLimits(quota) : [],
  validateStatusUpdate: createStatusValidator({
    status: { hard: quotaResourceList, used: quotaResourceList },
  }),
  checksNameOn: ['create'],
};
