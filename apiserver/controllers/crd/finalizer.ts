// Finalizes a terminating CRD: deletes its custom resources, waits for their finalizers, then
// removes the CRD's own finalizer. Equivalent to the CRD finalizer of apiextensions-apiserver.
import { AdmissionChain } from '../../admission/chain.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import type { LocalClient } from '../../apimachinery/local-client-types.js';
import { formatTime } from '../../apimachinery/time.js';
import { setCondition, type Condition } from '../../crd/conditions.js';
import { cleanupFinalizer } from '../../crd/crd-strategy.js';
import { isConditionTrue, parseCrd } from '../../crd/crd.js';
import { buildCrdResources } from '../../crd/served-resources.js';
import { ResourceRegistry } from '../../kinds/resource-registry.js';
import type { Resource } from '../../kinds/resource.js';
import { cacheOf, type RestDeps } from '../../rest/rest-deps.js';
import { delayNextPass, bulkDelete, throwFirstDeletionError } from '../framework/bulk-delete.js';
import type { ControllerContext } from '../framework/types.js';
import {
  updateIfUnchanged,
  whileUnchanged,
  loopbackClient,
  objectRef,
  ignoreNotFoundOrConflict,
  type ObjectRef,
} from '../framework/client.js';
import type { WritePrecondition } from '../../storage/preconditions.js';
import { WorkQueue } from '../framework/work-queue.js';

export class CrdFinalizer {
  readonly #deps: RestDeps;
  readonly #crdResource: Resource;
  readonly #context: ControllerContext;
  readonly #client: LocalClient;
  readonly #queue: WorkQueue<string>;
  /**
   * Maps the storage path of custom resources to the name of the CRD that awaits their deletion.
   */
  readonly #waiting = new Map<string, string>();

  constructor(context: ControllerContext, crdResource: Resource) {
    const { deps, signal } = context;
    this.#deps = deps;
    this.#crdResource = crdResource;
    this.#context = context;
    this.#client = loopbackClient(deps, 'crd-finalizer');
    this.#queue = new WorkQueue((name) => this.#finalize(name), context);
    const stop = deps.caches.observe((path) => {
      const name = this.#waiting.get(path);
      if (name !== undefined) this.#queue.add(name, name);
    });
    signal.addEventListener('abort', stop, { once: true });
  }

  onCrdChange(name: string, object: KubeObject): void {
    if (needsFinalizing(object)) this.#queue.add(name, name);
  }

  async #finalize(name: string): Promise<void> {
    const { layout } = this.#deps;
    const object = cacheOf(this.#deps, this.#crdResource).at(name)?.read();
    if (object === undefined || !needsFinalizing(object)) return;
    const stored = this.#storageResource(object);
    if (!isConditionTrue(object, 'Established') || stored === undefined) {
      await this.#removeFinalizer(name, object.metadata.resourceVersion, neverEstablished);
      return;
    }
    const path = layout.path(stored);
    this.#waiting.set(path, name);
    await this.#updateCondition(name, inProgress);
    const seen = await cacheOf(this.#deps, this.#crdResource).get(name, { type: 'fresh' });
    // The CRD no longer exists or a cluster reset restored it, so there is nothing to wait for.
    if (seen?.read().metadata.deletionTimestamp === undefined) {
      this.#waiting.delete(path);
      return;
    }
    const precondition = whileUnchanged(this.#crdResource, name, seen);
    const remaining = await bulkDelete(this.#deps, this.#deletionClient(stored, precondition), [
      stored,
    ]);
    // The removal of a remaining object queues the CRD again.
    if (remaining.length > 0) {
      await delayNextPass(remaining, this.#context);
      throwFirstDeletionError(remaining);
      return;
    }
    this.#waiting.delete(path);
    await this.#removeFinalizer(name, String(seen.revision), completed);
  }

  /**
   * Returns the served resource for the storage version, so that its watchers see the deletions. If
   * that version is not served, returns a temporary descriptor.
   */
  #storageResource(object: KubeObject): Resource | undefined {
    const { caches, convertByWebhook, types } = this.#deps;
    const { stored } = buildCrdResources(parseCrd(object), {
      types,
      definition: () => undefined,
      convertByWebhook,
    });
    if (stored === undefined) return undefined;
    const served = this.#servedResource(stored);
    // Evicts any cache for the temporary descriptor, so that it is never used for a served one.
    if (served === undefined) caches.remove(stored);
    return served ?? stored;
  }

  /** Returns the served custom resource. Ignores a built-in resource that shadows it. */
  #servedResource({ group, version, plural }: Resource): Resource | undefined {
    const resource = this.#deps.resources.find(group, version, plural);
    return resource?.isCustom === true ? resource : undefined;
  }

  /**
   * Returns a client whose deletes succeed only while the CRD is unchanged. It bypasses admission,
   * because an operator's webhooks are often removed before its CRDs, which could then never be
   * deleted.
   */
  #deletionClient(stored: Resource, precondition: WritePrecondition): LocalClient {
    const resources = this.#servedResource(stored)
      ? this.#deps.resources
      : new ResourceRegistry([stored]);
    const rest = { ...this.#deps, resources, admission: new AdmissionChain([]) };
    return loopbackClient(rest, 'crd-finalizer', () => [precondition]);
  }

  async #updateCondition(name: string, condition: Condition): Promise<void> {
    const now = formatTime(this.#deps.clock.now());
    const update = (object: KubeObject): boolean =>
      object.metadata.deletionTimestamp !== undefined && setCondition(object, now, condition);
    await ignoreNotFoundOrConflict(
      this.#client.change(this.#refOf(name), update, { subresource: 'status' }),
    );
  }

  async #removeFinalizer(
    name: string,
    resourceVersion: string | undefined,
    condition: Condition,
  ): Promise<void> {
    const now = formatTime(this.#deps.clock.now());
    const removeFinalizer = (object: KubeObject): boolean => {
      setCondition(object, now, condition);
      const otherFinalizers = (object.metadata.finalizers ?? []).filter(
        (other) => other !== cleanupFinalizer,
      );
      if (otherFinalizers.length > 0) object.metadata.finalizers = otherFinalizers;
      else delete object.metadata.finalizers;
      return true;
    };
    const options = { subresource: 'status' };
    await updateIfUnchanged(
      this.#client,
      this.#refOf(name),
      resourceVersion,
      removeFinalizer,
      options,
    );
  }

  #refOf(name: string): ObjectRef {
    return objectRef(this.#crdResource, undefined, name);
  }
}

/** Returns true if the CRD is being deleted and still has this controller's finalizer. */
const needsFinalizing = ({ metadata: { deletionTimestamp, finalizers } }: KubeObject): boolean =>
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
