// Lists and watches the metadata of every aggregated resource that the garbage collector manages.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { UserInfo } from '../../apiserver/apimachinery/user-info.ts';
import { yieldBeforeItem } from '../../runtime/scheduler/yield.ts';
import { sleep } from '../../runtime/time/clock.ts';
import {
  groupVersionOf,
  resourceKey,
  resourcesWithVerbs,
  type AggregatedApis,
  type AggregatedClient,
  type AggregatedResource,
} from '../framework/aggregated-apis.ts';
import { stopOnAbort } from '../framework/leader-election.ts';
import type { ControllerContext } from '../framework/types.ts';
import { absent, unknown, type Absent, type Unknown } from '../framework/lookup.ts';
import { resourceId, type AnyResource, type Item } from './item.ts';
import { ApiError } from '../../apiserver/apimachinery/api-error.ts';

export interface AggregatedInformersDeps extends Pick<ControllerContext, 'clock' | 'signal'> {
  readonly apis: AggregatedApis;
  readonly user: UserInfo;
  readonly onUpsert: (resource: AggregatedResource, object: KubeObject) => void;
  /** It is also called for each object of a resource that is no longer served. */
  readonly onDelete: (resource: AggregatedResource, object: KubeObject) => void;
  /** Called when objects of the resources may have stopped being unknown. */
  readonly onKnown: (resources: readonly AggregatedResource[]) => void;
}

const retryMs = 1_000;

/** The resource, custom and external metrics APIs store no objects, and are often unavailable. */
const metricsApi = /^(custom\.|external\.)?metrics\.k8s\.io\//;

export const unlistedReason = (resource: AnyResource): string =>
  `the extension server has not listed ${resourceId(resource)}`;

/** The state of one resource's informer. */
interface Watched {
  /** The version for the next list. */
  resource: AggregatedResource;
  readonly stop: AbortController;
  /** The objects that were reported, by UID. */
  readonly known: Map<string, readonly [AggregatedResource, KubeObject]>;
  /** True from the end of a list to the end of its watch. */
  isSynced: boolean;
}

export class AggregatedInformers {
  readonly #deps: AggregatedInformersDeps;
  readonly #watched = new Map<string, Watched>();

  constructor(deps: AggregatedInformersDeps) {
    this.#deps = deps;
  }

  start(): void {
    const { apis, signal } = this.#deps;
    stopOnAbort(signal, apis.onChange(this.#update));
    stopOnAbort(signal, this.#update);
    this.#update();
  }

  /** Looks for objects that may depend on an owner, and that have not been reported. */
  findUnseen({ resource, namespace }: Item): Absent | Unknown {
    const { apis } = this.#deps;
    // Deleting an APIService is the remedy for a lost backend, so it must not wait for a backend.
    if (resource.group === 'apiregistration.k8s.io') return absent;
    const uninstalled = apis.uninstalled();
    const discovered = apis.resources().map(groupVersionOf);
    for (const name of apis.unavailable())
      if (!discovered.includes(name) && !uninstalled.includes(name) && !metricsApi.test(name))
        return unknown(`the extension server of ${name} has not answered`);
    for (const { resource: watched } of this.#watched.values()) {
      if (namespace !== undefined && watched.scope === 'Cluster') continue;
      if (this.isUnlisted(watched) && !uninstalled.includes(groupVersionOf(watched)))
        return unknown(unlistedReason(watched));
    }
    return absent;
  }

  /** Returns true if the resource's informer is not current. `onKnown` follows when it is again. */
  isUnlisted(resource: AggregatedResource): boolean {
    const watched = this.#watched.get(resourceKey(resource));
    if (watched === undefined) return false;
    // The watch of a backend that has stopped responding can stay open.
    return (
      !watched.isSynced || this.#deps.apis.unavailable().includes(groupVersionOf(watched.resource))
    );
  }

  readonly #update = (): void => {
    const { apis, signal, onDelete, onKnown } = this.#deps;
    const resources = signal.aborted
      ? new Map<string, AggregatedResource>()
      : resourcesWithVerbs(apis, ['list', 'watch', 'delete']);
    for (const [key, { stop, known }] of this.#watched) {
      if (resources.has(key)) continue;
      stop.abort();
      this.#watched.delete(key);
      for (const entry of known.values()) onDelete(...entry);
    }
    for (const [key, resource] of resources) {
      const running = this.#watched.get(key);
      if (running !== undefined) {
        running.resource = resource;
        continue;
      }
      const watched: Watched = {
        resource,
        stop: new AbortController(),
        known: new Map(),
        isSynced: false,
      };
      this.#watched.set(key, watched);
      void runInformer(watched, this.#deps);
    }
    onKnown(apis.resources());
  };
}

async function runInformer(watched: Watched, deps: AggregatedInformersDeps): Promise<void> {
  const { signal } = watched.stop;
  const client = deps.apis.client(deps.user, signal);
  while (!signal.aborted) {
    try {
      await listAndWatch(client, watched, deps);
      watched.isSynced = false;
    } catch (error) {
      // The status of the APIService reports a backend that fails.
      // Only 405 shows that an announced verb is not served, because a rollout can cause a 404.
      watched.isSynced = error instanceof ApiError && error.code === 405;
    }
    await sleep(deps.clock, retryMs, signal);
  }
}

async function listAndWatch(
  client: AggregatedClient,
  watched: Watched,
  { onUpsert, onDelete, onKnown }: AggregatedInformersDeps,
): Promise<void> {
  const { resource, known } = watched;
  const report = (object: KubeObject, isDeleted: boolean): void => {
    watched.stop.signal.throwIfAborted();
    const { uid = '' } = object.metadata;
    if (isDeleted) known.delete(uid);
    else known.set(uid, [resource, object]);
    (isDeleted ? onDelete : onUpsert)(resource, object);
  };
  const { items, resourceVersion } = await client.list(resource);
  const listed = new Set(items.map(({ metadata }) => metadata.uid));
  for (const [uid, [, object]] of known) if (!listed.has(uid)) report(object, true);
  for (const object of items) {
    await yieldBeforeItem();
    const { uid = '', resourceVersion: current } = object.metadata;
    if (!known.has(uid) || known.get(uid)?.[1].metadata.resourceVersion !== current)
      report(object, false);
  }
  if (!watched.isSynced) {
    watched.isSynced = true;
    onKnown([resource]);
  }
  for await (const { type, object } of client.watch(resource, resourceVersion)) {
    if (type === 'ERROR') return;
    if (type !== 'BOOKMARK') report(object, type === 'DELETED');
  }
}
