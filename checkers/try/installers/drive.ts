// Runs a program such as `helm install --wait`. Unless it runs in real time, simulated Pods
// take a realistic time to start. This file therefore moves the simulation's clock forward whenever
// the program is waiting for them, and ends a Helm command that can never finish.
import { isolatedEnvironment } from '../../../apiserver/kubeconfig/isolated-environment.ts';
import { sleep } from '../../../runtime/time/clock.ts';
import {
  canSeeBusyProcesses,
  Command,
  type CommandEnd,
  type CommandOutput,
} from '../../command.ts';
import { isUserRequest, type Snapshot } from '../snapshot/snapshot.ts';
import { hasPendingObjects } from '../snapshot/waiting-for.ts';
import type { Trial } from '../trial/trial.ts';
import {
  afterInspection,
  afterPoll,
  chooseAction,
  initialWaitState,
  pollIntervalMs,
  type Inspection,
} from './wait-detection.ts';

export function commandEnvironment({ kubeconfigPath, settings }: Trial): NodeJS.ProcessEnv {
  const env = isolatedEnvironment(kubeconfigPath);
  // Helm prefers this variable to the kubeconfig's namespace.
  if (settings.namespace !== undefined) delete env['HELM_NAMESPACE'];
  // With another driver, Helm would keep its releases outside the cluster.
  return Object.fromEntries(Object.entries(env).filter(([name]) => !/^HELM_DRIVER/i.test(name)));
}

/**
 * Runs the program to its end. `isStuck` means that it was killed, because its wait could not end.
 */
export async function drive(
  trial: Trial,
  args: readonly string[],
  options: { readonly env: NodeJS.ProcessEnv; readonly output: CommandOutput },
): Promise<{ end: CommandEnd; isStuck: boolean }> {
  const { signal, runsInRealTime } = trial.settings;
  const command = new Command(args, { ...options, signal });
  let isStuck = false;
  if (!runsInRealTime) {
    try {
      isStuck = (await skipWaits(trial, command)) === 'stuck';
    } finally {
      // The command is still running if it is stuck, or if `skipWaits` has thrown.
      await command.kill();
    }
  }
  const end = await command.ended;
  signal?.throwIfAborted();
  return { end, isStuck };
}

/**
 * Polls the command until it has ended or is stuck. `state` tracks how long the command has neither
 * sent a request nor used the CPU. Once that is long enough, the cluster is inspected, and time is
 * skipped if possible. Helm is stuck if it keeps waiting although there is no time to skip.
 */
async function skipWaits(trial: Trial, command: Command): Promise<'ended' | 'stuck'> {
  const { clock } = trial;
  const { requests } = trial.cluster.recorder;
  const ended = command.ended.then(() => 'ended' as const);
  let state = initialWaitState(clock.monotonic());
  let seenCount = requests.length;
  while ((await Promise.race([ended, sleep(clock, pollIntervalMs)])) !== 'ended') {
    const poll = {
      nowMs: clock.monotonic(),
      newRequests: requests.slice(seenCount).filter(isUserRequest),
      requestCount: requests.length,
      // A runnable process is busy with the CPU or the disk, so it is not waiting for the cluster.
      isRunnable: command.isRunnable,
    };
    seenCount = requests.length;
    state = afterPoll(state, poll);
    const action = chooseAction(state, poll);
    if (action === 'stop') return 'stuck';
    if (action === 'keep-polling') continue;

    // The command seems to be waiting. The cluster's controllers must finish their work before time
    // is skipped. If they do not within the timeout, `idle` records an error for the run.
    const isClusterIdle = await trial.idle();
    if (!isClusterIdle) return 'stuck';
    state = afterInspection(state, await inspectAndSkipTime(trial, state.wait.skippedMs));
  }
  return 'ended';
}

/** A line for the report's "Not checked" section. */
const busyCommandCaveat =
  'whether the command was computing, not waiting, when time was skipped, which only Linux shows';

/** Moves the simulation's clock forward if an object is pending, such as a Pod that is starting. */
async function inspectAndSkipTime(trial: Trial, alreadySkippedMs: number): Promise<Inspection> {
  const snapshot = await trial.observe('workloads');
  const isPending = hasPendingObjects(snapshot);
  const skippedMs = isPending ? await trial.skipAhead({ alreadySkippedMs }) : 0;
  if (skippedMs > 0) {
    if (!canSeeBusyProcesses && !trial.stepLog.notChecked.includes(busyCommandCaveat))
      trial.stepLog.notChecked.push(busyCommandCaveat);
    return { type: 'skipped-time', skippedMs };
  }
  return {
    type: 'nothing-to-skip',
    requestCount: trial.cluster.recorder.requests.length,
    isReleaseWaiting: isPending && hasPendingRelease(snapshot),
  };
}

/** Helm stores each revision of a release in a Secret, and labels it with its status. */
const hasPendingRelease = (snapshot: Snapshot): boolean =>
  snapshot.list('Secret').some(({ object: { metadata }, isGone }) => {
    const { owner, status = '' } = metadata.labels ?? {};
    return !isGone && owner === 'helm' && /^(pending-|uninstalling$)/.test(status);
  });
