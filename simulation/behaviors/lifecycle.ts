// Works out what a container's probes and hooks do to its plan. They succeed, unless the spec shows
// that they cannot. Their delays count only with realistic timing.
import { formatOutput, predictCommand } from './command.ts';
import type { Container, ContainerPlan, Run, RunEvent } from './container-plan.ts';
import { checkCommand } from './spec-rules.ts';

type Probe = NonNullable<Container['readinessProbe']>;
type Hook = NonNullable<NonNullable<Container['lifecycle']>['postStart']>;

/** Adds the time that probes and hooks take when they succeed. */
export function withLifecycleDelays(plan: ContainerPlan): ContainerPlan {
  const { startupProbe, readinessProbe, lifecycle } = plan.container;
  const startedAfterMs = probeTimeMs(startupProbe, 0, 1);
  const readyMs = probeTimeMs(readinessProbe, startedAfterMs, readinessProbe?.successThreshold);
  const delayed = (run: Run): Run => ({
    ...run,
    startedAfterMs,
    readyAfterMs: Math.max(run.readyAfterMs, readyMs),
  });
  return {
    ...plan,
    run: delayed(plan.run),
    failedRun: delayed(plan.failedRun),
    postStartMs: hookTimeMs(lifecycle?.postStart),
    preStopMs: hookTimeMs(lifecycle?.preStop),
  };
}

/** Returns when a probe that may run from `fromMs` has run `count` times. */
function probeTimeMs(probe: Probe | undefined, fromMs: number, count = 1): number {
  const { initialDelaySeconds = 0, periodSeconds = 10 } = probe ?? {};
  return Math.max(fromMs, initialDelaySeconds * 1000) + (count - 1) * periodSeconds * 1000;
}

const predict = ({ exec }: Probe | Hook) => exec && predictCommand(exec.command ?? []);

const hookTimeMs = (hook: Hook = {}): number =>
  hook.sleep ? hook.sleep.seconds * 1000 : (predict(hook)?.durationMs ?? 0);

/** Returns why a probe or a hook cannot run at all. */
function findError({ ports = [] }: Container, handler: Probe | Hook): string | undefined {
  const { port } = handler.httpGet ?? handler.tcpSocket ?? {};
  if (typeof port === 'string' && !ports.some(({ name }) => name === port))
    return `strconv.Atoi: parsing "${port}": invalid syntax`;
  const cause = checkCommand(handler.exec?.command);
  if (cause === undefined) return undefined;
  return `rpc error: code = Unknown desc = failed to exec in container: failed to start exec "simulated": OCI runtime exec failed: exec failed: ${cause}: unknown`;
}

/** The API accepts `tcpSocket` in a hook, but a kubelet cannot run it. */
const hookFails = (container: Container, hook: Hook = {}): boolean =>
  hook.tcpSocket !== undefined ||
  findError(container, hook) !== undefined ||
  (predict(hook)?.exitCode ?? 0) !== 0;

export interface LifecycleOptions {
  readonly isRealistic: boolean;
  readonly restartsAfterKill: boolean;
  readonly gracePeriodMs: number;
}

/** Adds the effects of the probes and hooks that certainly fail. */
export function withLifecycleFailures(
  plan: ContainerPlan,
  options: LifecycleOptions,
): ContainerPlan {
  const { container, postStartMs } = plan;
  const failsPreStop = hookFails(container, container.lifecycle?.preStop);
  if (!hookFails(container, container.lifecycle?.postStart))
    return { ...plan, failsPreStop, run: withProbeFailures(plan, options) };
  const failure = warning(postStartMs, 'FailedPostStartHook', 'PostStartHook failed');
  const unready = { ...plan.run, readyAfterMs: Infinity, events: [failure] };
  const run = killed({ ...plan, run: unready }, postStartMs, 'FailedPostStartHook', options);
  return { ...plan, run, postStartMs: run.exitAfterMs };
}

const warning = (afterMs: number, reason: string, message: string): RunEvent => ({
  afterMs,
  type: 'Warning',
  reason,
  message,
});

function withProbeFailures(plan: ContainerPlan, options: LifecycleOptions): Run {
  const { container } = plan;
  let { run } = plan;
  for (const [kind, probe = {}] of [
    ['Startup', container.startupProbe],
    ['Readiness', container.readinessProbe],
    ['Liveness', container.livenessProbe],
  ] as const) {
    const error = findError(container, probe);
    const { exitCode = 0, logs = [] } = predict(probe) ?? {};
    if (error === undefined && exitCode === 0) continue;
    const fromMs = kind === 'Startup' ? 0 : (run.startedAfterMs ?? 0);
    const firstMs = options.isRealistic ? probeTimeMs(probe, fromMs) : 0;
    if (firstMs >= run.exitAfterMs) continue;
    const outcome =
      error === undefined
        ? `failed: ${formatOutput(logs)}`
        : `errored and resulted in unknown state: ${error}`;
    const event = warning(firstMs, 'Unhealthy', `${kind} probe ${outcome}`);
    run = { ...run, events: [...(run.events ?? []), event] };
    if (kind !== 'Liveness') run = { ...run, readyAfterMs: Infinity };
    if (kind === 'Startup') run = { ...run, startedAfterMs: Infinity };
    // A kubelet discards the result of a probe that cannot run, so such a probe kills nothing.
    if (kind !== 'Readiness' && error === undefined) {
      const why = options.restartsAfterKill
        ? `Container ${container.name} failed ${kind.toLowerCase()} probe, will be restarted`
        : `Stopping container ${container.name}`;
      const atMs = probeTimeMs(probe, fromMs, probe.failureThreshold ?? 3);
      run = killed({ ...plan, run }, atMs, why, options);
    }
  }
  return run;
}

/** Returns the run of a container that the kubelet stops at `atMs`, unless it has exited by then. */
function killed(
  { run, preStopMs, stopAfterMs, stopExitCode }: ContainerPlan,
  atMs: number,
  message: string,
  { gracePeriodMs }: LifecycleOptions,
): Run {
  if (run.exitAfterMs < atMs) return run;
  const killing = { afterMs: atMs, type: 'Normal', reason: 'Killing', message } as const;
  const events = [...(run.events ?? []), killing];
  const exitAfterMs = atMs + Math.min(preStopMs + stopAfterMs, gracePeriodMs);
  if (run.exitAfterMs < exitAfterMs) return { ...run, events };
  return { ...run, events, exitAfterMs, exitCode: stopExitCode };
}
