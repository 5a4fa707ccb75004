// Connects the renderer of deliveries to a trial: its cluster, its settings and its rules.
import { defaultRelease } from '../../../../apiserver/releases/release.ts';
import { isCrd } from '../../../../client/apply/apply-order.ts';
import { getOrCompute } from '../../../../runtime/collections/collections.ts';
import { findFluxInstallation } from '../../../repository/flux/flux-installation.ts';
import { capabilitiesOfCrd } from '../../../repository/helm/api-versions.ts';
import type {
  DeliveryContext,
  ProjectContext,
  Release,
} from '../../../repository/model/delivery.ts';
import type { Trial } from '../../trial/trial.ts';
import { HelmRelease, listCapabilities } from '../helm.ts';

export interface GitOpsContext extends DeliveryContext {
  /** The current run of `frontdesk try`, with its cluster. */
  readonly trial: Trial;
}

export function createGitOpsContext(project: ProjectContext, trial: Trial): GitOpsContext {
  const { signal, namespace, localSources, base, kubernetesVersion } = trial.settings;
  return {
    ...project,
    trial,
    signal,
    isOffline: trial.settings.download !== true,
    partialSchemas: trial.settings.partialSchemas,
    manifests: trial.origins,
    flux: findFluxInstallation(trial.origins.listCurrentManifests()),
    defaultNamespace: namespace,
    localSources,
    comparesRevisions: base !== undefined,
    hasOneCluster: true,
    listCapabilities: () => ({
      kubeVersion: kubernetesVersion ?? defaultRelease.name,
      // The cluster's stand-in CRDs are left out, so that a chart has the same output in both versions.
      apiVersions: [...listCapabilities(trial, { includesCrds: false })],
      hasCrd: (api) =>
        trial.origins.listCurrentManifests().filter(isCrd).flatMap(capabilitiesOfCrd).includes(api),
    }),
    templateRelease: (release, flags) =>
      helmOf(release, trial).template(trial, {
        verb: 'install',
        deployer: 'argo-cd',
        chart: release.chart,
        values: release.values,
        // Without a digest, the output is not reused. Argo CD too gets new random values for each
        // commit. With --base, those of an unchanged chart must not count as an effect of the change.
        digest: base === undefined ? undefined : release.digest,
        flags,
      }),
  };
}

/** A `HelmRelease` remembers what its last deployment has found, so each release keeps its own. */
const helmByRelease = new WeakMap<Release, HelmRelease>();

/** Returns the object that runs the Helm commands for a release. */
export function helmOf(release: Release, trial: Trial): HelmRelease {
  return getOrCompute(helmByRelease, release, () => {
    const { name, namespace, owner, displayPath, workspace, askedApis, downloads } = release;
    const declaration =
      downloads.chart && trial.origins.sourceOf({ object: trial.nameOfManifest(owner) });
    return new HelmRelease(name, displayPath, workspace, askedApis, {
      namespace,
      downloads: { ...downloads, declaration },
      partialSchemas: release.partialSchemas,
    });
  });
}
