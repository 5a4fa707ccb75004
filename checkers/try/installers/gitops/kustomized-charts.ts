// The steps for a kustomization that is the project itself, and that has `helmCharts` or a remote base
// which may not be fetched. It is built like the source of an Argo CD Application, so a missing part
// leaves out only its own objects.
import { realpathSync } from 'node:fs';
import { ApiError } from '../../../../apiserver/apimachinery/api-error.ts';
import type { KubeObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { UsageError } from '../../../../runtime/options/flag-parser.ts';
import { hideUrlSecrets } from '../../../../runtime/text/sanitize.ts';
import { describeObject } from '../../../report.ts';
import { capabilitiesOf } from '../../../repository/helm/api-versions.ts';
import { toSource, type Rendering } from '../../../repository/model/rendering.ts';
import type { TrySettings } from '../../input/options.ts';
import { locationOf } from '../../../repository/helm/project-inputs.ts';
import { upgradeNotCheckedRule } from '../../rules/later-phases/upgrade-not-checked.ts';
import type { KustomizationFile } from '../../rules/moments.ts';
import type { OmittedPart } from '../../trial/gitops-state.ts';
import type { Trial } from '../../trial/trial.ts';
import { isPartOfSync } from '../../../repository/argo/argo-sync.ts';
import type { RenderContext } from '../../../repository/model/delivery.ts';
import { NotRendered } from '../../../repository/model/not-rendered.ts';
import { describeRemoteBase } from '../../../repository/overlay/build-inputs.ts';
import { renderOverlay } from '../../../repository/overlay/render-overlay.ts';
import { recordPulledCharts } from '../helm.ts';
import { renderedProject } from '../manifests.ts';
import type { Project, ProjectStep } from '../step.ts';

/**
 * @param downloadAdvice Set if a flag would allow the remote bases to be fetched.
 * @throws UsageError if nothing of the kustomization can be built.
 */
export async function loadPartialKustomization(
  project: string,
  files: readonly KustomizationFile[],
  settings: TrySettings,
  context: RenderContext,
  downloadAdvice = '',
): Promise<Project> {
  const path = realpathSync.native(locationOf(project));
  const helm = {
    kubeVersion: settings.kubernetesVersion,
    apiVersions: settings.apis.flatMap(capabilitiesOf),
  };
  const overlay = { path, entries: [path], fields: {}, helm, isProject: true };
  const rendering = await renderOverlay(overlay, context).catch((error: unknown) => {
    if (!(error instanceof NotRendered)) throw error;
    throw new UsageError(`${project} was not rendered, because ${error.message}${downloadAdvice}`);
  });
  const manifests = rendering.manifests.filter(({ object }) => isPartOfSync(object));
  const omitted = listOmittedParts(rendering, settings, downloadAdvice);
  // An entry of `images` or `patches` may be meant for an object that is missing.
  const isComplete = omitted.length === 0 && rendering.errors.length === 0;
  const base = renderedProject(rendering, isComplete ? files : [], isPartOfSync);
  const apply: ProjectStep = async (trial) => {
    recordPulledCharts(trial, rendering.pulledCharts ?? []);
    for (const { object } of manifests) await deleteEarlierHook(object, trial);
    return base.install(trial);
  };
  const install: ProjectStep = (trial) => {
    trial.gitOps.omittedParts = omitted;
    return apply(trial);
  };
  return { ...base, omittedParts: omitted, install, upgrade: apply, upgradeSelf: apply };
}

/** As in Helm and Argo CD, a hook's Job is recreated, because its template cannot change. */
async function deleteEarlierHook(object: KubeObject, trial: Trial): Promise<void> {
  const isHook = object.metadata.annotations?.['helm.sh/hook'] !== undefined;
  if (!isHook || object.kind !== 'Job') return;
  await trial.client
    .delete(trial.nameOfManifest(object), { propagationPolicy: 'Background' })
    .catch((error: unknown) => {
      if (!(error instanceof ApiError)) throw error;
    });
}

const apiVersion = 'kustomize.config.k8s.io/v1beta1';

function listOmittedParts(
  { omittedCharts = [], remoteBases }: Rendering,
  { base }: TrySettings,
  downloadAdvice: string,
): OmittedPart[] {
  const charts = omittedCharts.map(({ name, namespace, position, reason, digest }) => ({
    object: { apiVersion, kind: 'HelmChart', namespace: namespace || undefined, name },
    source: toSource(position),
    reason: reason.message,
    targetNamespace: namespace,
    needsDownload: reason.needsDownload,
    isCertain: reason.isCertain,
    isPartOfChange: base !== undefined,
    digest,
  }));
  const bases = (remoteBases?.urls ?? []).map((url) => ({
    object: { apiVersion, kind: 'Resource', namespace: undefined, name: hideUrlSecrets(url) },
    reason: describeRemoteBase(url) + downloadAdvice,
    needsDownload: downloadAdvice !== '',
    isPartOfChange: base !== undefined,
    targetNamespace: '',
    digest: remoteBases?.editsDigest ?? '',
  }));
  return [...charts, ...bases];
}

/** Extends the upgrade from `old`, so that it reports each change to a part that was not rendered. */
export function compareOmittedParts(current: Project, old: Project): Project {
  const [before, after] = [old.omittedParts ?? [], current.omittedParts ?? []];
  const isIn = (parts: readonly OmittedPart[], { object }: OmittedPart): boolean =>
    parts.some((it) => describeObject(it.object) === describeObject(object));
  const parts = after.map((part) => ({
    ...part,
    isUnchanged: isIn(
      before.filter(({ digest }) => digest === part.digest),
      part,
    ),
  }));
  const upgrade: ProjectStep = (trial) => {
    trial.gitOps.omittedParts = parts;
    const report = (version: string, { object, source, reason }: OmittedPart): void => {
      const message = `its ${version} version was not rendered, because ${reason}`;
      trial.report(upgradeNotCheckedRule, { object, message, source });
    };
    // A chart that needs a download gets the finding `source-not-rendered`.
    for (const part of parts) if (!part.isUnchanged && !part.needsDownload) report('new', part);
    for (const part of before) if (!isIn(after, part)) report('old', part);
    return current.upgrade(trial);
  };
  return { ...current, upgrade };
}
