// The state machine of one container. Its whole state is its ContainerStatus, so it continues from
// the stored Pod after a restart. Timestamps have whole seconds, so a delay can end a second early.
import { createHash } from 'node:crypto';
import type * as core from 'kubernetes-types/core/v1.js';
import type { Api, Pod } from '../../controllers/framework/reconcile/objects.js';
import type { Event } from '../../controllers/framework/reconcile/reconciler.js';
import { getObjects, getString, valueAt } from '../../kinds/validation/field-accessors.js';
import { restartPolicyOf, type ContainerPlan, type Run } from '../behaviors/plan.js';

export type ContainerStatus = Api<core.ContainerStatus>;
export type Terminated = Api<core.ContainerStateTerminated>;

/** The inputs of one pass over a Pod, and the Events and timer that the pass produces. */
export interface SyncContext {
  readonly pod: Pod;
  readonly nowMs: number;
  readonly now: string;
  /** When the kubelet accepted the Pod. */
  readonly startMs: number;
  /** The number of failed attempts in earlier Pods of the same Job. */
  readonly earlierFailures: number;
  readonly events: Event[];
  wakeAtMs: number;
}

const initialBackOffMs = 10_000;
const maxBackOffMs = 300_000;
/** A container that ran for this long restarts without back-off. */
const stableRunMs = 600_000;

const backOffMs = (failures: number): number =>
  failures === 0 ? 0 : Math.min(initialBackOffMs * 2 ** (failures - 1), maxBackOffMs);

/** Returns true if the time has come, and otherwise schedules a pass for it. */
export function isDue(sync: SyncContext, atMs: number): boolean {
  if (atMs <= sync.nowMs) return true;
  sync.wakeAtMs = Math.min(sync.wakeAtMs, atMs);
  return false;
}

/** A missing timestamp, as in a status that a test wrote, is long ago. */
export const timeOf = (timestamp: string | undefined): number => Date.parse(timestamp ?? '') || 0;

const listFields = {
  init: 'initContainers',
  sidecar: 'initContainers',
  main: 'containers',
  ephemeral: 'ephemeralContainers',
};

export function recordEvent(
  { pod, events }: SyncContext,
  { container, role }: ContainerPlan,
  [type, reason]: readonly [Event['type'], string],
  message: string,
): void {
  const fieldPath = `spec.${listFields[role]}{${container.name}}`;
  events.push({ type, object: pod, reason, message, fieldPath });
}

export const initialStatus = ({ container }: ContainerPlan): ContainerStatus => ({
  name: container.name,
  state: {},
  lastState: {},
  ready: false,
  restartCount: 0,
  image: container.image ?? '',
  imageID: '',
  started: false,
});

export const waiting = (
  status: ContainerStatus,
  reason: string,
  message?: string,
): ContainerStatus => ({
  ...status,
  state: { waiting: { reason, message } },
  ready: false,
  started: false,
});

/** Ends the current run. */
export function terminated(
  status: ContainerStatus,
  now: string,
  exitCode: number,
  reason = exitCode === 0 ? 'Completed' : 'Error',
): ContainerStatus {
  const { containerID, state } = status;
  const startedAt = state?.running?.startedAt;
  return {
    ...status,
    state: { terminated: { exitCode, reason, startedAt, finishedAt: now, containerID } },
    ready: false,
    started: false,
  };
}

/** Applies every transition that is due. */
export function advanceContainer(
  sync: SyncContext,
  plan: ContainerPlan,
  current: ContainerStatus,
): ContainerStatus {
  // The loop ends because every restart after the first has a back-off.
  for (let status = current; ;) {
    const { running, terminated: exit } = status.state ?? {};
    if (exit !== undefined) {
      if (!shouldRestart(sync.pod, plan, exit.exitCode))
        return { ...status, ready: plan.role === 'init' && exit.exitCode === 0 };
      status = awaitingRestart(status);
    } else {
      status = running ? keepRunning(sync, plan, status) : tryToStart(sync, plan, status);
      if (running ? status.state?.running : status.state?.waiting) return status;
    }
  }
}

const awaitingRestart = (status: ContainerStatus): ContainerStatus => ({
  ...status,
  state: {},
  lastState: status.state,
});

