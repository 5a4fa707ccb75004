// The state machine of one container. It continues from the stored ContainerStatus after a restart.
import { formatTime } from '../../apiserver/apimachinery/time.ts';
import { getObjects, getString, valueAt } from '../../apiserver/apimachinery/field-accessors.ts';
import { formatOutput } from '../behaviors/command.ts';
import type { ContainerPlan, Run } from '../behaviors/container-plan.ts';
import { restartPolicyOf } from '../behaviors/plan.ts';
import { formatPod } from '../behaviors/spec-rules.ts';
import {
  awaitingRestart,
  creatingReason,
  running,
  terminated,
  waiting,
  type ContainerStatus,
  type Terminated,
} from './container-status.ts';
import {
  isDue,
  rememberIfChanged,
  recallTime,
  recordEvent,
  timeOf,
  type SyncContext,
} from './sync-context.ts';

const initialBackOffMs = 10_000;
const maxBackOffMs = 300_000;
/** After a run of this length, the back-off starts again from zero. */
export const stableRunMs = 600_000;

const backOffMs = (failures: number): number =>
  failures <= 0 ? 0 : Math.min(initialBackOffMs * 2 ** (failures - 1), maxBackOffMs);

/** Applies every transition that is due. */
export function advanceContainer(
  sync: SyncContext,
  plan: ContainerPlan,
  current: ContainerStatus,
): ContainerStatus {
  // The loop ends because every restart after the first has a back-off.
  for (let status = current; ;) {
    const { running: run, terminated: exit } = status.state ?? {};
    if (exit !== undefined) {
      if (actionAfter(sync, plan, exit.exitCode) !== 'Restart')
        return { ...status, ready: plan.role === 'init' && exit.exitCode === 0 };
      status = awaitingRestart(status);
    } else {
      status = run ? keepRunning(sync, plan, status) : tryToStart(sync, plan, status);
      // The container has settled if it still runs, or still waits to start.
      if (run ? status.state?.running : status.state?.waiting) return status;
    }
  }
}

/** Returns `Restart`, `RestartAllContainers` or undefined. The first rule that is met decides. */
export function actionAfter(
  { pod }: SyncContext,
  { container, role }: ContainerPlan,
  exitCode: number,
): string | undefined {
  const rule = getObjects(container, 'restartPolicyRules').find((each) => {
    const codes = valueAt(each, ['exitCodes', 'values']);
    const isListed = Array.isArray(codes) && codes.includes(exitCode);
    return isListed === (getString(each, 'exitCodes', 'operator') === 'In');
  });
  if (rule !== undefined) return getString(rule, 'action');
  const policy = restartPolicyOf(pod, container, role);
  const restarts = exitCode === 0 ? policy === 'Always' && role !== 'init' : policy !== 'Never';
  return restarts ? 'Restart' : undefined;
}

export const currentRun = (sync: SyncContext, plan: ContainerPlan, status: ContainerStatus): Run =>
  plan.real?.runOf(status.containerID) ??
  (sync.earlierFailures + status.restartCount < plan.failures ? plan.failedRun : plan.run);

export const startedMsOf = (sync: SyncContext, { name, state }: ContainerStatus): number =>
  recallTime(sync, `${name}/started`, timeOf(state?.running?.startedAt));

function keepRunning(
  sync: SyncContext,
  plan: ContainerPlan,
  status: ContainerStatus,
): ContainerStatus {
  const { name, containerID = '' } = status;
  if (status.image !== plan.container.image)
    return restartNow(sync, plan, status, 'definition changed, will be restarted');
  const run = currentRun(sync, plan, status);
  const startedMs = startedMsOf(sync, status);
  for (const [index, { afterMs, type, reason, message }] of (run.events ?? []).entries())
    if (
      isDue(sync, startedMs + afterMs) &&
      rememberIfChanged(sync, `${name}/${index}`, containerID + message)
    )
      recordEvent(sync, plan, [type, reason], message);
  if (isDue(sync, startedMs + run.exitAfterMs)) {
    sync.memory.set(`${name}/finished`, sync.nowMs);
    return terminated(status, sync.now, exitOf(plan, run));
  }
  if (plan.role === 'ephemeral') return { ...status, started: undefined };
  const started = run.startedAfterMs === undefined || isDue(sync, startedMs + run.startedAfterMs);
  const ready = plan.role !== 'init' && isDue(sync, startedMs + run.readyAfterMs);
  return { ...status, started, ready };
}

function exitOf({ container, startError, logs = [] }: ContainerPlan, run: Run): Terminated {
  if (startError !== undefined)
    return { exitCode: 128, reason: 'StartError', message: startError, startedAt: formatTime(0) };
  const { exitCode, reason, exitAfterMs } = run;
  const usesLogs = exitCode !== 0 && container.terminationMessagePolicy === 'FallbackToLogsOnError';
  const lines = usesLogs ? logs.filter(({ afterMs }) => afterMs <= exitAfterMs) : [];
  // A kubelet limits a message from the logs to 80 lines and 2048 bytes.
  return { exitCode, reason, message: formatOutput(lines.slice(-80)).slice(-2048) || undefined };
}

