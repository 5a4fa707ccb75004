// Turns the options of `validate` into what all its steps share.
import type { DocumentCache } from '../../client/diagnostics/document-cache.js';
import { KindCatalog } from '../../client/diagnostics/kind-catalog.js';
import { releaseWithGates } from '../../cluster/flags/feature-gates.js';
import { parseOptions, type OptionNamer, type ParsedOptions } from '../option-table.js';
import { requireSourceDirectories } from '../repository/downloads/download-options.js';
import {
  compileExclude,
  dropPatternsOf,
  type ExcludeMatcher,
} from '../repository/files/find-files.js';
import { isInside } from '../repository/files/root.js';
import type { Baseline } from './baseline/baseline-file.js';
import { validateOptionTable } from './option-table.js';
import type { CombinedOptions } from './settings.js';

type Settings = ParsedOptions<typeof validateOptionTable>;

/** The parsed options and their catalog, which an editor keeps for many checks. */
export interface Run extends CombinedOptions {
  readonly settings: Settings;
  readonly catalog: KindCatalog;
  readonly matchesExclude: ExcludeMatcher;
  readonly matchesPreprocessed: ExcludeMatcher;
  readonly baseline?: Baseline | undefined;
  /** The real paths of the directories that a command has searched. An editor has no such list. */
  readonly searchedDirectories?: readonly string[];
  /** Returns an editor's cache of the checked documents of an open file. */
  readonly cacheOf?: (name: string) => DocumentCache | undefined;
  /** Receives the current activity, such as `rendering apps/web`. It is called often. */
  readonly onProgress?: ((activity: string) => void) | undefined;
}

/**
 * @param namedPaths The files and directories that the user has named.
 * @throws UsageError if an option is invalid.
 */
export function prepareRun(
  combined: CombinedOptions,
  nameOf: OptionNamer,
  namedPaths: readonly string[] = [],
): Run {
  const parsed = parseOptions(validateOptionTable, combined.options, nameOf);
  const exclude =
    combined.options.checkNamedPaths === true
      ? dropPatternsOf(namedPaths, parsed.exclude, combined.directories.exclude)
      : parsed.exclude;
  const settings = { ...parsed, exclude };
  requireSourceDirectories(settings.source, nameOf);
  return {
    ...combined,
    warnings: [...combined.warnings, ...findSkipWarnings(settings.skip, nameOf)],
    settings,
    catalog: new KindCatalog(
      releaseWithGates(settings.kubernetesVersion, settings.featureGates),
      (file) => settings.crds.some((source) => isInside(source, file)),
    ),
    matchesExclude: compileExclude(settings.exclude, combined.directories.exclude),
    matchesPreprocessed: compileExclude(settings.preprocessed, combined.directories.preprocessed),
  };
}

/**
 * Warns about a malformed `skip` entry such as `v1/Pod/web`. An error would break existing scripts.
 */
const findSkipWarnings = (skip: readonly string[], nameOf: OptionNamer): string[] =>
  skip
    .filter((entry) => !/^(?:v1\/|[\w.-]+\/v\d\w*\/|[\w-]+\.[\w.-]+\/[\w-]+\/)?[\w-]+$/.test(entry))
    .map((entry) => `${nameOf('skip')} ${entry} has no effect: expected KIND or APIVERSION/KIND`);

export const usesRemoteCharts = ({ options }: Pick<Run, 'options'>): boolean =>
  options.download === true ||
  (options.downloadFrom ?? []).length > 0 ||
  options.chartCache !== undefined;
