// The rule `container-always-fails` of `frontdesk try`: a container certainly fails, but only after
// its workload has become ready, or on a CronJob's schedule. An example is `sleep 5; exit 1` in a
// Deployment. No container really runs: the simulated kubelet derives a plan for each from its spec
// and from --pod-behavior-file (`behaviors`), and this rule reads that plan without waiting for it.
import type { Pod } from '../../../apiserver/kinds/objects.js';
import {
  planPod,
  restartPolicyOf,
  type BehaviorSources,
} from '../../../simulation/behaviors/plan.js';
import { stableRunMs } from '../../../simulation/kubelet/container.js';
import { nameOf, type History } from '../history.js';
import { podOf } from '../pods.js';
import type { TryProblem } from '../problem.js';
import type { Readiness } from '../types.js';

type ContainerPlan = ReturnType<typeof planPod>['containers'][number];

export function* checkExits(
  history: History,
  readiness: ReadonlyMap<string, Readiness>,
  behaviors: BehaviorSources,
): Iterable<TryProblem> {
  for (const entry of history.installed) {
    const pod = podOf(entry);
    // The readiness check has seen a Job run to its end, and has reported what is not ready.
    const isCovered =
      entry.type === 'Job' || readiness.get(entry.object.metadata.uid)?.ready === false;
    if (pod === undefined || isCovered) continue;
    for (const plan of planPod(pod, behaviors).containers) {
      const message = describeCertainFailure(pod, plan);
      if (message !== undefined)
        yield { rule: 'container-always-fails', object: nameOf(entry), message };
    }
  }
}

function describeCertainFailure(pod: Pod, plan: ContainerPlan): string | undefined {
  const { container, role, run, startError } = plan;
  const { exitAfterMs, exitCode, events = [] } = run;
  // A container that never exits is fine, and the rule `container-cannot-start` reports a start
  // error.
  if (exitAfterMs === Infinity || startError !== undefined || role === 'ephemeral')
    return undefined;
  const isRestarted = role !== 'init' && restartPolicyOf(pod, container, role) === 'Always';
  const effect = isRestarted ? ', so it keeps restarting' : '';
  if (events.some(({ reason }) => reason === 'Killing')) {
    // The Event starts with its cause, as in `Liveness probe failed: ...`.
    const cause = events.findLast(({ type }) => type === 'Warning')?.message.split(':')[0] ?? '';
    return `container ${container.name} is always killed (${cause})${effect}`;
  }
  // A long run, such as that of `sleep 3600`, is restarted without back-off.
  const backsOff = isRestarted && exitAfterMs < stableRunMs;
  if (exitCode === 0 && !backsOff) return undefined;
  return `container ${container.name} always exits with code ${exitCode} after ${exitAfterMs / 1000} s${effect}`;
}
