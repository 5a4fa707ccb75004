// Chooses the behavior of each container from its sources, and turns it into a plan: the times and
// outcomes that the kubelet follows.
import { matchesPattern } from '../../../runtime/wildcard.js';
import type { Container as ApiContainer } from 'kubernetes-types/core/v1.js';
import type { Api, Pod } from '../../controllers/framework/reconcile/objects.js';
import { predictCommand, type LogLine, type Prediction } from './command.js';
import { parseBehavior, parseBehaviorAnnotation, type Behavior, type Rule } from './parse.js';
import { checkConfig, checkImage, checkPort, checkStart } from './spec-rules.js';
import type { PodBehaviorFunction } from './types.js';

export const behaviorAnnotation = 'frontdesk.test/behavior';
/** Set by `cluster.setPodBehavior`. It takes precedence even over the `podBehavior` function. */
export const overrideAnnotation = 'frontdesk.test/behavior-override';

export type Container = Api<ApiContainer>;
export type Role = 'init' | 'sidecar' | 'main' | 'ephemeral';

export interface BehaviorSources {
  readonly podBehavior?: PodBehaviorFunction | undefined;
  readonly rules: readonly Rule[];
}

/** One run of a container. Times count from its start, and Infinity means never. */
export interface Run {
  readonly readyAfterMs: number;
  readonly exitAfterMs: number;
  readonly exitCode: number;
  readonly reason?: string;
  /** Why the runtime cannot start the process. */
  readonly startError?: string | undefined;
  readonly failsPostStart?: boolean;
  /** The errors of the probes that cannot run. */
  readonly probeErrors?: Readonly<Record<string, string | undefined>>;
}

export interface ContainerPlan {
  readonly container: Container;
  readonly role: Role;
  readonly behavior: Behavior;
  /** The time from the Pod's start until the container is created. */
  readonly createAfterMs: number;
  readonly imageError?: string | undefined;
  readonly configError?: string | undefined;
  readonly pullFailures: number;
  /** The first `failures` attempts are `failedRun`, and the others are `run`. */
  readonly failures: number;
  readonly failedRun: Run;
  readonly run: Run;
  /** The time that the container takes to stop after SIGTERM. */
  readonly stopAfterMs: number;
  readonly logs: readonly LogLine[];
}

export interface PodPlan {
  /** In the order init containers and sidecars, containers, ephemeral containers. */
  readonly containers: readonly ContainerPlan[];
  readonly isManual: boolean;
  /** Why the Pod's behavior is invalid. No container of such a Pod starts. */
  readonly error?: string;
}

export function planPod(pod: Pod, sources: BehaviorSources): PodPlan {
  let chosen: readonly Behavior[] | undefined;
  let error: string | undefined;
  try {
    chosen = chooseForPod(pod, sources);
  } catch (thrown) {
    error = `invalid Pod behavior: ${thrown instanceof Error ? thrown.message : String(thrown)}`;
  }
  const containers = containersOf(pod).map(([container, role]) => {
    const behavior =
      pick(chosen ?? [], container, role === 'main') ??
      findByRule(sources.rules, pod, container, role) ??
      {};
    const plan = planContainer(pod, container, role, behavior);
    const isExplicit =
      chosen !== undefined || sources.rules.some((rule) => matchesRule(rule, pod, container));
    return isExplicit ? plan : withSpecRules(pod, plan);
  });
  const isManual = containers.some(({ behavior }) => behavior.name === 'manual');
  return error === undefined ? { containers, isManual } : { containers, isManual, error };
}

export const containersOf = ({ spec }: Pick<Pod, 'spec'>): (readonly [Container, Role])[] => [
  ...(spec.initContainers ?? []).map(
    (container) => [container, container.restartPolicy === 'Always' ? 'sidecar' : 'init'] as const,
  ),
  ...spec.containers.map((container) => [container, 'main'] as const),
  ...(spec.ephemeralContainers ?? []).map((container) => [container, 'ephemeral'] as const),
];

function chooseForPod(pod: Pod, { podBehavior }: BehaviorSources): Behavior[] | undefined {
  const { [overrideAnnotation]: override, [behaviorAnnotation]: text } =
    pod.metadata.annotations ?? {};
  if (override !== undefined) return parseBehaviorAnnotation(override);
  const returned = podBehavior?.(pod) ?? undefined;
  if (returned !== undefined) return parseBehavior(returned);
  return text === undefined ? undefined : parseBehaviorAnnotation(text);
}

const pick = (
  behaviors: readonly Behavior[],
  { name }: Container,
  takesUnnamed: boolean,
): Behavior | undefined =>
  behaviors.find(({ container }) => container === name) ??
  behaviors.find(({ container }) => container === undefined && takesUnnamed);

const argvOf = ({ command = [], args = [] }: Container): string[] => [...command, ...args];

