// Tells the user what the controller does in each step, as soon as a clean run has finished it:
//
//   step 1 (apply db.yaml): created Secret, 3 x Pod; updated Database/status
//     This step looks stuck.
//     Cause: Pod default/db-0 is Pending: …
//     Try: Add a StorageClass fast with -f, …
import type { RequestRecord } from '../../../apiserver/apimachinery/test-control-types.ts';
import { uniqueBy } from '../../../runtime/collections/collections.ts';
import type { Note } from '../../report.ts';
import type { Checkpoint } from '../compare/checkpoint.ts';
import { isWatch, resourceNameOf } from '../model/request-records.ts';
import { describeStep, type Step } from '../model/scenario.ts';
import { shapeOfLine } from '../run/evidence.ts';
import type { Run } from '../run/run.ts';
import { seconds } from '../run/stopwatch.ts';
import { findCurrentSigns, waitForCause } from './clean-step.ts';
import { predictRejection } from './rejected-samples.ts';
import { isCause, type Sign } from './sign.ts';
import { hasNewRunningPods } from './signs.ts';
import { describeSigns, findSignsOfStep, toStuckNote, type StuckStep } from './stuck-steps.ts';

export interface CleanProgressDeps {
  readonly onProgress: (line: string) => void;
  /** Must be called before progress quotes a run that has not ended. */
  readonly learnSecrets: (run: Run) => void;
  readonly hasTimeBudget: boolean;
  readonly isAcceptedNote: (note: Note) => boolean;
}

const maxShownSigns = 3;
/** Clients commonly give up a connection after 30 s, and only then log an error. */
const maxConnectionWaitMs = 40_000;

export class CleanProgress {
  /** The step that showed only symptoms at its end, if `reportStep` has then found its cause. */
  explainedStep: StuckStep | undefined;
  readonly #deps: CleanProgressDeps;
  readonly #reportedSteps = new Set<Step>();
  /** The shapes of the reasons that have been printed. Later steps often have the same signs. */
  readonly #shownReasons = new Set<string>();
  readonly #lastCauses = new WeakMap<Run, string[]>();
  #isAnyStepStuck = false;
  #hasAnyRunStarted = false;

  constructor(deps: CleanProgressDeps) {
    this.#deps = deps;
  }

