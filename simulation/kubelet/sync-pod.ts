// The state machine of a Pod: a function from the Pod, its plan, its memory and the time to its next
// status. One pass applies every transition that is due, so most Pods need a single write.
import { secondsToMs } from '../../apiserver/apimachinery/int64.ts';
import {
  controllerOf,
  findCondition,
  isPodFinished,
  isTerminating,
  withCondition,
  type Pod,
} from '../../apiserver/kinds/objects.ts';
import {
  normalEvent,
  warningEvent,
  type ReconcileContext,
  type Result,
} from '../../controllers/framework/reconcile/reconciler.ts';
import { remove, updateStatus } from '../../controllers/framework/reconcile/writes.ts';
import {
  byController,
  type ClusterView,
} from '../../controllers/framework/reconcile/object-cache.ts';
import type { PodPlan } from '../behaviors/plan.ts';
import {
  awaitingRestart,
  creatingReason,
  stopContainer,
  terminated,
  waiting,
} from './container-status.ts';
import { actionAfter, advanceContainer, isInPostStart } from './container.ts';
import {
  buildPodStatus,
  containerStates,
  exitCodeOf,
  hasRun,
  isInitialized,
  phaseOf,
  withRole,
  type ContainerState,
  type PodStatus,
} from './pod-status.ts';
import { checkReferences, type MissingReference } from './references.ts';
import { resize } from './resize.ts';
import { isRunning, recordKilling, stopContainers } from './stop-containers.ts';
import {
  isDue,
  rememberIfChanged,
  recallTime,
  timeOf,
  type PodMemory,
  type SyncContext,
} from './sync-context.ts';

export interface SyncOptions {
  readonly plan: PodPlan;
  readonly isStrict: boolean;
  /** Why each volume that another Node holds cannot be attached. */
  readonly attachErrors?: readonly string[];
  readonly hostIp: string | undefined;
  /** The pass updates it. */
  readonly memory: PodMemory;
  /** Called at most once, for a Pod that has no address. */
  readonly allocateIp: () => string;
}

export function syncPod(pod: Pod, options: SyncOptions, context: ReconcileContext): Result {
  const { cluster, nowMs, now } = context;
  const { plan, memory } = options;
  // A kubelet confirms that a Pod has stopped by deleting it again without a grace period.
  const mustRemove = isTerminating(pod) && pod.metadata.deletionGracePeriodSeconds !== 0;
  const removal = mustRemove ? remove(pod, { gracePeriodSeconds: 0 }) : undefined;
  if (isPodFinished(pod)) return { writes: [removal] };
  if (plan.isManual && !isTerminating(pod)) return {};
  const sync: SyncContext = {
    pod,
    nowMs,
    now,
    startMs: recallTime({ memory, nowMs }, '/started', timeOf(pod.status.startTime ?? now)),
    earlierFailures: countEarlierFailures(pod, plan, cluster),
    memory,
    events: [],
    wakeAtMs: Infinity,
  };
  const status = isTerminating(pod)
    ? terminate(sync, plan)
    : (reject(sync, plan) ?? enforceDeadline(sync, plan) ?? run(sync, options, cluster));
  const isFinished = isPodFinished({ ...pod, status });
  return {
    writes: [updateStatus(pod, status), isFinished ? removal : undefined],
    events: sync.events,
    requeueAtMs: isFinished ? undefined : sync.wakeAtMs,
  };
}

const indexOf = ({ metadata }: Pod): string | undefined =>
  metadata.annotations?.['batch.kubernetes.io/job-completion-index'];

/** A Job retries with new Pods, so their failures count toward a behavior's `failures`. */
function countEarlierFailures(pod: Pod, { containers }: PodPlan, cluster: ClusterView): number {
  const owner = controllerOf(pod);
  const isCounted = containers.some(({ failures }) => failures > 0 && failures < Infinity);
  if (!isCounted || owner?.kind !== 'Job') return 0;
  return cluster
    .byIndex('Pod', byController, `${pod.metadata.namespace ?? ''}/${owner.uid}`)
    .filter((other) => other.status.phase === 'Failed' && indexOf(other) === indexOf(pod)).length;
}

