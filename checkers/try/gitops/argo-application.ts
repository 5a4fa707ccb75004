// Renders the manifests that Argo CD would apply for an Application, which are its `Delivery`. For
// example, a source with `path: charts/shop` in the user's own repository is rendered with
// `helm template`. A source that cannot be reproduced here, such as a remote chart or a plugin,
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
  isSet,
} from '../../../apiserver/apimachinery/field-accessors.js';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.js';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { SourceManifest } from '../../../apiserver/apimachinery/manifest-reader.js';
import { findKustomization } from '../../kustomize.js';
import { groupKindOf } from '../../recorder.js';
import { portablePath } from '../repository-root.js';
import { isUrl } from '../steps/values-files.js';
import { assignment, prepareRelease } from './charts.js';
import {
  createNamespace,
  withAnnotations,
  withMetadata,
  type Delivery,
  type GitOpsContext,
  type GitOpsKind,
  type Rendering,
} from './delivery.js';
import { NotRendered } from './not-rendered.js';
import { listEntries, readFiles, renderOverlay } from './directories.js';
import { withoutCredentials, type GitSource, type Location } from './source-resolver.js';

const group = 'argoproj.io';

const targetNamespaceOf = (application: KubeObject): string =>
  getString(application, 'spec', 'destination', 'namespace');

function sourcesOf(application: KubeObject): readonly JsonObject[] {
  const several = getObjects(application, 'spec', 'sources');
  const single = getObject(application, 'spec', 'source');
  return several.length > 0 || single === undefined ? several : [single];
}

const gitSourceOf = (source: JsonObject): GitSource => ({
  url: getString(source, 'repoURL'),
  isPinned: /^v?\d+\.|^[\da-f]{7,}$/.test(getString(source, 'targetRevision')),
});

/** Returns the destination cluster, or `''` for the cluster in which Argo CD runs. */
function clusterOf(application: KubeObject): string {
  const destination = getObject(application, 'spec', 'destination');
  const cluster = getString(destination, 'server') || getString(destination, 'name');
  return /^in-cluster$|^https:\/\/kubernetes\.default\.svc\b/.test(cluster) ? '' : cluster;
}

/**
 * Only one destination is simulated, because objects for different clusters may collide. It is Argo
 * CD's own cluster if any Application targets that, and otherwise the first destination.
 * @throws NotRendered if the Application has another destination.
 */
function requireSimulatedCluster(application: KubeObject, { trial }: GitOpsContext): void {
  const clusters = trial.origins
    .listManifests()
    .filter((it) => it.kind === 'Application' && groupKindOf(it).group === group)
    .map(clusterOf);
  const cluster = clusterOf(application);
  if (cluster !== (clusters.includes('') ? '' : clusters[0]))
    throw new NotRendered(`it is meant for another cluster, ${withoutCredentials(cluster)}`);
}

/** @throws NotRendered if the options of a tool have a field that may change the manifests. */
function requireKnownOptions(source: JsonObject, tool: string, known: readonly string[]): void {
  const unknown = Object.keys(getObject(source, tool) ?? {}).find((it) => !known.includes(it));
  if (unknown !== undefined) throw new NotRendered(`${tool}.${unknown} is not evaluated`);
}

const helmOptions = [
  ...[
    'releaseName',
    'valueFiles',
    'ignoreMissingValueFiles',
    'values',
    'valuesObject',
    'parameters',
  ],
  ...['skipCrds', 'skipSchemaValidation', 'skipTests', 'passCredentials', 'version'],
];

/** A values file is relative to the chart, to the root with `/`, or to another source with `$REF/`. */
function resolveValuesFile(
  file: string,
  chart: string,
  application: KubeObject,
  { repository }: GitOpsContext,
): string {
  if (isUrl(file)) throw new NotRendered(`its values file ${withoutCredentials(file)} is remote`);
  if (file.includes('*')) throw new NotRendered(`the pattern ${file} is not evaluated`);
  const [, ref, path = ''] = /^\$([^/]+)\/(.*)/.exec(file) ?? [];
  const source = sourcesOf(application).find((it) => ref !== undefined && it['ref'] === ref);
  if (source !== undefined) return repository.locate(gitSourceOf(source), path).path;
  return join(file.startsWith('/') ? repository.root : chart, file);
}

