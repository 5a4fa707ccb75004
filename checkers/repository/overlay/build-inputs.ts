// Lists the files to copy for the build of a tree, and checks that all are in the repository.
import { basename, dirname, join, resolve } from 'node:path';
import {
  getObject,
  getObjects,
  getString,
  getStrings,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import {
  isJsonObject,
  type JsonObject,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import { uniqueBy } from '../../../runtime/collections/collections.ts';
import { hideUrlSecrets } from '../../../runtime/text/sanitize.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { listEntries } from '../files/find-files.ts';
import { findStrings } from '../files/source-files.ts';
import { imageNameOf } from '../kustomize/image-entries.ts';
import type { Kustomization, Reference } from '../kustomize/kustomization.ts';
import { hasKustomization } from '../kustomize/program.ts';
import { requireReadable, type Tree } from '../kustomize/tree.ts';
import { isFile } from '../model/project-format.ts';
import { remoteBase } from '../kustomize/fields.ts';
import { digestOf } from '../model/render-cache.ts';
import { NotRendered, RemoteSource } from '../model/not-rendered.ts';
import type { SourceResolver } from '../model/source-resolver.ts';

/** The content of each file that the reader has permitted, by the path that names it. */
export type Contents = ReadonlyMap<string, Buffer>;

export interface BuildInputs {
  readonly files: Contents;
  /** The real path of each base that is reached through a symbolic link. */
  readonly links: ReadonlyMap<string, string>;
  /** Whether a kustomization has `transformers` or the like. `files` then has its whole directory. */
  readonly hasPlugins: boolean;
  /** The files that a kustomization or the configuration of a plugin names. */
  readonly namedFiles: ReadonlySet<string>;
  /** The kustomizations by their directory, without their remote bases. The top one comes first. */
  readonly kustomizations: ReadonlyMap<string, JsonObject>;
  readonly remoteBases: readonly string[];
  /** The kustomizations that list remote bases, without those, by their directory. */
  readonly localParts: ReadonlyMap<string, JsonObject>;
}

/**
 * @param own Takes the place of the content of the tree's top kustomization.
 * @param onNeededFile Is called with each file that a kustomization names.
 * @throws NotRendered if the build needs anything from outside the repository.
 * @throws ManifestError if a kustomization is invalid.
 */
export function listBuildInputs(
  tree: Tree,
  own: JsonObject,
  repository: SourceResolver,
  onNeededFile?: (file: string) => void,
): BuildInputs {
  requireReadable(tree, repository.kustomizations.sources);
  const links = new Map<string, string>();
  const namedFiles = new Set<string>();
  for (const reference of tree.references) {
    requireLocal(reference, repository);
    const { target } = reference;
    const path = resolve(reference.directory, reference.name);
    if (target.type === 'file') {
      onNeededFile?.(path);
      namedFiles.add(path);
    } else if (target.type === 'kustomization') {
      if (dirname(target.file) !== path) links.set(path, dirname(target.file));
      onNeededFile?.(join(path, basename(target.file)));
      namedFiles.add(target.file);
    }
  }
  const parts = uniqueBy(tree.layers, ({ kustomization }) => kustomization)
    .toReversed()
    .map(({ kustomization }) => ({
      directory: kustomization.directory,
      ...withoutRemoteBases(kustomization === tree.top ? own : contentOf(kustomization)),
    }));
  const byDirectory = (all: typeof parts): Map<string, JsonObject> =>
    new Map(all.map(({ directory, content }) => [directory, content]));
  const withPlugins = tree.references.filter(({ role }) => role === 'plugin');
  const besidePlugins = [...new Set(withPlugins.map(({ directory }) => directory))]
    .flatMap((directory) => listEntries(directory, () => false).filter(isFile))
    .map((file) => repository.confine(file));
  // The tree has more files than its references if a patch changes the configuration of a plugin.
  const ofPlugins = withPlugins.length > 0 ? [...tree.roles.keys()].filter(isFile) : [];
  return {
    files: new Map(
      [...namedFiles, ...besidePlugins, ...ofPlugins].map((it) => [it, repository.read(it)]),
    ),
    links,
    namedFiles,
    kustomizations: byDirectory(parts),
    hasPlugins: withPlugins.length > 0,
    remoteBases: parts.flatMap(({ urls }) => urls),
    localParts: byDirectory(parts.filter(({ urls }) => urls.length > 0)),
  };
}

const contentOf = ({ content }: Kustomization): JsonObject =>
  isJsonObject(content.value) ? content.value : {};

/** @throws NotRendered unless the build can go on without leaving the repository. */
function requireLocal(
  { at, name, directory, target }: Reference,
  repository: SourceResolver,
): void {
  if (target.type === 'outside')
    throw new NotRendered(
      `${repository.describe(resolve(directory, name))} leads out of the repository`,
    );
  // A remote base is left out of the build, and a remote values file concerns only its chart.
  const isOptional = ['resources', 'bases', 'helmCharts'].includes(String(at.path[0]));
  if (target.type === 'remote' && !isOptional) throw new RemoteSource(describeRemoteBase(name));
}

/** A remote component or patch stays, because it would change the local objects too. */
function withoutRemoteBases(kustomization: JsonObject): { content: JsonObject; urls: string[] } {
  const all = ['resources', 'bases'].flatMap((field) => getStrings(kustomization, field));
  const urls = all.filter((it) => remoteBase.test(it));
  if (urls.length === 0) return { content: kustomization, urls };
  const resources = all.filter((it) => !urls.includes(it));
  // Kustomize rejects a kustomization without any content.
  return {
    content: { metadata: { name: 'local' }, ...kustomization, resources, bases: undefined },
    urls,
  };
}

export const describeRemoteBase = (url: string): string =>
  `its resource ${hideUrlSecrets(url)} is remote`;

/**
 * Lists the local files of a chart, a kustomization with its bases, or a directory of manifests.
 * Unlike `listBuildInputs`, it skips what is remote or outside the repository.
 */
export function listLocalFiles(path: string, repository: SourceResolver): string[] {
  // A work tree may have files that no commit has, such as those of `helm dependency build`.
  const isChart = isFile(path) || isFile(join(path, 'Chart.yaml'));
  const isInput = (it: string): boolean =>
    isChart
      ? it === path || !/^\.|\.(lock|tgz)$/.test(basename(it))
      : /\.ya?ml$/.test(it) || hasKustomization(it);
  const files = listEntries(path, hasKustomization)
    .filter(isInput)
    .flatMap((entry) => fallBackOnError([], () => [repository.confine(entry)]))
    .flatMap((entry) =>
      isFile(entry) ? entry : [...(repository.kustomizations.findTree(entry)?.roles.keys() ?? [])],
    );
  return [...new Set(files)];
}

/** The files count as read, because a new digest gives their delivery a finding. */
export function digestOfFiles(path: string, repository: SourceResolver): string {
  const files = listLocalFiles(path, repository);
  repository.markRead(files);
  return digestOf(...files.flatMap((it) => [repository.describe(it), repository.read(it)]));
}

/** Returns a digest of the patches and images that name no local object, and so may be meant for a missing one. */
export function digestOfRemoteEdits(
  { kustomizations, files }: BuildInputs,
  objects: readonly KubeObject[],
): string {
  const localImages = new Set(findStrings([...objects], (key) => key === 'image').map(imageNameOf));
  const isForLocalObject = (target: JsonObject | undefined): boolean =>
    // A patch without a target fails the build unless it matches.
    target === undefined ||
    objects.some(
      ({ kind, metadata }) => metadata.name === target['name'] && kind === (target['kind'] ?? kind),
    );
  const edits = [...kustomizations].flatMap(([directory, content]) => {
    const patches = [
      ...getObjects(content, 'patches'),
      ...getObjects(content, 'patchesJson6902'),
    ].filter((it) => !isForLocalObject(getObject(it, 'target')));
    const images = getObjects(content, 'images').filter(
      (it) => !localImages.has(imageNameOf(getString(it, 'newName') || getString(it, 'name'))),
    );
    return [
      ...[...patches, ...images].map((it) => stringifyJson(it)),
      ...patches.flatMap((it) => files.get(resolve(directory, getString(it, 'path'))) ?? []),
    ];
  });
  return digestOf(...edits);
}
