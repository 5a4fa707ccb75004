// A container certainly fails, but only after its workload has become ready, or on a CronJob's
// schedule. An example is `sleep 5; exit 1` in a Deployment. The simulated kubelet derives a plan
// for each container from its spec and from --pod-behavior-file, and this rule reads that plan
// without waiting for it.
import type { Pod } from '../../../../apiserver/kinds/objects.ts';
import { planPod, restartPolicyOf } from '../../../../simulation/behaviors/plan.ts';
import { stableRunMs } from '../../../../simulation/kubelet/container.ts';
import { podOf } from '../../snapshot/pods.ts';
import type { ClusterState } from '../../snapshot/readiness.ts';
import { nameOf } from '../../snapshot/snapshot.ts';
import type { RunContext } from '../moments.ts';
import type { Problem, Rule } from '../rule.ts';

export const containerAlwaysFailsRule: Rule = {
  name: 'container-always-fails',
  severity: 'warning',
  summary: 'A container certainly exits or is killed, again and again.',
  example: 'A Deployment runs `sleep 60`, or its liveness probe runs `false`.',
  fix: 'Run a program that stays up.',
  checks: { workloads: checkExits },
};

type ContainerPlan = ReturnType<typeof planPod>['containers'][number];

function* checkExits(
  { snapshot, readiness }: ClusterState,
  { behaviors }: RunContext,
): Iterable<Problem> {
  for (const entry of snapshot.installed) {
    const pod = podOf(entry);
    // The readiness check has seen a Job run to its end, and has reported what is not ready.
    const isLeftToReadinessCheck =
      entry.type === 'Job' || readiness.get(entry.object.metadata.uid)?.ready === false;
    if (pod === undefined || isLeftToReadinessCheck) continue;
    for (const plan of planPod(pod, behaviors).containers) {
      const message = describeCertainFailure(pod, plan);
      if (message !== undefined) yield { object: nameOf(entry), message };
    }
  }
}

function describeCertainFailure(pod: Pod, plan: ContainerPlan): string | undefined {
  const { container, role, run, startError } = plan;
  const { exitAfterMs, exitCode, events = [] } = run;
  const runsForever = exitAfterMs === Infinity;
  const isForDebugging = role === 'ephemeral';
  if (runsForever || isForDebugging) return undefined;
  // The rule `container-cannot-start` reports this.
  if (startError !== undefined) return undefined;
  const isRestarted = role !== 'init' && restartPolicyOf(pod, container, role) === 'Always';
  const effect = isRestarted ? ', so it keeps restarting' : '';
  if (events.some(({ reason }) => reason === 'Killing')) {
    // The last warning starts with the cause of the kill, as in `Liveness probe failed: ...`.
    const cause = events.findLast(({ type }) => type === 'Warning')?.message.split(':')[0] ?? '';
    return `container ${container.name} is always killed (${cause})${effect}`;
  }
  // Even exit code 0 leads to CrashLoopBackOff, unless each run is long, as that of `sleep 3600` is.
  const entersCrashLoop = isRestarted && exitAfterMs < stableRunMs;
  if (exitCode === 0 && !entersCrashLoop) return undefined;
  return `container ${container.name} always exits with code ${exitCode} after ${exitAfterMs / 1000} s${effect}`;
}
