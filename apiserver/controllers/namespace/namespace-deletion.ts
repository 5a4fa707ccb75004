// Deletes the contents of a terminating namespace, Pods first (KEP-5080), and then removes its
// `kubernetes` finalizer. It reconciles again whenever an object in that namespace changes.
import { isJsonObject, type JsonObject, type KubeObject } from '../../apimachinery/kube-object.js';
import type { LocalClient } from '../../apimachinery/local-client-types.js';
import { formatTime } from '../../apimachinery/time.js';
import type { Resource } from '../../kinds/resource.js';
import { cacheOf, type RestDeps } from '../../rest/rest-deps.js';
import { namespaceFinalizers } from '../../rest/update-pipeline.js';
import type { StoredEntry } from '../../storage/cache/entry.js';
import { inform } from '../../storage/informer.js';
import { endWith } from '../framework/leader-election.js';
import { deletionConditions, deletionFailed, namespacedKinds } from './remaining-content.js';
import { restAfter, sweep, throwObjection, type Left } from '../framework/bulk-delete.js';
import type { ControllerContext } from '../framework/types.js';
import { changeAsSeen, controllerClient, onlyWhile, refOf } from '../framework/client.js';
import { WorkQueue } from '../framework/work-queue.js';

const finalizer = 'kubernetes';
const user = 'namespace-controller';

export const startNamespaceCleaner = (context: ControllerContext): Promise<void> =>
  new NamespaceCleaner(context).start();

class NamespaceCleaner {
  private readonly context: ControllerContext;
  private readonly rest: RestDeps;
  private readonly queue: WorkQueue<string>;
  private readonly terminating = new Set<string>();
  private readonly client: LocalClient;
  private readonly namespaces: Resource;

  constructor(context: ControllerContext) {
    const { rest } = context;
    this.context = context;
    this.rest = rest;
    this.client = controllerClient(rest, user);
    this.queue = new WorkQueue((name) => this.clean(name), context);
    const namespaces = rest.catalog.find('', 'v1', 'namespaces');
    if (namespaces === undefined) throw new Error('namespaces are not served');
    this.namespaces = namespaces;
  }

  async start(): Promise<void> {
    const unobserve = this.rest.caches.observe((_kind, path) => {
      if (this.terminating.size === 0) return;
      const slash = path.indexOf('/');
      const namespace = path.slice(0, slash);
      if (slash > 0 && this.terminating.has(namespace)) this.queue.add(namespace, namespace);
    });
    endWith(this.context.signal, unobserve);
    await inform({
      ...this.context,
      cache: () => cacheOf(this.rest, this.namespaces),
      tell: ({ path, after }) => {
        if (after === undefined) this.terminating.delete(path);
        else this.look(after);
      },
    }).synced;
  }

  private look(entry: StoredEntry): void {
    if (entry.metadata.deletionTimestamp === undefined) {
      // A cluster reset can restore a namespace that was terminating.
      this.terminating.delete(entry.name);
      return;
    }
    this.terminating.add(entry.name);
    this.queue.add(entry.name, entry.name);
  }

  private async clean(name: string): Promise<void> {
    const { rest } = this;
    const entry = await cacheOf(rest, this.namespaces).get(name, { type: 'fresh' });
    if (entry === undefined || !isLeaving(entry.parse())) return;
    const left = await this.empty(entry);
    const reported = await this.report(entry, left);
    if (left.length === 0) {
      if (reported !== undefined) await this.release(name, reported);
      return;
    }
    await restAfter(left, this.context);
    throwObjection(left);
  }

  /**
   * Deletes all content and returns what remains. Other resources are not deleted while Pods are
   * still terminating. Pods whose deletion was rejected are not waited for.
   */
  private async empty(entry: StoredEntry): Promise<Left[]> {
    const { rest } = this;
    const { name: namespace } = entry;
    const guard = onlyWhile(this.namespaces, namespace, entry);
    const client = controllerClient(rest, user, () => [guard]);
    const kinds = await namespacedKinds(rest);
    const isPods = (row: Resource): boolean => row.group === '' && row.plural === 'pods';
    const pods = await sweep(rest, client, kinds.filter(isPods), namespace);
    if (pods.some(({ objection }) => objection === undefined)) return pods;
    const others = kinds.filter((row) => !isPods(row));
    return [...pods, ...(await sweep(rest, client, others, namespace))];
  }

  /**
   * Updates the namespace's deletion conditions. Returns its resulting resourceVersion, or
   * undefined if it was changed concurrently.
   */
  private async report(
    { name, revision }: StoredEntry,
    left: readonly Left[],
  ): Promise<string | undefined> {
    const report = (object: KubeObject): boolean => {
      const status = isJsonObject(object['status']) ? object['status'] : {};
      const old = Array.isArray(status['conditions'])
        ? status['conditions'].filter(isJsonObject)
        : [];
      // No conditions are needed if everything was deleted in the first pass.
      if (left.length === 0 && old.length === 0) return false;
      const conditions = deletionConditions(left, formatTime(this.rest.clock.now()));
      const merged = mergeConditions(old, conditions);
      if (merged === undefined) return false;
      object['status'] = { ...status, conditions: merged };
      return true;
    };
    return this.change(name, String(revision), report, 'status');
  }

  private async release(name: string, resourceVersion: string): Promise<void> {
    const release = (object: KubeObject): boolean => {
      const spec = isJsonObject(object['spec']) ? object['spec'] : {};
      const kept = namespaceFinalizers(object).filter((other) => other !== finalizer);
      // Safe because the finalizers were validated when the namespace was stored.
      object['spec'] = { ...spec, finalizers: kept as string[] };
      return true;
    };
    await this.change(name, resourceVersion, release, 'finalize');
  }

  private change(
    name: string,
    resourceVersion: string,
    change: (object: KubeObject) => boolean,
    subresource: string,
  ): Promise<string | undefined> {
    const ref = refOf(this.namespaces, undefined, name);
    return changeAsSeen(this.client, ref, resourceVersion, change, { subresource });
  }
}

/** Returns true if the namespace is being deleted and still has this controller's finalizer. */
const isLeaving = (namespace: KubeObject): boolean =>
  namespace.metadata.deletionTimestamp !== undefined &&
  namespaceFinalizers(namespace).includes(finalizer);

/**
 * Merges conditions by type. An equivalent condition keeps its timestamp. Returns undefined if
 * nothing changed.
 */
function mergeConditions(
  old: readonly JsonObject[],
  fresh: readonly JsonObject[],
): JsonObject[] | undefined {
  let isChanged = false;
  const merged = [...old];
  for (const condition of fresh) {
    const at = merged.findIndex((other) => other['type'] === condition['type']);
    const before = merged[at];
    if (before !== undefined && saysTheSame(before, condition)) continue;
    isChanged = true;
    if (at < 0) merged.push(condition);
    else merged[at] = condition;
  }
  return isChanged ? merged : undefined;
}

/**
 * The minimum interval between updates of a deletion error's message. The message may differ on
 * every attempt, and each update of the namespace triggers an immediate retry.
 */
const objectionMs = 30_000;

function saysTheSame(before: JsonObject, now: JsonObject): boolean {
  if (before['status'] !== now['status']) return false;
  if (before['message'] === now['message']) return true;
  return now['reason'] === deletionFailed && timeOf(now) - timeOf(before) < objectionMs;
}

function timeOf({ lastTransitionTime: time }: JsonObject): number {
  return typeof time === 'string' ? Date.parse(time) : 0;
}
