// Finds the chart that an Application takes from a Helm repository or an OCI registry.
import { getString, isSet } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { getText } from '../helm/chart-dependencies.ts';
import { parseVersion, splitOciUrl } from '../helm/remote-chart.ts';
import type { ChartVersion, RemoteChart } from '../model/chart.ts';

/**
 * Returns the chart of an Application's source, if it is not in Git. With `chart`, a URL without a
 * scheme is a registry: https://argo-cd.readthedocs.io/en/stable/user-guide/helm/
 */
export function findArgoChart(source: JsonObject): RemoteChart | undefined {
  const url = getString(source, 'repoURL');
  const revision = getText(source, 'targetRevision');
  const version: ChartVersion = revision.startsWith('sha256:')
    ? { type: 'digest', text: revision }
    : parseVersion(revision.replace('_', '+'));
  const name = getString(source, 'chart');
  // An oci:// URL names the artifact itself, which is a chart if the source has Helm's settings.
  if (url.startsWith('oci://') && (name === '' ? isSet(source, 'helm') : url.endsWith(`/${name}`)))
    return { ...splitOciUrl(url), version };
  if (name === '') return undefined;
  return { repository: url.includes('://') ? url : `oci://${url}`, name, version };
}
