// Finds the entrypoints of a GitOps repository: the manifests from which its clusters start.
//
// A delivery is a Flux or Argo CD object that applies further manifests. An entrypoint contains
// deliveries, but no delivery from elsewhere applies it. For example, `clusters/prod` has a Flux
// Kustomization with `path: ./apps`, and `apps` has HelmReleases. Both contain deliveries, but only
// `clusters/prod` is an entrypoint.
//
// Only a rendering shows what a delivery applies, so render-deployed.ts works in rounds:
// 1. `listCandidates` returns each kustomization, chart and plain directory that contains
//    deliveries.
// 2. `chooseTopmost` picks the candidates that are least likely to be applied by another.
// 3. The caller renders those, drops the candidates that they have applied, and repeats step 2.
//
// Each entrypoint is checked as a cluster of its own, because two clusters often have objects of
// the same name.
import { basename, dirname, join } from 'node:path';
import { getString, isSet } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { toManifests } from '../../../apiserver/apimachinery/manifest-reader.ts';
import { append } from '../../../runtime/collections/collections.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import type { GitOpsFiles } from '../../repository/clusters/gitops-files.ts';
import { isInside } from '../../repository/files/root.ts';
import { hasKustomization, isKustomizationFile } from '../../repository/kustomize/program.ts';
import type { Tree } from '../../repository/kustomize/tree.ts';
import { bootstrapFileName } from '../../repository/model/project-format.ts';
import type { RenderedManifest } from '../../repository/model/rendering.ts';
import type { SourceFiles } from '../../repository/files/source-files.ts';
import { readText } from '../../repository/files/source-files.ts';
import { portableNameOf } from '../../repository/files/working-directory.ts';
import { FileRoles, listChartsAround } from '../file-roles.ts';
import type { Survey } from '../host.ts';
import { realPathOf } from '../survey.ts';
import type { DataFiles } from './data-files.ts';

export type Entrypoint = {
  /** The real path of the entrypoint's directory. */
  readonly directory: string;
  /** The real paths of all files that the entrypoint reads. */
  readonly files: readonly string[];
  /**
   * The path that stands for the candidate, such as its kustomization.yaml or Chart.yaml. If a
   * delivery turns out to apply this path, the candidate is no entrypoint.
   */
  readonly mainFile: string;
} &
  /** A root kustomization, which no other kustomization includes. */
  (
    | { readonly type: 'root'; readonly tree: Tree }
    /** The files of one directory that no kustomization lists. */
    | { readonly type: 'files' }
    /** A chart whose templates have deliveries, such as an Argo CD app of apps. */
    | { readonly type: 'chart' }
    /** The directory that a FluxInstance of the Flux Operator applies, by its `spec.sync`. */
    | { readonly type: 'synced' }
  );

/** Returns the possible entrypoints. A candidate may later turn out to be applied by another. */
export function listCandidates(survey: Survey, dataFiles: DataFiles): Entrypoint[] {
  const { index, gitOps } = survey;
  const deliveryFiles = new Set([...gitOps.deliveries, ...gitOps.releases]);
  const synced = gitOps.bootstrap.syncedDirectories.map((it) => toSyncedEntrypoint(it, survey));
  if (deliveryFiles.size === 0) return synced;
  const trees = index?.listTrees() ?? [];
  const roots = trees.filter(
    ({ top, resources }) => !top.isComponent && resources.some((it) => deliveryFiles.has(it)),
  );
  const roles = new FileRoles();
  const filesByRole = Map.groupBy([...deliveryFiles], (file) => roles.of(file));
  return [
    ...synced,
    ...roots.map(toRootEntrypoint),
    ...listPlainDirectories(filesByRole.get('manifest') ?? [], survey, dataFiles),
    ...listCharts(filesByRole.get('chart-template') ?? []),
  ];
}

function toRootEntrypoint(tree: Tree): Entrypoint {
  const { directory, file: mainFile } = tree.top;
  return { type: 'root', tree, directory, mainFile, files: [...tree.roles.keys()] };
}

/**
 * Returns one candidate for each directory with delivery files that no kustomization lists. The
 * candidate also gets the directory's unlisted files that those deliveries may need: Flux sources,
 * and ConfigMaps and Secrets with variables or values.
 */
