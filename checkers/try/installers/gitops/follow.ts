// Does the work of Flux and Argo CD after each step of a project. For example, after a HelmRelease
// with `chart: ./charts/shop` has been applied, it installs that chart with the release's values.
// collect.ts finds and renders the deliveries, reconciliation.ts applies them, and this file reports
// the results. README.md defines the terms.
import { equalJson } from '../../../../apiserver/apimachinery/json/json.js';
import type { KubeObject } from '../../../../apiserver/apimachinery/kube-object.js';
import { describeObject } from '../../../report.js';
import { portablePath } from '../../input/repository-root.js';
import { deliveryFailedRule } from '../../rules/installation/deliveries.js';
import { problemOf, type RuleProblem } from '../../rules/rule.js';
import type { Trial } from '../../trial/trial.js';
import { deleteObjects, resultOf } from '../manifests.js';
import type { Project, ProjectStep, StepError, StepResult } from '../step.js';
import { collectDeliveries, gitOpsKindOf } from './reconcile/collect.js';
import { listProblems, recordCoverage } from './coverage.js';
import type { Delivery, GitOpsContext, ProjectContext } from './model/delivery.js';
import { findFluxInstallation } from './model/flux-installation.js';
import { listUnsubstituted } from './flux/flux-variables.js';
import { Inventories } from './reconcile/inventories.js';
import { Reconciliation, type Reconciled } from './reconcile/reconciliation.js';
import { errorsOf, uninstallReleases } from './reconcile/releases.js';
import { hasSameDigest, listUncheckedChanges, type DeliveredVersion } from './unchecked-changes.js';

/** The deliveries of a trial's most recent step. */
interface Version extends DeliveredVersion {
  readonly role: Role;
  /** The index in `trial.origins` of its first manifest. */
  readonly firstIndex: number;
  readonly inventories: Inventories;
  /** The old version, if one was installed. After a repeated upgrade, it is not the previous one. */
  readonly old: Version | undefined;
  /** The `signatureOf` each error. */
  readonly signatures: ReadonlySet<string>;
}

const versionByTrial = new WeakMap<Trial, Version>();

/** `self` is the upgrade of the current version to a copy of itself. */
type Role = 'old' | 'current' | 'self';

/** Returns the project with steps that also do the work of Flux and Argo CD. */
export function followGitOps(
  project: Project,
  context: ProjectContext,
  { isOldVersion = false } = {},
): Project {
  const { install, upgrade, upgradeSelf = upgrade, installAs, uninstall } = project;
  // Helm itself deletes what leaves a chart.
  const prunesProject = project.releaseName === undefined;
  const wrap =
    (step: ProjectStep, role: Role): ProjectStep =>
    (trial) =>
      runAndDeliver(step, { ...context, trial }, { role, prunesProject });
  return {
    ...project,
    install: wrap(install, isOldVersion ? 'old' : 'current'),
    upgrade: wrap(upgrade, 'current'),
    upgradeSelf: wrap(upgradeSelf, 'self'),
    ...(installAs && { installAs: (name) => wrap(installAs(name), 'current') }),
    ...(uninstall && { uninstall: (trial) => uninstallAll(trial, uninstall) }),
  };
}

type StepContext = ProjectContext & Pick<GitOpsContext, 'trial'>;

export const withFlux = (context: StepContext): GitOpsContext => ({
  ...context,
  flux: findFluxInstallation(context.trial.origins.listCurrentManifests()),
});

async function runAndDeliver(
  step: ProjectStep,
  stepContext: StepContext,
  { role, prunesProject }: { role: Role; prunesProject: boolean },
): Promise<StepResult> {
  const { trial } = stepContext;
  const previous = versionByTrial.get(trial);
  // `trial.origins` lists every manifest that the run has seen, and the step appends its own.
  const firstIndex = trial.origins.count;
  const result = await step(trial);
  const project = { objects: trial.origins.listManifests(firstIndex), errors: errorsOf(result) };
  const gitOpsObjects = project.objects.filter(gitOpsKindOf);
  // Only after the rejection of single objects is it known which of the others have been applied.
  const isApplied =
    result.ok ||
    (project.errors.length > 0 && project.errors.every(({ type }) => type === 'object'));
  if (!isApplied || (gitOpsObjects.length === 0 && previous === undefined)) return result;
  // Neither Flux nor Argo CD acts if its objects and the repository stay the same.
  if (role === 'self' && previous && gitOpsObjects.every((it) => isUnchanged(it, previous))) {
    if (trial.gitOps.hasDeliveries)
      trial.stepLog.notChecked.push('an upgrade of what Flux or Argo CD delivers');
    const errors = project.errors.filter(
      (it) => !previous.signatures.has(signatureOf(it, stepContext)),
    );
    return { ...partialResultOf(errors), input: result.input };
  }

  if (previous !== undefined) trial.origins.supersede(previous.firstIndex, firstIndex);
  const context = withFlux(stepContext);
  const leftOut = trial.settings.leftOutReleases;
  const old = previous?.role === 'old' ? previous : previous?.old;
  const all = await collectDeliveries(context, {
    firstIndex,
    old: old?.byKey,
    ...(leftOut && { leftOut }),
  });
  const inventories = previous?.inventories ?? new Inventories(trial);
  const isRepeat = previous !== undefined && previous.role !== 'old';
  if (isRepeat && role === 'current') forgetUpgrades(previous);
  const knownFailures = new Set(isRepeat ? all.filter((it) => hasFailedAsItIs(it, previous)) : []);
  const options = { inventories, project, prunesProject, knownFailures };
  const reconciled = await new Reconciliation(all, context, options).run();

  const errors = listErrors(project.errors, reconciled);
  const signatures = new Set(errors.map((it) => signatureOf(it, context)));
  const byKey = new Map(all.map((it) => [it.key, it]));
  const version = { role, firstIndex, inventories, byKey, old, reconciled, signatures };
  versionByTrial.set(trial, version);
  recordCoverage(all, reconciled, (it) => hasSameDigest(it, old), context);
  for (const error of project.errors)
    if (error.type === 'object')
      trial.gitOps.failedObjects.add(describeObject({ apiVersion: '', ...error.object }));

  const reported = selectErrors(errors, version, previous, context);
  const results = [...reconciled.results.values()];
  const input = {
    ...result.input,
    unappliedCrds: [result.input, ...results].flatMap((it) => it?.unappliedCrds ?? []),
    problems: [
      ...(result.input?.problems ?? []),
      ...listProblems(all, reconciled, trial),
      ...reported.problems,
    ],
  };
  return { ...partialResultOf(reported.errors), input };
}