/** Argo CD runs `helm template`, and applies the objects itself. */
async function renderChart(
  source: JsonObject,
  path: string,
  application: KubeObject,
  context: GitOpsContext,
): Promise<Rendering> {
  requireKnownOptions(source, 'helm', helmOptions);
  const helm = getObject(source, 'helm') ?? {};
  if (/\$\{?(ARGOCD|KUBE)_/.test(stringifyJson(helm)))
    throw new NotRendered("it uses Argo CD's build environment");
  const assignments = (isString: boolean): string[] =>
    getObjects(helm, 'parameters')
      .filter((it) => getBool(it, 'forceString') === isString)
      .map((it) => assignment(getString(it, 'name'), getString(it, 'value')));
  const valuesObject = getObject(helm, 'valuesObject');
  const inline =
    valuesObject === undefined ? getString(helm, 'values') : stringifyJson(valuesObject);
  const flags = [
    getBool(helm, 'skipCrds') && '--skip-crds',
    getBool(helm, 'skipSchemaValidation') && '--skip-schema-validation',
  ];
  const request = {
    name: getString(helm, 'releaseName') || getString(application, 'metadata', 'name'),
    namespace: targetNamespaceOf(application) || 'default',
    path,
    files: getStrings(helm, 'valueFiles').map((it) =>
      resolveValuesFile(it, path, application, context),
    ),
    skipsMissingFiles: getBool(helm, 'ignoreMissingValueFiles'),
    texts: inline === '' ? [] : [inline],
    set: assignments(false),
    setString: assignments(true),
    flags: flags.filter((flag) => flag !== false),
  };
  const release = await prepareRelease(request, context);
  return release.helm.template(context.trial, { ...release, verb: 'install' });
}

const overlayFields = [
  'namePrefix',
  'nameSuffix',
  'namespace',
  'commonLabels',
  'commonAnnotations',
  'patches',
  'components',
];

/** Parses an argument of `kustomize edit set image`, such as `web=example.com/web:2`. */
function parseImage(text: string): JsonObject {
  const [, oldName, newName, newTag, digest] =
    /^(?:([^=]+)=)?(.*?)(?::([^:/@]+))?(?:@(.+))?$/s.exec(text) ?? [];
  return { name: oldName ?? newName, newName, newTag, digest };
}

function renderKustomization(
  source: JsonObject,
  path: string,
  context: GitOpsContext,
): Promise<Rendering> {
  requireKnownOptions(source, 'kustomize', [...overlayFields, 'images', 'replicas', 'version']);
  const options = getObject(source, 'kustomize') ?? {};
  const fields: JsonObject = {
    images: getStrings(options, 'images').map(parseImage),
    replicas: getObjects(options, 'replicas').map((it) => ({ ...it, count: Number(it['count']) })),
  };
  for (const field of overlayFields) fields[field] = options[field];
  const { signal } = context.trial.settings;
  return renderOverlay({ path, entries: [path], fields }, { ...context, signal });
}

/** In the patterns of `include` and `exclude`, `*` also matches a slash, and `{a,b}` is a choice. */
function matchesPattern(pattern: string, file: string): boolean {
  const choices = /\{([^{}]*)\}/.exec(pattern);
  if (choices === null) {
    const escaped = pattern.replace(/[^\w*?]/g, '\\$&');
    return new RegExp(`^${escaped.replace(/\*+/g, '.*').replaceAll('?', '.')}$`).test(file);
  }
  const [whole, list = ''] = choices;
  return list.split(',').some((choice) =>
    matchesPattern(
      pattern.replace(whole, () => choice),
      file,
    ),
  );
}

function readDirectory(
  source: JsonObject,
  path: string,
  { repository }: GitOpsContext,
): Promise<Rendering> {
  const options = getObject(source, 'directory');
  const files = listEntries(path, (directory) => directory !== path && !getBool(options, 'recurse'))
    .filter((file) => /\.(ya?ml|json|jsonnet)$/.test(file))
    .filter((file) =>
      matchesPattern(getString(options, 'include') || '*', portablePath(path, file)),
    )
    .filter((file) => !matchesPattern(getString(options, 'exclude'), portablePath(path, file)));
  if (files.some((file) => file.endsWith('.jsonnet'))) throw new NotRendered('it uses Jsonnet');
  return readFiles(files, repository);
}

async function renderSource(
  source: JsonObject,
  application: KubeObject,
  context: GitOpsContext,
): Promise<Rendering & { location: Location }> {
  if (isSet(source, 'chart'))
    throw new NotRendered(
      `its source ${withoutCredentials(getString(source, 'repoURL'))} is remote`,
    );
  const location = context.repository.locate(gitSourceOf(source), getString(source, 'path'));
  const { path } = location;
  if (isSet(source, 'plugin')) throw new NotRendered('it needs a plugin');
  if (!statSync(path).isDirectory()) throw new NotRendered('its path is not a directory');
  const overrides = readdirSync(path).find((name) => name.startsWith('.argocd-source'));
  if (overrides !== undefined) throw new NotRendered(`${overrides} is not evaluated`);
  // A `helm`, `kustomize` or `directory` field selects the tool. Otherwise the files decide.
  const isChart = existsSync(join(path, 'Chart.yaml'));
  const detected = isChart ? 'helm' : findKustomization(path) && 'kustomize';
  const tool = ['helm', 'kustomize', 'directory'].find((it) => isSet(source, it)) ?? detected;
  if (tool === 'helm')
    return { location, ...(await renderChart(source, path, application, context)) };
  const render = tool === 'kustomize' ? renderKustomization : readDirectory;
  return { location, ...(await render(source, path, context)) };
}

/** Only these hooks are part of a sync: https://argo-cd.readthedocs.io/en/stable/user-guide/helm/ */
const syncHook = /\b((Pre|Post)?Sync|(pre|post)-(install|upgrade)|crd-install)\b/;
const hookAnnotation = 'argocd.argoproj.io/hook';

/** Returns the manifest as a sync applies it, or nothing for a hook that is not part of a sync. */
function forSync(manifest: SourceManifest, namespace: string): SourceManifest[] {
  const { metadata } = manifest.object;
  const hook =
    getString(metadata, 'annotations', hookAnnotation) ||
    getString(metadata, 'annotations', 'helm.sh/hook');
  const placed =
    metadata.namespace || namespace === '' ? manifest : withMetadata(manifest, { namespace });
  if (hook === '') return [placed];
  // Argo CD replaces a hook instead of updating it. This annotation tells ../assumptions.ts that a
  // changed immutable field is therefore harmless.
  return syncHook.test(hook) ? [withAnnotations(placed, { [hookAnnotation]: hook })] : [];
}

async function load(application: KubeObject, context: GitOpsContext): Promise<Delivery> {
  requireSimulatedCluster(application, context);
  const renderings = [];
  const omissions: NotRendered[] = [];
  // A source with only a `ref` provides values files.
  const sources = sourcesOf(application).filter((it) => !isSet(it, 'ref') || isSet(it, 'path'));
  for (const source of sources) {
    try {
      renderings.push(await renderSource(source, application, context));
    } catch (error) {
      if (!(error instanceof NotRendered)) throw error;
      omissions.push(error);
    }
  }
  if (sources.length === 0) omissions.push(new NotRendered('it has no source with a path'));
  const namespace = targetNamespaceOf(application);
  const syncOptions = getStrings(application, 'spec', 'syncPolicy', 'syncOptions');
  const createsNamespace = namespace !== '' && syncOptions.includes('CreateNamespace=true');
  const manifests = renderings
    .flatMap((it) => it.manifests)
    .flatMap((it) => forSync(it, namespace));
  return {
    locations: renderings.map(({ location }) => location),
    manifests: [...(createsNamespace ? createNamespace(namespace, context) : []), ...manifests],
    errors: renderings.flatMap(({ errors }) => errors),
    omissions,
  };
}

export const argoApplication: GitOpsKind = {
  group,
  kind: 'Application',
  load,
  targetNamespaceOf,
  knownFields: ['source', 'sources', 'destination', 'info', 'revisionHistoryLimit'],
};

export const argoApplicationSet: GitOpsKind = {
  group,
  kind: 'ApplicationSet',
  load: () => Promise.reject(new NotRendered('its generators are not evaluated')),
  targetNamespaceOf: () => '',
  knownFields: [],
};
