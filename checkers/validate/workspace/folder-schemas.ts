// Loads the CRDs and schemas that an open file needs, from its folder and from the sources in the
// settings. The file then gets the same verdict as in a run on the whole folder.
import { parseApiVersion } from '../../../apiserver/apimachinery/kube-object.js';
import type { KindName } from '../../../client/diagnostics/kind-catalog.js';
import type { Download } from '../download-cache.js';
import { FolderCrds } from '../folder-crds.js';
import type { Host } from '../host.js';
import { qualifiedKindOf } from '../input.js';
import type { LoadProblems } from '../load-schemas.js';
import type { Run } from '../prepare-run.js';
import { loadNamedSchemas, type LoadResult } from '../run.js';

/**
 * Matches the group of an `apiVersion`. A false match, as in a comment, only loads a CRD
 * needlessly.
 */
const usedGroup = /\bapiVersion["']?\s*:\s*["']?([\w.-]+)\//g;

export class FolderSchemas {
  readonly #crds: FolderCrds | undefined;
  readonly #run: Run;
  readonly #host: Host;
  readonly #download: Download;
  readonly #builtInGroups: ReadonlySet<string>;
  /** The kinds that were looked up in the sources that the settings name. */
  readonly #askedKinds = new Set<string>();
  #result: LoadResult | undefined;

  /** @param directory The real path below which CRDs are searched for. */
  constructor(directory: string | undefined, run: Run, host: Host, download: Download) {
    this.#crds =
      directory === undefined ? undefined : new FolderCrds(directory, run.matchesExclude, host);
    this.#run = run;
    this.#host = host;
    this.#download = download;
    this.#builtInGroups = new Set(run.catalog.resources.map(({ group }) => group));
  }

  /**
   * Loads the schemas for one check, and returns the problems of all loads so far.
   * @param text The checked file. The CRDs of all its groups are loaded, because even a known kind
   *   may have another copy of its CRD nearer to this file.
   */
  async load(unknown: readonly KindName[], text: string): Promise<LoadResult> {
    const used = Array.from(text.matchAll(usedGroup), ([, group = '']) => group);
    const groups = new Set([
      ...used.filter((group) => !this.#builtInGroups.has(group)),
      ...unknown.map(({ apiVersion }) => parseApiVersion(apiVersion).group),
    ]);
    await this.#crds?.load([...groups], this.#run.catalog);

    const wanted = unknown.filter((name) => !this.#askedKinds.has(qualifiedKindOf(name)));
    if (wanted.length === 0 && this.#result !== undefined) return this.#result;
    const { mayRunGit } = this.#host;
    const download = this.#download;
    const added = await loadNamedSchemas(wanted, this.#run, { mayRunGit, download });
    for (const name of wanted) this.#askedKinds.add(qualifiedKindOf(name));
    const { errors = [], warnings = [], hasPendingDownloads = false } = this.#result ?? {};
    const problems = {
      errors: [...new Set([...errors, ...added.errors])],
      warnings: [...new Set([...warnings, ...added.warnings])],
      // The flag is never reset, because the workspace replaces this instance when a download ends.
      hasPendingDownloads: hasPendingDownloads || added.hasPendingDownloads === true,
    };
    return (this.#result = { ...problems, missingSchemaHint: explainUnavailable(problems) });
  }
}

/** Returns the hint for a `missing-schema` warning whose schema may only be unavailable for now. */
function explainUnavailable({
  errors,
  warnings,
  hasPendingDownloads,
}: LoadProblems): string | undefined {
  if (hasPendingDownloads === true) return 'schemas are still being downloaded';
  return errors.length + warnings.length > 0 ? 'a source of schemas could not be read' : undefined;
}
