// Finds the files that kustomize reads for a kustomization, and checks that all are in the repository.
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, isAbsolute, join, resolve } from 'node:path';
import {
  getObject,
  getObjects,
  getString,
  getStrings,
} from '../../../apiserver/apimachinery/field-accessors.js';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.js';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.js';
import { hideUrlSecrets } from '../../../runtime/sanitize.js';
import { fallBackOnError } from '../../fall-back-on-error.js';
import { findKustomizationFile } from '../kustomize/program.js';
import { readYamlOrEmpty } from '../helm/chart-dependencies.js';
import { listHelmCharts } from '../helm/helm-charts.js';
import {
  listNamedFiles,
  listNames,
  listStrings,
  pluginFields,
  readKustomization,
} from '../kustomize/named-files.js';
import { isFile } from '../project-format.js';
import { isInside } from '../root.js';
import { remoteBase } from '../kustomize/fields.js';
import { digestOf } from '../model/render-cache.js';
import { NotRendered } from '../model/not-rendered.js';
import type { SourceResolver } from '../model/source-resolver.js';

/**
 * Lists the files below a directory, apart from those of git. A directory for which `isLeaf` is true
 * is listed itself, in place of its files.
 */
export function listEntries(path: string, isLeaf: (directory: string) => boolean): string[] {
  if (!statSync(path).isDirectory() || isLeaf(path)) return [path];
  return readdirSync(path, { withFileTypes: true })
    .filter(({ name }) => name !== '.git' && name !== 'node_modules')
    .flatMap((entry) => {
      const child = join(path, entry.name);
      return entry.isDirectory() ? listEntries(child, isLeaf) : child;
    })
    .sort();
}