function listPlainDirectories(
  deliveryFiles: readonly string[],
  { index, gitOps, files }: Survey,
  dataFiles: DataFiles,
): Entrypoint[] {
  const groupUnlisted = (paths: readonly string[]): Map<string, string[]> =>
    Map.groupBy(
      paths.filter((file) => index?.treesByFile.has(file) !== true),
      dirname,
    );
  const isSourceOrData = (file: string): boolean =>
    gitOps.sources.has(file) ||
    dataFiles.has(file) ||
    /\b(?:Helm|OCI)Repository\b/.test(readText(file));
  const filesByDirectory = groupUnlisted(files.map(realPathOf));
  return [...groupUnlisted(deliveryFiles)].map(([directory, ownDeliveryFiles]) => {
    const neededFiles = (filesByDirectory.get(directory) ?? []).filter(isSourceOrData);
    return {
      type: 'files',
      directory,
      mainFile: ownDeliveryFiles[0] ?? directory,
      files: [...new Set([...ownDeliveryFiles, ...neededFiles])],
    };
  });
}

/**
 * Returns one candidate for each chart that has one of these templates. A subchart is rendered
 * through its parent, so a template belongs to the outermost chart around it.
 */
function listCharts(templates: readonly string[]): Entrypoint[] {
  const byChart = new Map<string, string[]>();
  for (const file of templates) append(byChart, listChartsAround(dirname(file)).at(-1), file);
  return [...byChart].map(([directory, files]) => ({
    type: 'chart',
    directory,
    mainFile: join(directory, 'Chart.yaml'),
    files,
  }));
}

/**
 * Returns the entrypoint for a directory that a FluxInstance applies. If the directory has no
 * kustomization.yaml, Flux applies the files and the kustomizations at every depth below it.
 */
function toSyncedEntrypoint(directory: string, { index, files }: Survey): Entrypoint {
  const listIncludedFiles = (path: string): string[] => [
    ...(index?.findTree(path)?.roles.keys() ?? []),
  ];
  const inputs = hasKustomization(directory)
    ? listIncludedFiles(directory)
    : files
        .map(realPathOf)
        .filter((file) => isInside(directory, file))
        .flatMap((file) => (isKustomizationFile(file) ? listIncludedFiles(dirname(file)) : file));
  return { type: 'synced', directory, mainFile: directory, files: [...new Set(inputs)] };
}

/**
 * Returns the candidates to render next: those from which Flux is bootstrapped, or else those with
 * the fewest referrers. A referrer is a file of another candidate, with a `path` that names this
 * candidate's directory or one above it.
 *
 * The order matters: if `clusters/prod` points to `apps`, it probably applies `apps` with patches
 * and variables, which a rendering of `apps` alone would lack.
 */
export function chooseTopmost(
  candidates: readonly Entrypoint[],
  gitOps: GitOpsFiles,
): Entrypoint[] {
  const bootstrapped = candidates.filter(
    ({ type, files }) =>
      type === 'synced' || files.some((file) => basename(file) === bootstrapFileName),
  );
  if (bootstrapped.length > 0) return bootstrapped;
  const candidateFiles = new Set(candidates.flatMap(({ files }) => files));
  const countReferrers = ({ directory, files }: Entrypoint): number =>
    gitOps.listFilesNaming(directory).filter((it) => candidateFiles.has(it) && !files.includes(it))
      .length;
  const byReferrerCount = Map.groupBy(candidates, countReferrers);
  return byReferrerCount.get(Math.min(...byReferrerCount.keys())) ?? [];
}

/**
 * Returns the GitRepositories that each cluster is assumed to have, even if its entrypoint lacks
 * them, because a tool such as Terraform often applies them separately. A name that is defined with
 * different URLs is left out, because it is unknown which URL a cluster uses.
 */
export function listSharedSources({ gitOps }: Survey, sources: SourceFiles): KubeObject[] {
  const gitRepositories = [...gitOps.sources]
    .flatMap((file) => readWrittenManifests(file, sources))
    .map(({ object }) => object)
    .filter((it) => it.kind === 'GitRepository' && isSet(it, 'spec', 'url'));
  const byName = Map.groupBy(gitRepositories, ({ metadata }) => metadata.name);
  return [...byName.values()].flatMap((definitions) => {
    const urls = new Set(definitions.map((it) => getString(it, 'spec', 'url')));
    return urls.size === 1 ? definitions.slice(0, 1) : [];
  });
}

/**
 * Returns the objects of a file as they are written, without a build. A document that is not a
 * Kubernetes object is skipped here, because the ordinary check of the file reports it.
 */
export const readWrittenManifests = (file: string, sources: SourceFiles): RenderedManifest[] =>
  sources.objectsOf(file).flatMap((written) =>
    fallBackOnError([], () => toManifests(written.value ?? null, file)).map(({ object }) => ({
      object,
      source: portableNameOf(file),
      position: { file },
      written,
    })),
  );
