// The values of --api-versions, which are also the entries of Helm's `.Capabilities.APIVersions`:
// https://helm.sh/docs/chart_template_guide/builtin_objects/
import { getBool, getObjects, getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { apiVersionOf, type KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { listBuiltInKinds } from '../../../apiserver/kinds/built-in-resources.ts';

export interface Api {
  /** Empty for the core group. */
  readonly group: string;
  readonly version: string;
  /** Undefined if only the group and the version are named. */
  readonly kind: string | undefined;
}

const apiPattern = /^(?:([a-z\d][a-z\d.-]*)\/)?(v\d[a-z\d]*)(?:\/([A-Z][A-Za-z\d]*))?$/;

/** Reads `GROUP/VERSION` or `GROUP/VERSION/KIND`. Returns undefined for any other text. */
export function matchApi(text: string): Api | undefined {
  const [, group = '', version, kind] = apiPattern.exec(text) ?? [];
  return version === undefined ? undefined : { group, version, kind };
}

/** @throws Error with the expected form. */
export function parseApi(text: string): Api {
  const api = matchApi(text);
  if (api !== undefined) return api;
  throw new Error(
    'expected GROUP/VERSION or GROUP/VERSION/KIND, such as monitoring.coreos.com/v1/ServiceMonitor',
  );
}

/** Returns the entries of `.Capabilities.APIVersions` in a cluster that has the API. */
export function capabilitiesOf({ group, version, kind }: Api): string[] {
  const apiVersion = apiVersionOf(group, version);
  return kind === undefined ? [apiVersion] : [apiVersion, `${apiVersion}/${kind}`];
}

/** Returns the text that `parseApi` reads. */
export function formatApi({ group, version, kind }: Api): string {
  const apiVersion = apiVersionOf(group, version);
  return kind === undefined ? apiVersion : `${apiVersion}/${kind}`;
}

/** Whether a CRD can provide the API. Its group must contain a dot, and must not be built in. */
export const isCustomApi = ({ group }: Api): boolean =>
  group.includes('.') && !listBuiltInKinds().some((it) => it.group === group);

export function capabilitiesOfCrd(crd: KubeObject): string[] {
  const group = getString(crd, 'spec', 'group');
  const kind = getString(crd, 'spec', 'names', 'kind');
  return getObjects(crd, 'spec', 'versions')
    .filter((version) => getBool(version, 'served'))
    .flatMap((version) => capabilitiesOf({ group, version: getString(version, 'name'), kind }));
}
