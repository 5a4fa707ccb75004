// Lists the entries that a Helm chart finds in `.Capabilities.APIVersions`, such as `apps/v1` and
// `apps/v1/Deployment`: those that a CRD would add, and those that the run's cluster serves.
import { getBool, getObjects, getString } from '../../../apiserver/apimachinery/field-accessors.js';
import { apiVersionOf, type KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { capabilitiesOf } from '../input/api-versions.js';
import type { Trial } from '../trial/trial.js';
import { reportedRelease } from '../versions/version-check.js';

export function capabilitiesOfCrd(crd: KubeObject): string[] {
  const group = getString(crd, 'spec', 'group');
  const kind = getString(crd, 'spec', 'names', 'kind');
  return getObjects(crd, 'spec', 'versions')
    .filter((version) => getBool(version, 'served'))
    .flatMap((version) => capabilitiesOf({ group, version: getString(version, 'name'), kind }));
}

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