  /**
   * Prints the step that the run has just finished, unless another run has finished it earlier. If
   * the first stuck step shows only symptoms although its Pods run, the controller may be waiting for
   * an answer from them. The run then stays in that step, and waits for the error, unless the user
   * has accepted the symptom or set a time budget.
   * @returns `waited` if it did so. The run is then unlike the others, and must be replaced.
   */
  async reportStep(
    run: Run,
    step: Step,
    checkpoints: readonly Checkpoint[],
  ): Promise<'done' | 'waited'> {
    const checkpoint = checkpoints.at(-1);
    if (checkpoint === undefined || this.#reportedSteps.has(step)) return 'done';
    this.#reportedSteps.add(step);
    const { onProgress, hasTimeBudget, isAcceptedNote } = this.#deps;
    const { scenario } = run.settings;
    const hasWait = step.conditions.length > 0;
    const work = describeWork(
      checkpoint.requests,
      checkpoints.slice(0, -1).flatMap(({ requests }) => requests),
    );
    onProgress(`  ${describeStep(step)}: ${work}${hasWait ? '; the wait was met' : ''}`);
    const signs = findSignsOfStep(checkpoints, checkpoints.length - 1, scenario);
    this.#printNewSigns(run, '    This step looks stuck.', signs);
    const isFirstStuckStep = signs.length > 0 && !this.#isAnyStepStuck;
    this.#isAnyStepStuck ||= signs.length > 0;
    if (step === scenario.steps.at(-1) && !this.#isAnyStepStuck && run.controllerChangeCount > 0)
      onProgress('  No step looks stuck.');

    const mayAwaitPods =
      !hasWait &&
      step.action.type !== 'start' &&
      hasNewRunningPods(checkpoint.snapshot) &&
      (checkpoint.programs?.unusedRules.length ?? 0) === 0;
    const hasOnlySymptoms = signs.some(({ type }) => type === 'symptom') && !signs.some(isCause);
    const isAccepted = signs.some((sign) => isAcceptedNote(toStuckNote({ step, sign })));
    if (!isFirstStuckStep || !hasOnlySymptoms || !mayAwaitPods || isAccepted) return 'done';
    if (hasTimeBudget) {
      onProgress('    To wait for the cause, pass --replay clean without --time-budget.');
      return 'done';
    }
    await this.#waitForCause(run, step);
    return 'waited';
  }

  async onBeforeStart(run: Run): Promise<void> {
    if (this.#hasAnyRunStarted) return;
    this.#hasAnyRunStarted = true;
    for (const line of await predictRejection(run)) this.#deps.onProgress(`  ${line}`);
  }

  /** Prints the signs at once, since the timeout of the wait is over a minute away. */
  async onUnmetWait(run: Run, step: Step): Promise<void> {
    const signs = await findCurrentSigns(run, step);
    this.#printNewSigns(run, `  The wait of ${describeStep(step)} is not met yet.`, signs);
  }

  /**
   * A controller that retries at a fixed interval never becomes quiet. One that is merely at work has
   * failures too, so a cause is printed only if the previous call has also found it.
   */
  async onStillActive(run: Run, step: Step): Promise<void> {
    const causes = (await findCurrentSigns(run, step)).filter(isCause);
    const keyOf = ({ reason }: Sign): string => `${step.number} ${reason}`;
    const earlier = this.#lastCauses.get(run) ?? [];
    this.#lastCauses.set(run, causes.map(keyOf));
    const lasting = causes.filter((sign) => earlier.includes(keyOf(sign)));
    this.#printNewSigns(
      run,
      `  The controller has not finished ${describeStep(step)} yet.`,
      lasting,
    );
  }

  async #waitForCause(run: Run, step: Step): Promise<void> {
    const timeoutMs = Math.min(run.settings.timeoutMs, maxConnectionWaitMs);
    this.#deps.onProgress(`    One run waits up to ${seconds(timeoutMs)} for the cause.`);
    const sign = await waitForCause(run, step, timeoutMs);
    if (sign === undefined) return;
    this.explainedStep = { step, sign };
    this.#printNewSigns(run, `  In ${describeStep(step)}:`, [sign]);
  }

  #printNewSigns(run: Run, heading: string, signs: readonly Sign[]): void {
    // A symptom is probably the effect of a cause, and signs with the same advice have the same cause.
    const causes = uniqueBy(signs.filter(isCause), ({ advice }) => advice);
    const shown = (causes.length > 0 ? causes : signs)
      .filter(({ reason }) => !this.#shownReasons.has(shapeOfLine(reason)))
      .slice(0, maxShownSigns);
    if (shown.length === 0) return;
    for (const { reason } of signs) this.#shownReasons.add(shapeOfLine(reason));
    const { onProgress, learnSecrets } = this.#deps;
    learnSecrets(run);
    onProgress(heading);
    for (const line of describeSigns(...shown)) onProgress(`    ${line}`);
  }
}

const pastTenses: Readonly<Record<string, string>> = {
  create: 'created',
  delete: 'deleted',
  deletecollection: 'deleted',
};

const listWatched = (requests: readonly RequestRecord[]): Set<string> =>
  new Set(requests.filter(isWatch).map(resourceNameOf));

function describeWork(
  requests: readonly RequestRecord[],
  earlier: readonly RequestRecord[],
): string {
  // A client renews its watches from time to time.
  const alreadyWatched = listWatched(earlier);
  const watched = [...listWatched(requests)].filter((name) => !alreadyWatched.has(name)).sort();
  const writes = requests.filter(({ changed }) => changed === true);
  // A server-side apply that creates an object is a patch with the code 201.
  const byEffect = Map.groupBy(writes, ({ verb, code }) =>
    code === 201 ? 'created' : (pastTenses[verb] ?? 'updated'),
  );
  return [
    ...(watched.length > 0 ? [`watches ${watched.join(', ')}`] : []),
    ...[...byEffect].map(([effect, records]) => `${effect} ${countKinds(records)}`),
    ...(writes.length === 0 ? ['changed nothing'] : []),
  ].join('; ');
}

function countKinds(writes: readonly RequestRecord[]): string {
  const byKind = Map.groupBy(writes, ({ kind, subresource }) =>
    subresource === '' ? kind : `${kind}/${subresource}`,
  );
  return [...byKind]
    .map(([kind, records]) => {
      const { size } = new Set(records.map(({ namespace, name }) => `${namespace}/${name}`));
      return size === 1 ? kind : `${size} x ${kind}`;
    })
    .join(', ');
}
