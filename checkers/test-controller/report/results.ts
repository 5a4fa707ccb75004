// Collects what all runs have shown, for the report. A warning or a note is marked as `ignored` if
// --accept covers it.
import { causesFailure, type FailOptions, type Note } from '../../report.ts';
import type { PlannedRun } from '../faults/fault.ts';
import { isAccepted, type AcceptRule } from '../model/acceptance.ts';
import { messagesOf, type Subject } from '../model/difference.ts';
import type { SweepNote } from '../model/remark-types.ts';
import { describeStep } from '../model/scenario.ts';
import type {
  ControllerFinding,
  ControllerNote,
  ControllerWarning,
  SweepRun,
} from '../model/types.ts';
import type { Exit } from '../run/controller-process.ts';
import { findLastError } from '../run/evidence.ts';
import { cleanRunId } from '../run/settings.ts';
import type { DowngradedDifference } from '../verdict/assumptions.ts';
import { resultIfOmitted, type RunResult } from '../verdict/confirmation.ts';
import { hasTimedOut, type Suspicion } from '../verdict/deviation.ts';
import { groupByHarm, type Symptom } from './finding-groups.ts';

const describeFault = ({ description, step }: PlannedRun): string =>
  `${description}, in ${describeStep(step)}`;

const withRun = (earlier: Pick<ControllerNote, 'runs'> | undefined, id: string): string[] => [
  ...new Set([...(earlier?.runs ?? []), id]),
];

/** A finding, before it is tied to its run. */
interface FindingContent extends Omit<ControllerFinding, 'run' | 'fault' | 'replay' | 'group'> {
  readonly subjects: Symptom['subjects'];
  /** Whether a precedent shortened the run's wait. Such a finding is never the first of its group. */
  readonly hasPrecedent?: boolean;
}

interface WarningContent extends Omit<ControllerWarning, 'runs'> {
  /** The start of the message, up to the text after its object that rules out longer names. */
  readonly acceptPattern?: string | undefined;
}

export interface ResultOptions extends FailOptions {
  readonly accept: readonly AcceptRule[];
  /** Whether --timeout is below its default, so that a correct controller may not have retried yet. */
  readonly hasShortTimeout: boolean;
  /** Returns the shell command that repeats one run. */
  readonly replayCommand: (id: string, usesDefaultTimeout?: boolean) => string;
}

