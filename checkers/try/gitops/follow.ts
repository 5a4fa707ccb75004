// Does the work of Flux and Argo CD after each step of a project, for the sources that are in the
// user's repository. For example, after a HelmRelease with `chart: ./charts/shop` has been applied,
// it installs that chart with the release's values. Nothing is downloaded. collect.ts finds and
// renders the sources, and this file applies them to the cluster of the run, the `Trial`.
//
// An object "delivers" the manifests or the Helm release that its controller would apply.
// `trial.origins` lists every manifest that the run has seen, in order.
import { equalJson } from '../../../apiserver/apimachinery/json/json.js';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { SourceManifest } from '../../../apiserver/apimachinery/manifest-reader.js';
import { inApplyOrder } from '../../../cluster/server/initial-objects/apply-order.js';
import { groupKindOf, isKind } from '../../recorder.js';
import { describeObject } from '../../report.js';
import { findUnknownKinds } from '../../unknown-kinds.js';
import type { TryProblem } from '../problem.js';
import { applyManifests, deleteObjects, resultOf } from '../steps/manifests.js';
import { provideStandIns } from '../steps/stand-ins.js';
import type { Project, ProjectStep, StepError, StepResult } from '../steps/step.js';
import type { Trial } from '../trial.js';
import { Collector, gitOpsKindOf, type FollowedObject } from './collect.js';
import type { GitOpsContext, Release } from './delivery.js';
import type { SourceResolver } from './source-resolver.js';

/** The Helm releases of Flux in each run, by namespace and name, in the order of their installation. */
const releasesByTrial = new WeakMap<Trial, Map<string, Release>>();

function releasesOf(trial: Trial): Map<string, Release> {
  const releases = releasesByTrial.get(trial) ?? new Map<string, Release>();
  releasesByTrial.set(trial, releases);
  return releases;
}

const hasDelivered = ({ gitOps }: Trial): boolean => gitOps.checked.length > 0;

const errorsOf = (result: StepResult): readonly StepError[] => (result.ok ? [] : result.errors);

/** Wraps each step of the project, so that it also applies what its GitOps objects deliver. */
export function followGitOps(
  project: Project,
  repository: SourceResolver,
  directory: string,
): Project {
  const withDeliveries =
    (step: ProjectStep, { isSameVersion = false } = {}): ProjectStep =>
    async (trial) => {
      const firstIndex = trial.origins.count;
      const result = await step(trial);
      const gitOpsObjects = trial.origins.listManifests(firstIndex).filter(gitOpsKindOf);
      if (!result.ok || gitOpsObjects.length === 0) return result;
      const earlier = trial.origins.listManifests(0, firstIndex);
      if (isSameVersion && gitOpsObjects.every((it) => isUnchanged(it, earlier))) {
        if (hasDelivered(trial))
          trial.notChecked.push('an upgrade of what Flux or Argo CD delivers');
        return result;
      }
      return deliverAndReport({ trial, repository, directory }, firstIndex);
    };
  const { installAs, uninstall } = project;
  return {
    ...project,
    install: withDeliveries(project.install),
    upgrade: withDeliveries(project.upgrade),
    upgradeSelf: withDeliveries(project.upgradeSelf ?? project.upgrade, { isSameVersion: true }),
    ...(installAs && { installAs: (name) => withDeliveries(installAs(name)) }),
    ...(uninstall && { uninstall: (trial) => uninstallAll(trial, uninstall) }),
  };
}

/** Neither tool acts if its object and the repository stay the same. */
const isUnchanged = (object: KubeObject, earlier: readonly KubeObject[]): boolean =>
  earlier.some(
    (it) =>
      it.kind === object.kind &&
      it.metadata.name === object.metadata.name &&
      it.metadata.namespace === object.metadata.namespace &&
      equalJson(it['spec'], object['spec']),
  );

/** Follows the GitOps objects among the run's manifests from `firstIndex` on. */
async function deliverAndReport(context: GitOpsContext, firstIndex: number): Promise<StepResult> {
  const { trial } = context;
  const collector = new Collector(context, firstIndex);
  const { errors, applied } = await deliverAll(collector, trial);
  recordCoverage(collector.outcomes, applied, context);
  const problems = collector.outcomes.flatMap(problemsOf);
  // Queued checks do not run after a failure. The problems may explain it, so they cannot wait.
  if (errors.length > 0) trial.report(problems);
  else trial.inputChecks.push(() => problems);
  return resultOf(errors);
}

