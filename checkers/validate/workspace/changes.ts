// Decides which changes on the disk concern an editor's checks.
import { basename, dirname, resolve } from 'node:path';
import { LRUCache } from 'lru-cache';
import { readGitignores } from '../../repository/files/find-files.js';
import { withParents } from '../../repository/files/root.js';
import type { Survey } from '../host.js';

/** `existence` means that a file was created or deleted. */
export type DiskChange = 'content' | 'existence';

const searchedName = /\.(?:ya?ml|json)$|^(?:Kustomization|\.gitignore|\.sourceignore)$/i;

/** Caches the patterns of `.gitignore` files, so it must be replaced when one of those changes. */
export class SearchFilter {
  readonly #ignoresByDirectory = new LRUCache<string, (name: string) => boolean>({
    max: 100,
    memoMethod: readGitignores,
  });

  /** Whether a change concerns a file that a search of the repository would find. */
  isAffected(path: string, change: DiskChange): boolean {
    const name = basename(path);
    if (change === 'content' && !searchedName.test(name)) return false;
    return !this.#ignoresByDirectory.memo(dirname(path))(name);
  }
}

/**
 * A set of absolute paths. The time of a lookup depends on a path's depth, and not on the set's
 * size.
 */
export class PathSet {
  readonly #paths: ReadonlySet<string>;
  readonly #withParents: ReadonlySet<string>;

  constructor(paths: readonly string[]) {
    this.#paths = new Set(paths);
    this.#withParents = new Set(paths.flatMap(withParents));
  }

  /** Whether a path is in the set, or is above or below one that is. */
  overlaps(path: string): boolean {
    return this.#withParents.has(path) || withParents(path).some((it) => this.#paths.has(it));
  }
}

/**
 * The results of `findSources` are cached, because a checkout can change thousands of files at
 * once.
 */
const sourcesBySurvey = new WeakMap<Survey, PathSet>();

/**
 * Returns the charts, and the files that kustomizations name. A change to one of them matters even
 * if git ignores it.
 */
export function findSources(survey: Survey): PathSet {
  const known = sourcesBySurvey.get(survey);
  if (known !== undefined) return known;
  const named = (survey.index?.listTrees() ?? [])
    .flatMap(({ references }) => references)
    .filter(({ target }) => target.type !== 'kustomization' && target.type !== 'inline')
    .map(({ directory, name }) => resolve(directory, name));
  const sources = new PathSet([...survey.charts, ...named]);
  sourcesBySurvey.set(survey, sources);
  return sources;
}
