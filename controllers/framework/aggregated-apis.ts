// The view that controllers have of the resources of extension API servers.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.js';
import type { DeleteOptions } from '../../apiserver/apimachinery/local-client-types.js';
import type { UserInfo } from '../../apiserver/apimachinery/user-info.js';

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
  /** Subscribes to changes of either list, and returns a function that unsubscribes. */
  onChange(listener: () => void): () => void;
  client(user: UserInfo, signal: AbortSignal): AggregatedClient;
}

/** All versions of a resource have the same key. */
export const resourceKey = ({ plural, group }: AggregatedResource): string => `${plural}.${group}`;

/** Returns the preferred version of each resource that supports all of the verbs. */
export function resourcesWithVerbs(
  apis: AggregatedApis,
  verbs: readonly string[],
): ReadonlyMap<string, AggregatedResource> {
  const found = new Map<string, AggregatedResource>();
  // In reverse order, the preferred version is set last and replaces the others.
  for (const resource of apis.resources().toReversed())
    if (verbs.every((verb) => resource.verbs.includes(verb)))
      found.set(resourceKey(resource), resource);
  return found;
}
