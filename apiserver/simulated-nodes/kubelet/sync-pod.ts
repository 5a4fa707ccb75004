// The state machine of a Pod: a pure function from the Pod, its plan and the time to its next
// status. One pass applies every transition that is due, so most Pods need a single write.
import {
  controllerOf,
  isPodFinished,
  isTerminating,
  type Pod,
} from '../../controllers/framework/reconcile/objects.js';
import {
  normalEvent,
  warningEvent,
  type ReconcileContext,
  type Result,
} from '../../controllers/framework/reconcile/reconciler.js';
import { remove, updateStatus } from '../../controllers/framework/reconcile/writes.js';
import {
  byController,
  type ClusterView,
} from '../../controllers/framework/reconcile/object-cache.js';
import { getInt } from '../../kinds/validation/field-accessors.js';
import { restartPolicyOf, type PodPlan } from '../behaviors/plan.js';
import {
  advanceContainer,
  isDue,
  recordEvent,
  stopContainer,
  timeOf,
  waiting,
  type SyncContext,
} from './container.js';
import {
  buildPodStatus,
  containerStates,
  failedStatus,
  hasRun,
  isInitialized,
  phaseOf,
  withRole,
  type ContainerState,
  type PodStatus,
} from './pod-status.js';
import { findMissingReferences, type MissingReference } from './references.js';
import { resize } from './resize.js';

export interface SyncOptions {
  readonly plan: PodPlan;
  readonly isStrict: boolean;
  readonly hostIp: string | undefined;
  /** Called at most once, for a Pod that has no address. */
  readonly allocateIp: () => string;
}

