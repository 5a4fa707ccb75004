// Finds what is worth reporting about the clean runs: objects that remain after the final deletion,
// watched kinds that the scenario never creates, and steps that ended before a polling controller
// had seen them.
import type { RequestRecord } from '../../../apiserver/apimachinery/test-control-types.ts';
import { isKind } from '../../group-kind.ts';
import type { Expectation } from '../compare/expectation.ts';
import type { Checkpoint } from '../compare/checkpoint.ts';
import type { SweepNote, WarningType } from '../model/remark-types.ts';
import { isWatch, resourceNameOf } from '../model/request-records.ts';
import { describeStep, type Step } from '../model/scenario.ts';
import type { Snapshot } from '../model/snapshot.ts';
import type { SweepDiagnosis } from '../model/types.ts';
import type { Inputs } from '../run/settings.ts';
import { seconds } from '../run/stopwatch.ts';
import { findLeakedClaims } from './leaked-claims.ts';
import { describeTerminating } from './stuck-finalizers.ts';

type Warning = Readonly<{ type: WarningType; message: string; acceptPattern: string }>;

function warnThatObjectIs(type: WarningType, key: string, condition: string): Warning {
  const acceptPattern = `${key} is`;
  return { type, message: `${acceptPattern} ${condition}`, acceptPattern };
}

/** If the scenario ends with a deletion, finds what that has left. */
export function findLeftovers(expectation: Expectation, steps: readonly Step[]): Warning[] {
  const index = steps.findLastIndex(({ isRecreation }) => isRecreation !== true);
  if (steps[index]?.action.type !== 'delete') return [];
  return expectation.runs.flatMap((run) => {
    const afterStart = run[0]?.snapshot;
    const afterDeletion = run[index]?.snapshot;
    if (afterStart === undefined || afterDeletion === undefined) return [];
    const cleanupRequests = run
      .filter((_, position) => steps[position]?.action.type === 'delete')
      .flatMap(({ requests }) => requests);
    const leakedClaims = findLeakedClaims(afterDeletion, cleanupRequests)
      // `leftoversOf` reports the claims that the controller has created itself.
      .filter(({ claim }) => !claim.isCreatedByController)
      .map(({ claim, sibling }) =>
        warnThatObjectIs(
          'left-after-deletion',
          expectation.keyOf(claim, afterDeletion),
          `left after the deletion, although the controller deleted ${expectation.keyOf(sibling, afterDeletion)}`,
        ),
      );
    return [...leftoversOf(afterStart, afterDeletion, expectation), ...leakedClaims];
  });
}

function leftoversOf(
  afterStart: Snapshot,
  afterDeletion: Snapshot,
  expectation: Expectation,
): Warning[] {
  // An object that the controller creates at its start does not belong to the scenario's objects.
  const initialUids = afterStart.histories.map(({ latest }) => latest.metadata.uid);
  const remaining = afterDeletion.histories.filter(({ exists, isTouched }) => exists && isTouched);
  return remaining.flatMap((history): Warning[] => {
    const { uid, deletionTimestamp } = history.latest.metadata;
    const key = expectation.keyOf(history, afterDeletion);
    if (deletionTimestamp !== undefined)
      return [warnThatObjectIs('still-terminating', key, describeTerminating(history))];
    if (!history.isCreatedByController || initialUids.includes(uid)) return [];
    return [warnThatObjectIs('left-after-deletion', key, 'left after the deletion')];
  });
}

/**
 * Returns a note if the controller watches kinds of which no object was created or changed. It has
 * code for those kinds, which the scenario has probably not reached.
 */
export function findUnwrittenKinds(expectation: Expectation): SweepNote[] {
  const written = expectation.runs
    .flat()
    .flatMap(({ snapshot }) => snapshot.histories)
    .filter(({ isTouched, isNew }) => isTouched || isNew);
  const unwritten = expectation.requests
    .filter(isWatch)
    .filter((watch) => !written.some((history) => isKind(history, watch)));
  if (unwritten.length === 0) return [];
  const names = [...new Set(unwritten.map(resourceNameOf))].sort().join(', ');
  const message = `the controller watches ${names}, but nothing wrote any in the clean runs; assuming that the scenario need not get that far`;
  return [{ assumption: 'watched-never-written', message }];
}

/**
 * A step ends when nothing has happened for `quietMs` (--quiet-period). A controller that polls
 * less often, such as every 10 s against 3 s, misses whole steps. Its work then counts towards a
 * later step, and the clean runs cannot serve as the expected result.
 */
export function findShortSteps(
  runs: readonly (readonly Checkpoint[])[],
  { scenario: { steps }, quietMs }: Pick<Inputs, 'scenario' | 'quietMs'>,
): SweepDiagnosis | undefined {
  for (const run of runs) {
    const requests = run.flatMap((checkpoint) => checkpoint.requests);
    const missedStep = steps.find((_, index) => run[index]?.requests.length === 0);
    const pauseMs = longestPauseMs(requests);
    const pollsTooSlowly = !requests.some(isWatch) && pauseMs > quietMs;
    if (missedStep === undefined || !pollsTooSlowly) continue;
    return {
      message: `without any fault: ${describeStep(missedStep)} ended too early, before the controller had looked at it`,
      details: [
        `The controller does not watch, and pauses for up to ${seconds(pauseMs)} between two requests.`,
        `Raise --quiet-period from ${seconds(quietMs)} to more than that.`,
      ],
      requests: [],
      log: [],
    };
  }
  return undefined;
}

function longestPauseMs(requests: readonly RequestRecord[]): number {
  const times = requests.map(({ time }) => Date.parse(time));
  const pauses = times.slice(1).map((time, index) => time - (times[index] ?? time));
  return pauses.reduce((longest, pause) => Math.max(longest, pause), 0);
}
