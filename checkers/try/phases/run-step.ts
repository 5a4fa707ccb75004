// Runs one step of a project, such as `helm upgrade`, and reports its failure to the trial. If
// findings explain the failure, they replace the tool's error. For example, a failed pre-upgrade
// Job gives a `hook-failed` finding. Any other error is reported as the tool printed it.
import type { ObjectName, Source } from '../../report.ts';
import type { ProjectStep, StepError, StepInput } from '../installers/step.ts';
import { ignorableNames } from '../rules/all-rules.ts';
import { applyRules, checkNewHooks } from '../rules/apply-rules.ts';
import { invalidIgnoreRule } from '../rules/installation/invalid-ignore.ts';
import { problemOf, type RuleProblem, type Target } from '../rules/rule.ts';
import { readIgnoreAnnotation } from '../rules/shared/ignore-annotation.ts';
import { findRejectedWrites, type RejectedWrite } from '../snapshot/rejected-writes.ts';
import type { Snapshot } from '../snapshot/snapshot.ts';
import type { Trial } from '../trial/trial.ts';
import type { TryPhase } from '../types.ts';
import { objectRunContext } from './check-installed.ts';

/** Helm joins the errors of several objects with this text. */
const helmSeparator = ' && ';
const mentionOfHook = /\bhooks?\b|\b(pre|post)-(install|upgrade|delete)\b/i;

/** The findings that may explain why a step has failed. */
export interface FailureCauses {
  readonly failedHooks: readonly RuleProblem[];

  readonly rejections: readonly RejectedWrite[];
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
  for (const { error } of rejections)
    marked = marked.replaceAll(error.message.trim(), rejectionMarker);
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
      return causes.failedHooks.length > 0 && error.isFromSource !== true;
  }
}

function isCauseOf({ object, error }: RejectedWrite, stepError: StepError): boolean {
  if (stepError.type === 'object') return isSameObject(object, stepError.object);
  return stepError.type === 'helm' && stepError.fullText.includes(error.message.trim());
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
  const quoted = findRejectedWrites(snapshot, sinceMs).find((write) =>
    error.fullText.includes(write.error.message.trim()),
  );
  return quoted && trial.origins.sourceOf({ object: withName(quoted.object, trial, snapshot) });
}

/** If the change has not touched the chart, the mistake is in the HelmRelease and not the template. */
function preferHelmRelease(
  source: Source | undefined,
  error: StepError | undefined,
  { origins }: Trial,
): Source | undefined {
  if (source === undefined || error?.hasUnchangedChart !== true) return source;
  const release = origins.sourceOf({ object: error.delivery });
  if (release === undefined) return source;
  return { ...release, template: source.template ?? source.file };
}

/**
 * A create request whose body cannot be decoded has no name. If only one manifest of its kind and
 * namespace has not been created, that is the one.
 */
function withName(object: ObjectName, { origins }: Trial, snapshot: Snapshot): ObjectName {
  if (object.name !== '') return object;
  const { kind, namespace } = object;
  const missingNames = origins
    .listManifests()
    .filter((it) => it.kind === kind && it.metadata.namespace === namespace)
    .map(({ metadata }) => metadata.name ?? '')
    .filter((name) => snapshot.named(kind, namespace, name).length === 0);
  const [name = '', ...others] = new Set(missingNames);
  return others.length === 0 ? { ...object, name } : object;
}

/**
 * The user may have tried to accept a failure with the annotation `frontdesk.test/ignore`, and have
 * misspelled the rule. That is checked here, because the usual checks do not run after a failure.
 */
const checkAnnotations = ({ origins }: Trial, problems: readonly RuleProblem[]): RuleProblem[] =>
  problems.flatMap(({ object }) => {
    const manifest = object && origins.findOwnOrOwnersManifest(object);
    const invalid = readIgnoreAnnotation(manifest, ignorableNames).problems;
    return invalid.map((problem) => problemOf(invalidIgnoreRule, { ...problem, object }));
  });

export interface StepEnd {
  /**
   * A step has not failed if the user has chosen to ignore all findings that explain its errors, or
   * if its errors concern only some deliveries.
   */
  readonly hasFailed: boolean;
  readonly input: StepInput;
}

interface StepOptions {
  /** Whether the step installs the version from which the project is upgraded. */
  readonly isOldVersion?: boolean;
  readonly phase?: TryPhase;
}

export const oldVersionPrefix = 'the old version: ';

export async function runStep(
  trial: Trial,
  step: ProjectStep,
  { phase = 'install', isOldVersion = false }: StepOptions = {},
): Promise<StepEnd> {
  const sinceMs = trial.clock.monotonic();
  // The cluster has settled before each step, so a webhook of an earlier step has had time to become
  // ready. The rule `webhook-not-ready` uses these times to tell.
  trial.settledTimesMs.push(sinceMs);
  const result = await step(trial);
  const { input = {} } = result;
  if (result.ok) return { hasFailed: false, input };

  const { stepLog } = trial;
  const snapshot = await trial.observe();
  const run = await objectRunContext(trial, snapshot, sinceMs);
  const failedHooks = applyRules('failedStep', snapshot, run);
  // In an installation, the tool's error names the file, and says as much as a finding would.
  const allRejections = phase === 'upgrade' ? findRejectedWrites(snapshot, sinceMs) : [];
  const { isPartial = false } = result;
  // The rejections of other deliveries may have been downgraded.
  const rejections = allRejections.filter(
    (it) => !isPartial || result.errors.some((error) => isCauseOf(it, error)),
  );
  const { unappliedCrds = [] } = input;
  const prefix = isOldVersion ? oldVersionPrefix : '';
  const checkRejection = (write: RejectedWrite): RuleProblem[] => {
    const error = result.errors.find((it) => isCauseOf(write, it));
    return applyRules('rejectedWrite', { ...write, unappliedCrds }, run).map((problem) => ({
      ...problem,
      source: preferHelmRelease(problem.source ?? trial.origins.sourceOf(problem), error, trial),
    }));
  };
  const problems = [...failedHooks, ...rejections.flatMap(checkRejection)].map((problem) => ({
    ...problem,
    message: prefix + problem.message,
  }));
  stepLog.problems.push(...problems, ...checkAnnotations(trial, problems));
  // A hook's own mistakes, such as a missing ServiceAccount, say why it has failed.
  if (failedHooks.length > 0 && !isOldVersion)
    stepLog.problems.push(...checkNewHooks(snapshot, run));

  const unexplained = result.errors.filter((it) => !isExplained(it, { failedHooks, rejections }));
  for (const error of unexplained) {
    const ownSource = error.source ?? findSource(error, trial, snapshot, sinceMs);
    const source =
      preferHelmRelease(ownSource, error, trial) ??
      trial.origins.sourceOf({ object: error.delivery });
    // The diagnostics replace the message on a terminal, and would lose its prefix.
    const diagnostics = prefix === '' ? error.diagnostics : undefined;
    stepLog.errors.push({
      message: prefix + error.message,
      source,
      diagnostics,
      cause: error,
      isPartial,
    });
  }
  if (isPartial) return { hasFailed: false, input };
  const isFullyExplained = problems.length > 0 && unexplained.length === 0;
  const isAccepted =
    isFullyExplained && trial.judge(problems).findings.every(({ ignored }) => ignored);
  if (isAccepted)
    stepLog.notChecked.push(`what ${phase} would have applied without its accepted failure`);
  return { hasFailed: !isAccepted, input };
}