function shouldRestart(pod: Pod, { container, role }: ContainerPlan, exitCode: number): boolean {
  const isRuleMet = getObjects(container, 'restartPolicyRules').some((rule) => {
    const codes = valueAt(rule, ['exitCodes', 'values']);
    const isListed = Array.isArray(codes) && codes.includes(exitCode);
    return isListed === (getString(rule, 'exitCodes', 'operator') === 'In');
  });
  const policy = restartPolicyOf(pod, container, role);
  return (
    isRuleMet || (exitCode === 0 ? policy === 'Always' && role !== 'init' : policy !== 'Never')
  );
}

const currentRun = (sync: SyncContext, plan: ContainerPlan, status: ContainerStatus): Run =>
  sync.earlierFailures + status.restartCount < plan.failures ? plan.failedRun : plan.run;

function keepRunning(
  sync: SyncContext,
  plan: ContainerPlan,
  status: ContainerStatus,
): ContainerStatus {
  if (status.image !== plan.container.image)
    return restartNow(sync, plan, status, 'definition changed, will be restarted');
  const { readyAfterMs, exitAfterMs, exitCode, reason } = currentRun(sync, plan, status);
  const { startError, failsPostStart } = plan.run;
  if (startError !== undefined) {
    const failed = terminated(status, sync.now, 128, 'StartError');
    const exit = { exitCode: 128, ...failed.state?.terminated, message: startError };
    return { ...failed, state: { terminated: exit } };
  }
  if (failsPostStart === true) {
    recordEvent(sync, plan, ['Warning', 'FailedPostStartHook'], 'PostStartHook failed');
    recordEvent(sync, plan, ['Normal', 'Killing'], 'FailedPostStartHook');
    return terminated(status, sync.now, 137);
  }
  const startedMs = timeOf(status.state?.running?.startedAt);
  if (isDue(sync, startedMs + exitAfterMs)) return terminated(status, sync.now, exitCode, reason);
  const canBeReady = plan.role === 'main' || plan.role === 'sidecar';
  const ready = canBeReady && isDue(sync, startedMs + readyAfterMs);
  if (plan.behavior.name === 'never-ready' && (status.ready || startedMs === timeOf(sync.now)))
    recordEvent(
      sync,
      plan,
      ['Warning', 'Unhealthy'],
      'Readiness probe failed: simulated by the behavior never-ready',
    );
  return { ...status, ready };
}

/** Replaces a running container without back-off, after a change to its spec. */
export function restartNow(
  sync: SyncContext,
  plan: ContainerPlan,
  status: ContainerStatus,
  why: string,
): ContainerStatus {
  recordEvent(sync, plan, ['Normal', 'Killing'], `Container ${status.name} ${why}`);
  const stopped = awaitingRestart(terminated(status, sync.now, 0));
  const started = pull(sync, plan, stopped) ?? start(sync, plan, stopped);
  return started.state?.running ? keepRunning(sync, plan, started) : started;
}

function tryToStart(
  sync: SyncContext,
  plan: ContainerPlan,
  status: ContainerStatus,
): ContainerStatus {
  const last = status.lastState?.terminated;
  if (last === undefined) {
    if (!isDue(sync, sync.startMs + plan.createAfterMs))
      return waiting(status, 'ContainerCreating');
  } else if (status.image === plan.container.image) {
    const finishedMs = timeOf(last.finishedAt);
    const isStable = finishedMs - timeOf(last.startedAt) >= stableRunMs;
    const delayMs = isStable ? 0 : backOffMs(status.restartCount);
    if (!isDue(sync, finishedMs + delayMs)) return backOff(sync, plan, status, delayMs);
  }
  return pull(sync, plan, status) ?? start(sync, plan, status);
}

function backOff(
  sync: SyncContext,
  plan: ContainerPlan,
  status: ContainerStatus,
  delayMs: number,
): ContainerStatus {
  const { name, namespace = '', uid } = sync.pod.metadata;
  const pod = `${name}_${namespace}(${uid})`;
  const seconds = delayMs / 1000;
  const delay = seconds < 60 ? `${seconds}s` : `${Math.floor(seconds / 60)}m${seconds % 60}s`;
  if (status.state?.waiting?.reason !== 'CrashLoopBackOff')
    recordEvent(
      sync,
      plan,
      ['Warning', 'BackOff'],
      `Back-off restarting failed container ${status.name} in pod ${pod}`,
    );
  const message = `back-off ${delay} restarting failed container=${status.name} pod=${pod}`;
  return waiting(status, 'CrashLoopBackOff', message);
}

