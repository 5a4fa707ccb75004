// Chooses the behavior of each container from its sources, and turns it into a plan: the times and
// outcomes that the kubelet follows.
import { secondsToMs } from '../../apiserver/apimachinery/int64.ts';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { matchesPattern } from '../../runtime/text/wildcard.ts';
import type { ClusterView } from '../../controllers/framework/reconcile/object-cache.ts';
import type { Pod } from '../../apiserver/kinds/objects.ts';
import { predictCommand, type Prediction } from './command.ts';
import type { Container, ContainerPlan, Role, Run } from './container-plan.ts';
import { environmentOf, expand, unknownValue } from './environment.ts';
import { withLifecycleDelays, withLifecycleFailures } from './lifecycle.ts';
import {
  parseBehavior,
  parseBehaviorAnnotation,
  warnOnce,
  type Behavior,
  type Rule,
} from './parse.ts';
import { withRealContainer, type RealContainerFinder } from './real-container.ts';
import {
  checkAdmission,
  checkConfig,
  checkImage,
  checkSandbox,
  checkStart,
  type PodProblem,
} from './spec-rules.ts';
import type { PodBehaviorFunction } from './types.ts';

export const behaviorAnnotation = 'frontdesk.test/behavior';
/** Set by `cluster.setPodBehavior`. It takes precedence even over the `podBehavior` function. */
export const overrideAnnotation = 'frontdesk.test/behavior-override';

export interface BehaviorSources {
  readonly podBehavior?: PodBehaviorFunction | undefined;
  readonly rules: readonly Rule[];
  /** `test-controller --pod-program` sets it before the first Pod is created. */
  findRealContainer?: RealContainerFinder;
}

export interface PlanOptions {
  /** Whether Pods take time to start, and probes and hooks take the time that their spec gives. */
  readonly isRealistic?: boolean;
  /** The source of the Node, and of the variables that come from ConfigMaps and Secrets. */
  readonly cluster?: ClusterView | undefined;
}

export interface PodPlan {
  /** In the order init containers and sidecars, containers, ephemeral containers. */
  readonly containers: readonly ContainerPlan[];
  readonly isManual: boolean;
  /** The time from the Pod's start until it has a sandbox and an address. */
  readonly sandboxAfterMs: number;
  readonly rejection: PodProblem | undefined;
  readonly sandboxError: PodProblem | undefined;
}

/** It exceeds a second, so that objects that are created in turn get different timestamps. */
const realisticSandboxMs = 1500;

export function planPod(pod: Pod, sources: BehaviorSources, options: PlanOptions = {}): PodPlan {
  const { isRealistic = false, cluster } = options;
  let chosen: readonly Behavior[] | undefined;
  let configError: string | undefined;
  try {
    chosen = chooseForPod(pod, sources);
  } catch (error) {
    configError = `invalid Pod behavior: ${errorMessage(error)}`;
  }
  const hasBehavior = (container: Container): boolean =>
    chosen !== undefined || sources.rules.some((rule) => matchesRule(rule, pod, container));
  const containers = containersOf(pod).map(([container, role]) => {
    const behavior =
      findForContainer(chosen ?? [], container, role === 'main') ??
      findByRule(sources.rules, pod, container, role) ??
      {};
    const instant = planContainer(pod, { container, role, behavior }, options);
    const plan = isRealistic ? withLifecycleDelays(instant) : instant;
    if (configError !== undefined) return { ...plan, configError };
    const simulated = hasBehavior(container) ? plan : withSpecRules(pod, plan, options);
    return withRealContainer(pod, simulated, sources.findRealContainer);
  });
  // An explicit behavior overrides the failures that the spec alone would cause.
  const followsSpec = !pod.spec.containers.some(hasBehavior);
  const node = pod.spec.os && cluster?.get('Node', undefined, pod.spec.nodeName ?? '');
  return {
    containers,
    isManual: containers.some(({ behavior }) => behavior.name === 'manual'),
    sandboxAfterMs: isRealistic ? realisticSandboxMs : 0,
    rejection: followsSpec ? checkAdmission(pod, node) : undefined,
    sandboxError: followsSpec ? checkSandbox(pod) : undefined,
  };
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
  if (returned !== undefined) return parseBehavior(returned, warnOnce);
  return text === undefined ? undefined : parseBehaviorAnnotation(text);
}

/** With `takesUnnamed`, a behavior that names no container applies if none names this one. */
const findForContainer = (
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
    // A rule that selects by image or command can apply to a container in any role.
    const takesUnnamed = role === 'main' || image !== undefined || command !== undefined;
    const behavior = isMatch ? findForContainer(behaviors, container, takesUnnamed) : undefined;
    if (behavior !== undefined) return behavior;
  }
  return undefined;
}

export const matchesRule = (rule: Rule, { metadata }: Pod, container: Container): boolean =>
  matchesPattern(rule.namespace, metadata.namespace ?? '') &&
  Object.entries(rule.labels).every(([key, value]) => metadata.labels?.[key] === value) &&
  matchesPattern(rule.image, container.image ?? '') &&
  matchesPattern(rule.command, argvOf(container).join(' '));

