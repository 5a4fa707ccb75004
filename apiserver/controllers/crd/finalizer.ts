// CrdCleaner: a definition that is being deleted goes after its instances. Deletes them all, waits for those that
// finalizers hold, then takes the definition's own finalizer away. apiextensions' finalizing controller does the same.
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
  /** Storage path of the instances -> the definition that waits for them to go. */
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
    // A reset has brought it back, and its instances are nothing to wait for.
    if (seen?.read().metadata.deletionTimestamp === undefined) {
      this.#waiting.delete(path);
      return;
    }
    const guard = onlyWhile(this.#definitions, name, seen);
    const left = await sweep(this.#rest, this.#clientOf(stored, guard), [stored]);
    // Whoever removes the last finalizer wakes this up again.
    if (left.length > 0) {
      await restAfter(left, this.#context);
      throwObjection(left);
      return;
    }
    this.#waiting.delete(path);
    await this.#release(name, String(seen.revision), completed);
  }

  /** The row that serves the stored version, so that its watchers see their objects go; else one made for the purpose. */
  #storedRow(object: KubeObject): Resource | undefined {
    const { caches, convertByWebhook, types } = this.#rest;
    const { stored } = customResources(readDefinition(object), {
      types,
      definition: () => undefined,
      convertByWebhook,
    });
    if (stored === undefined) return undefined;
    const served = this.#servedRow(stored);
    // Nobody is to find this one in the place of a row that is served.
    if (served === undefined) caches.remove(stored);
    return served ?? stored;
  }

  /** A built-in resource of the same name is served in its place, and has nothing to do with it. */
  #servedRow({ group, version, plural }: Resource): Resource | undefined {
    const row = this.#rest.catalog.find(group, version, plural);
    return row?.isCustom === true ? row : undefined;
  }

  /**
   * Deletes instances as long as their definition is on its way out. No webhook or policy is asked: an operator's are often gone
   * before its definitions, and nobody could get rid of these.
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

/** And waits for this controller. */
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
