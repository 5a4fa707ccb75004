// Decides which changes on the disk concern an editor's checks.
import { basename, dirname, resolve } from 'node:path';
import { LRUCache } from 'lru-cache';
import { readGitignores } from '../../repository/files/find-files.js';
import { withParents } from '../../repository/files/root.js';
import type { Survey } from '../host.js';

export type DiskChange = 'content' | 'existence';

const searchedName = /\.(?:ya?ml|json)$|^(?:Kustomization|\.gitignore|\.sourceignore)$/i;

/** An instance keeps the patterns of `.gitignore` files, so it serves only until one of them changes. */
export class SearchFilter {
  readonly #ignoresByDirectory = new LRUCache<string, (name: string) => boolean>({
    max: 100,
    memoMethod: readGitignores,
  });

  /** Whether a search of the repository may find something else after the change. */
  isAffected(path: string, change: DiskChange): boolean {
    const name = basename(path);
    if (change === 'content' && !searchedName.test(name)) return false;
    return !this.#ignoresByDirectory.memo(dirname(path))(name);
  }
}

/** A set of absolute paths, whose size does not slow a lookup. */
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

/** The sets are kept, because each of many changes asks for them. */
const sourcesBySurvey = new WeakMap<Survey, PathSet>();

/** Returns the charts, and the files that kustomizations name. They count even if git ignores them. */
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
