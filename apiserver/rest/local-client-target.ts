// Resolves a local client call to a resource, namespace and name. Arguments are checked at run
// time, because callers may use plain JavaScript.
import { inspect } from 'node:util';
import { ApiError, badRequest } from '../apimachinery/api-error.js';
import { parseApiVersion } from '../apimachinery/kube-object.js';
import type { KindRef, ObjectRef } from '../apimachinery/local-client-types.js';
import type { ResourceRegistry } from '../kinds/resource-registry.js';
import type { Resource } from '../kinds/resource.js';

export interface Target {
  readonly resource: Resource;
  readonly namespace: string | undefined;
  readonly name: string | undefined;
  readonly subresource?: string;
}

type Named = { readonly [Field in keyof KindRef]?: KindRef[Field] | undefined };

/** Resolves a single object, which may not have a name yet. */
export function resolveObjectTarget(resources: ResourceRegistry, ref: ObjectRef): Target {
  const target = resolveCollectionTarget(resources, ref);
  const { name, namespace = 'default' } = isNamed(ref) ? ref : (ref.metadata ?? {});
  return {
    ...target,
    namespace: target.resource.scope === 'Namespaced' ? namespace : undefined,
    name,
  };
}

/** Resolves a collection. Without a namespace or `defaultNamespace`, it spans all namespaces. */
export function resolveCollectionTarget(
  resources: ResourceRegistry,
  ref: Named,
  defaultNamespace?: string,
): Target {
  const input: unknown = ref;
  if (typeof input !== 'object' || input === null) throw invalidRefError(input);
  const { apiVersion, kind, namespace = defaultNamespace } = ref;
  if (!isNonEmptyString(apiVersion) || !isNonEmptyString(kind))
    throw invalidRefError({ apiVersion, kind });
  const { group, version } = parseApiVersion(apiVersion);
  const resource = resources.findKind(group, version, kind);
  if (resource === undefined) {
    const what = `no matches for kind ${JSON.stringify(kind)} in version ${JSON.stringify(apiVersion)}`;
    throw new ApiError(404, 'NotFound', what);
  }
  const isNamespaced = resource.scope === 'Namespaced';
  return { resource, namespace: isNamespaced ? namespace : undefined, name: undefined };
}

const invalidRefError = (input: unknown): ApiError =>
  badRequest(
    `expected an object with apiVersion and kind, such as { apiVersion: 'v1', kind: 'Pod', name: 'web' }, not ${inspect(input)}`,
  );

const isNonEmptyString = (value: unknown): value is string =>
  typeof value === 'string' && value !== '';

const isNamed = (ref: ObjectRef): ref is KindRef & { readonly name: string } =>
  ref.metadata === undefined && 'name' in ref;
