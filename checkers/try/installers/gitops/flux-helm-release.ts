// Works out the Helm release that Flux would install for a HelmRelease: its name, chart and values.
// For example, `chart: ./charts/shop` with the user's own GitRepository as its source gives a
// release of that directory. A release that cannot be reproduced here, such as a suspended
// one, throws `NotRendered`, and the report lists it as not checked.
// https://fluxcd.io/flux/components/helm/helmreleases/
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import {
  getBool,
  getObject,
  getObjects,
  getString,
  getStrings,
  isSet,
} from '../../../../apiserver/apimachinery/field-accessors.js';
import { stringifyJson } from '../../../../apiserver/apimachinery/json/json.js';
import type { JsonObject, KubeObject } from '../../../../apiserver/apimachinery/kube-object.js';
import { missingKeyRule } from '../../rules/installation/missing-key.js';
import { problemOf } from '../../rules/rule.js';
import { assignment, prepareRelease } from './charts.js';
import {
  namespaceManifestIfMissing,
  type Delivery,
  type GitOpsContext,
  type GitOpsKind,
} from './delivery.js';
import { requireActive } from './flux-kustomization.js';
import { locateInSource, readData, requirePlainText, targetOf } from './flux-sources.js';
import { NotRendered } from './not-rendered.js';
import { findFluxChart, locateRemoteChart } from './remote-charts.js';
import type { Location } from './source-resolver.js';

const maxReleaseNameLength = 53;
const hashLength = 12;

const targetNamespaceOf = (object: KubeObject): string =>
  getString(object, 'spec', 'targetNamespace') || getString(object, 'metadata', 'namespace');

/**
 * As in Flux, the default is `[targetNamespace-]name`, and a long name is shortened with a hash.
 */
function releaseNameOf(object: KubeObject): string {
  const parts = [getString(object, 'spec', 'targetNamespace'), object.metadata.name];
  const name = getString(object, 'spec', 'releaseName') || parts.filter(Boolean).join('-');
  if (name.length <= maxReleaseNameLength) return name;
  const suffix = `-${createHash('sha256').update(name).digest('hex').slice(0, hashLength)}`;
  return name.slice(0, maxReleaseNameLength - suffix.length) + suffix;
}

/**
 * Returns the chart's settings in the form of a HelmChart's `spec`, whether the release has them
 * inline or behind `chartRef`. References in them are relative to the namespace of `owner`.
 */
function findChart(
  object: KubeObject,
  { trial }: GitOpsContext,
): { spec: JsonObject; owner: KubeObject } {
  const chartRef = getObject(object, 'spec', 'chartRef');
  if (chartRef === undefined)
    return { spec: getObject(object, 'spec', 'chart', 'spec') ?? {}, owner: object };
  const helmChart =
    chartRef['kind'] === 'HelmChart'
      ? trial.origins.findManifest(targetOf(chartRef, object))
      : undefined;
  // Without a HelmChart, `chartRef` itself is taken as the source, as for an OCIRepository.
  return {
    spec: getObject(helmChart, 'spec') ?? { sourceRef: chartRef },
    owner: helmChart ?? object,
  };
}

/** `valuesRoot` is the directory to which the chart's `valuesFiles` are relative. */
async function locateChart(
  spec: JsonObject,
  owner: KubeObject,
  context: GitOpsContext,
): Promise<{ location: Location; valuesRoot: string }> {
  const remote = findFluxChart(spec, owner, context);
  if (remote !== undefined) {
    const location = await locateRemoteChart(remote, context);
    return { location, valuesRoot: location.pulled.directory };
  }
  const reference = getObject(spec, 'sourceRef');
  const location = locateInSource(reference, getString(spec, 'chart'), owner, context);
  return { location, valuesRoot: join(context.repository.root, location.prefix) };
}

interface Values {
  /** YAML documents, of which a later one wins: those of `valuesFrom`, and then the inline values. */
  readonly texts: string[];
  /** A `PATH=VALUE` for each `valuesFrom` with a `targetPath`. These override all of `texts`. */
  readonly assignments: string[];
}

/** @throws NotRendered if a required value is missing, or if a value is encrypted with SOPS. */
function readValues(object: KubeObject, context: GitOpsContext): Values {
  const texts: string[] = [];
  const assignments: string[] = [];
  for (const reference of getObjects(object, 'spec', 'valuesFrom')) {
    const key = getString(reference, 'valuesKey') || 'values.yaml';
    const text = readData(reference, object, context)[key];
    if (text === undefined && getBool(reference, 'optional')) continue;
    if (text === undefined) {
      const message = `${getString(reference, 'kind')} "${getString(reference, 'name')}" has no key "${key}" (valuesFrom)`;
      throw new NotRendered(message, problemOf(missingKeyRule, { message }));
    }
    const targetPath = getString(reference, 'targetPath');
    if (targetPath === '') texts.push(text);
    else assignments.push(assignment(targetPath, text));
  }
  const inline = getObject(object, 'spec', 'values');
  if (inline !== undefined) texts.push(stringifyJson(inline));
  return { texts: texts.map(requirePlainText), assignments: assignments.map(requirePlainText) };
}

/** Returns Helm's flags for the HelmRelease's `spec.install`. */
function installFlags(install: JsonObject | undefined): string[] {
  return [
    !getBool(install, 'disableTakeOwnership') && '--take-ownership',
    getBool(install, 'disableHooks') && '--no-hooks',
    getBool(install, 'disableSchemaValidation') && '--skip-schema-validation',
    (getBool(install, 'skipCRDs') || getString(install, 'crds') === 'Skip') && '--skip-crds',
  ].filter((flag) => flag !== false);
}

/** @throws NotRendered if the release is suspended, for another cluster, or not reproducible. */
async function load(object: KubeObject, context: GitOpsContext): Promise<Delivery> {
  requireActive(object);
  const { spec, owner } = findChart(object, context);
  const { location, valuesRoot } = await locateChart(spec, owner, context);
  // Post-renderers are not run here, and the unpatched chart could give false findings.
  if (isSet(object, 'spec', 'postRenderers')) throw new NotRendered('it has postRenderers');
  const install = getObject(object, 'spec', 'install');
  const namespace = targetNamespaceOf(object);
  const { texts, assignments } = readValues(object, context);
  const request = {
    name: releaseNameOf(object),
    namespace,
    path: location.path,
    pulled: location.pulled,
    owner: object,
    files: getStrings(spec, 'valuesFiles').map((file) => join(valuesRoot, file)),
    skipsMissingFiles: getBool(spec, 'ignoreMissingValuesFiles'),
    texts,
    // The assignments may come from a Secret, so they go into `flags` and not into `set`. After an
    // error, the report suggests a `helm template` command that shows `set`, but not `flags`.
    set: [],
    setString: [],
    flags: [...assignments.map((it) => `--set=${it}`), ...installFlags(install)],
  };
  const release = await prepareRelease(request, context);
  const manifests = getBool(install, 'createNamespace')
    ? namespaceManifestIfMissing(namespace, context)
    : [];
  return { locations: [location], manifests, errors: [], release };
}

export const fluxHelmRelease: GitOpsKind = {
  group: 'helm.toolkit.fluxcd.io',
  kind: 'HelmRelease',
  load,
  targetNamespaceOf,
  // These fields of `spec` are either honored above, or cannot change the result of a check.
  knownFields: [
    'chart',
    'chartRef',
    'releaseName',
    'targetNamespace',
    'values',
    'valuesFrom',
    'install',
    'suspend',
    'dependsOn',
    'interval',
    'maxHistory',
  ],
};
