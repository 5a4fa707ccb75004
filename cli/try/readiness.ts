// Decides whether a workload is ready, and explains from its Pods and Events why it is not.
import type { Event as ApiEvent, ContainerStatus } from 'kubernetes-types/core/v1.js';
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.js';
import {
  apiVersions,
  controllerOf,
  isPodReady,
  type Api,
  type Objects,
  type Observed,
  type Pod,
} from '../../apiserver/controllers/framework/reconcile/objects.js';

export interface Readiness {
  readonly ready: boolean;
  /** A short summary, such as `2/3 ready`. */
  readonly status: string;
  /** Why the workload is not ready. */
  readonly reasons: readonly string[];
  /** Missing references that would block a Pod in a real cluster. */
  readonly warnings: readonly string[];
}

type Progress = Pick<Readiness, 'ready' | 'status'>;
type Event = Observed<ApiEvent>;

function replicas(desired = 0, available = 0, outdated = 0): Progress {
  const status = `${available}/${desired} ready${outdated > 0 ? `, ${outdated} outdated` : ''}`;
  return { ready: available >= desired && outdated <= 0, status };
}

const progressByKind = {
  Deployment: ({ spec, status }: Objects['Deployment']) =>
    replicas(
      spec.replicas,
      status.availableReplicas,
      (status.replicas ?? 0) - (status.updatedReplicas ?? 0),
    ),
  StatefulSet: ({ spec: { updateStrategy, ...spec }, status }: Objects['StatefulSet']) => {
    const held =
      updateStrategy?.type === 'OnDelete' ? Infinity : updateStrategy?.rollingUpdate?.partition;
    const outdated = status.replicas - (status.updatedReplicas ?? 0) - (held ?? 0);
    return replicas(spec.replicas, status.availableReplicas, outdated);
  },
  DaemonSet: ({ spec, status }: Objects['DaemonSet']) =>
    replicas(
      status.desiredNumberScheduled,
      status.numberAvailable,
      spec.updateStrategy?.type === 'OnDelete'
        ? 0
        : status.currentNumberScheduled - (status.updatedNumberScheduled ?? 0),
    ),
  ReplicaSet: ({ spec, status }: Objects['ReplicaSet']) =>
    replicas(spec.replicas, status.availableReplicas),
  ReplicationController: ({ spec, status }: Objects['ReplicationController']) =>
    replicas(spec.replicas, status.availableReplicas),
  Job: ({ status: { conditions = [] } }: Objects['Job']) => {
    const state = ['Complete', 'Failed', 'Suspended'].find((name) =>
      conditions.some(({ type, status }) => type === name && status === 'True'),
    );
    const ready = state === 'Complete' || state === 'Suspended';
    return { ready, status: state?.toLowerCase() ?? 'not complete' };
  },
  Pod: (pod: Pod) => {
    if (pod.status.phase === 'Succeeded') return { ready: true, status: 'complete' };
    if (isPodReady(pod)) return { ready: true, status: 'ready' };
    return { ready: false, status: pod.status.phase === 'Failed' ? 'failed' : 'not ready' };
  },
};

// Safe because the table is a literal.
const workloadKinds = Object.keys(progressByKind) as (keyof typeof progressByKind)[];

/** The workloads, Pods and Warning Events of a cluster at one time. */
export class Workloads {
  readonly #byUid = new Map<string, { object: Observed; progress: Progress }>();
  readonly #dependents = new Map<string, Observed[]>();
  readonly #events = new Map<string, Event[]>();

  static async read(client: LocalClient): Promise<Workloads> {
    const workloads = new Workloads();
    for (const kind of workloadKinds) {
      // Safe because each list holds the kind that its function expects.
      const progressOf = progressByKind[kind] as (object: Observed) => Progress;
      const { items } = await client.list<Observed>({ apiVersion: apiVersions[kind], kind });
      for (const item of items) {
        const object = { ...item, kind };
        workloads.#byUid.set(object.metadata.uid, { object, progress: progressOf(object) });
        append(workloads.#dependents, controllerOf(object)?.uid, object);
      }
    }
    const { items } = await client.list<Event>(
      { apiVersion: 'v1', kind: 'Event' },
      { fieldSelector: 'type=Warning' },
    );
    for (const event of items) append(workloads.#events, event.involvedObject.uid, event);
    return workloads;
  }

  /** Returns undefined if the object is not a workload. */
  readinessOf(uid: string): Readiness | undefined {
    const found = this.#byUid.get(uid);
    if (found === undefined) return undefined;
    const family = this.#withDependents(found.object);
    const warnings = family
      .flatMap(({ metadata }) => this.#events.get(metadata.uid) ?? [])
      .filter(({ reason }) => reason === 'MissingReference')
      .map(({ message = '' }) => message);
    const reasons = found.progress.ready ? [] : family.flatMap((each) => this.#explain(each));
    return { ...found.progress, reasons: [...new Set(reasons)], warnings: [...new Set(warnings)] };
  }

  #withDependents(object: Observed): Observed[] {
    const dependents = this.#dependents.get(object.metadata.uid) ?? [];
    return [object, ...dependents.flatMap((each) => this.#withDependents(each))];
  }

  #explain(object: Observed): string[] {
    if (this.#byUid.get(object.metadata.uid)?.progress.ready === true) return [];
    const latestEvent = (this.#events.get(object.metadata.uid) ?? [])
      .filter(({ reason }) => reason !== 'MissingReference')
      .sort((a, b) => (a.lastTimestamp ?? '').localeCompare(b.lastTimestamp ?? ''))
      .slice(-1)
      .map(({ reason = '', message = '' }) => `${reason}: ${message}`);
    // Safe because the kind was checked.
    return object.kind === 'Pod' ? explainPod(object as Pod, latestEvent) : latestEvent;
  }
}

function append<T>(lists: Map<string, T[]>, key: string | undefined, item: T): void {
  if (key === undefined) return;
  const list = lists.get(key) ?? [];
  list.push(item);
  lists.set(key, list);
}

function explainPod({ spec, status }: Pod, latestEvent: string[]): string[] {
  const falseCondition = (name: string): string[] =>
    (status.conditions ?? [])
      .filter((condition) => condition.type === name && condition.status === 'False')
      .map(({ reason = '', message = '' }) => `${reason}: ${message}`);
  if (spec.nodeName === undefined) {
    const reasons = falseCondition('PodScheduled');
    return reasons.length > 0 ? reasons : [`not scheduled by ${spec.schedulerName ?? ''}`];
  }
  const containers = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
  if (containers.length === 0) return [`no kubelet has started the Pod on ${spec.nodeName}`];
  const reasons = containers.flatMap(explainContainer);
  if (reasons.length > 0) return reasons;
  return latestEvent.length > 0 ? latestEvent : falseCondition('Ready');
}

/** Returns nothing for a container that is well, or that waits for the rest of its Pod. */
function explainContainer({ name, ready, state, lastState }: Api<ContainerStatus>): string[] {
  const { waiting, terminated } = state ?? {};
  const exit = terminated ?? lastState?.terminated;
  const exitText = exit && `exit code ${exit.exitCode} (${exit.reason ?? 'unknown reason'})`;
  const isStarting = ['PodInitializing', 'ContainerCreating'].includes(waiting?.reason ?? '');
  if (ready || isStarting || terminated?.exitCode === 0) return [];
  if (terminated !== undefined) return [`container ${name}: ${exitText ?? ''}`];
  if (waiting === undefined) return [`container ${name}: running, but not ready`];
  return [`container ${name}: ${waiting.reason ?? ''}: ${exitText ?? waiting.message ?? ''}`];
}
