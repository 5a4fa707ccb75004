// The files of a repository that the user has selected. A run skips what they do not affect.
import { dirname, relative } from 'node:path';
import { isInside, type Repository } from '../../repository/files/root.js';
import { displayNameOf, realPathOf, type SurveyedRepository } from '../survey.js';

/** All paths are real paths. */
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
    // `.` does not count as naming a chart, even if the whole repository is one chart.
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
