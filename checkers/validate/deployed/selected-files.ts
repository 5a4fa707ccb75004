// Holds the files of a repository that the user has selected: those at or below the arguments of
// the command. `validate apps/web` selects each YAML and JSON file below `apps/web`. To save time,
// the renderers skip each chart and each Flux or Argo CD object that no selected file affects.
import { dirname } from 'node:path';
import { isInside, type Repository } from '../../repository/files/root.ts';
import { displayNameOf, realPathOf, type SurveyedRepository } from '../survey.ts';

/** The methods take real paths, in which symbolic links are resolved. */
export class SelectedFiles {
  /** Whether the whole repository is selected. */
  readonly hasAll: boolean;
  readonly #repository: Repository;
  /** The name in the report for each selected file, by its real path. */
  readonly #names = new Map<string, string>();
  /** Each directory that has a selected file at any depth. */
  readonly #directories = new Set<string>();
  /** The real paths of the command's arguments. */
  readonly #namedPaths: readonly string[];

  constructor(
    { repository, selectedFiles, isRootNamed }: SurveyedRepository,
    paths: readonly string[],
  ) {
    this.hasAll = isRootNamed;
    this.#repository = repository;
    this.#namedPaths = paths.map(realPathOf);
    // If symbolic links give a file several names, the reversed order lets the first name win.
    for (const name of selectedFiles.toReversed()) {
      const file = realPathOf(name);
      this.#names.set(file, name);
      for (let parent = dirname(file); !this.#directories.has(parent); parent = dirname(parent))
        this.#directories.add(parent);
    }
  }

  /** Whether a path is a selected file, or a directory that contains one. */
  has(path: string): boolean {
    return this.hasAll || this.#names.has(path) || this.#directories.has(path);
  }

  /**
   * Whether an argument of the command is this path, or is below it. For example,
   * `validate charts/web/values.yaml` names the chart `charts/web`, but `validate charts` does not.
   */
  isNamed(path: string): boolean {
    return this.#namedPaths.some((namedPath) => isInside(path, namedPath));
  }

  /** Returns the name under which the report shows a file, whether or not it is selected. */
  readonly nameOf = (file: string): string =>
    this.#names.get(file) ?? displayNameOf(file, this.#repository);
}
