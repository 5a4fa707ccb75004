// The Pods of a Job: their template, their tracking finalizer, and what their failures mean.
import {
  findCondition,
  isPodFinished,
  isTerminating,
  type Objects,
  type Pod,
} from '../../../apiserver/kinds/objects.ts';
import { patch, type Write } from '../../framework/reconcile/writes.ts';
import { withLabels, type PodTemplate } from '../pods.ts';

export type Job = Objects['Job'];

/** Keeps a Pod in the API until its Job has counted it. */
export const trackingFinalizer = 'batch.kubernetes.io/job-tracking';
const indexKey = 'batch.kubernetes.io/job-completion-index';
const failureCountKey = 'batch.kubernetes.io/job-index-failure-count';
const ignoredCountKey = 'batch.kubernetes.io/job-index-ignored-failure-count';

export const isIndexed = ({ spec }: Job): boolean => spec.completionMode === 'Indexed';

export const findTrueCondition = ({ status }: Job, ...types: string[]) =>
  status.conditions?.find(({ type, status }) => types.includes(type) && status === 'True');

/** Returns the `Complete` or `Failed` condition of a Job that has finished. */
export const finishedCondition = (job: Job) => findTrueCondition(job, 'Complete', 'Failed');

export const isTracked = ({ metadata }: Pod): boolean =>
  metadata.finalizers?.includes(trackingFinalizer) === true;

export const untrack = (pod: Pod): Write =>
  patch(pod, { metadata: { '$deleteFromPrimitiveList/finalizers': [trackingFinalizer] } });

/** Returns -1 unless the Pod has a completion index that is in its Job's range. */
export function indexOf({ metadata }: Pod, { spec }: Job): number {
  const text = metadata.annotations?.[indexKey] ?? '';
  return /^\d+$/.test(text) && Number(text) < (spec.completions ?? 0) ? Number(text) : -1;
}

export const awaitsTermination = ({ spec }: Job): boolean =>
  spec.podReplacementPolicy === 'Failed' || spec.podFailurePolicy !== undefined;

/** A deleted Pod has failed, unless the Job waits for the phase in which it ends. */
export const hasFailed = (pod: Pod, job: Job): boolean =>
  pod.status.phase === 'Failed' ||
  (isTerminating(pod) && !isPodFinished(pod) && !awaitsTermination(job));

export const containerStatusesOf = ({ status }: Pod) => [
  ...(status.containerStatuses ?? []),
  ...(status.initContainerStatuses ?? []),
];

export function finishTimeMs(pod: Pod): number {
  const times = containerStatusesOf(pod).flatMap(
    ({ state }) => state?.terminated?.finishedAt ?? [],
  );
  const fallback = findCondition(pod.status.conditions, 'Ready')?.lastTransitionTime;
  return Date.parse(times.sort().at(-1) ?? fallback ?? pod.metadata.creationTimestamp);
}

export interface FailurePolicyMatch {
  readonly action: string;
  readonly message: string;
}

/** Applies the first rule of the Pod failure policy that matches a failed Pod. */
export function applyFailurePolicy(pod: Pod, { spec }: Job): FailurePolicyMatch {
  const name = `${pod.metadata.namespace ?? ''}/${pod.metadata.name}`;
  for (const [ruleIndex, rule] of (spec.podFailurePolicy?.rules ?? []).entries()) {
    const { action, onExitCodes, onPodConditions = [] } = rule;
    const suffix = `matching ${action} rule at index ${ruleIndex}`;
    for (const { name: container, state } of onExitCodes ? containerStatusesOf(pod) : []) {
      const code = state?.terminated?.exitCode ?? 0;
      const isOtherContainer = (onExitCodes?.containerName ?? container) !== container;
      if (code === 0 || isOtherContainer) continue;
      // The operator `In` matches a listed code, and `NotIn` any other.
      if (onExitCodes?.values.includes(code) !== (onExitCodes?.operator === 'In')) continue;
      const message = `Container ${container} for pod ${name} failed with exit code ${code} ${suffix}`;
      return { action, message };
    }
    const condition = onPodConditions.find(
      ({ type, status }) => findCondition(pod.status.conditions, type)?.status === status,
    );
    if (condition)
      return { action, message: `Pod ${name} has condition ${condition.type} ${suffix}` };
  }
  return { action: 'Count', message: '' };
}

export interface IndexFailures {
  readonly counted: number;
  readonly ignored: number;
}

/** The failures of the Pod's index before the Pod was created. */
export const earlierFailures = ({ metadata }: Pod): IndexFailures => ({
  counted: Number(metadata.annotations?.[failureCountKey]) || 0,
  ignored: Number(metadata.annotations?.[ignoredCountKey]) || 0,
});

export function trackedTemplate({ spec: { template } }: Job): PodTemplate {
  const finalizers = [...new Set([...(template.metadata?.finalizers ?? []), trackingFinalizer])];
  return { ...template, metadata: { ...template.metadata, finalizers } };
}

/** The API server cuts a longer `generateName`, which would lose the index. */
const maxPrefixLength = 58;
const indexVariable = {
  name: 'JOB_COMPLETION_INDEX',
  valueFrom: { fieldRef: { fieldPath: `metadata.labels['${indexKey}']` } },
};

export const indexedPrefix = ({ metadata }: Job, index: number): string =>
  `${metadata.name.slice(0, maxPrefixLength - `-${index}-`.length)}-${index}-`;

export function indexedTemplate(job: Job, index: number, failures: IndexFailures): PodTemplate {
  const { metadata, spec } = withLabels(trackedTemplate(job), { [indexKey]: `${index}` });
  const annotations = {
    ...metadata?.annotations,
    [indexKey]: `${index}`,
    ...(job.spec.backoffLimitPerIndex !== undefined && {
      [failureCountKey]: `${failures.counted}`,
    }),
    ...(failures.ignored > 0 && { [ignoredCountKey]: `${failures.ignored}` }),
  };
  const withVariable = (containers: Pod['spec']['containers'] = []) =>
    containers.map(({ env = [], ...container }) => ({
      ...container,
      env: env.some(({ name }) => name === indexVariable.name) ? env : [...env, indexVariable],
    }));
  return {
    metadata: { ...metadata, annotations },
    spec: {
      ...spec,
      hostname: `${job.metadata.name}-${index}`,
      containers: withVariable(spec?.containers),
      initContainers: withVariable(spec?.initContainers),
    },
  };
}
