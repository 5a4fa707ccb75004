// Serves pods/log. A simulated container's lines are derived from its plan and status, so none are
// stored.
import { badRequest } from '../../apiserver/apimachinery/api-error.ts';
import { keyOf } from '../../apiserver/apimachinery/object-key.ts';
import { formatMicroTime } from '../../apiserver/apimachinery/time.ts';
import type { ClusterView } from '../../controllers/framework/reconcile/object-cache.ts';
import type { Pod } from '../../apiserver/kinds/objects.ts';
import type { TextSink } from '../../apiserver/rest/rest-request.ts';
import type { Clock } from '../../runtime/time/clock.ts';
import type { ContainerPlan, TimedLine } from '../behaviors/container-plan.ts';
import { planPod, type BehaviorSources } from '../behaviors/plan.ts';
import type { ContainerStatus, Terminated } from './container-status.ts';
import { containerStatusOf } from './pod-status.ts';
import { recallTime, timeOf, type PodMemory } from './sync-context.ts';
import type { Lister } from '../../controllers/framework/controller-api.ts';

export interface LogDeps {
  readonly behaviors: BehaviorSources;
  readonly podMemories: ReadonlyMap<string, PodMemory>;
  /** Undefined unless this server leads. */
  readonly cluster: ClusterView | undefined;
  readonly clock: Clock;
  readonly pods: Lister;
}

/** One run of a container. It has no `finishedAt` while it lasts. */
type LoggedRun = Pick<Terminated, 'startedAt' | 'finishedAt' | 'containerID'>;

const isSet = (query: URLSearchParams, name: string): boolean =>
  !/^(0|false)$/i.test(query.get(name) ?? 'false');

/**
 * Returns a function that writes the log to a sink.
 * @throws ApiError 400 if the container has no such log.
 */
export function openLog(pod: Pod, query: URLSearchParams, deps: LogDeps): (sink: TextSink) => void {
  const { clock, cluster } = deps;
  const name = query.get('container') || (pod.spec.containers[0]?.name ?? '');
  const run = selectRun(pod, name, isSet(query, 'previous'));
  const plan = planPod(pod, deps.behaviors, { cluster }).containers.find(
    ({ container }) => container.name === name,
  );
  const sinceMs = query.has('sinceSeconds')
    ? clock.now() - Number(query.get('sinceSeconds')) * 1000
    : timeOf(query.get('sinceTime') ?? undefined);
  const memory = new Map(deps.podMemories.get(pod.metadata.uid));
  // For a run that has ended, the rounded time matches the rounding of `finishedAt`.
  const startedMs = run.finishedAt
    ? timeOf(run.startedAt)
    : recallTime({ memory, nowMs: clock.now() }, `${name}/started`, timeOf(run.startedAt));
  const allLines = plan?.real?.logOf(run.containerID) ?? simulateLog(plan, startedMs);
  const lines = allLines.filter(({ atMs }) => atMs >= sinceMs);
  /** `finishedAt` is rounded down, so the lines of its whole second belong to the run. */
  const countLogged = ({ finishedAt }: LoggedRun): number =>
    lines.filter(({ atMs }) => atMs <= (finishedAt ? timeOf(finishedAt) + 999 : clock.now()))
      .length;
  // Drops all but the last `tailLines` lines so far. A negative count drops none.
  lines.splice(0, countLogged(run) - Number(query.get('tailLines') ?? Infinity));
  let bytesLeft = Number(query.get('limitBytes') ?? Infinity);

  return (sink) => {
    let cancelTimer = (): void => undefined;
    /** Returns true if more lines may follow. */
    const flush = (current: LoggedRun): boolean => {
      cancelTimer();
      for (const { atMs, text } of lines.splice(0, countLogged(current))) {
        const prefix = isSet(query, 'timestamps')
          ? `${formatMicroTime(atMs).replace('Z', '000Z')} `
          : '';
        const bytes = Buffer.from(`${prefix}${text}\n`).subarray(0, bytesLeft);
        bytesLeft -= bytes.length;
        if (bytes.length > 0) sink.write(bytes);
      }
      if (current.finishedAt !== undefined || bytesLeft === 0 || !isSet(query, 'follow')) {
        lines.length = 0;
        sink.end();
        return false;
      }
      const [next] = lines;
      if (next !== undefined) cancelTimer = clock.after(next.atMs - clock.now(), () => flush(run));
      return true;
    };
    if (!flush(run)) return;
    const stopFollowing = plan?.real?.followLog(run.containerID, (line) => {
      lines.push(line);
      if (!flush(run)) stopFollowing?.();
    });
    const stop = onRunEnd({ pod, name, run }, deps, (endedRun) => {
      stopFollowing?.();
      flush(endedRun);
    });
    sink.onClose(() => {
      stopFollowing?.();
      cancelTimer();
      stop();
    });
  };
}

function simulateLog(plan: ContainerPlan | undefined, startedMs: number): TimedLine[] {
  const note = `frontdesk: this container is simulated, and ${plan?.container.image ?? ''} is not running`;
  const lines = plan?.logs ?? [{ afterMs: 0, text: note }];
  return lines.map(({ afterMs, text }) => ({ atMs: startedMs + afterMs, text }));
}

const waitingExplanations: Readonly<Record<string, string>> = {
  ErrImagePull: "image can't be pulled",
  ImagePullBackOff: 'trying and failing to pull image',
};

function selectRun(pod: Pod, name: string, isPrevious: boolean): LoggedRun {
  const { state, lastState, containerID }: Partial<ContainerStatus> =
    containerStatusOf(pod, name) ?? {};
  const subject = `container "${name}" in pod "${pod.metadata.name}"`;
  const last = lastState?.terminated;
  if (isPrevious) {
    if (last === undefined) throw badRequest(`previous terminated ${subject} not found`);
    return last;
  }
  const run = state?.running ? { ...state.running, containerID } : (state?.terminated ?? last);
  if (run?.startedAt !== undefined) return run;
  if (state?.terminated !== undefined) throw badRequest(`${subject} is terminated`);
  const reason = state?.waiting?.reason ?? 'ContainerCreating';
  throw badRequest(`${subject} is waiting to start: ${waitingExplanations[reason] ?? reason}`);
}

/** Calls `onEnd` once, when the run has ended or the Pod is gone. Returns a cancel function. */
function onRunEnd(
  { pod, name, run }: { readonly pod: Pod; readonly name: string; readonly run: LoggedRun },
  { pods, clock }: LogDeps,
  onEnd: (run: LoggedRun) => void,
): () => void {
  const path = keyOf(pod);
  let hasEnded = false;
  const end = (): void => {
    // `countLogged` adds 999 ms to `finishedAt`, so this selects the lines up to now.
    if (!hasEnded) onEnd({ ...run, finishedAt: formatMicroTime(clock.now() - 999) });
    hasEnded = true;
  };
  const check = (): void => {
    const cached = pods.getCached(path);
    // Safe because the cache holds Pods.
    const current = cached.state === 'present' ? (cached.value.read() as Pod) : undefined;
    const status = current && containerStatusOf(current, name);
    if (status?.state?.running === undefined || status.containerID !== run.containerID) end();
  };
  const following = pods.follow({
    changed: (change) => {
      if (change.path === path) check();
    },
    lost: end,
  });
  following.then(check, end);
  return () => {
    hasEnded = true;
    following.then(({ stop }) => {
      stop();
    }, end);
  };
}
