// Finalizes a terminating CRD: deletes its custom resources, waits for their finalizers, then
// removes the CRD's own finalizer. Equivalent to the CRD finalizer of apiextensions-apiserver.
import { AdmissionChain } from '../../admission/chain.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import type { LocalClient } from '../../apimachinery/local-client-types.js';
import { formatTime } from '../../apimachinery/time.js';
import { setCondition, type Condition } from '../../crd/conditions.js';
import { cleanupFinalizer } from '../../crd/crd-strategy.js';
import { isConditionTrue, readDefinition } from '../../crd/crd.js';
import { customResources } from '../../crd/served-resources.js';
import { Catalog } from '../../kinds/resource-registry.js';
import type { Resource } from '../../kinds/resource.js';
import { cacheOf, type RestDeps } from '../../rest/rest-deps.js';
import { restAfter, sweep, throwObjection } from '../framework/bulk-delete.js';
import type { ControllerContext } from '../framework/types.js';
import {
  changeAsSeen,
  onlyWhile,
  ownClient,
  refOf,
  unlessGone,
  type ObjectRef,
} from '../framework/client.js';
import type { Guard } from '../../storage/preconditions.js';
import { WorkQueue } from '../framework/work-queue.js';

export class CrdCleaner {
  readonly #rest: RestDeps;
  readonly #definitions: Resource;
  readonly #context: ControllerContext;
  readonly #client: LocalClient;
  readonly #queue: WorkQueue<string>;
  /**
   * Maps the storage path of custom resources to the name of the CRD that awaits their deletion.
   */
  readonly #waiting = new Map<string, string>();

  constructor(context: ControllerContext, definitions: Resource) {
    const { rest, signal } = context;
    this.#rest = rest;
    this.#definitions = definitions;
    this.#context = context;
    this.#client = ownClient(rest, 'crd-finalizer');
    this.#queue = new WorkQueue((name) => this.#clean(name), context);
    const stop = rest.caches.observe((path) => {
      const name = this.#waiting.get(path);
      if (name !== undefined) this.#queue.add(name, name);
    });
    signal.addEventListener('abort', stop, { once: true });
  }

  look(name: string, object: KubeObject): void {
    if (isLeaving(object)) this.#queue.add(name, name);
  }

  async #clean(name: string): Promise<void> {
    const { layout } = this.#rest;
    const object = cacheOf(this.#rest, this.#definitions).at(name)?.read();
    if (object === undefined || !isLeaving(object)) return;
    const stored = this.#storedRow(object);
    if (!isConditionTrue(object, 'Established') || stored === undefined) {
      await this.#release(name, object.metadata.resourceVersion, neverEstablished);
      return;
    }
    const path = layout.path(stored);
    this.#waiting.set(path, name);
    await this.#say(name, inProgress);
    const seen = await cacheOf(this.#rest, this.#definitions).get(name, { type: 'fresh' });
    // The CRD no longer exists or a cluster reset restored it, so there is nothing to wait for.
    if (seen?.read().metadata.deletionTimestamp === undefined) {
      this.#waiting.delete(path);
      return;
    }
    const guard = onlyWhile(this.#definitions, name, seen);
    const left = await sweep(this.#rest, this.#clientOf(stored, guard), [stored]);
    // The removal of a remaining object queues the CRD again.
    if (left.length > 0) {
      await restAfter(left, this.#context);
      throwObjection(left);
      return;
    }
    this.#waiting.delete(path);
    await this.#release(name, String(seen.revision), completed);
  }

  /**
   * Returns the served resource for the storage version, so that its watchers see the deletions. If
   * that version is not served, returns a temporary descriptor.
   */
  #storedRow(object: KubeObject): Resource | undefined {
    const { caches, convertByWebhook, types } = this.#rest;
    const { stored } = customResources(readDefinition(object), {
      types,
      definition: () => undefined,
      convertByWebhook,
    });
    if (stored === undefined) return undefined;
    const served = this.#servedRow(stored);
    // Evicts any cache for the temporary descriptor, so that it is never used for a served one.
    if (served === undefined) caches.remove(stored);
    return served ?? stored;
  }

  /** Returns the served custom resource. Ignores a built-in resource that shadows it. */
  #servedRow({ group, version, plural }: Resource): Resource | undefined {
    const row = this.#rest.catalog.find(group, version, plural);
    return row?.isCustom === true ? row : undefined;
  }

  /**
   * Returns a client whose deletes succeed only while the CRD is unchanged. It bypasses admission,
   * because an operator's webhooks are often removed before its CRDs, which could then never be
   * deleted.
   */
  #clientOf(stored: Resource, guard: Guard): LocalClient {
    const catalog = this.#servedRow(stored) ? this.#rest.catalog : new Catalog([stored]);
    const rest = { ...this.#rest, catalog, admission: new AdmissionChain([]) };
    return ownClient(rest, 'crd-finalizer', () => [guard]);
  }

  async #say(name: string, condition: Condition): Promise<void> {
    const now = formatTime(this.#rest.clock.now());
    const say = (object: KubeObject): boolean =>
      object.metadata.deletionTimestamp !== undefined && setCondition(object, now, condition);
    await unlessGone(this.#client.change(this.#refOf(name), say, { subresource: 'status' }));
  }

  async #release(
    name: string,
    resourceVersion: string | undefined,
    condition: Condition,
  ): Promise<void> {
    const now = formatTime(this.#rest.clock.now());
    const release = (object: KubeObject): boolean => {
      setCondition(object, now, condition);
      const kept = (object.metadata.finalizers ?? []).filter((other) => other !== cleanupFinalizer);
      if (kept.length > 0) object.metadata.finalizers = kept;
      else delete object.metadata.finalizers;
      return true;
    };
    const options = { subresource: 'status' };
    await changeAsSeen(this.#client, this.#refOf(name), resourceVersion, release, options);
  }

  #refOf(name: string): ObjectRef {
    return refOf(this.#definitions, undefined, name);
  }
}

/** Returns true if the CRD is being deleted and still has this controller's finalizer. */
const isLeaving = ({ metadata: { deletionTimestamp, finalizers } }: KubeObject): boolean =>
  deletionTimestamp !== undefined && finalizers?.includes(cleanupFinalizer) === true;

const inProgress: Condition = {
  type: 'Terminating',
  status: 'True',
  reason: 'InstanceDeletionInProgress',
  message: 'CustomResource deletion is in progress',
};

const completed: Condition = {
  type: 'Terminating',
  status: 'False',
  reason: 'InstanceDeletionCompleted',
  message: 'removed all instances',
};

const neverEstablished: Condition = {
  type: 'Terminating',
  status: 'False',
  reason: 'NeverEstablished',
  message: 'resource was never established',
};
