// Works out the Helm release that Flux would install for a HelmRelease: its name, chart, values and
// options. For example, `chart: ./charts/shop` with the user's own GitRepository as its source gives
// a release of that directory. A release that cannot be reproduced here, such as a suspended one,
// throws `NotRendered`, and the report lists it as not checked.
// https://fluxcd.io/flux/components/helm/helmreleases/
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import {
  getBool,
  getObject,
  getObjects,
  getOptionalBool,
  getString,
  getStrings,
  isSet,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { stringifyYaml } from '../../../apiserver/apimachinery/yaml/writer.ts';
import { locatePinnedChart } from '../helm/locate-pinned-chart.ts';
import { helmReleaseFields } from '../model/delivery-fields.ts';
import { digestOf } from '../model/render-cache.ts';
import {
  passivePolicy,
  type DeliveryContent,
  type FluxRelease,
  type DeliveryContext,
  type GitOpsKind,
  type HelmAction,
  type SyncPolicy,
} from '../model/delivery.ts';
import { listHiddenFields } from '../model/encryption.ts';
import { NotRendered, Pinned } from '../model/not-rendered.ts';
import type { SourceResolver, Location } from '../model/source-resolver.ts';
import { prepareRelease, type BuildMetadata, type ChartRequest } from '../helm/prepare-release.ts';
import { requireKustomize } from '../overlay/render-overlay.ts';
import { findFluxChart } from './flux-remote-chart.ts';
import { dependenciesOf, targetOf } from './flux-references.ts';
import { describeSource, findLocalSource, locateInSource, withinSource } from './flux-sources.ts';
import { locateRemoteChart } from '../helm/locate-remote-chart.ts';
import { describeExclusion, isExcluded } from './flux-exclusions.ts';
import { requireActive } from './flux-kustomization.ts';
import { InvalidValues, readValues } from './flux-values.ts';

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
  { manifests }: DeliveryContext,
): { spec: JsonObject; owner: KubeObject } {
  const chartRef = getObject(object, 'spec', 'chartRef');
  if (chartRef === undefined)
    return { spec: getObject(object, 'spec', 'chart', 'spec') ?? {}, owner: object };
  const helmChart =
    chartRef['kind'] === 'HelmChart'
      ? manifests.findManifest(targetOf(chartRef, object))
      : undefined;
  // Without a HelmChart, `chartRef` itself is taken as the source, as for an OCIRepository.
  return {
    spec: getObject(helmChart, 'spec') ?? { sourceRef: chartRef },
    owner: helmChart ?? object,
  };
}

interface LocatedChart {
  readonly repository: SourceResolver;
  readonly location: Location;
  /** The directory to which the chart's `valuesFiles` are relative. */
  readonly valuesRoot: string;
  /** The files of the repository that Flux leaves out of its source. */
  readonly exclusions?: ChartRequest['exclusions'];
}

async function locateChart(
  spec: JsonObject,
  owner: KubeObject,
  context: DeliveryContext,
): Promise<LocatedChart> {
  const remote = findFluxChart(spec, owner, context);
  if (remote !== undefined) {
    const location = await locateRemoteChart(remote, context);
    return { repository: context.repository, location, valuesRoot: location.pulled.directory };
  }
  const reference = getObject(spec, 'sourceRef');
  const location = locateInSource(reference, getString(spec, 'chart'), owner, context);
  // The source of `flux bootstrap` delivers the release and its chart from the same commit.
  if (
    context.omitsPinned === true &&
    location.isPinned === true &&
    getString(reference, 'name') !== 'flux-system'
  ) {
    // Those files may be anywhere in the pinned source.
    if (getStrings(spec, 'valuesFiles').length > 0) throw new Pinned(location.path);
    const pinned = await locatePinnedChart(location, context);
    return { repository: context.repository, location: pinned, valuesRoot: pinned.path };
  }
  const { repository } = location;
  const excludes = (file: string): boolean => isExcluded(file, repository.root, location.ignore);
  const valuesRoot = join(repository.root, location.prefix);
  const chartFile = join(valuesRoot, withinSource(getString(spec, 'chart')), 'Chart.yaml');
  const requiredFiles = getBool(spec, 'ignoreMissingValuesFiles')
    ? []
    : getStrings(spec, 'valuesFiles');
  const excluded = [
    existsSync(chartFile) ? chartFile : location.path,
    ...requiredFiles.map((file) => join(valuesRoot, file)),
  ].find(excludes);
  if (excluded !== undefined) throw describeExclusion(excluded, repository);
  return { repository, location, valuesRoot, exclusions: { key: location.ignore, excludes } };
}

