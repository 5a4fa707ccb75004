// Finds out which release of Flux the user's cluster runs, for the behavior in which releases differ.
import {
  getObject,
  getObjects,
  getString,
  getStrings,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { isInRange } from '../helm/remote-chart.ts';
import type { FluxInstallation } from '../model/delivery.ts';

/** The newest release whose behavior is known, to which a range such as `2.x` resolves. */
const newestMinor = 9;

/** Returns the spec of the Flux Operator's FluxInstance, which the chart flux-instance has as values. */
function instanceOf(object: KubeObject): JsonObject | undefined {
  if (object.kind === 'FluxInstance') return getObject(object, 'spec');
  const isChart = object.kind === 'HelmRelease' && object.metadata.name === 'flux-instance';
  return isChart ? getObject(object, 'spec', 'values', 'instance') : undefined;
}

/** gotk-components.yaml labels each object with the version. */
function versionOf(object: KubeObject): string {
  const instance = instanceOf(object);
  if (instance !== undefined) return getString(instance, 'distribution', 'version') || '2.x';
  const labels = getObject(object, 'metadata', 'labels');
  const isFlux = getString(labels, 'app.kubernetes.io/part-of') === 'flux';
  return isFlux ? getString(labels, 'app.kubernetes.io/version') : '';
}

function minorOfVersion(version: string): number | undefined {
  const exact = /^v?2\.(\d+)\./.exec(version)?.[1];
  if (exact !== undefined) return Number(exact);
  const minors = Array.from({ length: newestMinor + 1 }, (_, minor) => minor);
  return minors.findLast((minor) =>
    [0, 99].some((patch) => isInRange(`2.${minor}.${patch}`, version)),
  );
}

/** Returns the value that a controller's --feature-gates gives a gate, if it names the gate. */
function findGate(manifests: readonly KubeObject[], controller: string, gate: string) {
  const deployment = manifests.findLast(
    ({ kind, metadata }) => kind === 'Deployment' && metadata.name === controller,
  );
  const containers = getObjects(deployment, 'spec', 'template', 'spec', 'containers');
  const patches = manifests.flatMap((it) => getObjects(instanceOf(it), 'kustomize', 'patches'));
  const args = [
    ...containers.flatMap((it) => getStrings(it, 'args')),
    ...patches.map((it) => getString(it, 'patch')),
  ].join(' ');
  const value = new RegExp(`\\b${gate}=(\\w+)`).exec(args)?.[1];
  return value === undefined ? undefined : value === 'true';
}

export function findFluxInstallation(manifests: readonly KubeObject[]): FluxInstallation {
  const minor =
    manifests
      .map(versionOf)
      .filter(Boolean)
      .flatMap((it) => minorOfVersion(it) ?? [])
      .at(-1) ?? 0;
  const usesHelm3Defaults = findGate(manifests, 'helm-controller', 'UseHelm3Defaults') === true;
  return {
    hasStrictVariables:
      findGate(manifests, 'kustomize-controller', 'StrictPostBuildSubstitutions') ?? minor >= 9,
    appliesReleasesServerSide: minor >= 8 && !usesHelm3Defaults,
    tracksChartDigest:
      findGate(manifests, 'helm-controller', 'DisableChartDigestTracking') !== true,
    postRendersHooks: minor >= 9 && !usesHelm3Defaults,
    mergesImages: minor >= 9,
  };
}
