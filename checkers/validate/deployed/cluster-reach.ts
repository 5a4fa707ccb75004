// Decides, without a build, whether a cluster can deliver a selected file. If not, a run on a few
// files skips that cluster. It follows each path that the cluster's deliveries and patches name,
// with each value of their variables. An uncertain case counts as delivered.
import { dirname, join } from 'node:path';
import { getOrCompute } from '../../../runtime/collections.js';
import { fallBackOnError } from '../../fall-back-on-error.js';
import { listEntries } from '../../repository/files/find-files.js';
import { withinSource } from '../../repository/flux/flux-sources.js';
import type { KustomizationIndex } from '../../repository/kustomize/kustomization-index.js';
import { isKustomizationFile } from '../../repository/kustomize/program.js';
import { leadsOut, resolveInside } from '../../repository/files/root.js';
import { readText } from '../../repository/files/source-files.js';
import { realPathOf, type SurveyedRepository } from '../survey.js';
import type { Entrypoint } from './entrypoints.js';
import { listDirectories, parseMentions, type Mentions } from './mentions.js';
import type { SelectedFiles } from './selected-files.js';

export class ClusterReach {
  readonly #survey: SurveyedRepository;
  readonly #selected: SelectedFiles;
  readonly #index: KustomizationIndex;
  readonly #mentionsByFile = new Map<string, Mentions>();
  readonly #filesByPath = new Map<string, readonly string[]>();
  /** The files that a kustomization uses as anything but a resource, such as patches. */
  readonly #edits = new Set<string>();
  #searchedFiles: ReadonlySet<string> | undefined;

  constructor(survey: SurveyedRepository, selected: SelectedFiles, index: KustomizationIndex) {
    this.#survey = survey;
    this.#selected = selected;
    this.#index = index;
  }

  mayReachSelection(entrypoint: Entrypoint): boolean {
    if (this.#selected.hasAll || entrypoint.type === 'chart') return true;
    const files = new Set(entrypoint.files);
    // This repeats until no file is added. A new file may define a variable of an earlier path, so
    // each round expands all paths again.
    for (let count = 0; count < files.size;) {
      count = files.size;
      if ([...files].some((file) => this.#selected.has(file))) return true;
      const mentions = [...files].map((file) => this.#mentionsOf(file));
      if (mentions.some((it) => it.hasOtherPaths)) return true;
      for (const path of listDirectories(mentions))
        for (const file of this.#listFiles(path)) files.add(file);
    }
    return false;
  }

  /** Returns the files below a path of the repository, and all that its kustomizations include. */
  #listFiles(path: string): readonly string[] {
    return getOrCompute(this.#filesByPath, path, () =>
      this.#survey.gitOps.sourceRoots.flatMap((it) =>
        this.#readDirectory(join(it, withinSource(path))),
      ),
    );
  }

  /**
   * Lists a directory from the disk, because a delivery also applies the files that --exclude
   * hides.
   */
  #readDirectory(path: string): string[] {
    const { root } = this.#survey.repository;
    const directory = resolveInside(root, path);
    if (directory === undefined) return [];
    // The directory has a selected file, so returning it is enough to end the search.
    if (this.#selected.has(directory)) return [directory];
    return fallBackOnError([], () => listEntries(directory, () => false))
      .filter((file) => isKustomizationFile(file) || /\.(?:ya?ml|json)$/.test(file))
      .flatMap((file) => {
        if (leadsOut(root, file)) return [];
        const tree = isKustomizationFile(file) ? this.#index.findTree(dirname(file)) : undefined;
        for (const [input, role] of tree?.roles ?? [])
          if (role !== 'resource') this.#addEdit(input);
        return [realPathOf(file), ...(tree?.roles.keys() ?? [])];
      });
  }

  #addEdit(file: string): void {
    // `#mentionsOf` may have skipped the file before it was known to be a patch.
    if (!this.#edits.has(file)) this.#mentionsByFile.delete(file);
    this.#edits.add(file);
  }

  #mentionsOf(file: string): Mentions {
    return getOrCompute(this.#mentionsByFile, file, () => {
      const { charts, gitOps, index } = this.#survey;
      const roles = (index?.treesByFile.get(file) ?? []).map((tree) => tree.roles.get(file));
      this.#searchedFiles ??= new Set(this.#survey.files.map(realPathOf));
      // For speed, a file is not read if the survey shows that it has only ordinary resources.
      const isRelevant =
        !this.#searchedFiles.has(file) ||
        this.#edits.has(file) ||
        roles.some((it) => it !== 'resource') ||
        [gitOps.deliveries, gitOps.releases, gitOps.sources].some((it) => it.has(file));
      return parseMentions(file, isRelevant ? readText(file) : '', {
        isPatch: roles.length > 0 && !roles.includes('resource'),
        hasLocalCharts: charts.length > 0,
      });
    });
  }
}
