// Finds out which release of Flux the user's cluster runs, for the behavior in which releases differ.
import {
  getObjects,
  getString,
  getStrings,
} from '../../../../../apiserver/apimachinery/field-accessors.js';
import type { KubeObject } from '../../../../../apiserver/apimachinery/kube-object.js';
import { podSpecOfManifest } from '../../../snapshot/pods.js';

/** Without a known release, each field has the value that rejects less. */
export interface FluxInstallation {
  /** Whether an undefined variable fails the build, which is the default from Flux 2.9 on. */
  readonly hasStrictVariables: boolean;
  /** Whether a release uses server-side apply by default, as from Flux 2.8 on. */
  readonly appliesReleasesServerSide: boolean;
}

/** gotk-components.yaml labels each object with the version. The Flux Operator has a FluxInstance. */
function versionOf(object: KubeObject): string {
  if (object.kind === 'FluxInstance') return getString(object, 'spec', 'distribution', 'version');
  const label = (name: string): string =>
    getString(object, 'metadata', 'labels', `app.kubernetes.io/${name}`);
  return label('part-of') === 'flux' ? label('version') : '';
}

/** Returns the value that a controller's --feature-gates gives a gate, if it names the gate. */
function findGate(manifests: readonly KubeObject[], controller: string, gate: string) {
  const deployment = manifests.findLast(
    ({ kind, metadata }) => kind === 'Deployment' && metadata.name === controller,
  );
  const containers = getObjects(deployment && podSpecOfManifest(deployment), 'containers');
  const args = containers.flatMap((container) => getStrings(container, 'args')).join(' ');
  const value = new RegExp(`\\b${gate}=(\\w+)`).exec(args)?.[1];
  return value === undefined ? undefined : value === 'true';
}

export function findFluxInstallation(manifests: readonly KubeObject[]): FluxInstallation {
  const minors = manifests.flatMap((it) => /^v?2\.(\d+)\./.exec(versionOf(it))?.[1] ?? []);
  const minor = Number(minors.at(-1) ?? 0);
  return {
    hasStrictVariables:
      findGate(manifests, 'kustomize-controller', 'StrictPostBuildSubstitutions') ?? minor >= 9,
    appliesReleasesServerSide:
      minor >= 8 && findGate(manifests, 'helm-controller', 'UseHelm3Defaults') !== true,
  };
}
