// Creates and deletes the Pods of a Job that has no outcome yet, with back-off after failures.
import { isPodFinished, isPodReady, isTerminating } from '../../../apiserver/kinds/objects.ts';
import type { Pod } from '../../../apiserver/kinds/objects.ts';
import type { Write } from '../../framework/reconcile/writes.ts';
import { byAge } from '../ownership.ts';
import { createPod, isPodActive, maxPodWritesPerPass } from '../pods.ts';
import { hasIndex, missingIndexes, toIndexes, unionOf } from './indexes.ts';
import {
  applyFailurePolicy,
  awaitsTermination,
  earlierFailures,
  finishTimeMs,
  indexedPrefix,
  indexedTemplate,
  indexOf,
  isIndexed,
  trackedTemplate,
  type IndexFailures,
  type Job,
} from './pods.ts';
import type { Tally } from './tally.ts';

export interface Scaling {
  readonly surplus: readonly Pod[];
  readonly creations: readonly Write[];
  /** When a back-off ends, or Infinity. */
  readonly retryAtMs: number;
}

const backoffMs = (failures: number): number => Math.min(10_000 * 2 ** (failures - 1), 600_000);

export function scaleJob(job: Job, pods: readonly Pod[], tally: Tally, nowMs: number): Scaling {
  const { parallelism = 1, completions, suspend = false, backoffLimitPerIndex } = job.spec;
  const active = pods.filter(isPodActive);
  // A work queue Job starts no Pod after the first success, and lets the others finish.
  const remaining =
    completions === undefined && tally.succeeded > 0
      ? active.length
      : (completions ?? Infinity) - tally.succeeded;
  const wanted = suspend ? 0 : Math.max(0, Math.min(parallelism, remaining));
  const surplus = findSurplus(job, active, wanted).slice(0, maxPodWritesPerPass);
  const occupying = awaitsTermination(job) ? pods.filter((pod) => !isPodFinished(pod)) : active;
  const count = Math.min(wanted - occupying.length, maxPodWritesPerPass);
  if (surplus.length > 0 || count <= 0) return { surplus, creations: [], retryAtMs: Infinity };
  // With `backoffLimitPerIndex`, each index has its own back-off, in `createIndexed`.
  const retryAtMs = backoffLimitPerIndex === undefined ? backoffEndMs(pods) : -Infinity;
  if (retryAtMs > nowMs) return { surplus, creations: [], retryAtMs };
  if (isIndexed(job)) return { surplus, ...createIndexed(job, occupying, tally, count, nowMs) };
  const creations = Array.from({ length: count }, () => createPod(job, trackedTemplate(job)));
  return { surplus, creations, retryAtMs: Infinity };
}

/** Returns the Pods to delete. Those that have come furthest stay, at most one for each index. */
function findSurplus(job: Job, active: readonly Pod[], wanted: number): Pod[] {
  if (!isIndexed(job) && active.length <= wanted) return [];
  const progress = (pod: Pod): number =>
    Number(pod.spec.nodeName !== undefined) +
    Number(pod.status.phase === 'Running') +
    Number(isPodReady(pod));
  const kept = new Set<number>();
  return active
    .toSorted((a, b) => progress(b) - progress(a) || byAge(a, b))
    .filter((pod, position) => {
      const slot = isIndexed(job) ? indexOf(pod, job) : position;
      if (slot < 0 || kept.has(slot) || kept.size >= wanted) return true;
      kept.add(slot);
      return false;
    });
}

/** The delay doubles with each failure since the last success. Deleted Pods do not add to it. */
function backoffEndMs(pods: readonly Pod[]): number {
  const finishTimes = (phase: string): number[] =>
    pods.filter((pod) => pod.status.phase === phase && !isTerminating(pod)).map(finishTimeMs);
  const failures = finishTimes('Failed');
  if (failures.length === 0) return -Infinity;
  const lastSuccessMs = Math.max(...finishTimes('Succeeded'));
  const recent = failures.filter((atMs) => atMs >= lastSuccessMs);
  return Math.max(...recent) + backoffMs(recent.length);
}

const attemptOf = (pod: Pod): number => earlierFailures(pod).counted + earlierFailures(pod).ignored;

/**
 * Returns the last failed Pod of each index that will be retried. With `backoffLimitPerIndex`, it
 * holds the index's failure count, so it keeps its finalizer until its replacement exists.
 */
export function findUnreplaced(job: Job, pods: readonly Pod[], tally: Tally): Map<number, Pod> {
  const last = new Map<number, Pod>();
  if (job.spec.backoffLimitPerIndex === undefined) return last;
  const done = unionOf(tally.completedIndexes, tally.failedIndexes);
  for (const pod of tally.ended.toSorted((a, b) => attemptOf(a) - attemptOf(b))) {
    const index = indexOf(pod, job);
    if (index >= 0 && !hasIndex(done, index)) last.set(index, pod);
  }
  for (const pod of pods.filter(isPodActive)) last.delete(indexOf(pod, job));
  return last;
}

function failuresIncluding(pod: Pod | undefined, job: Job): IndexFailures {
  if (pod === undefined) return { counted: 0, ignored: 0 };
  const { counted, ignored } = earlierFailures(pod);
  return applyFailurePolicy(pod, job).action === 'Ignore'
    ? { counted, ignored: ignored + 1 }
    : { counted: counted + 1, ignored };
}

function createIndexed(
  job: Job,
  occupying: readonly Pod[],
  tally: Tally,
  count: number,
  nowMs: number,
): Omit<Scaling, 'surplus'> {
  const running = toIndexes(
    occupying.map((pod) => indexOf(pod, job)).filter((position) => position >= 0),
  );
  const taken = unionOf(unionOf(tally.completedIndexes, tally.failedIndexes), running);
  const unreplaced = findUnreplaced(job, occupying, tally);
  const creations: Write[] = [];
  let retryAtMs = Infinity;
  let slots = count;
  for (const index of missingIndexes(taken, job.spec.completions ?? 0)) {
    // An index that is backing off also takes a slot.
    if (slots === 0) break;
    slots -= 1;
    const last = unreplaced.get(index);
    const dueMs = last ? finishTimeMs(last) + backoffMs(attemptOf(last) + 1) : nowMs;
    if (dueMs > nowMs) {
      retryAtMs = Math.min(retryAtMs, dueMs);
      continue;
    }
    const template = indexedTemplate(job, index, failuresIncluding(last, job));
    creations.push(createPod(job, template, indexedPrefix(job, index)));
  }
  return { creations, retryAtMs };
}
