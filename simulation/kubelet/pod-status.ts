// Derives a Pod's phase and conditions from the statuses of its containers.
import { findCondition, withCondition, type Pod } from '../../apiserver/kinds/objects.ts';
import type { ContainerPlan, Role } from '../behaviors/container-plan.ts';
import type { PodPlan } from '../behaviors/plan.ts';
import { initialStatus, stopContainer, type ContainerStatus } from './container-status.ts';

export type PodStatus = Pod['status'];

export interface ContainerState {
  readonly plan: ContainerPlan;
  status: ContainerStatus;
}

export function containerStatusOf({ status }: Pod, name: string): ContainerStatus | undefined {
  const isNamed = (container: ContainerStatus): boolean => container.name === name;
  return (
    status.containerStatuses?.find(isNamed) ??
    status.initContainerStatuses?.find(isNamed) ??
    status.ephemeralContainerStatuses?.find(isNamed)
  );
}

export const containerStates = (pod: Pod, { containers }: PodPlan): ContainerState[] =>
  containers.map((plan) => ({
    plan,
    status: containerStatusOf(pod, plan.container.name) ?? initialStatus(plan),
  }));

export const withRole = (states: readonly ContainerState[], ...roles: Role[]): ContainerState[] =>
  states.filter(({ plan }) => roles.includes(plan.role));

export const exitCodeOf = ({ status }: ContainerState): number | undefined =>
  status.state?.terminated?.exitCode;

export const hasRun = ({ status }: ContainerState): boolean => status.containerID !== undefined;

/** Returns true if an init container has completed, or a sidecar has started. */
export const isInitialized = (state: ContainerState): boolean =>
  state.plan.role === 'sidecar' ? state.status.started === true : exitCodeOf(state) === 0;

/** A container that will restart is never left in the terminated state, so any exit is final. */
export function phaseOf(states: readonly ContainerState[]): string {
  if (withRole(states, 'init').some((state) => (exitCodeOf(state) ?? 0) !== 0)) return 'Failed';
  const main = withRole(states, 'main');
  if (main.every((state) => exitCodeOf(state) === 0)) return 'Succeeded';
  if (main.every((state) => exitCodeOf(state) !== undefined)) return 'Failed';
  return main.every(hasRun) ? 'Running' : 'Pending';
}

/** A kubelet keeps only the init containers in the order of the spec. */
const byName = (a: ContainerStatus, b: ContainerStatus): number => (a.name < b.name ? -1 : 1);

interface Progress {
  readonly phase: string;
  readonly now: string;
  /** Default: true. */
  readonly hasSandbox?: boolean;
}

/** Returns `base` with these container statuses, this phase, and the conditions that follow. */
export function buildPodStatus(
  pod: Pod,
  base: PodStatus,
  states: readonly ContainerState[],
  progress: Progress,
): PodStatus {
  const { phase, now } = progress;
  const observedGeneration = pod.metadata.generation;
  let { conditions = [] } = base;
  for (const [type, problem] of Object.entries(findProblems(pod, states, progress))) {
    const isCompleted = phase === 'Succeeded' && type === 'Initialized';
    const condition = {
      type,
      observedGeneration,
      status: problem === undefined ? 'True' : 'False',
      ...(isCompleted ? { reason: 'PodCompleted' } : problem),
    };
    conditions = withCondition(conditions, condition, now);
  }
  const statuses = (...roles: Role[]): ContainerStatus[] | undefined => {
    const list = withRole(states, ...roles).map(({ status }) => status);
    return list.length === 0 ? undefined : list;
  };
  return {
    ...base,
    observedGeneration,
    phase,
    conditions,
    initContainerStatuses: statuses('init', 'sidecar'),
    containerStatuses: statuses('main')?.sort(byName),
    ephemeralContainerStatuses: statuses('ephemeral')?.sort(byName),
  };
}

/** Why a condition is false. */
type Problem = { readonly reason?: string; readonly message?: string } | undefined;

/** Returns the problem for each condition type. Undefined means that the condition is true. */
function findProblems(
  pod: Pod,
  states: readonly ContainerState[],
  { phase, hasSandbox = true }: Progress,
): Record<string, Problem> {
  const listed = (reason: string, adjective: string, found: readonly ContainerState[]): Problem => {
    if (found.length === 0) return undefined;
    const names = found.map(({ status }) => status.name).join(' ');
    return { reason, message: `containers with ${adjective} status: [${names}]` };
  };
  const finished = { Succeeded: { reason: 'PodCompleted' }, Failed: { reason: 'PodFailed' } }[
    phase
  ];
  const incomplete = withRole(states, 'main').some(hasRun)
    ? []
    : withRole(states, 'init', 'sidecar').filter((state) => !isInitialized(state));
  const unready = withRole(states, 'sidecar', 'main').filter(({ status }) => !status.ready);
  const containersReady = finished ?? listed('ContainersNotReady', 'unready', unready);
  return {
    PodReadyToStartContainers: !hasSandbox || finished ? {} : undefined,
    Initialized: listed('ContainersNotInitialized', 'incomplete', incomplete),
    Ready: containersReady ?? checkReadinessGates(pod),
    ContainersReady: containersReady,
    PodScheduled: undefined,
  };
}

function checkReadinessGates({ spec, status }: Pod): Problem {
  const messages = (spec.readinessGates ?? []).flatMap(({ conditionType: type }) => {
    const condition = findCondition(status.conditions, type);
    if (condition === undefined)
      return `corresponding condition of pod readiness gate "${type}" does not exist.`;
    if (condition.status === 'True') return [];
    return `the status of pod readiness gate "${type}" is not "True", but ${condition.status}`;
  });
  if (messages.length === 0) return undefined;
  return { reason: 'ReadinessGatesNotReady', message: messages.join(', ') };
}

export interface Failure {
  readonly exitCode: number;
  readonly reason: string | undefined;
  readonly message: string | undefined;
}

/** Returns the status of a Pod that has failed as a whole, whatever its restart policy. */
export function failedStatus(pod: Pod, plan: PodPlan, failure: Failure, now: string): PodStatus {
  const { exitCode, reason, message } = failure;
  const states = containerStates(pod, plan);
  for (const state of states) {
    const isUntouched = state.plan.role === 'main' && !hasRun(state);
    // A container that has not started also reports the exit code, which a Job's policy may read.
    const running = isUntouched
      ? { ...state.status, state: { running: { startedAt: now } } }
      : state.status;
    state.status = stopContainer(running, now, exitCode);
  }
  return buildPodStatus(pod, { ...pod.status, reason, message }, states, { phase: 'Failed', now });
}
