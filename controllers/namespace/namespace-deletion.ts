// Deletes the contents of a terminating namespace, Pods first (KEP-5080), and then removes its
// `kubernetes` finalizer. It reconciles again whenever an object in that namespace changes.
import { requireUnchanged, type WritePrecondition } from '../../apiserver/storage/preconditions.ts';
import type { JsonObject, KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.ts';
import { formatTime } from '../../apiserver/apimachinery/time.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import type { StoredEntry } from '../../apiserver/storage/cache/entry.ts';
import { sleep } from '../../runtime/time/clock.ts';
import { deleteAggregatedContent } from './aggregated-content.ts';
import { stopOnAbort } from '../framework/leader-election.ts';
import {
  deletionConditions,
  contentDeletionFailedReason,
  listNamespacedResources,
} from './remaining-content.ts';
import {
  delayNextPass,
  bulkDelete,
  throwFirstDeletionError,
  type RemainingObject,
} from '../framework/bulk-delete.ts';
import type { ControllerContext } from '../framework/types.ts';
import {
  updateIfUnchanged,
  controllerClient,
  controllerUser,
  objectRef,
} from '../framework/client.ts';
import { WorkQueue } from '../../runtime/concurrency/work-queue.ts';
import type { ControllerApi } from '../framework/controller-api.ts';
import { resourceFor } from '../framework/listed-kinds.ts';
import { getStrings, getObject, getObjects } from '../../apiserver/apimachinery/field-accessors.ts';
import { serviceUnavailable, StaleObjectError } from '../../apiserver/apimachinery/api-error.ts';
import { isUnknownState } from '../framework/lookup.ts';
import { listUnservedResources, unservedReason } from '../framework/unserved-resources.ts';

const finalizer = 'kubernetes';
const user = 'namespace-controller';
const pollIntervalMs = 1_000;

export const startNamespaceDeletion = (context: ControllerContext): Promise<void> =>
  new NamespaceDeletionController(context).start();

class NamespaceDeletionController {
  readonly #context: ControllerContext;
  readonly #api: ControllerApi;
  readonly #queue: WorkQueue<string>;
  readonly #terminating = new Set<string>();
  /** The namespaces for which another pass is scheduled. */
  readonly #polled = new Set<string>();
  readonly #client: LocalClient;
  readonly #namespaces: Resource;

  constructor(context: ControllerContext) {
    const { api } = context;
    this.#context = context;
    this.#api = api;
    this.#client = controllerClient(api, user);
    this.#queue = new WorkQueue((name) => this.#reconcile(name), context);
    this.#namespaces = resourceFor(api, 'Namespace');
  }

  async start(): Promise<void> {
    const unobserve = this.#api.observeKeys((_kind, path) => {
      if (this.#terminating.size === 0) return;
      const slash = path.indexOf('/');
      const namespace = path.slice(0, slash);
      if (slash > 0 && this.#terminating.has(namespace)) this.#queue.add(namespace, namespace);
    });
    stopOnAbort(this.#context.signal, unobserve);
    const enqueueAll = (): void => {
      for (const name of this.#terminating) this.#queue.add(name, name);
    };
    stopOnAbort(this.#context.signal, this.#api.resources.onChange(enqueueAll));
    const unsubscribe = this.#context.aggregatedApis?.onChange(enqueueAll);
    if (unsubscribe) stopOnAbort(this.#context.signal, unsubscribe);
    await this.#api.lister(this.#namespaces).watch({
      signal: this.#context.signal,
      onChange: ({ path, after }) => {
        if (after === undefined) this.#terminating.delete(path);
        else this.#onNamespaceChange(after);
      },
    }).synced;
  }

  #onNamespaceChange(entry: StoredEntry): void {
    if (entry.metadata.deletionTimestamp === undefined) {
      // A cluster reset can restore a namespace that was terminating.
      this.#terminating.delete(entry.name);
      return;
    }
    this.#terminating.add(entry.name);
    this.#queue.add(entry.name, entry.name);
  }

  async #reconcile(name: string): Promise<void> {
    const api = this.#api;
    const entry = await api.lister(this.#namespaces).get(name);
    if (entry === undefined || !needsFinalizing(entry.parse())) return;
    // A backend that does not answer may still hold objects of this namespace.
    const unavailable = this.#context.aggregatedApis?.unavailable() ?? [];
    const { generation } = api.resources;
    const remaining = await this.#deleteContent(entry, unavailable);
    // After the change of a CRD, a 404 may only have meant that its version is no longer served.
    if (remaining.length === 0 && generation !== api.resources.generation) {
      this.#queue.add(name, name);
      return;
    }
    const reportedVersion = await this.#updateConditions(entry, remaining, unavailable);
    if (remaining.length === 0 && unavailable.length === 0) {
      if (reportedVersion !== undefined) await this.#removeFinalizer(name, reportedVersion);
      return;
    }
    await delayNextPass(remaining, this.#context);
    throwFirstDeletionError(remaining);
  }

  /**
   * Deletes all content and returns what remains. Other resources are not deleted while Pods are
   * still terminating or cannot be read. Pods whose deletion was rejected are not waited for.
   */
  async #deleteContent(
    entry: StoredEntry,
    unavailable: readonly string[],
  ): Promise<RemainingObject[]> {
    const api = this.#api;
    const { name: namespace } = entry;
    const precondition = this.#whileTerminating(entry);
    const client = controllerClient(api, user, {
      preconditions: () => [precondition],
      keepsStoredFields: true,
    });
    const options = { namespace, propagationPolicy: 'Background' } as const;
    const resources = await listNamespacedResources(api);
    const isPods = (resource: Resource): boolean =>
      resource.group === '' && resource.plural === 'pods';
    const pods = await bulkDelete(api, client, resources.filter(isPods), options);
    const mayBeRunning = ({ deletionError }: RemainingObject): boolean =>
      deletionError === undefined || isUnknownState(deletionError);
    if (pods.some(mayBeRunning)) return pods;
    const others = resources.filter((resource) => !isPods(resource));
    const local = await bulkDelete(api, client, others, options);
    const unserved = (await listUnservedResources(api, namespace)).map((resource) => ({
      resource,
      finalizers: [],
      deletionError: serviceUnavailable(unservedReason(resource)),
    }));
    const aggregated = await this.#deleteAggregated(namespace, unavailable);
    return [...pods, ...local, ...unserved, ...aggregated];
  }

  /**
   * Fences the deletions against a namespace that was recreated or restored. Any other change is
   * harmless, and a webhook may make one for each deletion.
   */
  #whileTerminating(seen: StoredEntry): WritePrecondition {
    const renew = async (): Promise<WritePrecondition> => {
      const latest = await this.#api.lister(this.#namespaces).get(seen.name);
      if (
        latest?.metadata.deletionTimestamp === undefined ||
        latest.metadata.uid !== seen.metadata.uid
      )
        throw new StaleObjectError(this.#namespaces, seen.name);
      return this.#whileTerminating(latest);
    };
    return { ...requireUnchanged(seen), renew };
  }

  async #deleteAggregated(
    namespace: string,
    unavailable: readonly string[],
  ): Promise<RemainingObject[]> {
    const { aggregatedApis: apis, signal, clock } = this.#context;
    if (apis === undefined) return [];
    const client = apis.client(controllerUser(user), signal);
    const remaining = await deleteAggregatedContent(apis, client, namespace, unavailable);
    // No local event reports that these objects are gone.
    if (remaining.length > 0 && !this.#polled.has(namespace)) {
      this.#polled.add(namespace);
      void sleep(clock, pollIntervalMs, signal).then(() => {
        this.#polled.delete(namespace);
        this.#queue.add(namespace, namespace);
      });
    }
    return remaining;
  }

  /**
   * Updates the namespace's deletion conditions. Returns its resulting resourceVersion, or
   * undefined if it was changed concurrently.
   */
  async #updateConditions(
    { name, revision }: StoredEntry,
    remaining: readonly RemainingObject[],
    unavailable: readonly string[],
  ): Promise<string | undefined> {
    const updateConditions = (object: KubeObject): boolean => {
      const old = getObjects(object, 'status', 'conditions');
      const finalizers = [...(object.metadata.finalizers ?? []), ...namespaceFinalizers(object)];
      const isDone = remaining.length + unavailable.length === 0 && finalizers.length === 1;
      // No conditions are needed if the first pass removes the namespace.
      if (isDone && old.length === 0) return false;
      const now = formatTime(this.#api.clock.now());
      const merged = mergeConditions(old, deletionConditions(remaining, unavailable, now));
      if (merged === undefined) return false;
      object['status'] = { ...getObject(object, 'status'), conditions: merged };
      return true;
    };
    return this.#change(name, String(revision), updateConditions, 'status');
  }

  async #removeFinalizer(name: string, resourceVersion: string): Promise<void> {
    const removeFinalizer = (object: KubeObject): boolean => {
      const otherFinalizers = namespaceFinalizers(object).filter((other) => other !== finalizer);

      object['spec'] = { ...getObject(object, 'spec'), finalizers: otherFinalizers };
      return true;
    };
    await this.#change(name, resourceVersion, removeFinalizer, 'finalize');
  }

  #change(
    name: string,
    resourceVersion: string,
    change: (object: KubeObject) => boolean,
    subresource: string,
  ): Promise<string | undefined> {
    const ref = objectRef(this.#namespaces, undefined, name);
    return updateIfUnchanged(this.#client, ref, resourceVersion, change, { subresource });
  }
}

const namespaceFinalizers = (namespace: KubeObject): readonly string[] =>
  getStrings(namespace, 'spec', 'finalizers');

/** Returns true if the namespace is being deleted and still has this controller's finalizer. */
const needsFinalizing = (namespace: KubeObject): boolean =>
  namespace.metadata.deletionTimestamp !== undefined &&
  namespaceFinalizers(namespace).includes(finalizer);

/**
 * Merges conditions by type. An equivalent condition keeps its timestamp. Returns undefined if
 * nothing changed.
 */
function mergeConditions(
  old: readonly JsonObject[],
  desired: readonly JsonObject[],
): JsonObject[] | undefined {
  let isChanged = false;
  const merged = [...old];
  for (const condition of desired) {
    const index = merged.findIndex((other) => other['type'] === condition['type']);
    const before = merged[index];
    if (before !== undefined && isEquivalent(before, condition)) continue;
    isChanged = true;
    if (index < 0) merged.push(condition);
    else merged[index] = condition;
  }
  return isChanged ? merged : undefined;
}

/**
 * The minimum interval between updates of a deletion error's message. The message may differ on
 * every attempt, and each update of the namespace triggers an immediate retry.
 */
const errorUpdateIntervalMs = 30_000;

function isEquivalent(before: JsonObject, after: JsonObject): boolean {
  if (before['status'] !== after['status']) return false;
  if (before['message'] === after['message']) return true;
  return (
    after['reason'] === contentDeletionFailedReason &&
    timeOf(after) - timeOf(before) < errorUpdateIntervalMs
  );
}

function timeOf({ lastTransitionTime: time }: JsonObject): number {
  return typeof time === 'string' ? Date.parse(time) : 0;
}
