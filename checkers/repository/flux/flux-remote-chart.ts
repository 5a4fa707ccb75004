// Finds the chart that a HelmRelease takes from a Helm repository or an OCI registry. A source's
// `secretRef` is never used.
import {
  getBool,
  getObject,
  getString,
  isSet,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { getText } from '../helm/chart-dependencies.ts';
import { parseTag, parseVersion, splitOciUrl } from '../helm/remote-chart.ts';
import type { ChartVersion, RemoteChart } from '../model/chart.ts';
import type { DeliveryContext } from '../model/delivery.ts';
import { NotPublished, NotRendered } from '../model/not-rendered.ts';
import { targetOf } from './flux-references.ts';
import { findLocalSource } from './flux-sources.ts';

/** https://fluxcd.io/flux/components/source/ocirepositories/#reference gives the precedence. */
function versionOfOciRepository(ref: JsonObject | undefined): ChartVersion {
  if (isSet(ref, 'digest')) return { type: 'digest', text: getString(ref, 'digest') };
  if (!isSet(ref, 'semver')) return requirePullable(parseTag(getText(ref, 'tag') || 'latest'));
  if (isSet(ref, 'semverFilter'))
    throw new NotRendered('Helm cannot pull by a semverFilter; name a version or a digest');
  return parseVersion(getText(ref, 'semver'));
}

function requirePullable(version: ChartVersion): ChartVersion {
  if (version.type !== 'tag' || /^v?\d[\d.]*(-|$)/.test(version.text)) return version;
  throw new NotRendered(`Helm cannot pull the tag ${version.text}; name a version or a digest`);
}

/**
 * Returns the chart of a HelmChart's `spec`, if its source is a Helm repository or a registry.
 * @throws NotRendered
 */
export function findFluxChart(
  spec: JsonObject,
  owner: KubeObject,
  context: DeliveryContext,
): RemoteChart | undefined {
  const target = targetOf(getObject(spec, 'sourceRef'), owner);
  if (findLocalSource(target, context) !== undefined) return undefined;
  const source = context.manifests.findManifest(target);
  const url = getString(source, 'spec', 'url');
  const isInsecure = getBool(source, 'spec', 'insecure');
  if (source?.kind === 'HelmRepository') {
    if (url.startsWith('oci://') !== (getString(source, 'spec', 'type') === 'oci'))
      throw new NotPublished(
        `HelmRepository ${target.name} must have both an oci:// URL and type: oci, or neither`,
      );
    const version = parseVersion(getText(spec, 'version'));
    return { repository: url, name: getString(spec, 'chart'), version, isInsecure };
  }
  if (source?.kind !== 'OCIRepository') return undefined;
  const version = versionOfOciRepository(getObject(source, 'spec', 'ref'));
  return {
    ...splitOciUrl(url),
    version,
    isInsecure,
    isTag: !isSet(source, 'spec', 'ref', 'semver'),
  };
}
