// Installs, upgrades and uninstalls the release of a HelmRelease, with the user's Helm in place of
// helm-controller. https://fluxcd.io/flux/components/helm/helmreleases/#install-configuration
import type { KubeObject } from '../../../../../apiserver/apimachinery/kube-object.ts';
import type { SourceManifest } from '../../../../../apiserver/apimachinery/manifest-reader.ts';
import { append } from '../../../../../runtime/collections/collections.ts';
import { capabilitiesOfCrd } from '../../../../repository/helm/api-versions.ts';
import { provideStandIns } from '../../../prerequisites/stand-ins.ts';
import { isUnservedApi } from '../../../prerequisites/unserved-apis.ts';
import type { UnappliedCrd } from '../../../rules/moments.ts';
import { findUnfinishedHooks } from '../../../snapshot/waiting-for.ts';
import type { Trial } from '../../../trial/trial.ts';
import { listCapabilities, type HelmOperation } from '../../helm.ts';
import { applyManifests } from '../../manifests.ts';
import { toolTextOf, type StepError, type StepResult } from '../../step.ts';
import { findUnappliedCrds } from '../../unapplied-crds.ts';
import type { Delivery, FluxRelease } from '../../../../repository/model/delivery.ts';
import { listHiddenFields } from '../../../../repository/model/encryption.ts';
import { helmOf, type GitOpsContext } from '../trial-context.ts';
import { isAboutHiddenValue } from './hidden-fields.ts';
import { deployPostRendered } from './post-render.ts';
import { findLive } from './apply-objects.ts';

type Verb = HelmOperation['verb'];

export const errorsOf = (result: StepResult): readonly StepError[] =>
  result.ok ? [] : result.errors;

const operationOf = (release: FluxRelease, verb: Verb): HelmOperation => ({
  verb,
  deployer: 'flux',
  chart: release.chart,
  values: release.values,
  digest: release.digest,
  flags: release[verb].flags,
});

/**
 * Renders the chart before anything is installed, to learn what it has and needs. Errors are ignored,
 * because the chart may need an API that another delivery adds.
 */
export async function previewRelease(
  release: FluxRelease,
  { trial }: GitOpsContext,
  furtherApis: readonly string[] = [],
): Promise<SourceManifest[]> {
  const capabilities = new Set([
    ...listCapabilities(trial, { includesCrds: false }),
    ...furtherApis,
  ]);
  return (
    await helmOf(release, trial).template(trial, operationOf(release, 'install'), capabilities)
  ).manifests;
}

const helm3Caveat =
  "what Flux's server-side apply of a release would reject, because Helm 3 cannot do that; install Helm 4";

/** Flux forces conflicts in a server-side apply, and ignores `force`. Helm 3 has no such apply. */
async function listDeployFlags(release: FluxRelease, verb: Verb, context: GitOpsContext) {
  const { isServerSide, isForced, keepsValues } = release[verb];
  const { major } = await helmOf(release, context.trial).readVersion(context.trial);
  const isHelm3 = major === 3;
  const flags = keepsValues ? ['--reset-then-reuse-values'] : [];
  // Without any values, Helm would reuse those of the last revision.
  if (verb === 'upgrade' && !keepsValues) flags.push('--reset-values');
  const { notChecked } = context.trial.stepLog;
  if (isHelm3 && isServerSide && !notChecked.includes(helm3Caveat)) notChecked.push(helm3Caveat);
  if (isHelm3) return isForced && !isServerSide ? [...flags, '--force'] : flags;
  if (isServerSide) return [...flags, '--server-side=true', '--force-conflicts'];
  return [...flags, '--server-side=false', ...(isForced ? ['--force-replace'] : [])];
}

export interface Deployed {
  readonly errors: readonly StepError[];
  readonly unappliedCrds: readonly UnappliedCrd[];
}