const partialResultOf = (errors: readonly StepError[]): StepResult =>
  errors.length === 0 ? { ok: true } : { ok: false, errors, isPartial: true };

const isUnchanged = (object: KubeObject, { byKey }: Version): boolean => {
  const { apiVersion, kind, metadata } = object;
  const key = describeObject({
    apiVersion,
    kind,
    namespace: metadata.namespace,
    name: metadata.name ?? '',
  });
  const earlier = byKey.get(key);
  // The Kustomization of `flux bootstrap` may have patched the object, whose file is the same.
  return earlier !== undefined && equalJson(earlier.declared['spec'], object['spec']);
};

function hasFailedAsItIs(delivery: Delivery, previous: Version): boolean {
  const earlier = previous.byKey.get(delivery.key);
  const hasFailed =
    earlier !== undefined && previous.reconciled.results.get(earlier)?.type === 'failed';
  return hasFailed && hasSameDigest(delivery, previous);
}

/** An upgrade is repeated to find random values, so Helm must run again for what it has upgraded. */
function forgetUpgrades({ reconciled, inventories }: Version): void {
  for (const [delivery, { type }] of reconciled.results) {
    const inventory = inventories.find(delivery);
    if (inventory !== undefined && type === 'applied' && delivery.release)
      inventory.appliedDigest = undefined;
  }
}

/** Names the Flux or Argo CD object in each error that does not name an object of its own. */
function listErrors(projectErrors: readonly StepError[], reconciled: Reconciled) {
  const ofDeliveries = [...reconciled.results]
    .sort(([a], [b]) => a.key.localeCompare(b.key))
    .flatMap(([{ key, object }, { errors }]) =>
      errors.map((error) => ({
        ...error,
        delivery: object,
        message: error.type === 'object' ? error.message : `${key}: ${error.message}`,
      })),
    );
  // The Kustomization of `flux bootstrap` applies the project's own manifests once more.
  const isRepeated = (error: StepError): boolean =>
    error.type === 'object' &&
    projectErrors.some(
      (it) => it.type === 'object' && equalJson({ ...it.object }, { ...error.object }),
    );
  return [...projectErrors, ...ofDeliveries.filter((it) => !isRepeated(it)), ...reconciled.errors];
}

/** Returns the text of an error without what differs between two checkouts: the root, and lines. */
function signatureOf(error: StepError, { repository }: ProjectContext): string {
  const text = error.type === 'helm' ? error.fullText : error.message;
  const root = portablePath('.', repository.root);
  const relative = root === '' ? text : text.replaceAll(`${root}/`, '');
  return `${describeObject(error.delivery)} ${relative.replace(/\bline \d+/g, '')}`;
}

/** Returns the errors that fail the step, and problems for those that the old version had too. */
function selectErrors(
  errors: readonly StepError[],
  version: Version,
  previous: Version | undefined,
  context: GitOpsContext,
): { errors: readonly StepError[]; problems: RuleProblem[] } {
  const { toleratesOldFailures, onlyNewFindings = false } = context.trial.settings;
  if (version.role === 'old') return { errors: toleratesOldFailures ? [] : errors, problems: [] };
  const isKnown = (it: StepError): boolean =>
    previous?.signatures.has(signatureOf(it, context)) === true;
  const others = errors.filter((it) => !isKnown(it));
  if (previous?.role !== 'old') return { errors: others, problems: [] };
  const problems = listUncheckedChanges(version, previous, onlyNewFindings && others.length === 0);
  problems.push(...listUnsubstituted([...version.byKey.values()], [...previous.byKey.values()]));
  if (!onlyNewFindings) return { errors, problems };
  for (const { message, source, delivery: object } of errors.filter(isKnown))
    problems.push({
      ...problemOf(deliveryFailedRule, { object, message, source }),
      isInOldVersion: true,
    });
  return { errors: others, problems };
}

/** Removes the delivered Helm releases, then the project, and then the other delivered objects. */
async function uninstallAll(trial: Trial, uninstallProject: ProjectStep): Promise<StepResult> {
  if (!trial.gitOps.hasDeliveries) return uninstallProject(trial);
  const inventories = versionByTrial.get(trial)?.inventories.all ?? [];
  const releases = inventories.flatMap(({ release }) => release ?? []).reverse();
  const errors = await uninstallReleases(releases, trial);
  errors.push(...errorsOf(await uninstallProject(trial)));
  return errors.length > 0 ? resultOf(errors) : deleteObjects(trial);
}