/** Replaces a running container without back-off, after a change to its spec. */
export function restartNow(
  sync: SyncContext,
  plan: ContainerPlan,
  status: ContainerStatus,
  cause: string,
): ContainerStatus {
  recordEvent(sync, plan, ['Normal', 'Killing'], `Container ${status.name} ${cause}`);
  sync.memory.set(`${status.name}/restartsBeforeBackOff`, status.restartCount + 1);
  const stopped = awaitingRestart(terminated(status, sync.now, { exitCode: 0 }));
  const started = start(sync, plan, stopped);
  return started.state?.running ? keepRunning(sync, plan, started) : started;
}

function tryToStart(
  sync: SyncContext,
  plan: ContainerPlan,
  status: ContainerStatus,
): ContainerStatus {
  const { name, restartCount } = status;
  const last = status.lastState?.terminated;
  if (last === undefined) {
    if (!isDue(sync, sync.startMs + plan.createAfterMs))
      return waiting(status, 'ContainerCreating');
  } else if (status.image === plan.container.image) {
    // The back-off grows with the restarts since `restartsBeforeBackOff`. A stable run resets it.
    const runMs = timeOf(last.finishedAt) - timeOf(last.startedAt);
    if (runMs >= stableRunMs && last.reason !== 'StartError')
      sync.memory.set(`${name}/restartsBeforeBackOff`, restartCount);
    const delayMs = backOffMs(
      restartCount - Number(sync.memory.get(`${name}/restartsBeforeBackOff`) ?? 0),
    );
    const finishedMs = recallTime(sync, `${name}/finished`, timeOf(last.finishedAt));
    if (!isDue(sync, finishedMs + delayMs)) return backOff(sync, plan, status, delayMs);
  }
  return start(sync, plan, status);
}

function backOff(
  sync: SyncContext,
  plan: ContainerPlan,
  status: ContainerStatus,
  delayMs: number,
): ContainerStatus {
  const pod = formatPod(sync.pod);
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

/** Returns the waiting status while the image cannot be pulled, and undefined once it is. */
function pull(
  sync: SyncContext,
  plan: ContainerPlan,
  old: ContainerStatus,
): ContainerStatus | undefined {
  const { pullFailures, container, imageError, createAfterMs } = plan;
  if (imageError !== undefined) {
    if (old.state?.waiting?.message !== imageError) {
      recordEvent(sync, plan, ['Warning', 'InspectFailed'], imageError);
      recordEvent(sync, plan, ['Warning', 'Failed'], 'Error: InvalidImageName');
    }
    return waiting(old, 'InvalidImageName', imageError);
  }
  // The back-off doubles five times, and then stays at its maximum.
  const doublings = Math.min(pullFailures, 5);
  const delayMs =
    initialBackOffMs * (2 ** doublings - 1) + (pullFailures - doublings) * maxBackOffMs;
  if (pullFailures === 0 || isDue(sync, sync.startMs + createAfterMs + delayMs)) return undefined;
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

function recordPull(sync: SyncContext, plan: ContainerPlan): void {
  const { image = '', imagePullPolicy } = plan.container;
  const isPulled = imagePullPolicy === 'Always' || plan.pullFailures > 0;
  if (isPulled) recordEvent(sync, plan, ['Normal', 'Pulling'], `Pulling image "${image}"`);
  const message = isPulled
    ? `Successfully pulled image "${image}" in 0s`
    : `Container image "${image}" already present on machine`;
  recordEvent(sync, plan, ['Normal', 'Pulled'], message);
}

/** Pulls the image, then creates and starts the container. Returns a running or waiting status. */
function start(sync: SyncContext, plan: ContainerPlan, status: ContainerStatus): ContainerStatus {
  const { container, configError, startError } = plan;
  const { name } = container;
  const unpulled = pull(sync, plan, status);
  if (unpulled !== undefined) return unpulled;
  if (configError !== undefined) {
    if (status.state?.waiting?.message !== configError) {
      recordPull(sync, plan);
      recordEvent(sync, plan, ['Warning', 'Failed'], `Error: ${configError}`);
    }
    return waiting(status, 'CreateContainerConfigError', configError);
  }
  // `startedAfter` holds the ID of the previous run while the postStart hook of this one lasts, so
  // that the start is recorded only once.
  if (rememberIfChanged(sync, `${name}/startedAfter`, status.containerID ?? '')) {
    sync.memory.set(`${name}/started`, sync.nowMs);
    recordPull(sync, plan);
    recordEvent(sync, plan, ['Normal', 'Created'], `Created container: ${name}`);
    if (startError === undefined)
      recordEvent(sync, plan, ['Normal', 'Started'], `Started container ${name}`);
    else recordEvent(sync, plan, ['Warning', 'Failed'], `Error: ${startError}`);
  }
  const startedMs = Number(sync.memory.get(`${name}/started`));
  // A kubelet reports a container as running only when its postStart hook has ended.
  if (!isDue(sync, startedMs + plan.postStartMs)) return waiting(status, creatingReason(sync.pod));
  sync.memory.delete(`${name}/startedAfter`);
  return running(sync.pod, container, status, formatTime(startedMs));
}

export const isInPostStart = ({ memory }: SyncContext, { name }: ContainerStatus): boolean =>
  memory.has(`${name}/startedAfter`);
