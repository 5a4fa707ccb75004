// Implements `limitedResources` of ResourceQuotaConfiguration: resources that may be consumed only
// if a quota covers them. By default, a resource that no quota names is unlimited.
import { compareText } from '../../../apimachinery/utf8-compare.js';
import { qualifiedName } from '../../../apimachinery/api-error.js';
import { checkFields, struct, texts as fieldsOfText } from '../../../apimachinery/config-file.js';
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import { children, text, texts } from '../../../kinds/validation/field-accessors.js';
import type { Resource } from '../../../kinds/resource.js';
import type { Measure } from './evaluators.js';
import type { Charged, Quota } from './quota.js';
import { isWithin, scopesIn, type Scope } from './scopes.js';

export interface Limited {
  /** The group-qualified resource name, such as `pods`. */
  readonly kind: string;
  /** Substrings of quota resource names (`matchContains`), such as `requests.example.com/gpu`. */
  readonly names: readonly string[];
  readonly scopes: readonly Scope[];
}

const version = 'apiserver.config.k8s.io/v1';

const shape = struct('ResourceQuotaConfiguration', {
  limitedResources: {
    list: struct('LimitedResource', {
      ...fieldsOfText('apiGroup', 'resource'),
      matchContains: { list: 'string' },
      matchScopes: {
        list: struct('ScopedResourceSelectorRequirement', {
          ...fieldsOfText('scopeName', 'operator'),
          values: { list: 'string' },
        }),
      },
    }),
  },
});

/** Throws if the configuration is invalid. */
export function readLimited(configuration: JsonObject): readonly Limited[] {
  const { apiVersion, kind } = configuration;
  if (kind !== 'ResourceQuotaConfiguration' || apiVersion !== version)
    throw new Error(`expected a ResourceQuotaConfiguration of ${version}`);
  checkFields(configuration, shape);
  return children(configuration, 'limitedResources').map((limited) => ({
    kind: qualifiedName({ group: text(limited, 'apiGroup'), plural: text(limited, 'resource') }),
    names: texts(limited, 'matchContains'),
    scopes: scopesIn(limited, 'matchScopes'),
  }));
}

/**
 * Returns an error message if the object consumes a limited resource or scope that no quota covers.
 */
export function uncounted(
  resource: Resource,
  { object, usage }: Charged,
  measure: Measure,
  quotas: readonly Quota[],
  limited: readonly Limited[],
): string | undefined {
  const kind = qualifiedName(resource);
  const parts = limited.filter((each) => each.kind === kind).flatMap(({ names }) => names);
  const within = quotas.filter(({ scopes }) => isWithin(object, scopes));
  const counted = new Set(within.flatMap(({ hard }) => [...hard.keys()]));
  const free = [...usage]
    .filter(([name, { nano }]) => nano > 0n && parts.some((part) => name.includes(part)))
    .map(([name]) => name)
    .filter((name) => !counted.has(name) || !measure.counts(name));
  if (free.length > 0) return `insufficient quota to consume: ${free.sort(compareText).join(',')}`;
  const matching = (scopes: readonly Scope[]): readonly Scope[] =>
    scopes.filter((scope) => isWithin(object, [scope]));
  const known = new Set(quotas.flatMap(({ scopes }) => matching(scopes)).map(({ name }) => name));
  const open = limited
    .flatMap(({ scopes }) => matching(scopes))
    .filter(({ name }) => !known.has(name));
  if (open.length === 0) return undefined;
  const shown = open.map(
    ({ name, operator, values }) => `{${name} ${operator} [${values.join(' ')}]}`,
  );
  return `insufficient quota to match these scopes: [${shown.join(' ')}]`;
}
