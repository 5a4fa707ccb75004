// Does the work of Flux and Argo CD after each step of a project, for the sources that are in the
// user's repository. For example, after a HelmRelease with `chart: ./charts/shop` has been applied,
// it installs that chart with the release's values. collect.ts finds and
// renders the sources, and this file applies them.
//
// An object "delivers" the manifests or the Helm release that its controller would apply. A
// `FollowedObject` is one Flux or Argo CD object, together with what it delivers.
import { equalJson } from '../../../../apiserver/apimachinery/json/json.js';
import type { KubeObject } from '../../../../apiserver/apimachinery/kube-object.js';
import type { SourceManifest } from '../../../../apiserver/apimachinery/manifest-reader.js';
import { inApplyOrder } from '../../../../cluster/server/initial-objects/apply-order.js';
import { groupKindOf, isKind } from '../../../recorder.js';
import { describeObject } from '../../../report.js';
import { findUnknownKinds } from '../../../unknown-kinds.js';
import { provideStandIns } from '../../prerequisites/stand-ins.js';
import type { RuleProblem } from '../../rules/rule.js';
import type { Trial } from '../../trial/trial.js';
import { applyManifests, deleteObjects, resultOf } from '../manifests.js';
import type { Project, ProjectStep, StepError, StepResult } from '../step.js';
import { Collector, gitOpsKindOf, type FollowedObject } from './collect.js';
import type { GitOpsContext, Release } from './delivery.js';
import type { SourceResolver } from './source-resolver.js';

/** Returns the project with steps that also do the work of Flux and Argo CD. */
export function followGitOps(project: Project, context: Omit<GitOpsContext, 'trial'>): Project {
  const { install, upgrade, upgradeSelf = upgrade, installAs, uninstall } = project;
  return {
    ...project,
    install: wrapStep(install, context),
    upgrade: wrapStep(upgrade, context),
    upgradeSelf: wrapStep(upgradeSelf, context, { isUpgradeToSameVersion: true }),
    ...(installAs && { installAs: (name) => wrapStep(installAs(name), context) }),
    ...(uninstall && { uninstall: (trial) => uninstallAll(trial, uninstall) }),
  };
}

/** Wraps a step, so that it also applies what the GitOps objects among its manifests deliver. */
function wrapStep(
  step: ProjectStep,
  context: Omit<GitOpsContext, 'trial'>,
  { isUpgradeToSameVersion = false } = {},
): ProjectStep {
  return async (trial) => {
    // `trial.origins` lists every manifest that the run has seen, and the step appends its own.
    const firstIndexOfStep = trial.origins.count;
    const result = await step(trial);
    const gitOpsObjects = trial.origins.listManifests(firstIndexOfStep).filter(gitOpsKindOf);
    if (!result.ok || gitOpsObjects.length === 0) return result;
    const earlier = trial.origins.listManifests(0, firstIndexOfStep);
    // Neither Flux nor Argo CD acts if its objects and the repository stay the same. What they have
    // delivered is then not upgraded, and the report says so.
    if (isUpgradeToSameVersion && gitOpsObjects.every((it) => isUnchanged(it, earlier))) {
      if (hasDelivered(trial))
        trial.stepLog.notChecked.push('an upgrade of what Flux or Argo CD delivers');
      return result;
    }
    const delivered = await deliverAndReport({ ...context, trial }, firstIndexOfStep);
    return { ...delivered, input: { ...result.input, ...delivered.input } };
  };
}

/** `gitOps.checked` has a line of the report for each source that was applied. */
const hasDelivered = ({ gitOps }: Trial): boolean => gitOps.checked.length > 0;

const isUnchanged = (object: KubeObject, earlier: readonly KubeObject[]): boolean =>
  earlier.some(
    (it) =>
      it.kind === object.kind &&
      it.metadata.name === object.metadata.name &&
      it.metadata.namespace === object.metadata.namespace &&
      equalJson(it['spec'], object['spec']),
  );

/** Applies what the step's GitOps objects deliver, and adds the results to the report. */
async function deliverAndReport(
  context: GitOpsContext,
  firstIndexOfStep: number,
): Promise<StepResult> {
  const { trial } = context;
  const collector = new Collector(context, firstIndexOfStep);
  const { errors, applied } = await collectAndApply(collector, trial);
  recordCoverage(collector.outcomes, applied, context);
  const problems = collector.outcomes.flatMap(problemsOf);
  if (errors.length === 0) return { ok: true, input: { problems } };
  // The input of a failed step is never checked, so the problems, which may explain the failure, are
  // reported at once.
  trial.stepLog.problems.push(...problems);
  return { ok: false, errors };
}

/**
 * Collects and applies deliveries until none is new, or one fails. It takes several rounds if a
 * chart delivers further GitOps objects, which are known only once it is installed.
 */
async function collectAndApply(
  collector: Collector,
  trial: Trial,
): Promise<{ errors: StepError[]; applied: FollowedObject[] }> {
  const applied: FollowedObject[] = [];
  for (;;) {
    const deliveries = await collector.collect();
    if (deliveries.length === 0) return { errors: [], applied };
    const renderErrors = deliveries.flatMap((it) => attributeErrors(it.errors, it, trial));
    if (renderErrors.length > 0) return { errors: renderErrors, applied };
    applied.push(...deliveries);
    const applyErrors = await applyDeliveries(deliveries, trial);
    if (applyErrors.length > 0) return { errors: applyErrors, applied };
  }
}

/**
 * Flux and Argo CD retry until everything that an object needs exists. Instead of retrying, this
 * applies in an order that works: Namespaces and CRDs, other objects, charts, and last the objects
 * that may depend on a chart.
 */