/**
 * Returns what Flux puts after a `+` in the chart's version.
 * https://fluxcd.io/flux/components/source/helmcharts/#artifact-example
 */
function buildMetadataOf(spec: JsonObject, { flux }: DeliveryContext): BuildMetadata[] {
  const kind = getString(spec, 'sourceRef', 'kind');
  const hasRevision =
    kind === 'OCIRepository'
      ? flux.tracksChartDigest
      : kind !== 'HelmRepository' && getString(spec, 'reconcileStrategy') === 'Revision';
  const parts: BuildMetadata[] = hasRevision ? ['revision'] : [];
  return getStrings(spec, 'valuesFiles').length > 0 ? [...parts, 'generation'] : parts;
}

function actionOf(
  spec: JsonObject,
  verb: 'install' | 'upgrade',
  { flux }: DeliveryContext,
): HelmAction {
  const options = getObject(spec, verb);
  const createsByDefault = verb === 'install' && !getBool(options, 'skipCRDs');
  const crds = getString(options, 'crds') || (createsByDefault ? 'Create' : 'Skip');
  const flags = [
    !getBool(options, 'disableTakeOwnership') && '--take-ownership',
    getBool(options, 'disableHooks') && '--no-hooks',
    getBool(options, 'disableSchemaValidation') && '--skip-schema-validation',
    getBool(options, 'disableOpenAPIValidation') && '--disable-openapi-validation',
    verb === 'install' && crds === 'Skip' && '--skip-crds',
  ];
  const installsServerSide =
    getOptionalBool(spec, 'install', 'serverSideApply') ?? flux.appliesReleasesServerSide;
  // An upgrade has `enabled`, `disabled` or `auto`, which follows the installation.
  const mode = getString(options, 'serverSideApply') || 'auto';
  return {
    flags: flags.filter((flag) => flag !== false),
    crds,
    isServerSide: mode === 'auto' ? installsServerSide : mode === 'enabled',
    isForced: verb === 'upgrade' && getBool(options, 'force'),
    keepsValues: verb === 'upgrade' && getBool(options, 'preserveValues'),
  };
}

function uninstallFlagsOf(spec: JsonObject): string[] {
  const cascade = getString(spec, 'uninstall', 'deletionPropagation');
  return [
    ...(getBool(spec, 'uninstall', 'disableHooks') ? ['--no-hooks'] : []),
    ...(cascade === '' ? [] : [`--cascade=${cascade}`]),
  ];
}

/** @throws NotRendered */
function postRenderOf(spec: JsonObject, { flux }: DeliveryContext): FluxRelease['postRender'] {
  const overlays = getObjects(spec, 'postRenderers').map((renderer) => {
    const { patches, images, ...others } = getObject(renderer, 'kustomize') ?? {};
    // The unpatched chart could give false findings.
    const [other] = Object.keys(others);
    if (other !== undefined)
      throw new NotRendered(`postRenderers.kustomize.${other} is not evaluated`);
    // Unlike in a kustomization.yaml, a patch cannot name a file.
    const inline = getObjects({ patches }, 'patches').map(({ patch, target }) => ({
      patch,
      target,
    }));
    return { patches: inline, images };
  });
  if (overlays.length > 0) requireKustomize();
  if (overlays.length === 0 && !isSet(spec, 'commonMetadata')) return undefined;
  const strategy = getString(spec, 'postRenderStrategy');
  const includesHooks = strategy === '' ? flux.postRendersHooks : strategy !== 'nohooks';
  return { overlays, includesHooks, spec: { commonMetadata: spec['commonMetadata'] } };
}

function toChartRequest(
  object: KubeObject,
  values: JsonObject,
  { spec, location, valuesRoot, exclusions }: LocatedChart & { readonly spec: JsonObject },
  context: DeliveryContext,
): ChartRequest {
  return {
    name: releaseNameOf(object),
    namespace: targetNamespaceOf(object),
    path: location.path,
    pulled: location.pulled,
    owner: object,
    files: getStrings(spec, 'valuesFiles')
      .map((file) => join(valuesRoot, file))
      .filter((file) => exclusions?.excludes(file) !== true),
    skipsMissingFiles: getBool(spec, 'ignoreMissingValuesFiles'),
    replacesDefaultValues: true,
    buildMetadata: buildMetadataOf(spec, context),
    exclusions,
    texts: Object.keys(values).length === 0 ? [] : [stringifyYaml(values)],
    set: [],
    setString: [],
  };
}

