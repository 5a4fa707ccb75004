// Resolves a binding's paramRef to the param objects of its policy, by name or by label selector.
import {
  parseApiVersion,
  type JsonObject,
  type KubeObject,
} from '../../apimachinery/kube-object.ts';
import { labelSelectorFrom } from '../../apimachinery/selectors/label-selector.ts';
import type { ResourceRegistry } from '../../kinds/resource-registry.ts';
import { getString } from '../../apimachinery/field-accessors.ts';
import type { WatchCacheManager } from '../../storage/cache/watch-cache-manager.ts';
import type { Resource } from '../../kinds/resource.ts';
import { namespaceOf } from '../attributes.ts';
import type { AdmissionRequest } from '../chain.ts';
import type { Policy, PolicyBinding } from './policy.ts';

export interface ParamLookup {
  readonly resources: ResourceRegistry;
  readonly caches: WatchCacheManager;
}

/** Describes why a policy cannot be evaluated. */
export interface PolicyConfigError {
  readonly detail: string;
  /** The misconfigured object. Such errors deny the request regardless of validationActions. */
  readonly misconfigured: 'policy' | 'binding';
}

const configError = (misconfigured: 'policy' | 'binding', detail: string): PolicyConfigError => ({
  detail: `failed to configure ${misconfigured}: ${detail}`,
  misconfigured,
});

/** An unknown paramKind is an error even for a binding that has no paramRef or does not match. */
export function findParamResource(
  { paramKind }: Policy,
  { resources }: ParamLookup,
): Resource | PolicyConfigError | undefined {
  if (paramKind === undefined) return undefined;
  const { group, version } = parseApiVersion(paramKind.apiVersion);
  const detail = `failed to find resource referenced by paramKind: '${group}/${version}, Kind=${paramKind.kind}'`;
  return resources.findKind(group, version, paramKind.kind) ?? configError('policy', detail);
}

/** Returns the param objects, or `[undefined]` if the policy is evaluated once without params. */
export async function resolveParams(
  resource: Resource | undefined,
  { params }: PolicyBinding,
  request: AdmissionRequest,
  { caches }: ParamLookup,
): Promise<readonly (KubeObject | undefined)[] | PolicyConfigError> {
  if (resource === undefined || params === undefined) return [undefined];
  const isNamespaced = resource.scope === 'Namespaced';
  if (!isNamespaced && getString(params, 'namespace') !== '')
    return configError(
      'binding',
      'paramRef.namespace must not be provided for a cluster-scoped `paramKind`',
    );
  const namespace = getString(params, 'namespace') || namespaceOf(request);
  if (isNamespaced && namespace === '')
    return configError(
      'binding',
      'cannot use namespaced paramRef in policy binding that matches cluster-scoped resources',
    );
  const cache = caches.for(resource);
  await cache.ready({ type: 'any' });
  const name = getString(params, 'name');
  const entries =
    name === ''
      ? cache.all(isNamespaced ? namespace : undefined).filter(selectorPredicate(params))
      : [cache.at(isNamespaced ? `${namespace}/${name}` : name)].filter(
          (entry) => entry !== undefined,
        );
  if (entries.length > 0) return entries.map((entry) => entry.read());
  return getString(params, 'parameterNotFoundAction') === 'Allow'
    ? []
    : configError(
        'binding',
        'no params found for policy binding with `Deny` parameterNotFoundAction',
      );
}

const selectorPredicate = (params: JsonObject) => {
  const selector = labelSelectorFrom(params['selector']);
  return ({ labels }: { readonly labels: Readonly<Record<string, string>> }): boolean =>
    selector.matches(labels);
};
