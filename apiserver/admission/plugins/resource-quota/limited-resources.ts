// Implements `limitedResources` of ResourceQuotaConfiguration: resources that may be consumed only
// if a quota covers them. By default, a resource that no quota names is unlimited.
import { compareUtf8 } from '../../../apimachinery/utf8-compare.ts';
import { qualifiedName } from '../../../apimachinery/api-error.ts';
import { checkFields, struct, stringFields } from '../../../apimachinery/config-file.ts';
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import { getObjects, getString, getStrings } from '../../../apimachinery/field-accessors.ts';
import type { Resource } from '../../../kinds/resource.ts';
import type { QuotaEvaluator } from './evaluators.ts';
import type { ObjectUsage, Quota } from './quota.ts';
import { matchesScopes, parseScopeRequirements, type QuotaScope } from './scopes.ts';

export interface LimitedResource {
  /** The group-qualified resource name, such as `pods`. */
  readonly kind: string;
  /** Substrings of quota resource names (`matchContains`), such as `requests.example.com/gpu`. */
  readonly names: readonly string[];
  readonly scopes: readonly QuotaScope[];
}

const version = 'apiserver.config.k8s.io/v1';

const schema = struct('ResourceQuotaConfiguration', {
  limitedResources: {
    list: struct('LimitedResource', {
      ...stringFields('apiGroup', 'resource'),
      matchContains: { list: 'string' },
      matchScopes: {
        list: struct('ScopedResourceSelectorRequirement', {
          ...stringFields('scopeName', 'operator'),
          values: { list: 'string' },
        }),
      },
    }),
  },
});

/** Throws if the configuration is invalid. */
export function parseLimitedResources(configuration: JsonObject): readonly LimitedResource[] {
  const { apiVersion, kind } = configuration;
  if (kind !== 'ResourceQuotaConfiguration' || apiVersion !== version)
    throw new Error(`expected a ResourceQuotaConfiguration of ${version}`);
  checkFields(configuration, schema);
  return getObjects(configuration, 'limitedResources').map((limited) => ({
    kind: qualifiedName({
      group: getString(limited, 'apiGroup'),
      plural: getString(limited, 'resource'),
    }),
    names: getStrings(limited, 'matchContains'),
    scopes: parseScopeRequirements(limited, 'matchScopes'),
  }));
}

/**
 * Returns an error message if the object consumes a limited resource or scope that no quota covers.
 */
export function checkQuotaCoverage(
  resource: Resource,
  { object, usage }: ObjectUsage,
  evaluator: QuotaEvaluator,
  quotas: readonly Quota[],
  limited: readonly LimitedResource[],
): string | undefined {
  const kind = qualifiedName(resource);
  const substrings = limited.filter((entry) => entry.kind === kind).flatMap(({ names }) => names);
  const matchingQuotas = quotas.filter(({ scopes }) => matchesScopes(object, scopes));
  const counted = new Set(matchingQuotas.flatMap(({ hard }) => [...hard.keys()]));
  const uncovered = [...usage]
    .filter(
      ([name, { nano }]) => nano > 0n && substrings.some((substring) => name.includes(substring)),
    )
    .map(([name]) => name)
    .filter((name) => !counted.has(name) || !evaluator.tracks(name));
  if (uncovered.length > 0)
    return `insufficient quota to consume: ${uncovered.sort(compareUtf8).join(',')}`;
  const matching = (scopes: readonly QuotaScope[]): readonly QuotaScope[] =>
    scopes.filter((scope) => matchesScopes(object, [scope]));
  const coveredScopes = new Set(
    quotas.flatMap(({ scopes }) => matching(scopes)).map(({ name }) => name),
  );
  const uncoveredScopes = limited
    .flatMap(({ scopes }) => matching(scopes))
    .filter(({ name }) => !coveredScopes.has(name));
  if (uncoveredScopes.length === 0) return undefined;
  const formatted = uncoveredScopes.map(
    ({ name, operator, values }) => `{${name} ${operator} [${values.join(' ')}]}`,
  );
  return `insufficient quota to match these scopes: [${formatted.join(' ')}]`;
}
