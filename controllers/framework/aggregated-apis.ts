// The view that controllers have of the resources of extension API servers.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { DeleteOptions } from '../../apiserver/apimachinery/local-client-types.ts';
import type { UserInfo } from '../../apiserver/apimachinery/user-info.ts';

export interface AggregatedResource {
  readonly isAggregated: true;
  readonly group: string;
  readonly version: string;
  readonly plural: string;
  readonly kind: string;
  readonly scope: 'Namespaced' | 'Cluster';
  readonly verbs: readonly string[];
}

export interface AggregatedRef {
  readonly resource: AggregatedResource;
  readonly namespace: string | undefined;
  readonly name: string;
}

/** Objects have only their metadata. Each method throws an ApiError on failure. */
export interface AggregatedClient {
  get(ref: AggregatedRef): Promise<KubeObject>;
  list(
    resource: AggregatedResource,
    namespace?: string,
  ): Promise<{ readonly items: readonly KubeObject[]; readonly resourceVersion: string }>;
  watch(
    resource: AggregatedResource,
    resourceVersion: string,
  ): AsyncIterable<{ readonly type: string; readonly object: KubeObject }>;
  delete(
    ref: AggregatedRef,
    options: Pick<DeleteOptions, 'propagationPolicy' | 'preconditions'>,
  ): Promise<void>;
  /** Writes the object's owner references and finalizers, unless it has changed since it was read. */
  updateMetadata(ref: AggregatedRef, object: KubeObject): Promise<void>;
}

export interface AggregatedApis {
  /**
   * Returns the resources that each backend last reported, even if it is now unavailable. Preferred
   * versions come first.
   */
  resources(): readonly AggregatedResource[];
  /** Returns the group versions whose backend does not answer, or whose APIService is unreadable. */
  unavailable(): readonly string[];
  /** Returns those unavailable group versions whose APIService names a Service that does not exist. */
  uninstalled(): readonly string[];
  /** Subscribes to changes of these lists, and returns a function that unsubscribes. */
  onChange(listener: () => void): () => void;
  client(user: UserInfo, signal: AbortSignal): AggregatedClient;
}

/** All versions of a resource have the same key. */
export const resourceKey = ({ plural, group }: AggregatedResource): string => `${plural}.${group}`;

export const groupVersionOf = ({ group, version }: AggregatedResource): string =>
  `${group}/${version}`;

/**
 * Returns one version of each resource that supports all of the verbs: the first that is available,
 * or else the preferred one.
 */
export function resourcesWithVerbs(
  apis: AggregatedApis,
  verbs: readonly string[],
): ReadonlyMap<string, AggregatedResource> {
  const found = new Map<string, AggregatedResource>();
  const unavailable = apis.unavailable();
  const all = apis.resources().filter((each) => verbs.every((verb) => each.verbs.includes(verb)));
  const available = all.filter((each) => !unavailable.includes(groupVersionOf(each)));
  for (const resource of [...available, ...all])
    if (!found.has(resourceKey(resource))) found.set(resourceKey(resource), resource);
  return found;
}