function findByRule(
  rules: readonly Rule[],
  pod: Pod,
  container: Container,
  role: Role,
): Behavior | undefined {
  for (const rule of rules) {
    const { image, command, behaviors } = rule;
    const isMatch = matchesRule(rule, pod, container);
    const takesUnnamed = role === 'main' || image !== undefined || command !== undefined;
    const behavior = isMatch ? pick(behaviors, container, takesUnnamed) : undefined;
    if (behavior !== undefined) return behavior;
  }
  return undefined;
}

const matchesRule = (rule: Rule, { metadata }: Pod, container: Container): boolean =>
  matchesPattern(rule.namespace, metadata.namespace ?? '') &&
  Object.entries(rule.labels).every(([key, value]) => metadata.labels?.[key] === value) &&
  matchesPattern(rule.image, container.image ?? '') &&
  matchesPattern(rule.command, argvOf(container).join(' '));

const serves: Run = { readyAfterMs: 0, exitAfterMs: Infinity, exitCode: 0 };
const completes: Run = { readyAfterMs: 0, exitAfterMs: 0, exitCode: 0 };

export const restartPolicyOf = ({ spec }: Pod, container: Container, role: Role): string =>
  role === 'ephemeral' ? 'Never' : (container.restartPolicy ?? spec.restartPolicy ?? 'Always');

function planContainer(
  pod: Pod,
  container: Container,
  role: Role,
  behavior: Behavior,
): ContainerPlan {
  const { name, delayMs, failures } = behavior;
  const prediction = predictCommand(argvOf(container));
  const isService = role !== 'init' && restartPolicyOf(pod, container, role) === 'Always';
  const success = isService || role === 'ephemeral' ? serves : completes;
  const usual = prediction
    ? { ...completes, exitAfterMs: prediction.durationMs, exitCode: prediction.exitCode }
    : success;
  const failsByName = name === 'fail' || name === 'crash-loop' || name === 'oom-kill';
  return {
    container,
    role,
    behavior,
    createAfterMs: name === 'pending' ? (delayMs ?? Infinity) : 0,
    pullFailures: name === 'image-pull-error' ? (failures ?? Infinity) : 0,
    failures: name === 'image-pull-error' ? 0 : (failures ?? (failsByName ? Infinity : 0)),
    failedRun: {
      readyAfterMs: name === 'fail' || name === 'oom-kill' ? 0 : Infinity,
      exitAfterMs: failsByName ? (delayMs ?? 0) : 0,
      exitCode: behavior.exitCode ?? (name === 'oom-kill' ? 137 : 1),
      ...(name === 'oom-kill' && { reason: 'OOMKilled' }),
    },
    run: failsByName ? success : runOf(behavior, role, usual),
    stopAfterMs: name === 'slow-terminate' ? (delayMs ?? Infinity) : 0,
    logs: logsOf(container, behavior, prediction),
  };
}

function withSpecRules(pod: Pod, plan: ContainerPlan): ContainerPlan {
  const { container } = plan;
  const { postStart } = container.lifecycle ?? {};
  const probeErrors = {
    Startup: checkPort(container, container.startupProbe),
    Liveness: checkPort(container, container.livenessProbe),
    Readiness: checkPort(container, container.readinessProbe),
  };
  const run = {
    ...plan.run,
    startError: checkStart(container),
    failsPostStart: (postStart?.tcpSocket ?? checkPort(container, postStart)) !== undefined,
    probeErrors,
    ...((probeErrors.Startup ?? probeErrors.Readiness) !== undefined && { readyAfterMs: Infinity }),
  };
  const imageError = checkImage(container);
  return { ...plan, run, imageError, configError: checkConfig(pod, container) };
}

function runOf({ name, delayMs }: Behavior, role: Role, usual: Run): Run {
  switch (name) {
    case 'ready':
      // An init container is ready when it has completed.
      return role === 'init'
        ? { ...completes, exitAfterMs: delayMs ?? 0 }
        : { ...serves, readyAfterMs: delayMs ?? 0 };
    case 'never-ready':
      return { ...serves, readyAfterMs: Infinity };
    case 'complete':
      return { ...completes, exitAfterMs: delayMs ?? 0 };
    case 'slow-terminate':
      return role === 'init' ? usual : serves;
    case undefined:
      if (delayMs === undefined) return usual;
      return usual.exitAfterMs === Infinity
        ? { ...usual, readyAfterMs: delayMs }
        : { ...usual, exitAfterMs: delayMs };
    default:
      return usual;
  }
}

function logsOf({ image = '' }: Container, { logs }: Behavior, prediction?: Prediction): LogLine[] {
  if (logs !== undefined) return logs.map((text) => ({ afterMs: 0, text }));
  const text = `frontdesk: this container is simulated, and ${image} is not running`;
  return prediction?.logs ?? [{ afterMs: 0, text }];
}
