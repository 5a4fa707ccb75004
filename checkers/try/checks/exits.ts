// Finds containers that certainly fail after their workload has become ready, or on a CronJob's
// schedule. The kubelet's plan for the Pod template shows this without running it.
import {
  planPod,
  restartPolicyOf,
  type BehaviorSources,
} from '../../../simulation/behaviors/plan.js';
import { stableRunMs } from '../../../simulation/kubelet/container.js';
import { nameOf, type History } from '../history.js';
import type { Readiness } from '../types.js';
import type { TryProblem } from '../problem.js';
import { podOf } from './subject.js';

export function* checkExits(
  history: History,
  results: ReadonlyMap<string, Readiness>,
  behaviors: BehaviorSources,
): Iterable<TryProblem> {
  for (const entry of history.installed) {
    const pod = podOf(entry);
    // The readiness check has reported these, or has seen them run to the end.
    const isCovered =
      entry.type === 'Job' || results.get(entry.object.metadata.uid)?.ready === false;
    if (pod === undefined || isCovered) continue;
    for (const { container, role, run, startError } of planPod(pod, behaviors).containers) {
      const { exitAfterMs, exitCode, events = [] } = run;
      if (exitAfterMs === Infinity || startError !== undefined || role === 'ephemeral') continue;
      const restarts = role !== 'init' && restartPolicyOf(pod, container, role) === 'Always';
      const isKilled = events.some(({ reason }) => reason === 'Killing');
      // A long run, such as that of `sleep 3600`, is restarted without back-off.
      if (!isKilled && exitCode === 0 && !(restarts && exitAfterMs < stableRunMs)) continue;
      const cause = events.findLast(({ type }) => type === 'Warning')?.message.split(':')[0];
      const outcome = isKilled
        ? `is always killed (${cause ?? ''})`
        : `always exits with code ${exitCode} after ${exitAfterMs / 1000} s`;
      const message = `container ${container.name} ${outcome}${restarts ? ', so it keeps restarting' : ''}`;
      yield { rule: 'container-always-fails', object: nameOf(entry), message };
    }
  }
}
