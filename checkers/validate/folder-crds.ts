// Loads the CRDs of a folder for a run on only a few of its files, so that those get the same
// verdict as in a run on the whole folder. Loading every CRD of a large repository takes seconds,
// so only those of the API groups in use are loaded.
import { resolve } from 'node:path';
import { checkFile } from '../../client/diagnostics/check-file.js';
import type { KindCatalog } from '../../client/diagnostics/kind-catalog.js';
import { findFiles, type ExcludeMatcher } from '../repository/files/find-files.js';
import { readText } from '../repository/files/source-files.js';
import { pathNameOf } from '../repository/files/working-directory.js';
import { FileRoles, hasWholeObjects } from './file-roles.js';
import type { Host } from './host.js';

export const mentionsCrd = (text: string): boolean => text.includes('CustomResourceDefinition');

/** Matches the `group:` of a CRD. A false match, as in a comment, only loads a file needlessly. */
const definedGroup = /\bgroup["']?\s*:\s*["']?([\w.-]+)/g;

export class FolderCrds {
  readonly #directory: string;
  readonly #matchesExclude: ExcludeMatcher;
  readonly #host: Host;
  /** The files with CRDs that are not loaded yet, with the groups that they may define. */
  #files: Map<string, ReadonlySet<string>> | undefined;

  /** @param directory The real path at or below which CRDs are searched for. */
  constructor(directory: string, matchesExclude: ExcludeMatcher, host: Host) {
    this.#directory = directory;
    this.#matchesExclude = matchesExclude;
    this.#host = host;
  }

  async load(groups: readonly string[], catalog: KindCatalog): Promise<void> {
    if (groups.length === 0) return;
    this.#files ??= await this.#findFiles();
    for (const [file, defined] of this.#files) {
      if (!groups.some((group) => defined.has(group))) continue;
      this.#files.delete(file);
      // `checkFile` adds each valid CRD to the catalog as a side effect, even if it skips all
      // kinds.
      checkFile(pathNameOf(file), this.#read(file), catalog, { skipsKind: () => true });
    }
  }

  async #findFiles(): Promise<Map<string, ReadonlySet<string>>> {
    const found = new Map<string, ReadonlySet<string>>();
    // The search starts at a relative path, so that --exclude cannot match a parent directory.
    const start = pathNameOf(this.#directory) || '.';
    const { files } = await findFiles(start, this.#matchesExclude, this.#host.mayRunGit);
    const roles = new FileRoles();
    for (const file of files.map((it) => resolve(it))) {
      const text = this.#read(file);
      if (mentionsCrd(text) && hasWholeObjects(roles.of(file)))
        found.set(file, new Set(Array.from(text.matchAll(definedGroup), ([, name = '']) => name)));
    }
    return found;
  }

  #read(file: string): string {
    return this.#host.sources.unsavedTexts.get(file) ?? readText(file);
  }
}
