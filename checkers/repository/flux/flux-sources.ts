// Resolves the `sourceRef` of a Flux object. For example, a GitRepository becomes a directory of the
// user's repository. A source that cannot be resolved throws `NotRendered`.
// https://fluxcd.io/flux/components/source/
import { posix } from 'node:path';
import {
  getObject,
  getObjects,
  getString,
  isSet,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { stringifyYaml } from '../../../apiserver/apimachinery/yaml/writer.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import { hideUrlSecrets } from '../../../runtime/text/sanitize.ts';
import { groupKindOf } from '../../group-kind.ts';
import { portablePath } from '../files/root.ts';
import { isSameUrl, ownerAndName } from '../model/checkout.ts';
import type { DeliveryContext } from '../model/delivery.ts';
import type { KnownManifests } from '../model/known-manifests.ts';
import { MissingSource, NotRendered, Pinned, RemoteSource } from '../model/not-rendered.ts';
import type { Target } from '../model/rendering.ts';
import type { GitSource, Location, SourceResolver } from '../model/source-resolver.ts';
import { digestOfFiles } from '../overlay/build-inputs.ts';
import { targetOf } from './flux-references.ts';
import {
  expandArtifacts,
  findArtifactFor,
  findCommonRoot,
  type GeneratedArtifact,
} from './generated-artifacts.ts';

export const isFluxSource = (object: KubeObject): boolean =>
  groupKindOf(object).group === 'source.toolkit.fluxcd.io';

/** Returns the branch that a GitRepository tracks, or `''` if it does not name one. */
const branchOf = (source: KubeObject | undefined): string =>
  getString(source, 'spec', 'ref', 'name').replace(/^refs\/heads\//, '') ||
  getString(source, 'spec', 'ref', 'branch');

/** Flux calls the files that a source provides its artifact. Here, it is a directory in Git. */
interface Artifact extends Pick<Location, 'revision'> {
  /** The user's repository, or the directory of --source. */
  readonly repository: SourceResolver;
  readonly git: GitSource;
  /** The directory, relative to the root of the repository. */
  readonly prefix: string;
  /** The GitRepository's `spec.ignore`, which lists files to leave out. */
  readonly ignore: string;
}

const mappableKinds = ['GitRepository', 'OCIRepository'];

/** Returns the directory that --source gives for a source. */
export const findLocalSource = (
  { kind, namespace = '', name }: Target,
  { localSources }: DeliveryContext,
): string | undefined =>
  mappableKinds.includes(kind) ? localSources.get(`${namespace}/${name}`) : undefined;

/** Returns the names of --source that no source of the project has. Flux creates `flux-system` itself. */
export function listUnusedSources(
  localSources: DeliveryContext['localSources'],
  manifests: KnownManifests,
): string[] {
  const names = manifests
    .listManifests()
    .filter(({ kind }) => mappableKinds.includes(kind))
    .map(({ metadata: { namespace = '', name = '' } }) => `${namespace}/${name}`);
  return [...localSources.keys()].filter(
    (it) => !names.includes(it) && !it.endsWith('/flux-system'),
  );
}

/** Returns a text that changes with what a source fetches, but not with its protocol. */
function revisionOf(source: KubeObject | undefined): string | undefined {
  if (source === undefined) return undefined;
  const ref = { ...getObject(source, 'spec', 'ref'), name: '', branch: branchOf(source) };
  return stringifyYaml([ownerAndName(getString(source, 'spec', 'url')), ref]);
}

function toLocalArtifact(
  directory: string,
  source: KubeObject | undefined,
  { repository }: DeliveryContext,
): Artifact {
  return {
    repository: repository.openLocalSource(directory),
    git: { url: '', isMapped: true, isPinned: false, branch: '', isOtherBranch: false },
    revision: revisionOf(source),
    prefix: '',
    ignore: getString(source, 'spec', 'ignore'),
  };
}

function findArtifact(
  reference: JsonObject | undefined,
  referrer: KubeObject,
  context: DeliveryContext,
): Artifact {
  const target = targetOf(reference, referrer);
  const { kind, name } = target;
  if (kind === 'ExternalArtifact') return findGeneratedArtifact(target, context);
  const source = context.manifests.findManifest(target);
  const directory = findLocalSource(target, context);
  if (directory !== undefined) return toLocalArtifact(directory, source, context);
  const { repository, publishedDirectory } = context;
  if (kind === 'OCIRepository' && name === 'flux-system' && publishedDirectory !== undefined)
    return {
      repository,
      git: { url: '', isBootstrap: true, isPinned: false, branch: '', isOtherBranch: false },
      prefix: portablePath(repository.root, publishedDirectory),
      ignore: getString(source, 'spec', 'ignore'),
    };
  // `flux bootstrap` creates this source in the cluster, so the project need not define it.
  const isBootstrap = kind === 'GitRepository' && name === 'flux-system';
  if (source === undefined && !isBootstrap) throw new MissingSource(kind, name);
  const url = getString(source, 'spec', 'url');
  if (kind !== 'GitRepository')
    throw new RemoteSource(`its source ${hideUrlSecrets(url) || name} is remote`);
  if (isSet(source, 'spec', 'include'))
    throw new NotRendered('its source includes other repositories');
  const isPinned = ['tag', 'semver', 'commit'].some((field) => isSet(source, 'spec', 'ref', field));
  const bootstrap = context.manifests.findManifest({
    kind,
    namespace: undefined,
    name: 'flux-system',
  });
  const isSameRepository = isSameUrl(url, getString(bootstrap, 'spec', 'url'));
  const deployedBranch = isSameRepository ? branchOf(bootstrap) : '';
  const branch = isPinned ? '' : branchOf(source);
  const isOtherBranch = branch !== '' && deployedBranch !== '' && branch !== deployedBranch;
  const sync = context.manifests.findManifest({
    kind: 'Kustomization',
    namespace: undefined,
    name: 'flux-system',
  });
  return {
    repository,
    revision: context.comparesRevisions ? revisionOf(source) : undefined,
    git: {
      url,
      isBootstrap,
      clusterPath: getString(sync, 'spec', 'path'),
      isPinned,
      pinnedTo: findPinnedRevision(getObject(source, 'spec', 'ref')),
      isOtherBranch,
      branch: branch === deployedBranch ? '' : branch,
    },
    prefix: '',
    ignore: getString(source, 'spec', 'ignore'),
  };
}

/** `commit` takes precedence over `name` and `semver`, and those over `tag`. */
const findPinnedRevision = (ref: JsonObject | undefined): string =>
  getString(ref, 'commit') ||
  (isSet(ref, 'name') || isSet(ref, 'semver') ? '' : getString(ref, 'tag'));

/**
 * An ArtifactGenerator builds an artifact by copying files. It is supported only if all copies keep
 * the layout of one source directory, as `@repo/apps/base/**` to `@artifact/base/` does. That
 * directory, here `apps`, is the artifact's root, and can be read in place of the artifact.
 */
function findGeneratedArtifact(target: Target, context: DeliveryContext): Artifact {
  const generated = findArtifactFor(target, listGeneratedArtifacts(context));
  if (generated === undefined) throw new MissingSource(target.kind, target.name);
  const { generator, copies, failure } = generated;
  if (failure !== undefined) throw failure;
  const root = findCommonRoot(copies);
  if (root === undefined) throw rearrangesFiles(generator);
  const artifact = findArtifact(findGeneratorSource(generator, root.alias), generator, context);
  return { ...artifact, prefix: posix.join(artifact.prefix, root.directory) };
}

const rearrangesFiles = ({ metadata: { name = '' } }: KubeObject): NotRendered =>
  new NotRendered(`ArtifactGenerator ${name} rearranges its files`);

function findGeneratorSource(generator: KubeObject, alias: string | undefined): JsonObject {
  const source = getObjects(generator, 'spec', 'sources').find((it) => it['alias'] === alias);
  if (source === undefined || source['kind'] === 'ExternalArtifact')
    throw rearrangesFiles(generator);
  return source;
}

/** The artifacts of each generator, cached so that its directories are searched once. */
const expansions = new WeakMap<SourceResolver, WeakMap<KubeObject, GeneratedArtifact[]>>();

/** Returns the artifacts of all ArtifactGenerators. */
export function listGeneratedArtifacts(context: DeliveryContext): GeneratedArtifact[] {
  const expand = (generator: KubeObject): GeneratedArtifact[] =>
    expandArtifacts(generator, (alias, directory) => {
      const source = findGeneratorSource(generator, alias);
      const { path, isPinned } = locateInSource(source, directory, generator, context);
      // The tag may have directories that the work tree lacks.
      if (isPinned === true) throw new Pinned();
      return path;
    });
  const byGenerator = getOrCompute(expansions, context.repository, () => new WeakMap());
  return context.manifests.listCurrentManifestsOf('ArtifactGenerator').flatMap((generator) => {
    const artifacts = byGenerator.get(generator) ?? expand(generator);
    // A later delivery may still supply a source that is missing now.
    if (artifacts[0]?.failure === undefined) byGenerator.set(generator, artifacts);
    return artifacts;
  });
}

/** Returns the paths from which an ArtifactGenerator fills the source of a Kustomization. */
export function listCopiedPaths(kustomization: KubeObject, context: DeliveryContext): string[] {
  const target = targetOf(getObject(kustomization, 'spec', 'sourceRef'), kustomization);
  if (target.kind !== 'ExternalArtifact') return [];
  const copies = findArtifactFor(target, listGeneratedArtifacts(context))?.copies ?? [];
  // `@repo/apps/*.yaml` gives `/apps/`.
  return copies.map((copy) => getString(copy, 'from').replaceAll(/^@[^/]*|[^/]*[*?[{].*/g, ''));
}

/** Flux joins a path to its source with SecureJoin, so that `../apps` means `apps`. */
export const withinSource = (path: string): string => posix.join('/', path).slice(1);

/**
 * Finds a path of the referenced source, such as a Kustomization's `./apps`, in the user's
 * repository. `prefix` is the directory of the repository that `path` is relative to.
 * @throws NotRendered
 */
export function locateInSource(
  reference: JsonObject | undefined,
  path: string,
  referrer: KubeObject,
  context: DeliveryContext,
): Location & Omit<Artifact, 'git'> {
  const { git, ...artifact } = findArtifact(reference, referrer, context);
  return {
    ...artifact.repository.locate(git, posix.join(artifact.prefix, withinSource(path))),
    ...artifact,
  };
}

/**
 * Returns a text that changes with a source's object, and with the files at `path` if the source is
 * this repository. It is for a delivery that was not rendered.
 */
export function describeSource(
  reference: JsonObject | undefined,
  path: string,
  referrer: KubeObject,
  context: DeliveryContext,
): string {
  const source = context.manifests.findManifest(targetOf(reference, referrer));
  // The other fields, such as `interval` and `secretRef`, do not change what is delivered.
  const { url, ref, include, ignore, bucketName } = getObject(source, 'spec') ?? {};
  const fields = stringifyJson({ url, ref, include, ignore, bucketName });
  try {
    const location = locateInSource(reference, path, referrer, context);
    return fields + digestOfFiles(location.path, location.repository);
  } catch (error) {
    if (!(error instanceof NotRendered)) throw error;
    return fields;
  }
}
