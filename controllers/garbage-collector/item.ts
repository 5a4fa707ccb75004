// An item identifies an owner or a dependent, whether this server or an extension API server stores
// it.
import { parseApiVersion, type OwnerReference } from '../../apiserver/apimachinery/kube-object.ts';
import { keyFor } from '../../apiserver/apimachinery/object-key.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import { resourceKey, type AggregatedResource } from '../framework/aggregated-apis.ts';
import type { ControllerContext } from '../framework/types.ts';

export type AnyResource = Resource | AggregatedResource;

export interface Item {
  /** `<resource ID>/<namespace>/<name>`, which is unique among all objects. */
  readonly id: string;
  /** The version in which the object was seen. It may have been retired since. */
  readonly resource: AnyResource;
  readonly namespace: string | undefined;
  readonly name: string;
}

export const isAggregated = (resource: AnyResource): resource is AggregatedResource =>
  'isAggregated' in resource;

/** All versions of a resource have the same ID. */
export const resourceId = (resource: AnyResource): string =>
  isAggregated(resource) ? resourceKey(resource) : resource.storage.path;

export const itemOf = (
  resource: AnyResource,
  namespace: string | undefined,
  name: string,
): Item => ({
  id: `${resourceId(resource)}/${keyFor(namespace, name)}`,
  resource,
  namespace,
  name,
});

type Discovery = Pick<ControllerContext, 'api' | 'aggregatedApis'>;

/** Like client-go's discovery RESTMapper, it also accepts a kind in lower case. */
export function findOwnerResource(
  { api, aggregatedApis }: Discovery,
  { apiVersion, kind }: OwnerReference,
): AnyResource | undefined {
  const { group, version } = parseApiVersion(apiVersion);
  const matches = (each: AnyResource): boolean =>
    each.group === group &&
    each.version === version &&
    (each.kind === kind || each.kind.toLowerCase() === kind);
  const resource =
    aggregatedApis?.resources().find(matches) ??
    api.resources.findKind(group, version, kind) ??
    api.resources.all().find(matches);
  // The existence of a kind without `get`, such as TokenReview, cannot be checked.
  return resource?.verbs.includes('get') === true ? resource : undefined;
}

/**
 * Returns the object that a reference names, which is cluster-scoped or in the dependent's
 * namespace. Returns undefined if no served resource can hold it.
 */
export function resolveOwner(
  discovery: Discovery,
  reference: OwnerReference,
  namespace: string | undefined,
): Item | undefined {
  const { name } = reference;
  const resource = findOwnerResource(discovery, reference);
  if (resource === undefined) return undefined;
  if (resource.scope === 'Cluster') return itemOf(resource, undefined, name);
  return namespace === undefined ? undefined : itemOf(resource, namespace, name);
}
