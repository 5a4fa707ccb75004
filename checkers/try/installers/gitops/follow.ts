// Does the work of Flux and Argo CD after each step of a project. For example, after a HelmRelease
// with `chart: ./charts/shop` has been applied, it installs that chart with the release's values.
// `collectDeliveries` finds and renders the deliveries, reconciliation.ts applies them, and this file
// reports the results. checkers/GLOSSARY.md defines the terms.
import { equalJson } from '../../../../apiserver/apimachinery/json/json.ts';
import type { KubeObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { describeObject } from '../../../report.ts';
import { portablePath } from '../../../repository/files/root.ts';
import { deliveryFailedRule } from '../../rules/installation/deliveries.ts';
import { upgradeNotCheckedRule } from '../../rules/later-phases/upgrade-not-checked.ts';
import { problemOf, type RuleProblem } from '../../rules/rule.ts';
import { splitComplaints, withoutValues } from '../../rules/shared/complaints.ts';
import type { Trial } from '../../trial/trial.ts';
import { recordPulledCharts } from '../helm.ts';
import { deleteObjects, resultOf } from '../manifests.ts';
import {
  toolTextOf,
  type Project,
  type ProjectStep,
  type StepError,
  type StepResult,
} from '../step.ts';
import { listProblems, recordCoverage } from './coverage.ts';
import type { Delivery, ProjectContext } from '../../../repository/model/delivery.ts';
import type { Outcome } from './reconcile/apply-objects.ts';
import {
  collectDeliveries,
  gitOpsKindOf,
} from '../../../repository/clusters/collect-deliveries.ts';
import { targetOfObject } from './reconcile/delivery-graph.ts';
import type { Attempted } from './reconcile/delivery-state.ts';
import { Inventories } from './reconcile/inventories.ts';
import { Reconciliation, type Reconciled } from './reconcile/reconciliation.ts';
import { errorsOf, previewRelease, uninstallReleases } from './reconcile/releases.ts';
import { createGitOpsContext, type GitOpsContext } from './trial-context.ts';
import {
  hasSameDigest,
  isUntouched,
  listUncheckedChanges,
  type DeliveredVersion,
} from './unchecked-changes.ts';
import { listUnsubstituted, requireSameSubstitutes } from './variable-changes.ts';

/** One version of a project, without what its Flux and Argo CD objects deliver. */
export interface ProjectVersion {
  readonly project: Project;
  readonly context: ProjectContext;
  readonly isOld?: boolean;
}

/** The project's own manifests, after a step has applied them. */
interface Entrypoint extends ProjectVersion {
  readonly trial: Trial;
  readonly result: StepResult;
  readonly objects: readonly KubeObject[];
  /** The index in `trial.origins` of the first object. */
  readonly firstIndex: number;
}

/** The deliveries of one step, after their reconciliation. */
interface Version extends DeliveredVersion {
  readonly entrypoint: Entrypoint;
  readonly inventories: Inventories;
  readonly errors: readonly StepError[];
  /** The `signaturesOf` each error. */
  readonly signatures: ReadonlySet<string>;
}

/** The versions that one trial has had. */
interface History {
  /** The version from which the project is upgraded. */
  readonly old?: Version | undefined;
  /** The current version, once it has been delivered. */
  readonly current?: Version;
}

/** Delivers a version after its entrypoint, and returns the step's result and the new history. */
type Transition = (
  entrypoint: Entrypoint,
  history: History,
) => Promise<{ result: StepResult; history: History }>;

/** Returns the steps of both versions, extended with the work of Flux and Argo CD. */
export function followGitOps(
  current: ProjectVersion,
  old: ProjectVersion | undefined,
): { project: Project; installOld: ProjectStep | undefined } {
  // The side installations run the same steps in trials of their own.
  const histories = new Map<Trial, History>();
  const extend =
    (step: ProjectStep, transition: Transition, version = current): ProjectStep =>
    async (trial) => {
      const entrypoint = await applyEntrypoint(step, version, trial);
      const hasDeliveries = histories.has(trial) || entrypoint.objects.some(gitOpsKindOf);
      if (!hasDeliveries || !isApplied(entrypoint.result)) return entrypoint.result;
      const { result, history } = await transition(entrypoint, histories.get(trial) ?? {});
      histories.set(trial, history);
      return result;
    };
  const { install, upgrade, upgradeSelf = upgrade, installAs, uninstall } = current.project;
  const project: Project = {
    ...current.project,
    install: extend(install, deliverCurrent),
    upgrade: extend(upgrade, deliverCurrent),
    upgradeSelf: extend(upgradeSelf, deliverCopy),
    ...(installAs && { installAs: (name) => extend(installAs(name), deliverCurrent) }),
    ...(uninstall && {
      uninstall: (trial) => uninstallAll(trial, uninstall, histories.get(trial) ?? {}),
    }),
  };
  return {
    project,
    installOld: old && extend(old.project.install, deliverOld, { ...old, isOld: true }),
  };
}

export async function applyEntrypoint(
  step: ProjectStep,
  version: ProjectVersion,
  trial: Trial,
): Promise<Entrypoint> {
  // `trial.origins` lists every manifest that the run has seen, and the step appends its own.
  const firstIndex = trial.origins.count;
  const result = await step(trial);
  return {
    ...version,
    trial,
    result,
    firstIndex,
    objects: trial.origins.listManifests(firstIndex),
  };
}

/** Only after the rejection of single objects is it known which of the others have been applied. */
const isApplied = (result: StepResult): boolean =>
  result.ok || (result.errors.length > 0 && result.errors.every(({ type }) => type === 'object'));

export const gitOpsContextOf = ({ context, trial }: Entrypoint): GitOpsContext =>
  createGitOpsContext(context, trial);

const deliverOld: Transition = async (entrypoint) => {
  const old = await deliver(entrypoint, {});
  const errors = entrypoint.trial.settings.toleratesOldFailures ? [] : old.errors;
  return { result: toStepResult(old, { errors, problems: [] }), history: { old } };
};

/** Installs the current version, upgrades the old one to it, or repeats that upgrade. */
const deliverCurrent: Transition = async (entrypoint, history) => {
  if (history.current !== undefined) {
    forgetUpgrades(history.current);
    return deliverAgain(entrypoint, history);
  }
  const { old } = history;
  const current = await deliver(entrypoint, history);
  const outcome = old ? judgeUpgrade(current, old) : { errors: current.errors, problems: [] };
  return { result: toStepResult(current, outcome), history: { old, current } };
};

/** Upgrades the current version to a copy of itself. */
const deliverCopy: Transition = async (entrypoint, history) => {
  const { trial, objects, result } = entrypoint;
  const { current } = history;
  if (
    current === undefined ||
    !objects.filter(gitOpsKindOf).every((it) => isUnchanged(it, current))
  )
    return deliverAgain(entrypoint, history);
  // Neither Flux nor Argo CD acts if its objects and the repository stay the same.
  if (trial.gitOps.hasDeliveries)
    trial.stepLog.notChecked.push('an upgrade of what Flux or Argo CD delivers');
  const errors = errorsOf(result).filter((it) => !hadError(current, it, entrypoint));
  return { result: { ...partialResultOf(errors), input: result.input }, history };
};

/** The errors of the earlier delivery of the current version are not reported again. */
const deliverAgain: Transition = async (entrypoint, history) => {
  const current = await deliver(entrypoint, history);
  const errors = current.errors.filter((it) => !hadError(history.current, it, entrypoint));
  return {
    result: toStepResult(current, { errors, problems: [] }),
    history: { ...history, current },
  };
};

/** Renders and reconciles the deliveries, and records them for the report. */
async function deliver(entrypoint: Entrypoint, { old, current }: History): Promise<Version> {
  const { trial, firstIndex, objects, result } = entrypoint;
  const installed = current ?? old;
  if (installed !== undefined) trial.origins.supersede(installed.entrypoint.firstIndex, firstIndex);
  const context = gitOpsContextOf(entrypoint);
  const all = await collectDeliveries(context, {
    firstIndex,
    isLeftOut: ({ key }) => trial.settings.leftOutReleases?.has(key) === true,
    verify: (key, content) => {
      const earlier = old?.byKey.get(key);
      if (earlier !== undefined) requireSameSubstitutes(content, earlier);
    },
    previewRelease: (release) => previewRelease(release, context),
    onDelivery: (delivery) => {
      recordPulledCharts(trial, delivery.pulledCharts ?? []);
    },
  });
  const inventories = installed?.inventories ?? new Inventories(trial);
  const { assumesBaseWorks = false } = trial.settings;
  const isBase = entrypoint.isOld === true && assumesBaseWorks;
  const reconciled = await new Reconciliation(all, context, {
    inventories,
    project: { objects, errors: errorsOf(result) },
    prunable: installed ? listPrunable(installed) : [],
    knownFailures: current
      ? findKnownFailures(all, current)
      : findKnownFailures(
          all.filter(({ release }) => release && assumesBaseWorks),
          old,
        ),
    toleratesError: (error, delivery) =>
      isBase || (assumesBaseWorks && hadError(old, attributeTo(delivery, error), entrypoint)),
  }).run();

  recordCoverage(all, reconciled, (it) => isUntouched(it, old, assumesBaseWorks), context);
  for (const error of errorsOf(result))
    if (error.type === 'object') trial.gitOps.failedObjects.add(describeObject(error.object));
  const errors = listErrors(errorsOf(result), reconciled);
  const signatures = new Set(errors.flatMap((it) => signaturesOf(it, entrypoint)));
  const byKey = new Map(all.map((it) => [it.key, it]));
  return { entrypoint, inventories, byKey, reconciled, errors, signatures };
}

function toStepResult({ entrypoint, byKey, reconciled }: Version, reported: Outcome): StepResult {
  const { input } = entrypoint.result;
  const unappliedCrds = [input, ...reconciled.attempts.values()].flatMap(
    (it) => it?.unappliedCrds ?? [],
  );
  const problems = [
    ...(input?.problems ?? []),
    ...listProblems([...byKey.values()], reconciled, entrypoint.trial),
    ...reported.problems,
  ];
  return { ...partialResultOf(reported.errors), input: { ...input, unappliedCrds, problems } };
}

const partialResultOf = (errors: readonly StepError[]): StepResult =>
  errors.length === 0 ? { ok: true } : { ok: false, errors, isPartial: true };

const isUnchanged = (object: KubeObject, { byKey }: Version): boolean => {
  const earlier = byKey.get(describeObject(targetOfObject(object)));
  // The Kustomization of `flux bootstrap` may have patched the object, whose file is the same.
  return earlier !== undefined && equalJson(earlier.declared['spec'], object['spec']);
};

/** Returns the earlier state of each delivery that has failed with the same content. */
function findKnownFailures(
  deliveries: readonly Delivery[],
  earlier: Version | undefined,
): Map<Delivery, Attempted> {
  const failures = new Map<Delivery, Attempted>();
  for (const [{ key }, state] of earlier?.reconciled.attempts ?? []) {
    const delivery = deliveries.find((it) => it.key === key);
    if (state.type === 'failed' && delivery && hasSameDigest(delivery, earlier))
      failures.set(delivery, state);
  }
  return failures;
}

function listPrunable({ entrypoint: { project, trial, objects } }: Version): readonly KubeObject[] {
  // Helm itself deletes what leaves a chart.
  if (project.releaseName !== undefined) return [];
  return trial.settings.assumesBaseWorks === true ? objects : objects.filter(gitOpsKindOf);
}

/** An upgrade is repeated to find random values, so Helm must run again for what it has upgraded. */
function forgetUpgrades({ reconciled, inventories }: Version): void {
  for (const [delivery, { type }] of reconciled.attempts) {
    const inventory = inventories.find(delivery);
    if (inventory !== undefined && type === 'applied' && delivery.release)
      inventory.appliedDigest = undefined;
  }
}

/** Names the Flux or Argo CD object in an error that does not name an object of its own. */
const attributeTo = ({ key, object }: Delivery, error: StepError): StepError => ({
  ...error,
  delivery: object,
  message: error.type === 'object' ? error.message : `${key}: ${error.message}`,
});

function listErrors(projectErrors: readonly StepError[], reconciled: Reconciled) {
  const ofDeliveries = [...reconciled.attempts]
    .sort(([a], [b]) => a.key.localeCompare(b.key))
    .flatMap(([delivery, { errors }]) => errors.map((error) => attributeTo(delivery, error)));
  // The Kustomization of `flux bootstrap` applies the project's own manifests once more.
  const isRepeated = (error: StepError): boolean =>
    error.type === 'object' &&
    projectErrors.some(
      (it) => it.type === 'object' && equalJson({ ...it.object }, { ...error.object }),
    );
  return [...projectErrors, ...ofDeliveries.filter((it) => !isRepeated(it)), ...reconciled.errors];
}

/**
 * Returns the text of an error without what differs between two checkouts: the root, and lines. With
 * --base, each field has a text of its own, without its value.
 */
function signaturesOf(error: StepError, { context, trial }: Entrypoint): string[] {
  const root = portablePath('.', context.repository.root);
  const relative = root === '' ? toolTextOf(error) : toolTextOf(error).replaceAll(`${root}/`, '');
  const text = relative.replace(/\bline \d+/g, '');
  const parts =
    trial.settings.base === undefined ? [text] : splitComplaints(text).map(withoutValues);
  const object = error.type === 'object' ? error.object : undefined;
  return parts.map((part) => JSON.stringify([describeObject(error.delivery), object, part]));
}

/** Whether an earlier version had an error of the version with this entrypoint. */
const hadError = (
  earlier: Version | undefined,
  error: StepError,
  entrypoint: Entrypoint,
): boolean => signaturesOf(error, entrypoint).every((it) => earlier?.signatures.has(it) === true);

/** Returns the errors that fail the step, and problems for those that the old version had too. */
function judgeUpgrade(current: Version, old: Version): Outcome {
  const { entrypoint, errors } = current;
  const { onlyNewFindings = false } = entrypoint.trial.settings;
  const isKnown = (error: StepError): boolean => hadError(old, error, entrypoint);
  const others = errors.filter((it) => !isKnown(it));
  const problems = [
    ...listUncheckedChanges(current, old, onlyNewFindings && others.length === 0),
    ...listUnsubstituted([...current.byKey.values()], [...old.byKey.values()]),
  ];
  if (entrypoint.trial.settings.base !== undefined)
    problems.push(
      ...errors.filter(isKnown).flatMap((it) => describeUnappliedChange(it, current, old)),
    );
  if (!onlyNewFindings) return { errors, problems };
  for (const { message, source, delivery: object } of errors.filter(isKnown))
    problems.push({
      ...problemOf(deliveryFailedRule, { object, message, source }),
      isInOldVersion: true,
    });
  return { errors: others.map((it) => markUnchangedChart(it, current, old)), problems };
}

function markUnchangedChart(error: StepError, current: Version, old: Version): StepError {
  if (current.entrypoint.trial.settings.base === undefined) return error;
  const key = describeObject(error.delivery);
  const [before, after] = [old, current].map(({ byKey }) => byKey.get(key)?.release?.chartDigest);
  return { ...error, hasUnchangedChart: after !== undefined && before === after };
}

/** The change to an object that both versions reject has not been checked. */
function describeUnappliedChange(error: StepError, current: Version, old: Version): RuleProblem[] {
  if (error.type !== 'object') return [];
  const [before, after] = [old, current].map(({ entrypoint, byKey }) =>
    [entrypoint, ...byKey.values()]
      .flatMap(({ objects }) => objects)
      .findLast((it) => equalJson({ ...targetOfObject(it) }, { ...error.object })),
  );
  if (after === undefined || equalJson(before, after)) return [];
  const object = current.entrypoint.trial.nameOfManifest(after);
  const message = `it has changed, but is rejected as in the base: ${error.message}`;
  return [problemOf(upgradeNotCheckedRule, { object, message })];
}

/** Removes the delivered Helm releases, then the project, and then the other delivered objects. */
async function uninstallAll(
  trial: Trial,
  uninstallProject: ProjectStep,
  { old, current = old }: History,
): Promise<StepResult> {
  if (!trial.gitOps.hasDeliveries) return uninstallProject(trial);
  const inventories = current?.inventories.all ?? [];
  const releases = inventories.flatMap(({ release }) => release ?? []).reverse();
  const errors = await uninstallReleases(releases, trial);
  errors.push(...errorsOf(await uninstallProject(trial)));
  return errors.length > 0 ? resultOf(errors) : deleteObjects(trial);
}
