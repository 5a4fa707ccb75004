// Does the work of Flux and Argo CD after each step of a project, for the sources that are in the
// user's repository. For example, after a HelmRelease with `chart: ./charts/shop` has been applied,
// it installs that chart with the release's values. Nothing is downloaded. collect.ts finds and
// renders the sources, and this file applies them to the cluster of the run, the `Trial`.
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

const errorsOf = (result: StepResult): readonly StepError[] => (result.ok ? [] : result.errors);

/** Wraps each step of the project, so that it also applies what its GitOps objects deliver. */
export function followGitOps(
  project: Project,
  repository: SourceResolver,
  directory: string,
): Project {
  const withDeliveries =
    (step: ProjectStep, isSameVersion = false): ProjectStep =>
    async (trial) => {
      const start = trial.origins.count;
      const result = await step(trial);
      const objects = trial.origins.listManifests(start).filter(gitOpsKindOf);
      if (!result.ok || objects.length === 0) return result;
      const earlier = trial.origins.listManifests(0, start);
      if (isSameVersion && objects.every((it) => isUnchanged(it, earlier))) {
        if (trial.gitOps.checked.length > 0)
          trial.notChecked.push('an upgrade of what Flux or Argo CD delivers');
        return result;
      }
      const collector = new Collector({ trial, repository, directory }, start);
      const { errors, applied } = await deliverAll(collector, trial);
      recordOutcomes(collector.outcomes, applied, { trial, repository, directory });
      const problems = collector.outcomes.flatMap(problemsOf);
      // No check runs after a failure, which one of these problems may explain.
      if (errors.length > 0) trial.report(problems);
      else trial.inputChecks.push(() => problems);
      return resultOf(errors);
    };
  const { installAs, uninstall } = project;
  return {
    ...project,
    install: withDeliveries(project.install),
    upgrade: withDeliveries(project.upgrade),
    upgradeSelf: withDeliveries(project.upgradeSelf ?? project.upgrade, true),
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
  const isLate = ({ object }: SourceManifest): boolean =>
    object.kind === 'Pod' || unknownKinds.some((kind) => isKind(kind, groupKindOf(object)));
  const early = manifests.filter((it) => !isLate(it));
  const { errors } = await applyManifests(trial, early);
  for (const outcome of outcomes)
    if (outcome.release !== undefined)
      errors.push(
        ...attributeErrors(errorsOf(await deploy(outcome.release, trial)), outcome, trial),
      );
  errors.push(...(await applyManifests(trial, manifests.filter(isLate))).errors);
  return errors;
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

const problemsOf = ({ object, problems = [], omissions = [] }: FollowedObject): TryProblem[] =>
  [...problems, ...omissions.flatMap(({ problem }) => problem ?? [])].map((it) => ({
    ...it,
    object,
  }));

function recordOutcomes(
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
      const keepsOldVersion =
        locations.length < (gitOps.appliedCounts.get(describeObject(object)) ?? 0);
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
  if (trial.gitOps.checked.length === 0) return uninstallProject(trial);
  const errors: StepError[] = [];
  for (const { helm, name } of [...releasesOf(trial).values()].reverse())
    errors.push(...errorsOf(await helm.run(trial, ['uninstall', name])));
  errors.push(...errorsOf(await uninstallProject(trial)));
  return errors.length > 0 ? resultOf(errors) : deleteObjects(trial);
}