export class Results {
  /** The objects and fields in which some attempt has differed from the clean runs. */
  readonly differing: Subject[] = [];
  /** See `TestControllerReport.acceptPatterns`. */
  readonly acceptPatterns: Record<string, string> = {};
  readonly #options: ResultOptions;
  readonly #findings: { run: string; content: FindingContent }[] = [];
  readonly #runs = new Map<string, Omit<RunResult, 'deviation'> & { durationMs: number }>();
  /** The errors that an attempt has shown, by the ID of its run. They matter until it has a result. */
  readonly #unconfirmed = new Map<string, readonly string[]>();
  /** Warnings and notes are keyed by their message, because many runs can have the same one. */
  readonly #warnings = new Map<string, ControllerWarning>();
  readonly #notes = new Map<string, ControllerNote>();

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
  get notes(): ControllerNote[] {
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

  addFinding(run: string, content: FindingContent): void {
    this.#findings.push({ run, content });
  }

  addUnconfirmed(id: string, { observation: { errors } }: Suspicion): void {
    if (errors.length > 0) this.#unconfirmed.set(id, messagesOf(errors));
  }

  dropUnconfirmed(id: string): void {
    this.#unconfirmed.delete(id);
  }

  /** @param durationMs The time from the run's first attempt until its result. */
  addRunResult(id: string, { deviation, ...result }: RunResult, durationMs: number): void {
    this.#runs.set(id, { ...result, durationMs });
    if (deviation === undefined) return;
    const { type, summary, subjects, differences, faultDetails, requests, log, podLog } = deviation;
    if (type === 'warning') {
      this.addRemarks(id, deviation.warnings);
      return;
    }
    // A controller that is `never-at-rest` is still active, so it is not waiting.
    const mayBeWaiting =
      this.#options.hasShortTimeout && hasTimedOut(deviation) && type !== 'never-at-rest';
    const content = {
      type,
      summary,
      subjects,
      hasPrecedent: deviation.precedentId !== undefined,
      differences,
      faultDetails,
      requests,
      log,
      ...(podLog && { podLog }),
    };
    this.addFinding(
      id,
      mayBeWaiting ? { ...content, hint: this.#adviseDefaultTimeout(id) } : content,
    );
  }

  addRemarks(id: string, differences: readonly DowngradedDifference[]): void {
    for (const { type, object, severity, assumption, remark: message } of differences) {
      const acceptPattern = type === 'command' ? undefined : `${object}:`;
      if (severity === 'warning') this.addWarning({ type: assumption, message, acceptPattern }, id);
      else this.#addNote({ assumption, message, runs: withRun(this.#notes.get(message), id) });
    }
  }

  addWarning({ type, message, lastError, acceptPattern }: WarningContent, id = cleanRunId): void {
    if (acceptPattern !== undefined && !isAccepted(this.#options.accept, type, message))
      this.acceptPatterns[type] ??= acceptPattern;
    const runs = withRun(this.#warnings.get(message), id);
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
    this.#addNote(note);
  }

  #addNote(note: ControllerNote): void {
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

  /** Returns the findings by group, the most harmful first, and otherwise in the order of the plan. */
  findings(plan: readonly PlannedRun[]): ControllerFinding[] {
    // A clean run is not in the plan, so its rank is -1.
    const rankOf = (run: string): number => plan.findIndex(({ id }) => id === run);
    const sorted = this.#findings
      .toSorted((a, b) => rankOf(a.run) - rankOf(b.run))
      .map(({ run, content }) => ({ ...content, planned: plan[rankOf(run)] }))
      .sort((a, b) => Number(a.hasPrecedent === true) - Number(b.hasPrecedent === true));
    const numbered = groupByHarm(sorted).flatMap((members, index) =>
      members.map((member) => ({ ...member, group: index + 1 })),
    );
    return numbered.map(({ planned, group, ...content }) => {
      const {
        type,
        summary,
        faultDetails = [],
        differences,
        requests,
        log,
        podLog,
        hint,
      } = content;
      const run = planned?.id ?? cleanRunId;
      return {
        type,
        summary,
        run,
        fault: planned ? describeFault(planned) : 'none',
        ...(faultDetails.length > 0 && { faultDetails }),
        differences,
        requests,
        log,
        ...(podLog && { podLog }),
        ...(hint !== undefined && { hint }),
        replay: this.#options.replayCommand(run),
        group,
      };
    });
  }

  /** Turns the findings back into unconfirmed differences. Unfit clean runs can confirm none. */
  withdrawFindings(): void {
    for (const { run } of this.#findings.splice(0)) this.#runs.delete(run);
  }

  /** An unfinished run that has differed counts as inconclusive. */
  describeRun(planned: PlannedRun): SweepRun {
    const { id } = planned;
    const details = this.#unconfirmed.get(id);
    const reason = 'the sweep ended before this difference was confirmed or corrected';
    const unfinished: RunResult = details
      ? { result: 'inconclusive', reason, details }
      : { result: 'not-run' };
    const result = this.#runs.get(id) ?? {
      ...(resultIfOmitted(planned) ?? unfinished),
      durationMs: 0,
    };
    return {
      id,
      fault: describeFault(planned),
      ...result,
      replay: this.#options.replayCommand(id),
    };
  }

  #adviseDefaultTimeout(id: string): string {
    const usesDefaultTimeout = true;
    const command = this.#options.replayCommand(id, usesDefaultTimeout);
    return `With so short a --timeout, the controller may only be waiting to retry. To rule that out, run: ${command}`;
  }
}