export function syncPod(pod: Pod, options: SyncOptions, context: ReconcileContext): Result {
  const { cluster, nowMs, now } = context;
  const { plan } = options;
  const mustRemove = isTerminating(pod) && pod.metadata.deletionGracePeriodSeconds !== 0;
  const removal = mustRemove ? remove(pod, { gracePeriodSeconds: 0 }) : undefined;
  if (isPodFinished(pod)) return { writes: [removal] };
  if (plan.isManual && !isTerminating(pod)) return {};
  const sync: SyncContext = {
    pod,
    nowMs,
    now,
    startMs: timeOf(pod.status.startTime ?? now),
    earlierFailures: countEarlierFailures(pod, plan, cluster),
    events: [],
    wakeAtMs: Infinity,
  };
  const status = isTerminating(pod)
    ? terminate(sync, plan)
    : (enforceDeadline(sync, plan) ?? run(sync, options, cluster));
  const write = updateStatus(pod, status);
  const isFinished = isPodFinished({ ...pod, status });
  return {
    writes: [write, isFinished ? removal : undefined],
    events: write && sync.events,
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

function enforceDeadline(sync: SyncContext, plan: PodPlan): PodStatus | undefined {
  const { pod, startMs, now } = sync;
  if (!isDue(sync, startMs + (pod.spec.activeDeadlineSeconds ?? Infinity) * 1000)) return undefined;
  const reason = 'DeadlineExceeded';
  const message = 'Pod was active on the node longer than the specified deadline';
  sync.events.push(normalEvent(pod, reason, message));
  return failedStatus(pod, plan, { exitCode: 137, reason, message }, now);
}

function run(sync: SyncContext, options: SyncOptions, cluster: ClusterView): PodStatus {
  const { pod, now } = sync;
  const { plan, hostIp } = options;
  const states = containerStates(pod, plan);
  const conditions = resize(sync, states, cluster);
  const missing = checkReferences(sync, options, cluster);
  const isMounted = states.some(hasRun) || missing.every(({ volume }) => volume === undefined);
  const inits = withRole(states, 'init', 'sidecar');
  // A sidecar that restarts later does not hold up the containers after it.
  const lastStarted = states.findLastIndex(
    (state) => hasRun(state) && state.plan.role !== 'ephemeral',
  );
  let isBlocked = !isMounted;
  for (const [at, state] of states.entries()) {
    const { role, container } = state.plan;
    const error = plan.error ?? missing.find((each) => each.container === container.name)?.message;
    if (isBlocked && role !== 'ephemeral' && !hasRun(state))
      state.status = waiting(
        state.status,
        inits.length > 0 ? 'PodInitializing' : 'ContainerCreating',
      );
    else if (error !== undefined && !hasRun(state)) failConfiguration(sync, state, error);
    else state.status = advanceContainer(sync, state.plan, state.status);
    if (at < inits.length && at >= lastStarted && !isInitialized(state)) isBlocked = true;
  }
  const phase = phaseOf(states);
  if (phase === 'Succeeded' || phase === 'Failed')
    for (const state of withRole(states, 'sidecar', 'ephemeral').filter(hasRun).reverse()) {
      recordKilling(sync, state);
      state.status = stopContainer(state.status, now, 0);
    }
  const base = { ...pod.status, conditions, startTime: pod.status.startTime ?? now };
  if (hostIp !== undefined) Object.assign(base, { hostIP: hostIp, hostIPs: [{ ip: hostIp }] });
  if (isMounted && base.podIP === undefined) {
    const ip = (pod.spec.hostNetwork === true ? hostIp : undefined) ?? options.allocateIp();
    Object.assign(base, { podIP: ip, podIPs: [{ ip }] });
  }
  return buildPodStatus(pod, base, states, { phase, now });
}

/** Returns the missing references that block the Pod, which none do outside strict mode. */
function checkReferences(
  { pod, events }: SyncContext,
  { isStrict }: SyncOptions,
  cluster: ClusterView,
): MissingReference[] {
  const isNew = pod.status.startTime === undefined;
  if (isStrict ? pod.status.phase !== 'Pending' : !isNew) return [];
  const missing = findMissingReferences(pod, cluster);
  for (const { volume, message } of missing) {
    if (!isStrict) {
      const note = 'The simulated Pod starts anyway; with --simulation-strict it would wait.';
      events.push(warningEvent(pod, 'MissingReference', `${message}. ${note}`));
    } else if (volume !== undefined && isNew)
      events.push(warningEvent(pod, 'FailedMount', message));
  }
  return isStrict ? missing : [];
}

function failConfiguration(sync: SyncContext, state: ContainerState, message: string): void {
  if (state.status.state?.waiting?.message !== message)
    recordEvent(sync, state.plan, ['Warning', 'Failed'], `Error: ${message}`);
  state.status = waiting(state.status, 'CreateContainerConfigError', message);
}

function recordKilling(sync: SyncContext, { plan, status }: ContainerState): void {
  if (status.state?.running !== undefined)
    recordEvent(sync, plan, ['Normal', 'Killing'], `Stopping container ${status.name}`);
}

/** Stops the containers, then the sidecars in reverse order, and kills the rest at the deadline. */
function terminate(sync: SyncContext, plan: PodPlan): PodStatus {
  const { pod, now } = sync;
  const { deletionTimestamp, deletionGracePeriodSeconds = 0, generation } = pod.metadata;
  const deadlineMs = timeOf(deletionTimestamp);
  const signaledMs = deadlineMs - deletionGracePeriodSeconds * 1000;
  const states = containerStates(pod, plan);
  const isRunning = ({ status }: ContainerState): boolean => status.state?.running !== undefined;
  const order = [
    ...withRole(states, 'init', 'main', 'ephemeral'),
    ...withRole(states, 'sidecar').reverse(),
  ];
  // A deletion increments the generation, so this is true only in the first pass after it.
  const isFirstPass = getInt(pod.status, 'observedGeneration') !== generation;
  for (const [at, state] of order.entries()) {
    const { container, role, stopAfterMs } = state.plan;
    if (isFirstPass) recordKilling(sync, state);
    const mustWait = role === 'sidecar' && order.slice(0, at).some(isRunning);
    const stopMs = signaledMs + stopAfterMs;
    const isSlow = isRunning(state) && stopAfterMs > 0;
    if (mustWait || (isSlow && !isDue(sync, Math.min(stopMs, deadlineMs)))) continue;
    // A server exits cleanly on SIGTERM, but interrupted work must not count as a success.
    const isServer = role !== 'init' && restartPolicyOf(pod, container, role) === 'Always';
    const exitCode = isSlow && stopMs > deadlineMs ? 137 : isServer ? 0 : 143;
    state.status = stopContainer(state.status, now, exitCode);
  }
  const phase = states.some(isRunning) ? (pod.status.phase ?? 'Running') : phaseOf(states);
  return buildPodStatus(pod, pod.status, states, { phase, now });
}