/** A chart can deliver further GitOps objects, which are known only once it is installed. */
async function deliverAll(
  collector: Collector,
  trial: Trial,
): Promise<{ errors: StepError[]; applied: FollowedObject[] }> {
  const applied: FollowedObject[] = [];
  for (;;) {
    const outcomes = await collector.collect();
    const errors = outcomes.flatMap((it) => attributeErrors(it.errors, it, trial));
    if (outcomes.length === 0 || errors.length > 0) return { errors, applied };
    applied.push(...outcomes);
    errors.push(...(await deliver(outcomes, trial)));
    if (errors.length > 0) return { errors, applied };
  }
}

/**
 * Flux and Argo CD retry until everything that an object needs exists. Instead of retrying, this
 * applies in an order that works: Namespaces and CRDs, other objects, charts, and last the objects
 * that may depend on a chart.
 */
async function deliver(outcomes: readonly FollowedObject[], trial: Trial): Promise<StepError[]> {
  const manifests = inApplyOrder(outcomes.flatMap((it) => it.manifests));
  const unknownKinds = findUnknownKinds(
    manifests.map(({ object }) => object),
    trial.cluster.resources(),
  );
  // Unlike a workload, a Pod is rejected for good if its ServiceAccount is missing.
  const mayNeedChart = ({ object }: SourceManifest): boolean =>
    object.kind === 'Pod' || unknownKinds.some((kind) => isKind(kind, groupKindOf(object)));
  const early = manifests.filter((it) => !mayNeedChart(it));
  const { errors } = await applyManifests(trial, early);
  for (const outcome of outcomes) {
    if (outcome.release === undefined) continue;
    const result = await deploy(outcome.release, trial);
    errors.push(...attributeErrors(errorsOf(result), outcome, trial));
  }
  const lateResult = await applyManifests(trial, manifests.filter(mayNeedChart));
  return [...errors, ...lateResult.errors];
}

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

async function deploy(release: Release, trial: Trial): Promise<StepResult> {
  const { name, namespace, helm } = release;
  const key = `${namespace}/${name}`;
  const releases = releasesOf(trial);
  // Helm stores the release in a Secret, which needs its Namespace.
  await provideStandIns(trial, [
    { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace } },
  ]);
  const result = await helm.deploy(trial, {
    ...release,
    verb: releases.has(key) ? 'upgrade' : 'install',
  });
  if (result.ok) releases.set(key, release);
  return result;
}

function problemsOf({ object, problems = [], omissions = [] }: FollowedObject): TryProblem[] {
  const ofUnrenderedSources = omissions.flatMap(({ problem }) => problem ?? []);
  return [...problems, ...ofUnrenderedSources].map((problem) => ({ ...problem, object }));
}

/** Stores what the report lists under "Checked" and "Not checked" for these objects. */
function recordCoverage(
  outcomes: readonly FollowedObject[],
  applied: readonly FollowedObject[],
  { trial, repository }: GitOpsContext,
): void {
  const { gitOps } = trial;
  gitOps.checked = applied.flatMap(({ object, locations }) =>
    locations.map(({ path, assumedUrl }) => {
      const assumption =
        assumedUrl === undefined ? '' : `, assuming that ${assumedUrl} is this repository`;
      return `${describeObject(object)}, with ${repository.describe(path)}${assumption}`;
    }),
  );
  gitOps.notRendered = outcomes.flatMap(
    ({ object, locations, targetNamespace, omissions = [] }) => {
      // Nothing is pruned, so a source that was rendered only for the old version stays installed.
      const oldSourceCount = gitOps.appliedCounts.get(describeObject(object)) ?? 0;
      const keepsOldVersion = locations.length < oldSourceCount;
      return omissions.map(({ message }) => ({
        object,
        reason: message,
        ...(keepsOldVersion && { keepsOldVersion }),
        targetNamespace,
      }));
    },
  );
  for (const { object, locations } of applied)
    if (!gitOps.appliedCounts.has(describeObject(object)))
      gitOps.appliedCounts.set(describeObject(object), locations.length);
  const fields = outcomes.flatMap(({ object, unusedFields }) =>
    unusedFields.map((field) => `${object.kind}.${field}`),
  );
  gitOps.unusedFields = [...new Set(fields)].sort();
}

async function uninstallAll(trial: Trial, uninstallProject: ProjectStep): Promise<StepResult> {
  if (!hasDelivered(trial)) return uninstallProject(trial);
  const errors: StepError[] = [];
  for (const { helm, name } of [...releasesOf(trial).values()].reverse())
    errors.push(...errorsOf(await helm.run(trial, ['uninstall', name])));
  errors.push(...errorsOf(await uninstallProject(trial)));
  return errors.length > 0 ? resultOf(errors) : deleteObjects(trial);
}
