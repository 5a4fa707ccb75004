// Renders the manifests that Argo CD would apply for an Application, which are its `DeliveryContent`. For
// example, a source with `path: charts/shop` in the user's own repository is rendered with
// `helm template`. A source that cannot be reproduced here, such as one with a plugin,
// throws `NotRendered`, and the report lists it as not checked.
// https://argo-cd.readthedocs.io/en/stable/user-guide/application-specification/
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import {
  getBool,
  getObject,
  getObjects,
  getString,
  getStrings,
  isEmpty,
  isSet,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { hideUrlSecrets } from '../../../runtime/text/sanitize.ts';
import { groupKindOf } from '../../group-kind.ts';
import { listEntries } from '../files/find-files.ts';
import { locatePinnedChart } from '../helm/locate-pinned-chart.ts';
import { findKustomization } from '../kustomize/program.ts';
import { isSameUrl, type Checkout } from '../model/checkout.ts';
import { applicationFields } from '../model/delivery-fields.ts';
import type { RenderedManifest, Rendering } from '../model/rendering.ts';
import { isUrl } from '../model/project-format.ts';
import { portablePath } from '../files/root.ts';
import {
  passivePolicy,
  withMetadata,
  type DeliveryContent,
  type DeliveryContext,
  type GitOpsKind,
} from '../model/delivery.ts';
import { NotRendered, Pinned } from '../model/not-rendered.ts';
import type { GitSource, Location } from '../model/source-resolver.ts';
import { assignment, prepareRelease } from '../helm/prepare-release.ts';
import { hasManifests, readFiles, renderOverlay } from '../overlay/render-overlay.ts';
import { locateRemoteChart } from '../helm/locate-remote-chart.ts';
import { findArgoChart } from './argo-remote-chart.ts';
import { isPartOfSync, syncOptionsOf, syncPolicyOf } from './argo-sync.ts';
import { escapeRegExp } from '../../../runtime/text/escape-regexp.ts';

const group = 'argoproj.io';

const targetNamespaceOf = (application: KubeObject): string =>
  getString(application, 'spec', 'destination', 'namespace');

export function sourcesOf(application: KubeObject): readonly JsonObject[] {
  const several = getObjects(application, 'spec', 'sources');
  if (several.length > 0) return several;
  const single = getObject(application, 'spec', 'source');
  return single === undefined ? [] : [single];
}

/** Matches a revision that looks like a version tag (`v1.2`) or a commit. */
const pinnedRevision = /^v?\d+\.|^[\da-f]{7,}$/;

/** Argo CD has one field for tags and branches, and a branch such as `1.x` looks like a tag. */
function isPinned(source: JsonObject, checkout: Checkout): boolean {
  const revision = getString(source, 'targetRevision');
  return pinnedRevision.test(revision) && !checkout.hasBranch(revision);
}

function branchOf(source: JsonObject, checkout: Checkout): string {
  const revision = getString(source, 'targetRevision').replace(/^refs\/heads\//, '');
  return revision === 'HEAD' || isPinned(source, checkout) ? '' : revision;
}

const listApplications = ({ manifests }: DeliveryContext): KubeObject[] =>
  manifests.listManifestsOf('Application').filter((it) => groupKindOf(it).group === group);

/** The work tree stands for the default branch, unless no Application of the repository tracks that. */
function gitSourceOf(source: JsonObject, context: DeliveryContext): GitSource {
  const url = getString(source, 'repoURL');
  const { checkout } = context.repository;
  const branch = branchOf(source, checkout);
  const isOtherBranch =
    !checkout.isDefaultBranch(branch) &&
    listApplications(context)
      .flatMap(sourcesOf)
      .some(
        (it) =>
          isSameUrl(url, getString(it, 'repoURL')) &&
          checkout.isDefaultBranch(branchOf(it, checkout)),
      );
  return {
    url,
    isPinned: isPinned(source, checkout),
    pinnedTo: getString(source, 'targetRevision'),
    branch,
    isOtherBranch,
  };
}

/** Argo CD's name for the cluster in which it runs. */
const inCluster = 'in-cluster';

/** Returns the URL or the name of the destination cluster. */
function clusterOf(application: KubeObject): string {
  const destination = getObject(application, 'spec', 'destination');
  const cluster = getString(destination, 'server') || getString(destination, 'name');
  const isOwnCluster = cluster === '' || /^https:\/\/kubernetes\.default\.svc\b/.test(cluster);
  return isOwnCluster ? inCluster : cluster;
}

/**
 * Only one destination is simulated, because objects for different clusters may collide. It is Argo
 * CD's own cluster if any Application targets that, and otherwise the first destination.
 * @throws NotRendered if the Application has another destination.
 */
function requireSimulatedCluster(application: KubeObject, context: DeliveryContext): void {
  if (!context.hasOneCluster) return;
  const clusters = listApplications(context).map(clusterOf);
  const cluster = clusterOf(application);
  const simulatedCluster = clusters.includes(inCluster) ? inCluster : clusters[0];
  if (cluster !== simulatedCluster)
    throw new NotRendered(`it is meant for another cluster, ${hideUrlSecrets(cluster)}`);
}

/**
 * @throws NotRendered if `source.helm` or `source.kustomize` has a field that is not in `known`.
 */
function requireKnownOptions(source: JsonObject, tool: string, known: readonly string[]): void {
  const unknown = Object.keys(getObject(source, tool) ?? {}).find((it) => !known.includes(it));
  if (unknown !== undefined) throw new NotRendered(`${tool}.${unknown} is not evaluated`);
}

/** The fields of a source's `helm` that are honored here, or that do not change the manifests. */
const helmOptions = [
  'releaseName',
  'valueFiles',
  'ignoreMissingValueFiles',
  'values',
  'valuesObject',
  'parameters',
  'skipCrds',
  'skipSchemaValidation',
  'skipTests',
  'passCredentials',
  'version',
];

/**
 * Returns the path of a values file. `a.yaml` is relative to the chart, `/a.yaml` to the
 * repository's root, and `$values/a.yaml` to the root of the source that has `ref: values`.
 */
export function resolveValuesFile(
  file: string,
  { chart, root, isOptional }: { chart: string; root: string; isOptional: boolean },
  application: KubeObject,
  context: DeliveryContext,
): string {
  const { repository } = context;
  if (isUrl(file)) throw new NotRendered(`its values file ${hideUrlSecrets(file)} is remote`);
  if (file.includes('*')) throw new NotRendered(`the pattern ${file} is not evaluated`);
  const [, ref, path = ''] = /^\$([^/]+)\/(.*)/.exec(file) ?? [];
  const source = sourcesOf(application).find((it) => ref !== undefined && it['ref'] === ref);
  if (source === undefined) return join(file.startsWith('/') ? root : chart, file);
  const git = gitSourceOf(source, context);
  if (context.omitsPinned === true && git.isPinned) throw new Pinned();
  // `locate` rejects a missing path, so for an absent optional file it checks only the source.
  if (isOptional && !existsSync(join(repository.root, path)))
    return join(repository.locate(git, '.').path, path);
  return repository.locate(git, path).path;
}

/** Argo CD runs `helm template`, and applies the objects itself. */
async function renderHelmSource(
  source: JsonObject,
  { path, pulled }: Location,
  application: KubeObject,
  context: DeliveryContext,
): Promise<Rendering> {
  requireKnownOptions(source, 'helm', helmOptions);
  const helm = getObject(source, 'helm') ?? {};
  if (/\$\{?(ARGOCD|KUBE)_/.test(stringifyJson(helm)))
    throw new NotRendered("it uses Argo CD's build environment");
  const parameters = getObjects(helm, 'parameters');
  const isForcedString = (parameter: JsonObject): boolean => getBool(parameter, 'forceString');
  const toAssignment = (parameter: JsonObject): string =>
    assignment(getString(parameter, 'name'), getString(parameter, 'value'));
  const valuesObject = getObject(helm, 'valuesObject');
  const inlineValues =
    valuesObject === undefined ? getString(helm, 'values') : stringifyJson(valuesObject);
  const flags = [
    getBool(helm, 'skipCrds') && '--skip-crds',
    getBool(helm, 'skipSchemaValidation') && '--skip-schema-validation',
  ];
  const skipsMissingFiles = getBool(helm, 'ignoreMissingValueFiles');
  const chart = pulled?.directory ?? path;
  const root = pulled?.directory ?? context.repository.root;
  const request = {
    name: getString(helm, 'releaseName') || getString(application, 'metadata', 'name'),
    namespace: targetNamespaceOf(application) || 'default',
    path,
    pulled,
    owner: application,
    files: getStrings(helm, 'valueFiles').map((it) =>
      resolveValuesFile(it, { chart, root, isOptional: skipsMissingFiles }, application, context),
    ),
    skipsMissingFiles,
    texts: inlineValues === '' ? [] : [inlineValues],
    set: parameters.filter((it) => !isForcedString(it)).map(toAssignment),
    setString: parameters.filter(isForcedString).map(toAssignment),
  };
  const release = await prepareRelease(request, context);
  return context.templateRelease(
    release,
    flags.filter((flag) => flag !== false),
  );
}

/** The fields of a source's `kustomize` that have the same form in a kustomization.yaml. */
const overlayFields = [
  'namePrefix',
  'nameSuffix',
  'namespace',
  'commonLabels',
  'commonAnnotations',
  'patches',
  'components',
];

/**
 * Parses an argument of `kustomize edit set image`, which is `[OLD_NAME=]NAME[:TAG][@DIGEST]`. For
 * example, `web=acme/web:2` gives `{ name: 'web', newName: 'acme/web', newTag: '2' }`.
 */
function parseImage(text: string): JsonObject {
  const [, oldName, newName, newTag, digest] =
    /^(?:([^=]+)=)?(.*?)(?::([^:/@]+))?(?:@(.+))?$/s.exec(text) ?? [];
  return { name: oldName ?? newName, newName, newTag, digest };
}

async function renderKustomization(
  source: JsonObject,
  path: string,
  context: DeliveryContext,
): Promise<Rendering> {
  requireKnownOptions(source, 'kustomize', [...overlayFields, 'images', 'replicas', 'version']);
  const options = getObject(source, 'kustomize') ?? {};
  const kustomizationFields: JsonObject = {
    images: getStrings(options, 'images').map(parseImage),
    replicas: getObjects(options, 'replicas').map((it) => ({ ...it, count: Number(it['count']) })),
  };
  for (const field of overlayFields) kustomizationFields[field] = options[field];
  const helm = context.listCapabilities();
  return renderOverlay({ path, entries: [path], fields: kustomizationFields, helm }, context);
}

/** In the patterns of `include` and `exclude`, `*` also matches a slash, and `{a,b}` is a choice. */
function matchesPattern(pattern: string, file: string): boolean {
  const choices = /\{([^{}]*)\}/.exec(pattern);
  if (choices === null) return matchesWildcards(pattern, file);
  // `*.{yaml,json}` becomes `*.yaml` and `*.json`. The recursion expands any further braces.
  const [whole, list = ''] = choices;
  const alternatives = list.split(',').map((choice) => pattern.replace(whole, () => choice));
  return alternatives.some((alternative) => matchesPattern(alternative, file));
}

function matchesWildcards(pattern: string, file: string): boolean {
  // `app-?.*` is escaped to `app\-?\.*`, and then becomes the regular expression `app\-.\..*`.
  const escaped = pattern.replace(/[^*?]+/g, escapeRegExp);
  const expression = escaped.replace(/\*+/g, '.*').replaceAll('?', '.');
  return new RegExp(`^${expression}$`).test(file);
}

async function readDirectory(
  source: JsonObject,
  path: string,
  { repository }: DeliveryContext,
): Promise<Rendering> {
  const options = getObject(source, 'directory');
  const include = getString(options, 'include') || '*';
  const exclude = getString(options, 'exclude');
  const isSelected = (file: string): boolean =>
    matchesPattern(include, file) && !matchesPattern(exclude, file);
  const isSkipped = (directory: string): boolean =>
    directory !== path && !getBool(options, 'recurse');
  const files = listEntries(path, isSkipped)
    .filter((file) => /\.(ya?ml|json|jsonnet)$/.test(file))
    .filter((file) => !/(^|\/)\./.test(portablePath(path, file)))
    .filter((file) => isSelected(portablePath(path, file)));
  if (files.some((file) => file.endsWith('.jsonnet'))) throw new NotRendered('it uses Jsonnet');
  const rendering = await readFiles(
    files.filter((file) => hasManifests(file, repository)),
    repository,
  );
  if (rendering.errors.length === 0) repository.markRead(files);
  return rendering;
}

const tools = ['helm', 'kustomize', 'directory'] as const;

/** A source selects its tool with a field of that name. Otherwise the files at `path` decide. */
function chooseTool(source: JsonObject, path: string): (typeof tools)[number] {
  // Argo CD's NormalizeSource drops a `directory` that has only defaults, such as `recurse: false`.
  const hasOptions = Object.values(getObject(source, 'directory') ?? {}).some(
    (it) => it !== false && !isEmpty(it),
  );
  const selected = tools.find((tool) => (tool === 'directory' ? hasOptions : isSet(source, tool)));
  if (selected !== undefined) return selected;
  if (existsSync(join(path, 'Chart.yaml'))) return 'helm';
  return findKustomization(path) === undefined ? 'directory' : 'kustomize';
}

/** @throws NotRendered for a path that Argo CD refuses, in its `util/app/path`. */
function requireRelative(path: string): void {
  if (!path.startsWith('/')) return;
  const message = `Argo CD refuses the absolute path ${path}`;
  const advice = '; remove the leading slash';
  throw new NotRendered(message, { type: 'missing-path', message, advice, path, isCertain: true });
}

/** @throws Pinned if the source is pinned, and is not a chart that has all its files. */
async function locateSource(source: JsonObject, context: DeliveryContext): Promise<Location> {
  const location = context.repository.locate(
    gitSourceOf(source, context),
    getString(source, 'path'),
  );
  if (context.omitsPinned !== true || location.isPinned !== true) return location;
  const leavesChart = getStrings(source, 'helm', 'valueFiles').some((it) => /^\/|\.\.\//.test(it));
  if (!isSet(source, 'helm') || leavesChart) throw new Pinned();
  const pinned = await locatePinnedChart(location, context);
  if (chooseTool(source, pinned.path) !== 'helm') throw new Pinned();
  return pinned;
}

async function renderSource(
  source: JsonObject,
  application: KubeObject,
  context: DeliveryContext,
): Promise<Rendering & { location: Location }> {
  const remote = findArgoChart(source);
  if (remote !== undefined) {
    const location = await locateRemoteChart(remote, context);
    return { location, ...(await renderHelmSource(source, location, application, context)) };
  }
  requireRelative(getString(source, 'path'));
  const location = await locateSource(source, context);
  const { path } = location;
  if (isSet(source, 'plugin')) throw new NotRendered('it needs a plugin');
  if (!statSync(path).isDirectory()) throw new NotRendered('its path is not a directory');
  const overrides = readdirSync(path).find((name) => name.startsWith('.argocd-source'));
  if (overrides !== undefined) throw new NotRendered(`${overrides} is not evaluated`);
  switch (chooseTool(source, path)) {
    case 'helm':
      return { location, ...(await renderHelmSource(source, location, application, context)) };
    case 'kustomize':
      return { location, ...(await renderKustomization(source, path, context)) };
    case 'directory':
      return { location, ...(await readDirectory(source, path, context)) };
  }
}

function inNamespace(manifest: RenderedManifest, namespace: string): RenderedManifest {
  const needsNamespace = !manifest.object.metadata.namespace && namespace !== '';
  return needsNamespace ? withMetadata(manifest, { namespace }) : manifest;
}

async function load(application: KubeObject, context: DeliveryContext): Promise<DeliveryContent> {
  requireSimulatedCluster(application, context);
  const renderings = [];
  // One source that cannot be rendered does not keep the others from being checked.
  const omissions: NotRendered[] = [];
  const onlyProvidesValuesFiles = (source: JsonObject): boolean =>
    isSet(source, 'ref') && !isSet(source, 'path') && !isSet(source, 'chart');
  const sources = sourcesOf(application).filter((source) => !onlyProvidesValuesFiles(source));
  for (const source of sources) {
    try {
      renderings.push(await renderSource(source, application, context));
    } catch (error) {
      if (!(error instanceof NotRendered)) throw error;
      omissions.push(error);
    }
  }
  const omittedCharts = renderings.flatMap((it) => it.omittedCharts ?? []);
  omissions.push(...omittedCharts.map(({ reason }) => reason));
  if (sources.length === 0) omissions.push(new NotRendered('it has no source with a path'));
  const namespace = targetNamespaceOf(application);
  const createsNamespace =
    namespace !== '' && syncOptionsOf(application).includes('CreateNamespace=true');
  const remote = renderings.flatMap(({ remoteBases }) => remoteBases ?? []);
  return {
    locations: renderings.map(({ location }) => location),
    manifests: renderings
      .flatMap((it) => it.manifests)
      .filter(({ object }) => isPartOfSync(object))
      .map((it) => inNamespace(it, namespace)),
    ...(createsNamespace && { createdNamespace: namespace }),
    errors: renderings.flatMap(({ errors }) => errors),
    omissions,
    omittedCharts,
    trees: renderings.flatMap((it) => it.trees ?? []),
    pulledCharts: renderings.flatMap((it) => it.pulledCharts ?? []),
    ...(remote.length > 0 && {
      remoteBases: {
        urls: remote.flatMap(({ urls }) => urls),
        inputsDigest: remote.map((it) => it.inputsDigest).join(),
        editsDigest: remote.map((it) => it.editsDigest).join(),
      },
    }),
  };
}

export const argoApplication: GitOpsKind = {
  group,
  kind: 'Application',
  load,
  targetNamespaceOf,
  policyOf: syncPolicyOf,
  describeRemoteInputs: (application) =>
    sourcesOf(application).every((it) => findArgoChart(it) !== undefined) ? '' : undefined,
  fields: applicationFields,
};

export const argoApplicationSet: GitOpsKind = {
  group,
  kind: 'ApplicationSet',
  load: () => Promise.reject(new NotRendered('its generators are not evaluated')),
  targetNamespaceOf: () => '',
  policyOf: () => passivePolicy,
  fields: { honored: '', withoutEffect: '', notChecked: '' },
};
