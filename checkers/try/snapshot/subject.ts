// The input of a check in `frontdesk try`. A `Subject` is one of the user's objects, together with
// a way to look up the objects that it could use, which depends on when each existed. For example,
// a Deployment needs a Secret that exists now, but a pre-install hook's Job needed one when it was
// created.
//
// Lookups take a `type`, which is `Secret` for a built-in kind and `Certificate.cert-manager.io`
// for a custom one.
import type { Kind, Objects, Pod } from '../../../apiserver/kinds/objects.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import { hasPodTemplate, podOf, workloadKinds } from './pods.ts';
import {
  isUserRequest,
  isVisibleIn,
  type AnyObject,
  type Entry,
  type Snapshot,
} from './snapshot.ts';

/** The subject can use an object that existed at some time in this period. */
interface PeriodOfUse {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** Stands for the time of the snapshot, which is later than every recorded time. */
const now = Infinity;

function findPeriodOfUse(entry: Entry, pod: Pod | undefined): PeriodOfUse {
  const { type, isGone, isHook, createdAtMs, deletedAtMs = now } = entry;
  // Helm creates nothing else until a hook's Job or Pod has finished.
  const blocksHelm = isHook && (type === 'Job' || type === 'Pod');
  if (blocksHelm) return { fromMs: createdAtMs, untilMs: createdAtMs };
  if (isGone) return { fromMs: createdAtMs, untilMs: deletedAtMs };
  const runsOnce = type === 'Job' || (type === 'Pod' && pod?.spec.restartPolicy !== 'Always');
  if (isHook || runsOnce) return { fromMs: createdAtMs, untilMs: now };
  // A subject that keeps running needs objects that still exist.
  return { fromMs: now, untilMs: now };
}

/** Caches the Pods of each namespace for the subjects that keep running, which all see the same. */
const currentPods = new WeakMap<Snapshot, Map<string | undefined, Pod[]>>();

export class Subject {
  readonly snapshot: Snapshot;
  readonly entry: Entry;
  readonly object: AnyObject;
  readonly namespace: string | undefined;
  /** The object itself if it is a Pod, or the Pod that its template describes. */
  readonly pod: Pod | undefined;
  readonly #periodOfUse: PeriodOfUse;

  constructor(snapshot: Snapshot, entry: Entry) {
    this.snapshot = snapshot;
    this.entry = entry;
    this.object = entry.object;
    this.namespace = entry.object.metadata.namespace;
    this.pod = podOf(entry);
    this.#periodOfUse = findPeriodOfUse(entry, this.pod);
  }

  /** Whether the subject needs objects that exist now, as a Deployment does and a Job does not. */
  get #keepsRunning(): boolean {
    return this.#periodOfUse.fromMs === now;
  }

  /** Returns the subject's own object if it has this kind. */
  as<K extends Kind>(kind: K): Objects[K] | undefined {
    // Safe because the type was checked.
    return this.entry.type === kind ? (this.object as Objects[K]) : undefined;
  }

  /** Whether another object existed at a time when the subject could use it. */
  canUse({ isGone, createdAtMs, deletedAtMs }: Entry): boolean {
    const { fromMs, untilMs } = this.#periodOfUse;
    if (createdAtMs > untilMs) return false;
    if (!isGone) return true;
    if (deletedAtMs !== undefined) return deletedAtMs >= fromMs;
    // A controller has deleted the object, at an unknown time. That is taken to be just before now,
    // so only a subject that keeps running misses it.
    return !this.#keepsRunning;
  }

  /** Returns the objects that the subject can use, in one namespace or in all of them. */
  list(type: string, namespace?: string): AnyObject[] {
    return this.#usable(this.snapshot.list(type, namespace));
  }

  names(type: string, namespace?: string): string[] {
    return this.list(type, namespace).map(({ metadata }) => metadata.name);
  }

  /** Without a namespace, it finds a cluster-scoped object, or one in any namespace. */
  find(type: string, namespace: string | undefined, name: string): AnyObject | undefined {
    return this.#usable(this.snapshot.named(type, namespace, name)).at(-1);
  }

  #usable(entries: readonly Entry[]): AnyObject[] {
    return entries
      .filter((entry) => this.canUse(entry))
      .map((entry) => this.#stateInPeriodOfUse(entry));
  }

  /**
   * Returns the object without the changes that the user made after the period of use. For
   * example, a pre-upgrade hook sees a ConfigMap without the keys that the upgrade then adds.
   */
  #stateInPeriodOfUse({ object, writes }: Entry): AnyObject {
    const { untilMs } = this.#periodOfUse;
    if (untilMs === now) return object;
    const laterWriteIndex = writes.findIndex(
      ({ request }) => request.endedAtMs > untilMs && isUserRequest(request),
    );
    if (laterWriteIndex === -1) return object;
    return writes[laterWriteIndex - 1]?.object ?? object;
  }

  /** Whether the controller of the workload with this UID has ever created a Pod. */
  hasPods(uid: string): boolean {
    const { snapshot } = this;
    return snapshot
      .list('Pod', this.namespace)
      .some((pod) => snapshot.rootOf(pod)?.object.metadata.uid === uid);
  }

  /** Returns the custom resources of a namespace, and those that are cluster-scoped. */
  customResources(namespace: string | undefined): Entry[] {
    return this.snapshot.customResources
      .filter((entry) => this.canUse(entry))
      .filter(({ object }) => isVisibleIn(namespace, object));
  }

  /**
   * Returns the Pods of a namespace, and those that its workloads describe, because a CronJob or a
   * workload with no replicas has none yet. A custom resource such as a Rollout also counts.
   */
  pods(namespace: string | undefined): Pod[] {
    if (!this.#keepsRunning) return this.#listPods(namespace);
    const podsByNamespace = getOrCompute(currentPods, this.snapshot, () => new Map());
    return getOrCompute(podsByNamespace, namespace, () => this.#listPods(namespace));
  }

  podsInAllNamespaces(): Pod[] {
    return this.pods(undefined);
  }

  #listPods(namespace: string | undefined): Pod[] {
    const builtIn = workloadKinds
      .flatMap((type) => this.snapshot.list(type, namespace))
      .filter((entry) => entry.isUserCreated || entry.type === 'Pod')
      // A NetworkPolicy, for example, may be meant for a hook that has already finished.
      .filter((entry) => this.canUse(entry) || entry.isHook || entry.type === 'Job');
    // These are relabeled as Deployments, so that `podOf` reads their `spec.template`.
    const custom = this.customResources(namespace)
      .filter(({ object }) => hasPodTemplate(object))
      .map((entry) => ({ ...entry, type: 'Deployment' }));
    return [...builtIn, ...custom].flatMap((entry) => podOf(entry) ?? []);
  }
}
