// Lists the APIs of the run's cluster as a Helm chart finds them in `.Capabilities.APIVersions`, such
// as `apps/v1` and `apps/v1/Deployment`.
import { apiVersionOf } from '../../../apiserver/apimachinery/kube-object.ts';
import { capabilitiesOf } from '../../repository/helm/api-versions.ts';
import type { Trial } from '../trial/trial.ts';
import { reportedRelease } from '../versions/version-check.ts';

/** Leaves out the APIs that the Kubernetes release of --kubernetes-version does not have. */
export function servedCapabilities(
  { cluster, settings }: Trial,
  { includesCrds = true } = {},
): string[] {
  const kubernetesRelease = reportedRelease(settings);
  return cluster
    .resources()
    .filter(({ isCustom }) => includesCrds || isCustom !== true)
    .filter(({ group, version, kind }) =>
      kubernetesRelease.serves(apiVersionOf(group, version), kind),
    )
    .flatMap(capabilitiesOf);
}
