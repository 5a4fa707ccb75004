// Decides, without a build, whether a cluster may deploy a file that the user has selected. If not,
// the run skips that cluster. For example, `validate apps/staging/web.yaml` need not render
// `clusters/prod` if the Flux and Argo CD objects of that cluster only lead to `apps/prod`.
//
// The search starts with the files of the cluster's entrypoint, such as `clusters/prod`:
// 1. mentions.ts reads the directories that the files name, as in `path: ./apps/${ENV}`, and
//    expands them with each known value of their variables.
// 2. The files below those directories are added, with all that their kustomizations include.
// 3. Both steps repeat until a selected file is found, or no file is added.
//
// A wrong "no" would hide mistakes, so the answer is "yes" whenever the search is uncertain.
import { dirname, join } from 'node:path';
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { listEntries } from '../../repository/files/find-files.ts';
import { withinSource } from '../../repository/flux/flux-sources.ts';
import type { KustomizationIndex } from '../../repository/kustomize/kustomization-index.ts';
import { isKustomizationFile } from '../../repository/kustomize/program.ts';
import { leadsOut, resolveInside } from '../../repository/files/root.ts';
import { readText } from '../../repository/files/source-files.ts';
import { realPathOf, type SurveyedRepository } from '../survey.ts';
import type { Entrypoint } from './entrypoints.ts';
import { listDirectories, parseMentions, type Mentions } from './mentions.ts';
import type { SelectedFiles } from './selected-files.ts';

export class ClusterReach {
  readonly #survey: SurveyedRepository;
  readonly #selected: SelectedFiles;
  readonly #index: KustomizationIndex;
  readonly #mentionsByFile = new Map<string, Mentions>();
  readonly #filesByPath = new Map<string, readonly string[]>();
  /**
   * The patches and other non-resource files of the kustomizations that `#readDirectory` has found.
   * The survey does not know these roles if --exclude hides the kustomization.
   */
  readonly #nonResourceFiles = new Set<string>();
  /**
   * The real paths of the survey's files. Only for these is it known whether they have Flux or Argo
   * CD objects.
   */
  #surveyedFiles: ReadonlySet<string> | undefined;

  constructor(survey: SurveyedRepository, selected: SelectedFiles, index: KustomizationIndex) {
    this.#survey = survey;
    this.#selected = selected;
    this.#index = index;
  }

  mayReachSelection(entrypoint: Entrypoint): boolean {
    // The paths in a chart's templates are not known until Helm has rendered them.
    if (this.#selected.hasAll || entrypoint.type === 'chart') return true;
    const files = new Set(entrypoint.files);
    let previousCount = 0;
    while (files.size > previousCount) {
      previousCount = files.size;
      if ([...files].some((file) => this.#selected.has(file))) return true;
      // Each round looks at all files again, because a new file may define a variable that the path
      // in an earlier file uses.
      const mentions = [...files].map((file) => this.#mentionsOf(file));
      if (mentions.some((it) => it.hasOtherPaths)) return true;
      for (const path of listDirectories(mentions))
        for (const file of this.#listFiles(path)) files.add(file);
    }
    return false;
  }

  /**
   * Returns the files below the `path` of a Flux or Argo CD object, and all that the kustomizations
   * among them include. The path may be relative to any of `sourceRoots`: the repository root, or
   * the directory that is published as an OCI artifact.
   */
  #listFiles(path: string): readonly string[] {
    return getOrCompute(this.#filesByPath, path, () =>
      this.#survey.gitOps.sourceRoots.flatMap((sourceRoot) =>
        this.#readDirectory(join(sourceRoot, withinSource(path))),
      ),
    );
  }

  /**
   * Lists a directory from the disk. The survey's list of files is not enough, because it lacks the
   * files that --exclude hides, and Flux and Argo CD apply those too.
   */
  #readDirectory(path: string): string[] {
    const { root } = this.#survey.repository;
    const directory = resolveInside(root, path);
    if (directory === undefined) return [];
    // A directory that contains a selected file need not be listed. `selected.has` is true for the
    // directory itself, so returning it ends the search.
    if (this.#selected.has(directory)) return [directory];
    const excludeNothing = (): boolean => false;
    return fallBackOnError([], () => listEntries(directory, excludeNothing))
      .filter((file) => isKustomizationFile(file) || /\.(?:ya?ml|json)$/.test(file))
      .flatMap((file) => {
        const isLinkOutOfRepository = leadsOut(root, file);
        if (isLinkOutOfRepository) return [];
        const tree = isKustomizationFile(file) ? this.#index.findTree(dirname(file)) : undefined;
        for (const [includedFile, role] of tree?.roles ?? [])
          if (role !== 'resource') this.#addNonResourceFile(includedFile);
        return [realPathOf(file), ...(tree?.roles.keys() ?? [])];
      });
  }

  #addNonResourceFile(file: string): void {
    // `#mentionsOf` may have taken the file for an ordinary resource, and cached an empty result.
    if (!this.#nonResourceFiles.has(file)) this.#mentionsByFile.delete(file);
    this.#nonResourceFiles.add(file);
  }

  #mentionsOf(file: string): Mentions {
    return getOrCompute(this.#mentionsByFile, file, () => {
      const { charts, gitOps, index } = this.#survey;
      // These are the file's uses in the kustomizations that include it, such as `resource` or
      // `patch`.
      const roles = (index?.treesByFile.get(file) ?? []).map((tree) => tree.roles.get(file));
      this.#surveyedFiles ??= new Set(this.#survey.files.map(realPathOf));
      // A file with only ordinary resources, such as a Deployment, names no directory. For speed,
      // it is not read.
      const hasOnlyOrdinaryResources =
        this.#surveyedFiles.has(file) &&
        !this.#nonResourceFiles.has(file) &&
        roles.every((role) => role === 'resource') &&
        ![gitOps.deliveries, gitOps.releases, gitOps.sources].some((files) => files.has(file));
      return parseMentions(file, hasOnlyOrdinaryResources ? '' : readText(file), {
        isPatch: roles.length > 0 && !roles.includes('resource'),
        hasLocalCharts: charts.length > 0,
      });
    });
  }
}