/** A controller replaces a rejected Pod at once, so without a delay the cluster would never rest. */
const rejectionDelayMs = 10_000;

function reject(sync: SyncContext, { rejection }: PodPlan): PodStatus | undefined {
  const { pod, startMs, now } = sync;
  if (rejection === undefined || pod.status.containerStatuses !== undefined) return undefined;
  const { qosClass, startTime = now } = pod.status;
  if (controllerOf(pod) !== undefined && !isDue(sync, startMs + rejectionDelayMs))
    return { ...pod.status, startTime };
  const { reason, message } = rejection;
  sync.events.push(warningEvent(pod, reason, message));
  return {
    phase: 'Failed',
    reason,
    message: `Pod was rejected: ${message}`,
    qosClass,
    startTime,
    observedGeneration: pod.metadata.generation,
  };
}

function enforceDeadline(sync: SyncContext, plan: PodPlan): PodStatus | undefined {
  const { pod, startMs, now } = sync;
  const { activeDeadlineSeconds = Infinity, terminationGracePeriodSeconds = 30 } = pod.spec;
  if (!isDue(sync, startMs + secondsToMs(activeDeadlineSeconds))) return undefined;
  const reason = 'DeadlineExceeded';
  const message = 'Pod was active on the node longer than the specified deadline';
  if (!sync.memory.has('/expired')) {
    sync.memory.set('/expired', sync.nowMs);
    sync.events.push(normalEvent(pod, reason, message));
  }
  const states = containerStates(pod, plan);
  const sinceMs = Number(sync.memory.get('/expired'));
  stopContainers(sync, states, sinceMs, secondsToMs(terminationGracePeriodSeconds));
  if (states.some(isRunning)) return stillStopping(sync, states);
  return buildPodStatus(pod, { ...pod.status, reason, message }, states, { phase: 'Failed', now });
}

function terminate(sync: SyncContext, plan: PodPlan): PodStatus {
  const { pod, now } = sync;
  const { deletionTimestamp, deletionGracePeriodSeconds = 0 } = pod.metadata;
  const gracePeriodMs = secondsToMs(deletionGracePeriodSeconds);
  const sinceMs = recallTime(sync, '/deleted', timeOf(deletionTimestamp) - gracePeriodMs);
  const states = containerStates(pod, plan);
  stopContainers(sync, states, sinceMs, gracePeriodMs);
  if (states.some(isRunning)) return stillStopping(sync, states);
  return buildPodStatus(pod, pod.status, states, { phase: phaseOf(states), now });
}

const stillStopping = ({ pod, now }: SyncContext, states: readonly ContainerState[]): PodStatus =>
  buildPodStatus(pod, pod.status, states, { phase: pod.status.phase ?? 'Running', now });

function run(sync: SyncContext, options: SyncOptions, cluster: ClusterView): PodStatus {
  const { pod, now } = sync;
  const { plan, hostIp } = options;
  const states = containerStates(pod, plan);
  let conditions = resize(sync, states, cluster);
  const missing = checkReferences(sync, options.isStrict, cluster);
  const hasSandbox =
    states.some(hasRun) || (attach(sync, options) && createSandbox(sync, plan, missing));
  advanceContainers(sync, states, hasSandbox, missing);
  const isRestarting = restartAllIfDue(sync, states);
  const type = 'AllContainersRestarting';
  if (isRestarting || findCondition(conditions, type) !== undefined)
    conditions = withCondition(conditions, { type, status: isRestarting ? 'True' : 'False' }, now);
  const phase = phaseOf(states);
  if (phase === 'Succeeded' || phase === 'Failed')
    for (const state of withRole(states, 'sidecar', 'ephemeral').filter(hasRun).reverse()) {
      recordKilling(sync, state);
      state.status = stopContainer(state.status, now, 0);
    }
  const base = { ...pod.status, conditions, startTime: pod.status.startTime ?? now };
  if (hostIp !== undefined) Object.assign(base, { hostIP: hostIp, hostIPs: [{ ip: hostIp }] });
  const sharedIp = pod.spec.hostNetwork === true ? hostIp : undefined;
  if (base.podIP === undefined && (hasSandbox || sharedIp !== undefined)) {
    const ip = sharedIp ?? options.allocateIp();
    Object.assign(base, { podIP: ip, podIPs: [{ ip }] });
  }
  return buildPodStatus(pod, base, states, { phase, now, hasSandbox });
}

