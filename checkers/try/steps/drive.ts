// Runs a program against the cluster. In a run with phases, Pods take their realistic time, so this
// file skips that time while the program waits, and ends a Helm command that can never finish.
import { setTimeout as delay } from 'node:timers/promises';
import { isolatedEnvironment } from '../../../apiserver/kubeconfig/isolated-environment.js';
import { Command, type CommandEnd, type CommandOutput } from '../../command.js';
import type { RecordedRequest } from '../../recorder.js';
import { isHelmRequest, isRead, isUserRequest, type History } from '../history.js';
import type { Trial } from '../trial.js';
import { hasPendingObjects } from '../waiting-for.js';

/** Time is counted in polls, so that a blocked event loop does not pass for a quiet client. */
const pollMs = 20;
/** A client that has opened a watch is waiting. Another one may only be throttling its requests. */
const quietPolls = { afterWatch: 2, otherwise: 25 };
/** This is longer than the two seconds between the polls of Helm 3. */
const stuckPolls = 125;

export function environmentOf({ kubeconfigPath, settings }: Trial): NodeJS.ProcessEnv {
  const env = isolatedEnvironment(kubeconfigPath);
  // Helm prefers this variable to the kubeconfig's namespace.
  if (settings.namespace !== undefined) delete env['HELM_NAMESPACE'];
  if (!settings.hasPhases) return env;
  // With another driver, Helm would keep its releases outside the cluster.
  return Object.fromEntries(Object.entries(env).filter(([name]) => !/^HELM_DRIVER/i.test(name)));
}

/** `isStuck` means that the program was ended, because what it waited for could never happen. */
export async function drive(
  trial: Trial,
  args: readonly string[],
  options: { readonly env: NodeJS.ProcessEnv; readonly output: CommandOutput },
): Promise<{ end: CommandEnd; isStuck: boolean }> {
  const { signal, hasPhases } = trial.settings;
  const command = new Command(args, { ...options, signal });
  let isStuck = false;
  try {
    isStuck = hasPhases && (await skipWaits(trial, command));
  } finally {
    if (hasPhases) void command.kill();
    await command.ended;
  }
  signal?.throwIfAborted();
  return { end: await command.ended, isStuck };
}

/** Resolves to false when the command has ended, or to true if it is stuck. */
async function skipWaits(trial: Trial, command: Command): Promise<boolean> {
  const { requests } = trial.cluster.recorder;
  const ended = command.ended.then(() => true);
  let seen = requests.length;
  let last: RecordedRequest | undefined;
  let quiet = 0;
  /** What has happened since the command's last write. */
  let wait = { skippedMs: 0, stuckPolls: 0, isBlocked: false, checkedAt: 0 };
  while (!(await Promise.race([ended, delay(pollMs, false)]))) {
    const fresh = requests.slice(seen).filter(isUserRequest);
    seen = requests.length;
    last = fresh.at(-1) ?? last;
    if (!fresh.every(isRead))
      wait = { skippedMs: 0, stuckPolls: 0, isBlocked: false, checkedAt: 0 };
    const isQuiet = last !== undefined && fresh.length === 0 && !command.isRunnable;
    quiet = isQuiet ? quiet + 1 : 0;
    if (isQuiet && wait.isBlocked && ++wait.stuckPolls >= stuckPolls) return true;
    const neededPolls = last?.verb === 'watch' ? quietPolls.afterWatch : quietPolls.otherwise;
    if (last === undefined || quiet < neededPolls || wait.checkedAt === seen) continue;

    if (!(await trial.idle())) return true;
    const history = await trial.observe('workloads');
    const isPending = hasPendingObjects(history);
    const stepMs = isPending ? await trial.skipAhead(wait.skippedMs) : 0;
    wait.skippedMs += stepMs;
    if (stepMs > 0) continue;
    wait.isBlocked = isPending && isHelmRequest(last) && hasPendingRelease(history);
    // Until the next request, another look would show the same.
    wait.checkedAt = requests.length;
  }
  return false;
}

const hasPendingRelease = (history: History): boolean =>
  history.list('Secret').some(({ object: { metadata }, isGone }) => {
    const { owner, status = '' } = metadata.labels ?? {};
    return !isGone && owner === 'helm' && /^(pending-|uninstalling$)/.test(status);
  });
