// Stops the containers of a Pod that is deleted or has passed its deadline.
import { stopContainer } from './container-status.ts';
import { currentRun, startedMsOf } from './container.ts';
import { withRole, type ContainerState } from './pod-status.ts';
import { isDue, rememberIfChanged, recordEvent, type SyncContext } from './sync-context.ts';

export const isRunning = ({ status }: ContainerState): boolean =>
  status.state?.running !== undefined;

export function recordKilling(sync: SyncContext, state: ContainerState): void {
  const { plan, status } = state;
  if (!isRunning(state) || !rememberIfChanged(sync, `${status.name}/stopping`, 1)) return;
  recordEvent(sync, plan, ['Normal', 'Killing'], `Stopping container ${status.name}`);
  if (plan.failsPreStop === true)
    recordEvent(sync, plan, ['Warning', 'FailedPreStopHook'], 'PreStopHook failed');
}

/**
 * Stops the containers, then the sidecars in reverse order, and kills the rest at the end of the
 * grace period. Updates `states`.
 */
export function stopContainers(
  sync: SyncContext,
  states: readonly ContainerState[],
  sinceMs: number,
  gracePeriodMs: number,
): void {
  const order = [
    ...withRole(states, 'init', 'main', 'ephemeral'),
    ...withRole(states, 'sidecar').reverse(),
  ];
  for (const [index, state] of order.entries()) {
    recordKilling(sync, state);
    if (state.plan.role === 'sidecar' && order.slice(0, index).some(isRunning)) continue;
    const exitCode = isRunning(state) ? awaitExit(sync, state, sinceMs, gracePeriodMs) : 137;
    if (exitCode !== undefined) state.status = stopContainer(state.status, sync.now, exitCode);
  }
}

/** Returns the exit code, or undefined while the container is still running. */
function awaitExit(
  sync: SyncContext,
  { plan, status }: ContainerState,
  sinceMs: number,
  gracePeriodMs: number,
): number | undefined {
  // A preStop hook that outlasts the grace period is still followed by SIGTERM.
  const neededMs = Math.min(plan.preStopMs, gracePeriodMs) + plan.stopAfterMs;
  if (neededMs === 0) return plan.stopExitCode;
  const stopMs = sinceMs + Math.min(neededMs, gracePeriodMs);
  const run = currentRun(sync, plan, status);
  const exitMs = startedMsOf(sync, status) + run.exitAfterMs;
  if (!isDue(sync, Math.min(stopMs, exitMs))) return undefined;
  if (exitMs < stopMs) return run.exitCode;
  return neededMs > gracePeriodMs ? 137 : plan.stopExitCode;
}
