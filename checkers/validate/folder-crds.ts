// Loads a folder's CRDs, so that a few files get the same verdict as in a run on the whole folder.
// For example, `validate apps/widget.yaml` needs the CRD in `crds/widget.yaml`, which the user has
// not named. Loading every CRD of a large repository takes seconds, so a scan of the text first
// picks the files that may define an API group in use.
import { resolve } from 'node:path';
import { checkFile } from '../../client/diagnostics/check-file.ts';
import type { KindCatalog } from '../../client/diagnostics/kind-catalog.ts';
import { findFiles, type ExcludeMatcher } from '../repository/files/find-files.ts';
import { readText } from '../repository/files/source-files.ts';
import { pathNameOf } from '../repository/files/working-directory.ts';
import { FileRoles, hasWholeObjects } from './file-roles.ts';
import type { Host } from './host.ts';

export const mentionsCrd = (text: string): boolean => text.includes('CustomResourceDefinition');

/** Captures `example.com` in `group: example.com`. A false match only loads a file needlessly. */
const definedGroup = /\bgroup["']?\s*:\s*["']?([\w.-]+)/g;

export class FolderCrds {
  readonly #directory: string;
  readonly #matchesExclude: ExcludeMatcher;
  readonly #host: Host;
  /** The files with CRDs that are not loaded yet, with the groups that they may define. */
  #unloadedFiles: Map<string, ReadonlySet<string>> | undefined;

  /** @param directory The real path at or below which CRDs are searched for. */
  constructor(directory: string, matchesExclude: ExcludeMatcher, host: Host) {
    this.#directory = directory;
    this.#matchesExclude = matchesExclude;
    this.#host = host;
  }

  /** Adds the CRDs of the API groups to the catalog. Each file is loaded at most once. */
  async load(groups: readonly string[], catalog: KindCatalog): Promise<void> {
    if (groups.length === 0) return;
    this.#unloadedFiles ??= await this.#findFiles();
    for (const [file, definedGroups] of this.#unloadedFiles) {
      if (!groups.some((group) => definedGroups.has(group))) continue;
      this.#unloadedFiles.delete(file);
      // `checkFile` is called only for its side effect: it adds each valid CRD to the catalog.
      // `skipsKind` saves checking the file's other objects.
      checkFile(pathNameOf(file), this.#read(file), catalog, { skipsKind: () => true });
    }
  }

  async #findFiles(): Promise<Map<string, ReadonlySet<string>>> {
    const found = new Map<string, ReadonlySet<string>>();
    // The search starts at a relative path, so that a pattern of --exclude such as `vendor` cannot
    // match a parent directory, as in `/home/vendor/repo`.
    const start = pathNameOf(this.#directory) || '.';
    const { files } = await findFiles(start, this.#matchesExclude, this.#host.mayRunGit);
    const roles = new FileRoles();
    for (const file of files.map((it) => resolve(it))) {
      const text = this.#read(file);
      if (!mentionsCrd(text) || !hasWholeObjects(roles.of(file))) continue;
      const groups = Array.from(text.matchAll(definedGroup), ([, group = '']) => group);
      found.set(file, new Set(groups));
    }
    return found;
  }

  /** An editor's unsaved text takes precedence over the file on the disk. */
  #read(file: string): string {
    return this.#host.sources.unsavedTexts.get(file) ?? readText(file);
  }
}
