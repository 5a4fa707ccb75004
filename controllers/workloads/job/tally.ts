// Counts each finished Pod of a Job exactly once, in three steps that can be interrupted: its UID
// goes into `status.uncountedTerminatedPods`, its finalizer is removed, and the counter goes up.
import { countIndexes } from '../../../apiserver/kinds/batch/job/indexes.ts';
import type { Pod } from '../../../apiserver/kinds/objects.ts';
import { maxPodWritesPerPass } from '../pods.ts';
import { formatIndexes, hasIndex, parseIndexes, toIndexes, unionOf } from './indexes.ts';
import type { Indexes } from './indexes.ts';
import {
  applyFailurePolicy,
  earlierFailures,
  hasFailed,
  indexOf,
  isIndexed,
  isTracked,
  type Job,
} from './pods.ts';

/** The results of a Job's Pods, including those that its status does not have yet. */
export interface Tally {
  readonly succeeded: number;
  readonly failed: number;
  readonly completedIndexes: Indexes;
  readonly failedIndexes: Indexes;
  /** The Pods that have succeeded or failed and still have the finalizer. */
  readonly ended: readonly Pod[];
}

const hasSucceeded = ({ status }: Pod): boolean => status.phase === 'Succeeded';
const uidOf = ({ metadata }: Pod): string => metadata.uid;

function isCountedFailure(pod: Pod, job: Job): boolean {
  return !hasSucceeded(pod) && applyFailurePolicy(pod, job).action !== 'Ignore';
}

export function tallyPods(job: Job, pods: readonly Pod[]): Tally {
  const { spec, status } = job;
  const { succeeded = [], failed = [] } = status.uncountedTerminatedPods ?? {};
  const ended = pods.filter((pod) => isTracked(pod) && (hasSucceeded(pod) || hasFailed(pod, job)));
  // A Pod that was recorded as failed while it terminated can still end with exit code 0.
  const recorded = new Set([...succeeded, ...failed]);
  const unrecorded = ended.filter((pod) => !recorded.has(uidOf(pod)));
  const successes = unrecorded.filter(hasSucceeded);
  const failures = unrecorded.filter((pod) => isCountedFailure(pod, job));
  /** Parses `list` and adds the indexes of the Pods in `more`, unless they are in `except`. */
  const addIndexes = (list: string | undefined, more: readonly Pod[], except: Indexes): Indexes => {
    const indexes = more.map((pod) => indexOf(pod, job));
    const added = indexes.filter((index) => index >= 0 && !hasIndex(except, index));
    return unionOf(parseIndexes(list, spec.completions ?? 0), toIndexes(added));
  };
  const storedFailedIndexes = addIndexes(status.failedIndexes, [], []);
  const completedIndexes = addIndexes(status.completedIndexes, successes, storedFailedIndexes);
  const lastAttempts = failures.filter(
    (pod) =>
      earlierFailures(pod).counted >= (spec.backoffLimitPerIndex ?? Infinity) ||
      applyFailurePolicy(pod, job).action === 'FailIndex',
  );
  return {
    succeeded: isIndexed(job)
      ? countIndexes(completedIndexes)
      : (status.succeeded ?? 0) + succeeded.length + successes.length,
    failed: (status.failed ?? 0) + failed.length + failures.length,
    completedIndexes,
    failedIndexes: addIndexes(status.failedIndexes, lastAttempts, completedIndexes),
    ended,
  };
}

export interface Recording {
  readonly status: Job['status'];
  /** The Pods whose finalizer can be removed once the status is stored. */
  readonly recorded: readonly Pod[];
}

/** Records `settled` Pods. Those that have not succeeded count as failures. */
export function recordPods(
  job: Job,
  pods: readonly Pod[],
  settled: readonly Pod[],
  tally: Tally,
): Recording {
  const { status } = job;
  const { succeeded = [], failed = [] } = status.uncountedTerminatedPods ?? {};
  const tracked = new Set(pods.filter(isTracked).map(uidOf));
  const listed = new Set([...succeeded, ...failed]);
  const recorded = settled.slice(0, maxPodWritesPerPass);
  const unrecorded = recorded.filter((pod) => !listed.has(uidOf(pod)));
  /** Moves the UIDs whose Pods have lost the finalizer into the counter, and lists `added`. */
  const advanceCounter = (counter = 0, uids: readonly string[], added: readonly Pod[]) => {
    const waiting = uids.filter((uid) => tracked.has(uid));
    const uncounted = [...waiting, ...added.map(uidOf)];
    return { count: counter + uids.length - waiting.length, uncounted };
  };
  // An index can be added to a set twice, so the successes of an Indexed Job need no UIDs.
  const successCounts = advanceCounter(
    status.succeeded,
    succeeded,
    isIndexed(job) ? [] : unrecorded.filter(hasSucceeded),
  );
  const failures = unrecorded.filter((pod) => isCountedFailure(pod, job));
  const failureCounts = advanceCounter(status.failed, failed, failures);
  return {
    recorded,
    status: {
      ...status,
      succeeded: isIndexed(job) ? tally.succeeded : successCounts.count,
      failed: failureCounts.count,
      uncountedTerminatedPods: {
        ...(successCounts.uncounted.length > 0 && { succeeded: successCounts.uncounted }),
        ...(failureCounts.uncounted.length > 0 && { failed: failureCounts.uncounted }),
      },
      completedIndexes: formatIndexes(tally.completedIndexes) || undefined,
      ...(job.spec.backoffLimitPerIndex !== undefined && {
        failedIndexes: formatIndexes(tally.failedIndexes),
      }),
    },
  };
}
