// An editor reports every change on the disk, including thousands in `node_modules` or a compiler's
// output. These helpers let `Workspace.dependsOn` pick the few that can change a diagnostic: changes
// to files that a search for manifests would find, and to files that a chart or a kustomization reads.
import { basename, dirname, resolve } from 'node:path';
import { LRUCache } from 'lru-cache';
import { readGitignores } from '../../repository/files/find-files.ts';
import { withParents } from '../../repository/files/root.ts';
import type { Survey } from '../host.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';

/** `existence` means that a file was created or deleted. */
export type DiskChange = 'content' | 'existence';

/** Matches manifests such as `web.yaml`, kustomizations, and the ignore files of git and Flux. */
const searchedName = /\.(?:ya?ml|json)$|^(?:Kustomization|\.gitignore|\.sourceignore)$/i;

/** Replace an instance when a `.gitignore` changes, because the patterns are cached. */
export class SearchFilter {
  readonly #ignoresByDirectory = new LRUCache<string, (name: string) => boolean>({
    max: 100,
    memoMethod: readGitignores,
  });

  /** Whether a change concerns a file that a search of the repository would find. */
  isAffected(path: string, change: DiskChange): boolean {
    const name = basename(path);
    // A created or deleted path may be a directory of manifests, so its name rules nothing out.
    if (change === 'content' && !searchedName.test(name)) return false;
    const isIgnored = this.#ignoresByDirectory.memo(dirname(path));
    return !isIgnored(name);
  }
}

/** A set of absolute paths. The time of a lookup grows with a path's depth, not the set's size. */
export class PathSet {
  readonly #paths: ReadonlySet<string>;
  readonly #pathsAndParents: ReadonlySet<string>;

  constructor(paths: readonly string[]) {
    this.#paths = new Set(paths);
    this.#pathsAndParents = new Set(paths.flatMap(withParents));
  }

  /** Whether a path is in the set, or is above or below one that is. */
  overlaps(path: string): boolean {
    return this.#pathsAndParents.has(path) || withParents(path).some((it) => this.#paths.has(it));
  }
}

/** Caches `findSources`, which is called for each of the thousands of files of a git checkout. */
const sourcesBySurvey = new WeakMap<Survey, PathSet>();

/**
 * Returns a repository's chart directories, and the files that its kustomizations name, such as the
 * `app.env` of a generator. A change to one of them matters whatever its name, even if git ignores it.
 */
export function findSources(survey: Survey): PathSet {
  return getOrCompute(sourcesBySurvey, survey, () => {
    // An `inline` reference is the text of a patch or a plugin, and not a path. A referenced
    // kustomization is left out, because its directory would cover every file below it.
    const namedFiles = (survey.index?.listTrees() ?? [])
      .flatMap(({ references }) => references)
      .filter(({ target }) => target.type !== 'kustomization' && target.type !== 'inline')
      .map(({ directory, name }) => resolve(directory, name));
    return new PathSet([...survey.charts, ...namedFiles]);
  });
}
