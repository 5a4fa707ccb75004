// Finalizes a terminating CRD: deletes its custom resources, waits for their finalizers, then
// removes the CRD's own finalizer. Equivalent to the CRD finalizer of apiextensions-apiserver.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.ts';
import { formatTime } from '../../apiserver/apimachinery/time.ts';
import { setCondition, type Condition } from '../../apiserver/crd/conditions.ts';
import { cleanupFinalizer } from '../../apiserver/crd/crd-strategy.ts';
import { isConditionTrue } from '../../apiserver/crd/crd.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import { delayNextPass, bulkDelete, throwFirstDeletionError } from '../framework/bulk-delete.ts';
import type { ControllerContext } from '../framework/types.ts';
import {
  updateIfUnchanged,
  whileUnchanged,
  loopbackClient,
  objectRef,
  ignoreNotFoundOrConflict,
  type ObjectRef,
} from '../framework/client.ts';
import { WorkQueue } from '../../runtime/concurrency/work-queue.ts';
import { anyVersion, type ControllerApi } from '../framework/controller-api.ts';

export class CrdFinalizer {
  readonly #api: ControllerApi;
  readonly #crdResource: Resource;
  readonly #context: ControllerContext;
  readonly #client: LocalClient;
  readonly #queue: WorkQueue<string>;
  /**
   * Maps the storage path of custom resources to the name of the CRD that awaits their deletion.
   */
  readonly #waiting = new Map<string, string>();

  constructor(context: ControllerContext, crdResource: Resource) {
    const { api, signal } = context;
    this.#api = api;
    this.#crdResource = crdResource;
    this.#context = context;
    this.#client = loopbackClient(api, 'crd-finalizer');
    this.#queue = new WorkQueue((name) => this.#finalize(name), context);
    const stop = api.observeKeys((path) => {
      const name = this.#waiting.get(path);
      if (name !== undefined) this.#queue.add(name, name);
    });
    signal.addEventListener('abort', stop, { once: true });
  }

  onCrdChange(name: string, object: KubeObject): void {
    if (needsFinalizing(object)) this.#queue.add(name, name);
  }

  async #finalize(name: string): Promise<void> {
    const { storage } = this.#api;
    const object = (await this.#api.lister(this.#crdResource).get(name, anyVersion))?.read();
    if (object === undefined || !needsFinalizing(object)) return;
    const stored = storage.storedResourceOf(object);
    if (!isConditionTrue(object, 'Established') || stored === undefined) {
      await this.#removeFinalizer(name, object.metadata.resourceVersion, neverEstablished);
      return;
    }
    const path = storage.layout.path(stored);
    this.#waiting.set(path, name);
    const isServed = this.#api.resources.findPreferred(stored.group, stored.plural) !== undefined;
    await this.#updateCondition(name, isServed ? inProgress : inProgressUnserved);
    const seen = await this.#api.lister(this.#crdResource).get(name);
    // The CRD no longer exists or a cluster reset restored it, so there is nothing to wait for.
    if (seen?.read().metadata.deletionTimestamp === undefined) {
      this.#waiting.delete(path);
      return;
    }
    const precondition = whileUnchanged(this.#crdResource, name, seen);
    // An operator's webhooks are often removed before its CRDs, and would then block every deletion.
    const client = storage.clientWithoutAdmission(stored, {
      fieldManager: 'crd-finalizer',
      preconditions: () => [precondition],
      keepsStoredFields: true,
    });
    const remaining = await bulkDelete(this.#api, client, [stored]);
    // The removal of a remaining object queues the CRD again.
    if (remaining.length > 0) {
      await delayNextPass(remaining, this.#context);
      throwFirstDeletionError(remaining);
      return;
    }
    this.#waiting.delete(path);
    // Once the CRD is gone, nothing can prove that these owners are absent.
    await this.#context.garbageCollector?.collectDependentsOf(stored.kind);
    await this.#removeFinalizer(name, String(seen.revision), completed);
  }

  async #updateCondition(name: string, condition: Condition): Promise<void> {
    const now = formatTime(this.#api.clock.now());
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
    const now = formatTime(this.#api.clock.now());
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

const inProgressUnserved: Condition = {
  ...inProgress,
  message: `${inProgress.message}; if objects have finalizers, serve a version so that they can be removed`,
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