const serviceRun: Run = { readyAfterMs: 0, exitAfterMs: Infinity, exitCode: 0 };
const completedRun: Run = { readyAfterMs: 0, exitAfterMs: 0, exitCode: 0 };

export const restartPolicyOf = ({ spec }: Pod, container: Container, role: Role): string =>
  role === 'ephemeral' ? 'Never' : (container.restartPolicy ?? spec.restartPolicy ?? 'Always');

function predictContainer(
  pod: Pod,
  container: Container,
  { cluster }: PlanOptions,
): Prediction | undefined {
  const environment = environmentOf(pod, container, cluster);
  const argv = argvOf(container).map((word) => expand(word, environment));
  return argv.some((word) => word.includes(unknownValue)) ? undefined : predictCommand(argv);
}

function planContainer(
  pod: Pod,
  { container, role, behavior }: Pick<ContainerPlan, 'container' | 'role' | 'behavior'>,
  options: PlanOptions,
): ContainerPlan {
  const { name, delayMs, failures, createAfterMs = 0, pullFailures = 0, stopAfterMs } = behavior;
  const prediction = predictContainer(pod, container, options);
  const isService = role !== 'init' && restartPolicyOf(pod, container, role) === 'Always';
  const success = isService || role === 'ephemeral' ? serviceRun : completedRun;
  const defaultRun = prediction
    ? { ...completedRun, exitAfterMs: prediction.durationMs, exitCode: prediction.exitCode }
    : success;
  const failsByName = name === 'fail' || name === 'crash-loop' || name === 'oom-kill';
  return {
    container,
    role,
    behavior,
    createAfterMs: createAfterMs + (options.isRealistic === true ? realisticSandboxMs : 0),
    pullFailures,
    postStartMs: 0,
    failures: failures ?? (failsByName ? Infinity : 0),
    failedRun: {
      readyAfterMs: name === 'fail' || name === 'oom-kill' ? 0 : Infinity,
      exitAfterMs: failsByName ? (delayMs ?? 0) : 0,
      exitCode: behavior.exitCode ?? (name === 'oom-kill' ? 137 : 1),
      ...(name === 'oom-kill' && { reason: 'OOMKilled' }),
    },
    // A container that is slow to stop must be running when it is stopped.
    run: failsByName
      ? success
      : runOf(
          behavior,
          role,
          stopAfterMs === undefined || role === 'init' ? defaultRun : serviceRun,
        ),
    preStopMs: 0,
    stopAfterMs: stopAfterMs ?? 0,
    // A server exits cleanly on SIGTERM, but interrupted work must not count as a success.
    stopExitCode: isService ? 0 : 143,
    logs: behavior.logs?.map((text) => ({ afterMs: 0, text })) ?? prediction?.logs,
  };
}

/** Applies what the spec alone decides to a container that has no behavior. */
function withSpecRules(pod: Pod, base: ContainerPlan, options: PlanOptions): ContainerPlan {
  const { container, role, logs } = base;
  const { isRealistic = false, cluster } = options;
  const { shareProcessNamespace, hostPID, terminationGracePeriodSeconds = 30 } = pod.spec;
  const plan = {
    ...base,
    imageError: checkImage(container),
    configError: checkConfig(pod, container, environmentOf(pod, container, cluster)),
    startError: checkStart(container, pod, cluster),
  };
  if (plan.startError !== undefined)
    return { ...plan, postStartMs: 0, run: completedRun, logs: [] };
  // Process 1 ignores the signals that it does not handle, and no predictable command handles any.
  const isPredicted = logs !== undefined && container.command !== undefined;
  if (isPredicted && shareProcessNamespace !== true && hostPID !== true)
    Object.assign(plan, { stopAfterMs: isRealistic ? Infinity : 0, stopExitCode: 137 });
  return withLifecycleFailures(plan, {
    isRealistic,
    restartsAfterKill: restartPolicyOf(pod, container, role) !== 'Never',
    gracePeriodMs: secondsToMs(terminationGracePeriodSeconds),
  });
}

function runOf({ name, delayMs }: Behavior, role: Role, defaultRun: Run): Run {
  const afterMs = delayMs ?? 0;
  switch (name) {
    case 'ready':
      // An init container is ready when it has completed.
      return role === 'init'
        ? { ...completedRun, exitAfterMs: afterMs }
        : { ...serviceRun, readyAfterMs: afterMs };
    case 'never-ready': {
      const message = 'Readiness probe failed: simulated by the behavior never-ready';
      const event = { afterMs, type: 'Warning', reason: 'Unhealthy', message } as const;
      return { ...serviceRun, readyAfterMs: Infinity, events: [event] };
    }
    case 'complete':
      return { ...completedRun, exitAfterMs: afterMs };
    default:
      if (delayMs === undefined) return defaultRun;
      return defaultRun.exitAfterMs === Infinity
        ? { ...defaultRun, readyAfterMs: delayMs }
        : { ...defaultRun, exitAfterMs: delayMs };
  }
}
