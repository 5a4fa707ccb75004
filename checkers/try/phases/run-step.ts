// Runs one step of a project, such as `helm upgrade`, and reports its failure to the `Trial`, which
// is the current run. If findings explain the failure, they replace the tool's error. For example,
// a failed pre-upgrade Job gives a `hook-failed` finding. Any other error is reported as the tool
// printed it.
import type { ObjectName, Source } from '../../report.js';
import type { ProjectStep, StepError } from '../installers/step.js';
import { checkObjects } from '../rules/apply-rules.js';
import { checkHooks } from '../rules/installation/hook-failed.js';
import { checkRejections, type Rejection } from '../rules/later-phases/rejections.js';
import type { RuleProblem, Target } from '../rules/rule.js';
import { readIgnoreAnnotation } from '../rules/shared/ignore-annotation.js';
import type { Snapshot } from '../snapshot/snapshot.js';
import type { Trial } from '../trial/trial.js';

/** Helm joins the errors of several objects with this text. */
const helmSeparator = ' && ';
const mentionOfHook = /\bhooks?\b|\b(pre|post)-(install|upgrade|delete)\b/i;

/** The findings that may explain why a step has failed. */
export interface FailureCauses {
  readonly failedHooks: readonly RuleProblem[];
  /** The writes that the API server has rejected. */
  readonly rejections: readonly Rejection[];
}

/** A manifest of a cluster-scoped object may have a namespace, which has no effect. */
const isSameObject = (finding: ObjectName | undefined, manifest: Target): boolean =>
  finding?.kind === manifest.kind &&
  finding.name === manifest.name &&
  (finding.namespace === undefined || finding.namespace === manifest.namespace);

/** Whether each part of Helm's error quotes a rejection, or is about a failed hook. */
function explainsHelmError(text: string, { failedHooks, rejections }: FailureCauses): boolean {
  // Each quoted rejection is replaced with a marker before the text is split, because it may contain
  // the separator itself, as in a container's command `migrate && serve`.
  const rejectionMarker = '\0';
  let marked = text;
  for (const { serverMessage } of rejections)
    marked = marked.replaceAll(serverMessage.trim(), rejectionMarker);
  const isAboutHook = (part: string): boolean =>
    failedHooks.some(
      ({ object }) =>
        mentionOfHook.test(part) || (object !== undefined && part.includes(object.name)),
    );
  return marked
    .split(helmSeparator)
    .every((part) => part.includes(rejectionMarker) || isAboutHook(part));
}

export function isExplained(error: StepError, causes: FailureCauses): boolean {
  switch (error.type) {
    case 'object':
      return causes.rejections.some(({ object }) => isSameObject(object, error.object));
    case 'helm':
      return explainsHelmError(error.fullText, causes);
    case 'unspecific':
      // The tool has named no object, as when it was stopped while waiting for a failed hook.
      return causes.failedHooks.length > 0;
  }
}

/** Returns the source of the object that an error is about, if the tool has not named a file. */
function findSource(
  error: StepError,
  trial: Trial,
  snapshot: Snapshot,
  sinceMs: number,
): Source | undefined {
  if (error.type === 'unspecific') return undefined;
  if (error.type === 'object') return trial.origins.sourceOf({ target: error.object });
  const quoted = checkRejections(snapshot, sinceMs).find(({ serverMessage }) =>
    error.fullText.includes(serverMessage.trim()),
  );
  return quoted && trial.origins.sourceOf(quoted);
}

/**
 * The user may have tried to accept a failure with the annotation `frontdesk.test/ignore`, and have
 * misspelled the rule. That is reported here, because the usual checks do not run after a failure.
 */
function reportInvalidAnnotations(trial: Trial, problems: readonly RuleProblem[]): void {
  for (const { object } of problems) {
    const manifest = object && trial.origins.findOwnOrOwnersManifest(object);
    const invalid = readIgnoreAnnotation(manifest).problems;
    trial.report(invalid.map((problem) => ({ ...problem, object })));
  }
}

/**
 * `accepted` means that the step failed, but only with findings that the user has chosen to ignore.
 */
export type StepEnd = 'succeeded' | 'accepted' | 'failed';

export const oldVersionPrefix = 'the old version: ';

function findFailureCauses(trial: Trial, snapshot: Snapshot, sinceMs: number): FailureCauses {
  return {
    // A run has no phases (install, upgrade and so on) if it only applies -f or runs a command.
    failedHooks: trial.settings.hasPhases ? [...checkHooks(snapshot, sinceMs)] : [],
    // In an installation, the tool's error names the file, and says as much as a finding would.
    rejections: trial.phase === 'upgrade' ? checkRejections(snapshot, sinceMs) : [],
  };
}

/** @param version `old` if the step installs the version from which the project is upgraded. */
export async function runStep(
  trial: Trial,
  step: ProjectStep,
  version: 'old' | 'current' = 'current',
): Promise<StepEnd> {
  const sinceMs = trial.clock.monotonic();
  // The cluster has settled before each step, so a webhook of an earlier step has had time to become
  // ready. The rule `webhook-not-ready` uses these times to tell.
  trial.settledTimesMs.push(sinceMs);
  const result = await step(trial);
  if (result.ok) return 'succeeded';

  const snapshot = await trial.observe();
  const causes = findFailureCauses(trial, snapshot, sinceMs);
  const prefix = version === 'old' ? oldVersionPrefix : '';
  const problems = [...causes.failedHooks, ...causes.rejections].map((problem) => ({
    ...problem,
    message: prefix + problem.message,
  }));
  trial.report(problems);
  reportInvalidAnnotations(trial, problems);
  // A hook's own mistakes, such as a missing ServiceAccount, say why it has failed.
  if (causes.failedHooks.length > 0 && version === 'current')
    trial.report(await checkObjects(snapshot, { ...trial.checkContext, sinceMs, onlyHooks: true }));

  const unexplained = result.errors.filter((error) => !isExplained(error, causes));
  for (const error of unexplained)
    trial.addError(
      prefix + error.message,
      error.source ?? findSource(error, trial, snapshot, sinceMs),
    );
  const isFullyExplained = problems.length > 0 && unexplained.length === 0;
  const isAccepted =
    isFullyExplained && trial.judge(problems).findings.every(({ ignored }) => ignored);
  if (!isAccepted) return 'failed';
  trial.notChecked.push(`what ${trial.phase} would have applied without its accepted failure`);
  return 'accepted';
}