/** `objects` are those of the release's preview. */
export async function deployRelease(
  release: FluxRelease,
  verb: Verb,
  objects: readonly KubeObject[],
  context: GitOpsContext,
): Promise<Deployed> {
  const { trial } = context;
  const { name, namespace, postRender } = release;
  const helm = helmOf(release, trial);
  // Helm will store the release in a Secret. Passing a Secret like it to `provideStandIns` creates a
  // stand-in for the release's Namespace, if that is missing.
  await provideStandIns(trial, [
    { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace } },
  ]);
  const deployFlags = await listDeployFlags(release, verb, context);
  const operation = { ...operationOf(release, verb), deployFlags };
  const crdErrors = await applyCrds(release, operation, trial);
  if (crdErrors.length > 0) return { errors: crdErrors, unappliedCrds: [] };
  const needsEdits = postRender !== undefined || objects.some((it) => isUnservedApi(it, trial));
  const ownApis = verb === 'install' ? objects.flatMap(capabilitiesOfCrd) : [];
  const result = needsEdits
    ? await deployPostRendered(release, operation, ownApis, context)
    : await helm.deploy(trial, operation);
  const unappliedCrds =
    verb === 'upgrade' ? await findUnappliedCrds(trial, helm.directoryCrds) : [];
  return { errors: errorsOf(result), unappliedCrds };
}

/** Does what Flux does beyond Helm, which only creates the missing CRDs of an installation. */
async function applyCrds(
  release: FluxRelease,
  operation: HelmOperation,
  trial: Trial,
): Promise<readonly StepError[]> {
  const { crds: policy } = release[operation.verb];
  if (policy === 'Skip' || (policy === 'Create' && operation.verb === 'install')) return [];
  const { manifests, directoryCrds } = await helmOf(release, trial).template(trial, operation);
  const wanted = [];
  for (const manifest of manifests.filter(({ object }) => directoryCrds.includes(object)))
    if (policy === 'CreateReplace' || (await findLive(trial, manifest.object)) === undefined)
      wanted.push(manifest);
  const options = { fieldManager: 'helm-controller', serverSide: true, forceConflicts: true };
  const { errors } = await applyManifests(trial, wanted, (object, send) => send(object, options));
  await trial.idle();
  return errors;
}

/** Removes the records and the unfinished hooks of a failed installation, so that it can run again. */
export async function forgetFailedRelease(
  { name, namespace }: FluxRelease,
  objects: readonly KubeObject[],
  trial: Trial,
): Promise<void> {
  const { client } = trial;
  const labelSelector = `owner=helm,name=${name}`;
  // Helm has stored nothing under a name that is not a valid label.
  await client
    .deleteCollection({ apiVersion: 'v1', kind: 'Secret', namespace }, { labelSelector })
    .catch(() => undefined);
  for (const { entry } of findUnfinishedHooks(await trial.observe('workloads'))) {
    const { kind, metadata } = entry.object;
    const isOwn = objects.some(
      (it) =>
        it.kind === kind &&
        it.metadata.name === metadata.name &&
        it.metadata.namespace === metadata.namespace,
    );
    if (isOwn && !entry.isGone)
      await client.delete(entry.object, { propagationPolicy: 'Background' });
  }
}

/** One command uninstalls all releases of a namespace that have the same options. */
export async function uninstallReleases(
  releases: readonly FluxRelease[],
  trial: Trial,
): Promise<StepError[]> {
  const groups = new Map<string, FluxRelease[]>();
  for (const it of releases) append(groups, [it.namespace, ...it.uninstallFlags].join(), it);
  const errors: StepError[] = [];
  for (const [first, ...others] of groups.values()) {
    if (first === undefined) continue;
    const names = [first, ...others].map(({ name }) => name);
    // A release is gone if its Namespace has been deleted.
    const args = ['uninstall', ...names, '--ignore-not-found', ...first.uninstallFlags];
    errors.push(...errorsOf(await helmOf(first, trial).run(trial, args)));
  }
  return errors;
}

export const needsReinstallation = (installed: FluxRelease, wanted: FluxRelease): boolean =>
  installed.identity !== wanted.identity ||
  (wanted.reinstallsRenamedChart && installed.chartName !== wanted.chartName);

export function isCausedBySubstitute(error: StepError, { release, objects }: Delivery): boolean {
  if (release === undefined || release.hiddenFields.length === 0) return false;
  const hiddenFields = [
    ...release.hiddenFields,
    // The schema of a subchart names a value without the subchart's key.
    ...release.hiddenFields.filter((path) => path.length > 1).map((path) => path.slice(1)),
    ...objects.flatMap((object) => listHiddenFields(object)),
  ];
  return isAboutHiddenValue(toolTextOf(error), hiddenFields);
}