export interface BuildInputs {
  readonly files: ReadonlySet<string>;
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
 * @param kustomization Takes the place of the directory's own kustomization.yaml.
 * @param onNeededFile Is called with each file that a kustomization names.
 * @throws NotRendered if the build needs anything from outside the repository.
 * @throws ManifestError if a kustomization is invalid.
 */
export function listBuildInputs(
  directory: string,
  kustomization: JsonObject,
  repository: SourceResolver,
  onNeededFile?: (file: string) => void,
): BuildInputs {
  const { layers, links, neededFiles } = walkBases(
    directory,
    kustomization,
    repository,
    onNeededFile,
  );
  const withPlugins = layers.filter(({ content }) => listStrings(content, pluginFields).length > 0);
  const namedByPlugins = withPlugins.flatMap((it) => listNamedFiles(it.directory, it.content));
  const besidePlugins = withPlugins
    .flatMap((it) => listEntries(it.directory, () => false).filter(isFile))
    .map((file) => repository.confine(file));
  return {
    files: new Set([...neededFiles, ...besidePlugins]),
    links,
    namedFiles: new Set([...neededFiles, ...namedByPlugins]),
    kustomizations: byDirectory(layers),
    hasPlugins: withPlugins.length > 0,
    remoteBases: layers.flatMap(({ urls }) => urls),
    localParts: byDirectory(layers.filter(({ urls }) => urls.length > 0)),
  };
}

/** One kustomization of a build. */
interface Layer {
  readonly directory: string;
  /** The kustomization without its remote bases. */
  readonly content: JsonObject;
  /** The remote bases. */
  readonly urls: readonly string[];
}

const byDirectory = (layers: readonly Layer[]): Map<string, JsonObject> =>
  new Map(layers.map(({ directory, content }) => [directory, content]));

/** Visits a kustomization and its local bases, and collects the files that they name. */
function walkBases(
  directory: string,
  kustomization: JsonObject,
  repository: SourceResolver,
  onNeededFile?: (file: string) => void,
): { layers: Layer[]; links: Map<string, string>; neededFiles: string[] } {
  const links = new Map<string, string>();
  const neededFiles: string[] = [];
  const addNeeded = (file: string): void => {
    repository.confine(file);
    onNeededFile?.(file);
    neededFiles.push(file);
  };
  // The loop also visits the bases that it adds.
  const layers: Layer[] = [{ directory, ...withoutRemoteBases(kustomization) }];
  for (const layer of layers)
    for (const path of listNamedPaths(layer.directory, layer.content, repository)) {
      const realPath = repository.confine(path);
      const baseFile = isFile(path) ? undefined : findKustomizationFile(realPath);
      if (isFile(path)) addNeeded(path);
      if (baseFile === undefined) continue;
      if (realPath !== path) {
        onNeededFile?.(join(path, basename(baseFile)));
        links.set(path, realPath);
      }
      if (layers.some((it) => it.directory === realPath)) continue;
      addNeeded(baseFile);
      layers.push({ directory: realPath, ...withoutRemoteBases(readKustomization(baseFile)) });
    }
  return { layers, links, neededFiles };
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
  const files = new Set<string>();
  const isKustomization = (it: string): boolean => findKustomizationFile(it) !== undefined;
  // A work tree may have files that no commit has, such as those of `helm dependency build`.
  const isChart = isFile(path) || isFile(join(path, 'Chart.yaml'));
  const isInput = (it: string): boolean =>
    isChart
      ? it === path || !/^\.|\.(lock|tgz)$/.test(basename(it))
      : /\.ya?ml$/.test(it) || isKustomization(it);
  // The loop also visits the entries that it adds.
  const entries = new Set(listEntries(path, isKustomization).filter(isInput));
  for (const entry of entries) {
    const realPath = fallBackOnError(undefined, () => repository.confine(entry));
    if (realPath === undefined) continue;
    const kustomizationFile = isFile(realPath) ? undefined : findKustomizationFile(realPath);
    if (isFile(realPath)) files.add(realPath);
    if (kustomizationFile === undefined) continue;
    entries.add(kustomizationFile);
    for (const named of listNamedFiles(realPath, readYamlOrEmpty(kustomizationFile)))
      entries.add(named);
  }
  return [...files];
}

/** The files count as read, because a new digest gives their delivery a finding. */
export function digestOfFiles(path: string, repository: SourceResolver): string {
  const files = listLocalFiles(path, repository);
  repository.markRead(files);
  return digestOf(...files.flatMap((it) => [repository.describe(it), readFileSync(it)]));
}

/** Returns the absolute paths of a kustomization's bases and files. @throws NotRendered */
function listNamedPaths(directory: string, content: JsonObject, repository: SourceResolver) {
  const { bases, files: ownFiles } = listNames({ ...content, helmCharts: undefined });
  // A chart's inline values may have any key, and a remote values file concerns only that chart.
  const files = [
    ...ownFiles,
    ...listHelmCharts(directory, content).flatMap((it) => it.valuesFiles),
  ];
  const remote =
    bases.find((it) => remoteBase.test(it)) ?? files.find((it) => /^https?:/i.test(it));
  if (remote !== undefined) throw new NotRendered(describeRemoteBase(remote));
  // A `path` such as `/spec/selector` may name a field.
  const names = [...bases, ...files].filter((it) => !isAbsolute(it) || existsSync(it));
  const paths = names.map((it) => resolve(directory, it));
  const outside = paths.find((path) => !isInside(repository.root, path));
  if (outside !== undefined)
    throw new NotRendered(`${repository.describe(outside)} leads out of the repository`);
  return paths;
}

const withoutVersion = (image: string): string => image.replace(/(:[^/:@]*)?(@.*)?$/, '');

/** Lists the images of all fields named `image`, without their tags and digests. */
function listImageNames(value: Json | undefined): string[] {
  if (Array.isArray(value)) return value.flatMap(listImageNames);
  if (!isJsonObject(value)) return [];
  const { image } = value;
  const nested = Object.values(value).flatMap(listImageNames);
  return typeof image === 'string' ? [withoutVersion(image), ...nested] : nested;
}

/** Returns a digest of the patches and images that name no local object, and so may be meant for a missing one. */
export function digestOfRemoteEdits(
  { kustomizations }: BuildInputs,
  objects: readonly KubeObject[],
): string {
  const localImages = new Set(objects.flatMap(listImageNames));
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
      (it) => !localImages.has(withoutVersion(getString(it, 'newName') || getString(it, 'name'))),
    );
    const files = patches.map((it) => resolve(directory, getString(it, 'path'))).filter(isFile);
    return [
      ...[...patches, ...images].map((it) => stringifyJson(it)),
      ...files.map((it) => readFileSync(it)),
    ];
  });
  return digestOf(...edits);
}
