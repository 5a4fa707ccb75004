// Knows which files of a repository the user has selected, and so what a run can leave out.
import { dirname, relative } from 'node:path';
import { isInside, type Repository } from '../../repository/files/root.js';
import { displayNameOf, realPathOf, type SurveyedRepository } from '../survey.js';

/** Its methods take real paths. */
export class SelectedFiles {
  /** Whether the whole repository is selected. */
  readonly hasAll: boolean;
  readonly #repository: Repository;
  /** The name of each file, as the user has given it or the search has found it. */
  readonly #names = new Map<string, string>();
  /** Each directory that has a selected file at any depth. */
  readonly #directories = new Set<string>();
  /** The arguments of the run. */
  readonly #namedPaths: readonly string[];

  constructor(
    { repository, selectedFiles, isSearched }: SurveyedRepository,
    paths: readonly string[],
  ) {
    this.hasAll = isSearched;
    this.#repository = repository;
    // `.` stands for the whole repository, even if that is one chart.
    this.#namedPaths = paths.filter((path) => relative('.', path) !== '').map(realPathOf);
    for (const name of selectedFiles.toReversed()) {
      const file = realPathOf(name);
      this.#names.set(file, name);
      for (let it = dirname(file); !this.#directories.has(it); it = dirname(it))
        this.#directories.add(it);
    }
  }

  /** Whether a path is a selected file, or a directory with one. */
  has(path: string): boolean {
    return this.hasAll || this.#names.has(path) || this.#directories.has(path);
  }

  /** Whether an argument of the run is the directory, or is below it. */
  isNamed(directory: string): boolean {
    return this.#namedPaths.some((path) => isInside(directory, path));
  }

  readonly nameOf = (file: string): string =>
    this.#names.get(file) ?? displayNameOf(file, this.#repository);
}