/** @throws NotRendered if the release is suspended, for another cluster, or not reproducible. */
async function load(object: KubeObject, context: DeliveryContext): Promise<DeliveryContent> {
  requireActive(object);
  const spec = getObject(object, 'spec') ?? {};
  const chart = findChart(object, context);
  const located = await locateChart(chart.spec, chart.owner, context);
  const { repository, location } = located;
  let values: JsonObject;
  try {
    values = readValues(object, context);
  } catch (error) {
    if (!(error instanceof InvalidValues)) throw error;
    return {
      locations: [location],
      manifests: [],
      errors: [{ type: 'unspecific', message: error.message }],
    };
  }
  const postRender = postRenderOf(spec, context);
  const namespace = targetNamespaceOf(object);
  const request = toChartRequest(object, values, { ...located, spec: chart.spec }, context);
  const prepared = await prepareRelease(request, { ...context, repository });
  const storageNamespace = getString(spec, 'storageNamespace') || object.metadata.namespace;
  const release: FluxRelease = {
    ...prepared,
    digest: digestOf(
      prepared.digest,
      stringifyYaml(
        postRender
          ? [[...postRender.overlays], postRender.spec, postRender.includesHooks === true]
          : [],
      ),
    ),
    identity: [prepared.name, namespace, storageNamespace].join(),
    reinstallsRenamedChart:
      getString(spec, 'upgrade', 'chartNameChangeStrategy') !== 'InPlaceUpdate',
    followsCommits: !location.pulled && getString(chart.spec, 'reconcileStrategy') === 'Revision',
    install: actionOf(spec, 'install', context),
    upgrade: actionOf(spec, 'upgrade', context),
    uninstallFlags: uninstallFlagsOf(spec),
    ...(postRender && { postRender }),
    hiddenFields: listHiddenFields(values),
  };
  const created = getBool(spec, 'install', 'createNamespace') && { createdNamespace: namespace };
  return { locations: [location], manifests: [], errors: [], release, ...created };
}

function describeRemoteInputs(object: KubeObject, context: DeliveryContext): string | undefined {
  const { spec, owner } = findChart(object, context);
  const source = targetOf(getObject(spec, 'sourceRef'), owner);
  const isRemote =
    ['HelmRepository', 'OCIRepository'].includes(source.kind) &&
    findLocalSource(source, context) === undefined;
  if (!isRemote && !getBool(object, 'spec', 'suspend')) return undefined;
  const targets = [
    source,
    ...getObjects(object, 'spec', 'valuesFrom').map((it) => targetOf(it, object)),
  ];
  return stringifyJson([spec, ...targets.map((it) => context.manifests.findManifest(it) ?? null)]);
}

function describeKnownInputs(object: KubeObject, context: DeliveryContext): string {
  const { spec, owner } = findChart(object, context);
  const source = describeSource(
    getObject(spec, 'sourceRef'),
    getString(spec, 'chart'),
    owner,
    context,
  );
  const values = getObjects(object, 'spec', 'valuesFrom')
    .map((it) => context.manifests.findManifest(targetOf(it, object)))
    .map((it) => ({ data: it?.['data'], stringData: it?.['stringData'] }));
  return stringifyJson([spec, source, values]);
}

function policyOf(object: KubeObject): SyncPolicy {
  const waits = ['install', 'upgrade'].every(
    (verb) => !getBool(object, 'spec', verb, 'disableWait'),
  );
  const waitsForJobs = ['install', 'upgrade'].every(
    (verb) => !getBool(object, 'spec', verb, 'disableWaitForJobs'),
  );
  return {
    ...passivePolicy,
    dependencies: dependenciesOf(object),
    awaited: waits ? 'all' : [],
    ignoresJobs: !waitsForJobs,
  };
}

export const fluxHelmRelease: GitOpsKind = {
  group: 'helm.toolkit.fluxcd.io',
  kind: 'HelmRelease',
  load,
  policyOf,
  targetNamespaceOf,
  describeRemoteInputs,
  describeKnownInputs,
  fields: helmReleaseFields,
};
