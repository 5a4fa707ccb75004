// The input of a check: one of the user's objects, and the objects that existed during its lifetime.
import type { CoreV1 } from '../../../schemas/built-in-types.js';
import {
  isTerminating,
  type Kind,
  type Objects,
  type Pod,
} from '../../../apiserver/kinds/objects.js';
import { getObject, getObjects } from '../../../apiserver/apimachinery/field-accessors.js';
import { isUserRequest, type AnyObject, type Entry, type History } from '../history.js';

const templatePaths: Readonly<Record<string, readonly string[]>> = {
  CronJob: ['jobTemplate', 'spec', 'template'],
  DaemonSet: ['template'],
  Deployment: ['template'],
  Job: ['template'],
  ReplicaSet: ['template'],
  ReplicationController: ['template'],
  StatefulSet: ['template'],
};

export const labelOf = ({ kind, metadata }: AnyObject): string => `${kind} ${metadata.name}`;

/** Returns the Pod itself, or the Pod that a workload's template describes, under its name. */
export function podOf({ type, object }: Entry): Pod | undefined {
  // Safe because the type was checked.
  if (type === 'Pod') return object as Pod;
  const path = templatePaths[type];
  const template = path && getObject(object, 'spec', ...path);
  if (template === undefined) return undefined;
  // Safe because the API server has validated the template.
  const { metadata, spec } = template as CoreV1.PodTemplateSpec & Pick<Pod, 'spec'>;
  const { name, namespace, uid, resourceVersion, creationTimestamp } = object.metadata;
  const identity = { name, namespace, uid, resourceVersion, creationTimestamp };
  // Safe because template metadata is a subset of object metadata.
  const merged = { ...metadata, ...identity } as Pod['metadata'];
  return { apiVersion: 'v1', kind: 'Pod', metadata: merged, spec, status: {} };
}

/** Returns the Pods that exist and are not being deleted. */
export const livePods = (history: History, namespace?: string): Pod[] =>
  history
    .list('Pod', namespace)
    .filter(({ isGone, object }) => !isGone && !isTerminating(object))
    .flatMap((entry) => podOf(entry) ?? []);

const sharedPods = new WeakMap<History, Map<string | undefined, Pod[]>>();

export class Subject {
  readonly history: History;
  readonly entry: Entry;
  readonly object: AnyObject;
  readonly namespace: string | undefined;
  readonly pod: Pod | undefined;
  /** The subject can use the objects that existed at some time in this interval. */
  readonly #fromMs: number;
  readonly #untilMs: number;

  constructor(history: History, entry: Entry) {
    this.history = history;
    this.entry = entry;
    this.object = entry.object;
    this.namespace = entry.object.metadata.namespace;
    this.pod = podOf(entry);
    const { type, isGone, isHook, createdAtMs, deletedAtMs = Infinity } = entry;
    const runsOnce =
      type === 'Job' || (type === 'Pod' && this.pod?.spec.restartPolicy !== 'Always');
    // A subject that keeps running needs its objects at the end, which Infinity stands for.
    this.#fromMs = isGone || isHook || runsOnce ? createdAtMs : Infinity;
    // Helm creates nothing else until a hook's Job or Pod has finished.
    const blocksHelm = isHook && (type === 'Job' || type === 'Pod');
    this.#untilMs = blocksHelm ? createdAtMs : isGone ? deletedAtMs : Infinity;
  }

  /** Returns the object if it has this kind. */
  as<K extends Kind>(kind: K): Objects[K] | undefined {
    // Safe because the type was checked.
    return this.entry.type === kind ? (this.object as Objects[K]) : undefined;
  }

  /** Whether the object existed at a time when the subject could use it. */
  canUse({ isGone, createdAtMs, deletedAtMs = Number.MAX_VALUE }: Entry): boolean {
    // A deletion without a time, as by a controller, is later than any time but `Infinity`.
    return createdAtMs <= this.#untilMs && (!isGone || deletedAtMs >= this.#fromMs);
  }

  /** Returns the objects that the subject can use, as they were at the end of its interval. */
  list(type: string, namespace?: string): AnyObject[] {
    return this.#usable(this.history.list(type, namespace));
  }

  find(type: string, namespace: string | undefined, name: string): AnyObject | undefined {
    return this.#usable(this.history.named(type, namespace, name)).at(-1);
  }

  #usable(entries: readonly Entry[]): AnyObject[] {
    return entries
      .filter((entry) => this.canUse(entry))
      .map(({ object, writes }) => {
        if (this.#untilMs === Infinity) return object;
        const firstLater = writes.findIndex(
          ({ request }) => request.endedAtMs > this.#untilMs && isUserRequest(request),
        );
        return writes[firstLater - 1]?.object ?? object;
      });
  }

  /** Whether the controller of the workload with this UID has ever created a Pod. */
  hasPods(uid: string): boolean {
    const { history } = this;
    return history
      .list('Pod', this.namespace)
      .some((pod) => history.rootOf(pod)?.object.metadata.uid === uid);
  }

  customResources(namespace: string | undefined): Entry[] {
    return this.history.customResources
      .filter((entry) => this.canUse(entry))
      .filter(({ object }) => (object.metadata.namespace ?? namespace) === namespace);
  }

  /**
   * Returns the Pods of a namespace, and those that its workloads describe, because a CronJob or a
   * workload with no replicas has none yet. A custom resource such as a Rollout also counts.
   */
  pods(namespace: string | undefined): Pod[] {
    // All subjects that keep running see the same Pods, so they share the list.
    const isShared = this.#fromMs === Infinity && this.#untilMs === Infinity;
    if (!isShared) return this.#listPods(namespace);
    const lists = sharedPods.get(this.history) ?? new Map<string | undefined, Pod[]>();
    const pods = lists.get(namespace) ?? this.#listPods(namespace);
    sharedPods.set(this.history, lists.set(namespace, pods));
    return pods;
  }

  #listPods(namespace: string | undefined): Pod[] {
    const builtIn = [...Object.keys(templatePaths), 'Pod']
      .flatMap((type) => this.history.list(type, namespace))
      .filter((entry) => entry.isUserCreated || entry.type === 'Pod')
      // A NetworkPolicy, for example, may be meant for a hook that has already finished.
      .filter((entry) => this.canUse(entry) || entry.isHook || entry.type === 'Job');
    // These are relabeled as Deployments, so that `podOf` reads their `spec.template`.
    const custom = this.customResources(namespace)
      .filter(({ object }) => getObjects(object, 'spec', 'template', 'spec', 'containers').length)
      .map((entry) => ({ ...entry, type: 'Deployment' }));
    return [...builtIn, ...custom].flatMap((entry) => podOf(entry) ?? []);
  }
}
