// Decides whether a Job has succeeded or failed. The first decision is final.
import { countIndexes } from '../../../apiserver/kinds/batch/job/indexes.ts';
import { getInt, getObjects, getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { isPodFinished, type Pod } from '../../../apiserver/kinds/objects.ts';
import { isPodActive } from '../pods.ts';
import { parseIndexes, unionOf } from './indexes.ts';
import { applyFailurePolicy, containerStatusesOf, findTrueCondition, type Job } from './pods.ts';
import type { Tally } from './tally.ts';

/** The condition that announces a Job's end while its Pods are still being stopped. */
export interface Outcome {
  readonly type: string;
  readonly reason?: string | undefined;
  readonly message?: string | undefined;
}

const failure = (reason: string, message: string): Outcome => ({
  type: 'FailureTarget',
  reason,
  message,
});

const success = (reason: string, message: string): Outcome => ({
  type: 'SuccessCriteriaMet',
  reason,
  message,
});

export const decideOutcome = (
  job: Job,
  pods: readonly Pod[],
  tally: Tally,
  isOverdue: boolean,
): Outcome | undefined =>
  findTrueCondition(job, 'FailureTarget', 'SuccessCriteriaMet') ??
  findFailure(job, pods, tally, isOverdue) ??
  findSuccess(job, pods, tally);

function findFailure(
  job: Job,
  pods: readonly Pod[],
  tally: Tally,
  isOverdue: boolean,
): Outcome | undefined {
  const { backoffLimit = 6, maxFailedIndexes = Infinity, completions = 0, template } = job.spec;
  const fatal = tally.ended
    .filter(({ status }) => status.phase === 'Failed')
    .map((pod) => applyFailurePolicy(pod, job))
    .find(({ action }) => action === 'FailJob');
  if (fatal !== undefined) return failure('PodFailurePolicy', fatal.message);
  const restarts = (template.spec?.restartPolicy === 'OnFailure' ? pods : [])
    .filter((pod) => !isPodFinished(pod))
    .flatMap(containerStatusesOf)
    .reduce((sum, { restartCount }) => sum + restartCount, 0);
  if (tally.failed > backoffLimit || restarts >= Math.max(backoffLimit, 1))
    return failure('BackoffLimitExceeded', 'Job has reached the specified backoff limit');
  if (isOverdue)
    return failure('DeadlineExceeded', 'Job was active longer than specified deadline');
  const failedIndexes = countIndexes(tally.failedIndexes);
  if (failedIndexes > maxFailedIndexes) {
    const message = 'Job has exceeded the specified maximal number of failed indexes';
    return failure('MaxFailedIndexesExceeded', message);
  }
  return failedIndexes > 0 && failedIndexes + tally.succeeded >= completions
    ? failure('FailedIndexes', 'Job has failed indexes')
    : undefined;
}

function findSuccess({ spec }: Job, pods: readonly Pod[], tally: Tally): Outcome | undefined {
  const { succeeded, completedIndexes } = tally;
  const ruleIndex = getObjects(spec, 'successPolicy', 'rules').findIndex((rule) => {
    const wanted = parseIndexes(getString(rule, 'succeededIndexes'), Infinity);
    const count = getInt(rule, 'succeededCount');
    if (wanted.length === 0) return count > 0 && succeeded >= count;
    // The union exceeds the completed indexes by the wanted ones that have not succeeded.
    const missing = countIndexes(unionOf(wanted, completedIndexes)) - succeeded;
    return missing === 0 || (count > 0 && countIndexes(wanted) - missing >= count);
  });
  if (ruleIndex >= 0) return success('SuccessPolicy', `Matched rules at index ${ruleIndex}`);
  // Without `completions`, the Pods share a work queue, and one success means that it is empty.
  return succeeded >= (spec.completions ?? 1) && !pods.some(isPodActive)
    ? success('CompletionsReached', 'Reached expected number of succeeded pods')
    : undefined;
}
