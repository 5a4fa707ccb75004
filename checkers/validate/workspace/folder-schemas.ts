// Loads the schemas of the custom resources in an editor's open file, so that the file gets the same
// verdict as in a run on its whole folder. They come from the CRDs in that folder, and from the
// settings `crds` and `schemaLocation`. Each schema is loaded into the run's catalog when a check
// first needs it. workspace.ts replaces the catalog and the `FolderSchemas` when the disk changes.
import { parseApiVersion } from '../../../apiserver/apimachinery/kube-object.ts';
import type { KindName } from '../../../client/diagnostics/kind-catalog.ts';
import type { Download } from '../download-cache.ts';
import { FolderCrds } from '../folder-crds.ts';
import type { Host } from '../host.ts';
import { qualifiedKindOf } from '../input.ts';
import type { LoadProblems } from '../load-schemas.ts';
import type { Run } from '../prepare-run.ts';
import { loadNamedSchemas, type LoadResult } from '../run.ts';

/** Captures `a.io` from `apiVersion: a.io/v1`. A false match only loads a CRD needlessly. */
const usedGroup = /\bapiVersion["']?\s*:\s*["']?([\w.-]+)\//g;

export class FolderSchemas {
  readonly #crds: FolderCrds | undefined;
  readonly #run: Run;
  readonly #host: Host;
  readonly #download: Download;
  readonly #builtInGroups: ReadonlySet<string>;
  /** The kinds that were looked up in the sources that the settings name. */
  readonly #requestedKinds = new Set<string>();
  /** The problems of all loads so far. */
  #result: LoadResult | undefined;

  /**
   * @param directory The real path below which CRDs are searched for. It is undefined for a file
   *   that belongs to no folder, which gets only the schemas that the settings name.
   */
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
   * @param unknown The kinds for which the check has found no schema.
   * @param text The checked file. The CRDs of all its custom API groups are loaded, even for a known
   *   kind. The folder may have several copies of a CRD, and the file needs the nearest one.
   */
  async load(unknown: readonly KindName[], text: string): Promise<LoadResult> {
    const usedGroups = Array.from(text.matchAll(usedGroup), ([, group = '']) => group);
    const groups = new Set([
      ...usedGroups.filter((group) => !this.#builtInGroups.has(group)),
      ...unknown.map(({ apiVersion }) => parseApiVersion(apiVersion).group),
    ]);
    await this.#crds?.load([...groups], this.#run.catalog);

    // The rest loads from `crds` and `schemaLocation`, which are asked only once for each kind.
    const newKinds = unknown.filter((name) => !this.#requestedKinds.has(qualifiedKindOf(name)));
    if (newKinds.length === 0 && this.#result !== undefined) return this.#result;
    const { mayRunGit } = this.#host;
    const download = this.#download;
    const added = await loadNamedSchemas(newKinds, this.#run, { mayRunGit, download });
    for (const name of newKinds) this.#requestedKinds.add(qualifiedKindOf(name));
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
