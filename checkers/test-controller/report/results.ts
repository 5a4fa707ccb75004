// Collects what all runs of test-controller have shown, for its report. A finding fails the test,
// and comes with the command that replays its run. Warnings and notes (together, "remarks") fail it
// only with --fail-on-warning or --fail-on-note, and are marked as `ignored` if --accept covers
// them. The `assumption` of a note is its type, such as `scheduled-work`.
import { causesFailure, type FailOptions, type Note } from '../../report.js';
import type { PlannedRun } from '../faults/planned-run.js';
import { isAccepted, type AcceptRule, type SweepNote } from '../model/acceptance.js';
import { describeStep } from '../model/scenario.js';
import type { ControllerFinding, ControllerWarning } from '../model/types.js';
import type { Exit } from '../run/controller-process.js';
import { findLastError } from '../run/evidence.js';
import { cleanRunId } from '../run/settings.js';
import { groupByBug, type Symptom } from './finding-groups.js';

export const describeFault = ({ description, step }: PlannedRun): string =>
  `${description}, in ${describeStep(step)}`;

/** A finding, before it is tied to its run. */
export interface Failure extends Omit<ControllerFinding, 'run' | 'fault' | 'replay' | 'group'> {
  /** Whether a shortened --timeout ran out, so that the controller may only be waiting to retry. */
  readonly mayBeWaiting?: boolean;
  /** The objects and fields that differ, without their values. */
  readonly subjects: Symptom['subjects'];
}

export interface ResultOptions extends FailOptions {
  readonly accept: readonly AcceptRule[];
  /** Returns the shell command that repeats one run. */
  readonly replayCommand: (id: string, usesDefaultTimeout?: boolean) => string;
}

export class Results {
  readonly #options: ResultOptions;
  readonly #failures: { run: string; failure: Failure }[] = [];
  /** Warnings and notes are keyed by their message, because many runs can have the same one. */
  readonly #warnings = new Map<string, ControllerWarning>();
  readonly #notes = new Map<string, Note>();

  constructor(options: ResultOptions) {
    this.#options = options;
  }

  get warnings(): ControllerWarning[] {
    return [...this.#warnings.values()];
  }

  /**
   * The note that the controller is stuck even without a fault comes first, because that limits
   * what every run has tested.
   */
  get notes(): Note[] {
    const rankOf = ({ assumption }: Note): number => (assumption === 'clean-runs-stuck' ? 0 : 1);
    return [...this.#notes.values()].sort((a, b) => rankOf(a) - rankOf(b));
  }

  /** Whether the options make one of the warnings or notes a failure. */
  get hasFailingRemark(): boolean {
    const isUnaccepted = ({ ignored }: { ignored?: boolean | undefined }): boolean =>
      ignored !== true;
    return (
      (causesFailure('warning', this.#options) && this.warnings.some(isUnaccepted)) ||
      (causesFailure('note', this.#options) && this.notes.some(isUnaccepted))
    );
  }

  addFailure(run: string, failure: Failure): void {
    this.#failures.push({ run, failure });
  }

  addWarning({ type, message, lastError }: Omit<ControllerWarning, 'runs'>, id = cleanRunId): void {
    const runs = [...new Set([...(this.#warnings.get(message)?.runs ?? []), id])];
    this.#warnings.set(message, {
      type,
      message,
      runs,
      lastError,
      ...this.#ignoredIfAccepted(type, message),
    });
  }

  /**
   * Warns that the controller's process exited by itself, in a run that otherwise passed.
   * @param isRepeated Whether it exited again in a second attempt at the run.
   */
  readonly addExit = (
    { id }: PlannedRun,
    { description, log }: Exit,
    isRepeated: boolean,
  ): void => {
    const lastError = findLastError(log);
    if (isRepeated) {
      const message = `the controller ${description}, and recovered after a restart`;
      this.addWarning({ type: 'controller-exit', message, lastError }, id);
    } else {
      const message = `the controller ${description} in only one of two attempts at ${id} (${lastError ?? 'no output'}); an exit that does not repeat often shows a race`;
      this.addWarning({ type: 'exit-not-repeated', message, lastError }, id);
    }
  };

  /** Adds a note about an object that a schedule creates, such as the Job of a CronJob. */
  readonly addScheduledWork = (object: string): void => {
    const message = `${object} was created in only some runs; assuming that its schedule was due in those`;
    this.addNote({ assumption: 'scheduled-work', message });
  };

  addNote(note: SweepNote): void {
    this.#notes.set(note.message, {
      ...note,
      ...this.#ignoredIfAccepted(note.assumption, note.message),
    });
  }

  isAcceptedNote({ assumption, message }: Note): boolean {
    return isAccepted(this.#options.accept, assumption, message);
  }

  #ignoredIfAccepted(type: string, message: string): { ignored?: true } {
    return isAccepted(this.#options.accept, type, message) ? { ignored: true } : {};
  }

  /** Returns the findings in the order of the plan, with those of the clean runs first. */
  findings(plan: readonly PlannedRun[]): ControllerFinding[] {
    // A clean run is not in the plan, so its rank is -1.
    const rankOf = (run: string): number => plan.findIndex(({ id }) => id === run);
    const sorted = this.#failures
      .toSorted((a, b) => rankOf(a.run) - rankOf(b.run))
      .map(({ run, failure }) => ({ planned: plan[rankOf(run)], failure }));
    // Failures that seem to come from the same bug get the same number.
    const groupNumbers = groupByBug(
      sorted.map(({ planned, failure: { type, subjects } }) => ({
        type,
        subjects,
        fault: planned?.type,
        write: planned?.write,
      })),
    );
    return sorted.map(({ planned, failure }, index) => {
      const { type, summary, faultDetails = [], differences, requests, log } = failure;
      const run = planned?.id ?? cleanRunId;
      const hint = failure.mayBeWaiting === true ? this.#adviseDefaultTimeout(run) : failure.hint;
      return {
        type,
        summary,
        run,
        fault: planned ? describeFault(planned) : 'none',
        ...(faultDetails.length > 0 && { faultDetails }),
        differences,
        requests,
        log,
        ...(hint !== undefined && { hint }),
        replay: this.#options.replayCommand(run),
        group: groupNumbers[index] ?? 0,
      };
    });
  }

  #adviseDefaultTimeout(id: string): string {
    const usesDefaultTimeout = true;
    const command = this.#options.replayCommand(id, usesDefaultTimeout);
    return `With so short a --timeout, the controller may only be waiting to retry. To rule that out, run: ${command}`;
  }
}
