// Finds where the Flux and Argo CD objects of a repository start. An entrypoint is a root, a chart
// or a directory of plain files that has such objects, and that no delivery applies. Each stands for
// a cluster of its own, because two clusters often have objects of the same name.
import { basename, dirname, join } from 'node:path';
import { getString, isSet } from '../../../apiserver/apimachinery/field-accessors.js';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { toManifests } from '../../../apiserver/apimachinery/manifest-reader.js';
import { append, groupBy } from '../../../runtime/collections.js';
import { fallBackOnError } from '../../fall-back-on-error.js';
import type { GitOpsFiles } from '../../repository/clusters/gitops-files.js';
import { isInside } from '../../repository/files/root.js';
import { hasKustomization, isKustomizationFile } from '../../repository/kustomize/program.js';
import type { Tree } from '../../repository/kustomize/tree.js';
import { bootstrapFileName } from '../../repository/model/project-format.js';
import type { RenderedManifest } from '../../repository/model/rendering.js';
import type { SourceFiles } from '../../repository/files/source-files.js';
import { readText } from '../../repository/files/source-files.js';
import { portableNameOf } from '../../repository/files/working-directory.js';
import { FileRoles, listChartsAround } from '../file-roles.js';
import type { Survey } from '../host.js';
import { realPathOf } from '../survey.js';
import type { DataFiles } from './data-files.js';

export type Entrypoint = {
  /** A real path. */
  readonly directory: string;
  /** The real paths of all files that it reads. */
  readonly files: readonly string[];
  /**
   * The path that stands for the entrypoint. If a delivery applies it, this is no entrypoint after
   * all.
   */
  readonly mainFile: string;
} & (
  | { readonly type: 'root'; readonly tree: Tree }
  | { readonly type: 'files' }
  | { readonly type: 'chart' }
  /** The directory that a FluxInstance applies. */
  | { readonly type: 'synced' }
);

/**
 * Returns the possible entrypoints. The caller drops each one that another turns out to deliver.
 */
export function listCandidates(survey: Survey, dataFiles: DataFiles): Entrypoint[] {
  const { index, gitOps } = survey;
  const declaring = new Set([...gitOps.deliveries, ...gitOps.releases]);
  const synced = gitOps.bootstrap.syncedDirectories.map((it) => toSyncedEntrypoint(it, survey));
  if (declaring.size === 0) return synced;
  const trees = index?.listTrees() ?? [];
  const roots = trees.filter(
    ({ top, resources }) => !top.isComponent && resources.some((it) => declaring.has(it)),
  );
  const roles = new FileRoles();
  const byRole = groupBy([...declaring], (file) => roles.of(file));
  return [
    ...synced,
    ...roots.map(toRootEntrypoint),
    ...listPlainDirectories(byRole.get('manifest') ?? [], survey, dataFiles),
    ...listCharts(byRole.get('chart-template') ?? []),
  ];
}

function toRootEntrypoint(tree: Tree): Entrypoint {
  const { directory, file: mainFile } = tree.top;
  return { type: 'root', tree, directory, mainFile, files: [...tree.roles.keys()] };
}

/** Groups the deliveries that no kustomization lists by directory, with the sources and data beside them. */
function listPlainDirectories(
  declaring: readonly string[],
  { index, gitOps, files }: Survey,
  dataFiles: DataFiles,
): Entrypoint[] {
  const groupUnlisted = (all: readonly string[]): Map<string, string[]> =>
    groupBy(
      all.filter((file) => index?.treesByFile.has(file) !== true),
      dirname,
    );
  const isInput = (file: string): boolean =>
    gitOps.sources.has(file) ||
    dataFiles.has(file) ||
    /\b(?:Helm|OCI)Repository\b/.test(readText(file));
  const filesByDirectory = groupUnlisted(files.map(realPathOf));
  return [...groupUnlisted(declaring)].map(([directory, own]) => {
    const inputs = (filesByDirectory.get(directory) ?? []).filter(isInput);
    const all = [...new Set([...own, ...inputs])];
    return { type: 'files', directory, mainFile: own[0] ?? directory, files: all };
  });
}

/** A subchart is rendered through its parent, so a template belongs to the outermost chart. */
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

/** Without a kustomization, Flux applies the files and the kustomizations at every depth. */
function toSyncedEntrypoint(directory: string, { index, files }: Survey): Entrypoint {
  const listInputs = (path: string): string[] => [...(index?.findTree(path)?.roles.keys() ?? [])];
  const inputs = hasKustomization(directory)
    ? listInputs(directory)
    : files
        .map(realPathOf)
        .filter((file) => isInside(directory, file))
        .flatMap((file) => (isKustomizationFile(file) ? listInputs(dirname(file)) : file));
  return { type: 'synced', directory, mainFile: directory, files: [...new Set(inputs)] };
}

/**
 * Returns the candidates to render next: Flux's bootstrap directories, or else those that the
 * fewest other candidates name. If `clusters/prod` names `apps`, it probably delivers `apps` with
 * patches and variables, so it must come first.
 */
export function chooseTopmost(
  candidates: readonly Entrypoint[],
  gitOps: GitOpsFiles,
): Entrypoint[] {
  const starts = candidates.filter(
    ({ type, files }) =>
      type === 'synced' || files.some((file) => basename(file) === bootstrapFileName),
  );
  if (starts.length > 0) return starts;
  const pendingFiles = new Set(candidates.flatMap(({ files }) => files));
  const countReferrers = ({ directory, files }: Entrypoint): number =>
    gitOps.listFilesNaming(directory).filter((it) => pendingFiles.has(it) && !files.includes(it))
      .length;
  const byCount = groupBy(candidates, countReferrers);
  return byCount.get(Math.min(...byCount.keys())) ?? [];
}

/**
 * Returns the GitRepositories whose name has the same URL throughout the repository. Each cluster
 * is assumed to have them, because a tool such as Terraform often applies them separately.
 */
export function listSharedSources({ gitOps }: Survey, sources: SourceFiles): KubeObject[] {
  const all = [...gitOps.sources]
    .flatMap((file) => readWrittenManifests(file, sources))
    .map(({ object }) => object)
    .filter((it) => it.kind === 'GitRepository' && isSet(it, 'spec', 'url'));
  return [...groupBy(all, ({ metadata }) => metadata.name).values()].flatMap((same) =>
    new Set(same.map((it) => getString(it, 'spec', 'url'))).size === 1 ? same.slice(0, 1) : [],
  );
}

/**
 * Returns the objects of a file as they are written. A document that is not a Kubernetes object is
 * skipped here, because the file's own check reports it.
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