/** Returns the waiting status while the image cannot be pulled. */
function pull(
  sync: SyncContext,
  plan: ContainerPlan,
  old: ContainerStatus,
): ContainerStatus | undefined {
  const { pullFailures, container, imageError, configError } = plan;
  if (imageError !== undefined) {
    if (old.state?.waiting?.message !== imageError) {
      recordEvent(sync, plan, ['Warning', 'InspectFailed'], imageError);
      recordEvent(sync, plan, ['Warning', 'Failed'], 'Error: InvalidImageName');
    }
    return waiting(old, 'InvalidImageName', imageError);
  }
  if (configError !== undefined) {
    if (old.state?.waiting?.message !== configError)
      recordEvent(sync, plan, ['Warning', 'Failed'], `Error: ${configError}`);
    return waiting(old, 'CreateContainerConfigError', configError);
  }
  // The back-off doubles five times, and then stays at its maximum.
  const doublings = Math.min(pullFailures, 5);
  const delayMs =
    initialBackOffMs * (2 ** doublings - 1) + (pullFailures - doublings) * maxBackOffMs;
  if (pullFailures === 0 || isDue(sync, sync.startMs + delayMs)) return undefined;
  const { image = '' } = container;
  const status = { ...old, image };
  const reason = old.image === image ? old.state?.waiting?.reason : undefined;
  if (reason === 'ImagePullBackOff') return status;
  if (reason === 'ErrImagePull') {
    const message = `Back-off pulling image "${image}"`;
    recordEvent(sync, plan, ['Normal', 'BackOff'], message);
    recordEvent(sync, plan, ['Warning', 'Failed'], 'Error: ImagePullBackOff');
    return waiting(status, 'ImagePullBackOff', message);
  }
  const cause = `failed to resolve reference "${image}": not found`;
  recordEvent(sync, plan, ['Normal', 'Pulling'], `Pulling image "${image}"`);
  recordEvent(sync, plan, ['Warning', 'Failed'], `Failed to pull image "${image}": ${cause}`);
  recordEvent(sync, plan, ['Warning', 'Failed'], 'Error: ErrImagePull');
  return waiting(status, 'ErrImagePull', cause);
}

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');

function start(sync: SyncContext, plan: ContainerPlan, status: ContainerStatus): ContainerStatus {
  const { name, image = '', imagePullPolicy, resources = {} } = plan.container;
  const restartCount = status.restartCount + (status.lastState?.terminated ? 1 : 0);
  if (imagePullPolicy === 'Always' || plan.pullFailures > 0) {
    recordEvent(sync, plan, ['Normal', 'Pulling'], `Pulling image "${image}"`);
    recordEvent(sync, plan, ['Normal', 'Pulled'], `Successfully pulled image "${image}" in 0s`);
  } else
    recordEvent(
      sync,
      plan,
      ['Normal', 'Pulled'],
      `Container image "${image}" already present on machine`,
    );
  recordEvent(sync, plan, ['Normal', 'Created'], `Created container: ${name}`);
  const { startError, probeErrors = {} } = plan.run;
  if (startError === undefined)
    recordEvent(sync, plan, ['Normal', 'Started'], `Started container ${name}`);
  else recordEvent(sync, plan, ['Warning', 'Failed'], `Error: ${startError}`);
  for (const [probe, error] of Object.entries(probeErrors)) {
    const message = `${probe} probe errored and resulted in unknown state: ${error ?? ''}`;
    if (error !== undefined) recordEvent(sync, plan, ['Warning', 'Unhealthy'], message);
  }
  return {
    ...status,
    state: { running: { startedAt: sync.now } },
    ready: false,
    restartCount,
    image,
    imageID: image.includes('@')
      ? image
      : `${image.replace(/:[^:/]*$/, '')}@sha256:${sha256(image)}`,
    containerID: `simulated://${sha256(`${sync.pod.metadata.uid}/${name}/${restartCount}`)}`,
    started: probeErrors['Startup'] === undefined,
    allocatedResources: status.resources ? status.allocatedResources : resources.requests,
    resources: status.resources ?? resources,
  };
}

/** Ends a container for good. One that is waiting to restart keeps the result of its last run. */
export function stopContainer(
  status: ContainerStatus,
  now: string,
  exitCode: number,
): ContainerStatus {
  if (status.state?.terminated !== undefined) return status;
  if (status.state?.running !== undefined) return terminated(status, now, exitCode);
  if (status.lastState?.terminated !== undefined) return { ...status, state: status.lastState };
  const message = 'The container could not be located when the pod was terminated';
  return {
    ...status,
    state: { terminated: { exitCode: 137, reason: 'ContainerStatusUnknown', message } },
  };
}