async function applyDeliveries(
  deliveries: readonly FollowedObject[],
  trial: Trial,
): Promise<StepError[]> {
  const manifests = inApplyOrder(deliveries.flatMap((it) => it.manifests));
  const unknownKinds = findUnknownKinds(
    manifests.map(({ object }) => object),
    trial.cluster.resources(),
  );
  // A chart may bring the CRD of an unknown kind, or the ServiceAccount of a bare Pod. A workload
  // need not wait for its ServiceAccount, because its controller retries.
  const mayNeedChart = ({ object }: SourceManifest): boolean =>
    object.kind === 'Pod' || unknownKinds.some((kind) => isKind(kind, groupKindOf(object)));
  const early = manifests.filter((it) => !mayNeedChart(it));
  const { errors } = await applyManifests(trial, early);
  for (const delivery of deliveries) {
    if (delivery.release === undefined) continue;
    const result = await installOrUpgrade(delivery.release, trial);
    errors.push(...attributeErrors(errorsOf(result), delivery, trial));
  }
  const lateResult = await applyManifests(trial, manifests.filter(mayNeedChart));
  return [...errors, ...lateResult.errors];
}

const errorsOf = (result: StepResult): readonly StepError[] => (result.ok ? [] : result.errors);

/** Names the GitOps object in the errors of its source. */
const attributeErrors = (
  errors: readonly StepError[],
  { object }: FollowedObject,
  trial: Trial,
): StepError[] =>
  errors.map((error) => ({
    ...error,
    message: `${describeObject(object)}: ${error.message}`,
    source: error.source ?? trial.origins.sourceOf({ object }),
  }));

/** The Helm releases of Flux in each run, by namespace and name, in the order of their installation. */
const releasesByTrial = new WeakMap<Trial, Map<string, Release>>();

function releasesOf(trial: Trial): Map<string, Release> {
  const releases = releasesByTrial.get(trial) ?? new Map<string, Release>();
  releasesByTrial.set(trial, releases);
  return releases;
}

async function installOrUpgrade(release: Release, trial: Trial): Promise<StepResult> {
  const { name, namespace, helm } = release;
  const key = `${namespace}/${name}`;
  const releases = releasesOf(trial);
  // Helm will store the release in a Secret. Passing a Secret like it to `provideStandIns` creates a
  // stand-in for the release's Namespace, if that is missing.
  const releaseSecret = { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace } };
  await provideStandIns(trial, [releaseSecret]);
  const result = await helm.deploy(trial, {
    ...release,
    verb: releases.has(key) ? 'upgrade' : 'install',
  });
  if (result.ok) releases.set(key, release);
  return result;
}

/** `omissions` are the sources that were not rendered. One has a `problem` if a mistake is likely. */
function problemsOf({ object, problems = [], omissions = [] }: FollowedObject): RuleProblem[] {
  const ofUnrenderedSources = omissions.flatMap(({ problem }) => problem ?? []);
  return [...problems, ...ofUnrenderedSources].map((problem) => ({ ...problem, object }));
}

/** Stores what the report lists under "Checked" and "Not checked" for these objects. */
function recordCoverage(
  all: readonly FollowedObject[],
  applied: readonly FollowedObject[],
  { trial, repository }: GitOpsContext,
): void {
  const { gitOps } = trial;
  gitOps.checked = applied.flatMap((it) => describeSources(it, repository));
  gitOps.notRendered = all.flatMap((it) => listUnrenderedSources(it, trial));
  // `locations` has one item for each rendered source. Only an object's first count is stored, so
  // that `listUnrenderedSources` can tell whether an upgrade renders fewer.
  for (const { object, locations } of applied) {
    const key = describeObject(object);
    if (!gitOps.installedSourceCounts.has(key))
      gitOps.installedSourceCounts.set(key, locations.length);
  }
  const fields = all.flatMap(({ object, unusedFields }) =>
    unusedFields.map((field) => `${object.kind}.${field}`),
  );
  gitOps.unusedFields = [...new Set(fields)].sort();
}

function describeSources(
  { object, locations }: FollowedObject,
  repository: SourceResolver,
): string[] {
  return locations.map(({ path, assumedUrl, pulled }) => {
    const assumption =
      assumedUrl === undefined ? '' : `, assuming that ${assumedUrl} is this repository`;
    return `${describeObject(object)}, with ${pulled?.description ?? repository.describe(path)}${assumption}`;
  });
}

function listUnrenderedSources(
  { object, locations, targetNamespace, omissions = [] }: FollowedObject,
  { gitOps }: Trial,
) {
  // An upgrade deletes nothing here. If it renders fewer sources than the installation did, the
  // objects of the others stay in the cluster in their old version.
  const installedSourceCount = gitOps.installedSourceCounts.get(describeObject(object)) ?? 0;
  const keepsOldVersion = locations.length < installedSourceCount;
  return omissions.map(({ message, needsDownload }) => ({
    object,
    reason: message,
    needsDownload,
    ...(keepsOldVersion && { keepsOldVersion }),
    targetNamespace,
  }));
}

/** Removes the delivered Helm releases, then the project, and then the other delivered objects. */
async function uninstallAll(trial: Trial, uninstallProject: ProjectStep): Promise<StepResult> {
  if (!hasDelivered(trial)) return uninstallProject(trial);
  const errors: StepError[] = [];
  for (const { helm, name } of [...releasesOf(trial).values()].reverse())
    errors.push(...errorsOf(await helm.run(trial, ['uninstall', name])));
  errors.push(...errorsOf(await uninstallProject(trial)));
  return errors.length > 0 ? resultOf(errors) : deleteObjects(trial);
}