/** Returns true if no other Node holds one of the Pod's volumes. */
function attach(sync: SyncContext, { attachErrors = [] }: SyncOptions): boolean {
  for (const message of attachErrors)
    if (rememberIfChanged(sync, `/${message}`, 1))
      sync.events.push(warningEvent(sync.pod, 'FailedAttachVolume', message));
  return attachErrors.length === 0;
}

/** Returns true when the volumes are mounted and the sandbox exists. */
function createSandbox(
  sync: SyncContext,
  { sandboxError, sandboxAfterMs }: PodPlan,
  missing: readonly MissingReference[],
): boolean {
  if (sandboxError !== undefined && rememberIfChanged(sync, '/sandboxError', sandboxError.message))
    sync.events.push(warningEvent(sync.pod, sandboxError.reason, sandboxError.message));
  const isMounted = missing.every(({ volume }) => volume === undefined);
  return isMounted && sandboxError === undefined && isDue(sync, sync.startMs + sandboxAfterMs);
}

/** The reason of the containers that a `RestartAllContainers` rule has stopped. */
const restartAllReason = 'RestartingAllContainers';

/** Returns true if the container has run since the Pod last started from its first container. */
const hasStarted = (state: ContainerState): boolean =>
  hasRun(state) && state.status.state?.waiting?.reason !== restartAllReason;

/** Advances each container that the ones before it do not hold up. Updates `states`. */
function advanceContainers(
  sync: SyncContext,
  states: readonly ContainerState[],
  hasSandbox: boolean,
  missing: readonly MissingReference[],
): void {
  const initCount = withRole(states, 'init', 'sidecar').length;
  // A sidecar that restarts later does not hold up the containers after it.
  const lastStarted = states.findLastIndex(
    (state) => hasStarted(state) && state.plan.role !== 'ephemeral',
  );
  let isBlocked = !hasSandbox;
  for (const [index, state] of states.entries()) {
    const { plan, status } = state;
    if (isBlocked && plan.role !== 'ephemeral' && !hasStarted(state)) {
      if (!hasRun(state)) state.status = waiting(status, creatingReason(sync.pod));
      continue;
    }
    const configError =
      missing.find(({ container }) => container === status.name)?.message ?? plan.configError;
    state.status = advanceContainer(sync, { ...plan, configError }, status);
    isBlocked ||= index < initCount && index >= lastStarted && !isInitialized(state);
    isBlocked ||= isInPostStart(sync, status);
  }
}

/** Stops every container if one has met a `RestartAllContainers` rule. Updates `states`. */
function restartAllIfDue(sync: SyncContext, states: readonly ContainerState[]): boolean {
  const cause = states.find((state) => {
    const exitCode = exitCodeOf(state);
    // The action cannot be `Restart`, because such a container has left the terminated state.
    return exitCode !== undefined && actionAfter(sync, state.plan, exitCode) !== undefined;
  });
  if (cause === undefined) return false;
  for (const state of withRole(states, 'init', 'sidecar', 'main').filter(hasRun)) {
    const { status } = state;
    const stopped = isRunning(state)
      ? terminated(status, sync.now, { exitCode: 137, reason: restartAllReason })
      : status;
    // Only the container that exited backs off, which keeps a repeated failure from spinning.
    if (state !== cause)
      sync.memory.set(`${status.name}/restartsBeforeBackOff`, status.restartCount);
    const reset = stopped.state?.terminated ? awaitingRestart(stopped) : stopped;
    state.status = waiting(reset, restartAllReason);
  }
  return true;
}
