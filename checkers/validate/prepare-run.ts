// Turns the options of `validate` into a `Run`, which all later steps share. It has the parsed
// options, the catalog of the kinds that the chosen Kubernetes version serves, and the compiled
// patterns of --exclude and --preprocessed.
import type { DocumentCache } from '../../client/diagnostics/document-cache.ts';
import { KindCatalog } from '../../client/diagnostics/kind-catalog.ts';
import { releaseWithGates } from '../../cluster/flags/feature-gates.ts';
import { parseOptions, type OptionNamer, type ParsedOptions } from '../option-table.ts';
import { requireSourceDirectories } from '../repository/downloads/download-options.ts';
import {
  compileExclude,
  dropPatternsOf,
  type ExcludeMatcher,
} from '../repository/files/find-files.ts';
import { isInside } from '../repository/files/root.ts';
import type { Baseline } from './baseline/baseline-file.ts';
import { validateOptionTable } from './option-table.ts';
import type { CombinedOptions } from './settings.ts';

type Settings = ParsedOptions<typeof validateOptionTable>;

/** The parsed options and their catalog, which an editor keeps for many checks. */
export interface Run extends CombinedOptions {
  /** The parsed form of `options`, in which each repeatable option is an array. */
  readonly settings: Settings;
  readonly catalog: KindCatalog;
  readonly matchesExclude: ExcludeMatcher;
  readonly matchesPreprocessed: ExcludeMatcher;
  /** The accepted findings of `.frontdesk-baseline.yaml`, if the run uses that file. */
  readonly baseline?: Baseline | undefined;
  /**
   * The real paths of the directories that the run has searched for files. `runValidate` always
   * sets it, if only to an empty list. An editor's run leaves it undefined.
   */
  readonly searchedDirectories?: readonly string[];
  /** Returns an editor's cache of the checked documents of an open file. */
  readonly cacheOf?: (name: string) => DocumentCache | undefined;
  /** Receives the current activity, such as `rendering apps/web`. It is called often. */
  readonly onProgress?: ((activity: string) => void) | undefined;
}

/**
 * @param nameOf Spells an option for a message: `--each-values` in a shell, `eachValues` in a
 *   program.
 * @param namedPaths The files and directories that the user has named.
 * @throws UsageError if an option is invalid.
 */
export function prepareRun(
  combined: CombinedOptions,
  nameOf: OptionNamer,
  namedPaths: readonly string[] = [],
): Run {
  const parsed = parseOptions(validateOptionTable, combined.options, nameOf);
  // With --check-named-paths, `validate vendor` checks that directory even if `exclude` lists it.
  const exclude =
    combined.options.checkNamedPaths === true
      ? dropPatternsOf(namedPaths, parsed.exclude, combined.directories.exclude)
      : parsed.exclude;
  const settings = { ...parsed, exclude };
  requireSourceDirectories(settings.source, nameOf);
  // If several files define one kind, the catalog prefers a CRD that --crds names.
  const isNamedCrdFile = (file: string): boolean =>
    settings.crds.some((source) => isInside(source, file));
  return {
    ...combined,
    settings,
    catalog: new KindCatalog(
      releaseWithGates(settings.kubernetesVersion, settings.featureGates),
      isNamedCrdFile,
    ),
    matchesExclude: compileExclude(settings.exclude, combined.directories.exclude),
    matchesPreprocessed: compileExclude(settings.preprocessed, combined.directories.preprocessed),
  };
}

/** Whether remote charts may be rendered, after a download or from the cache of --chart-cache. */
export const usesRemoteCharts = ({ options }: Pick<Run, 'options'>): boolean =>
  options.download === true ||
  (options.downloadFrom ?? []).length > 0 ||
  options.chartCache !== undefined;
