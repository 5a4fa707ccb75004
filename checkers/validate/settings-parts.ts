// Splits a run whose files have different settings, and merges the reports of the parts. If no
// .frontdesk.yaml is at or above the working directory, each file uses the nearest one above
// itself. For example, `validate shop/a.yaml wiki/b.yaml` may become two parts. A file's verdict
// then does not depend on which other files are named with it.
import { basename, dirname, resolve } from 'node:path';
import { getOrCompute, uniqueBy } from '../../runtime/collections/collections.ts';
import { isKustomizationFile } from '../repository/kustomize/program.ts';
import { findRepositoryRoot } from '../repository/files/root.ts';
import { settingsFileName } from '../repository/files/settings-file.ts';
import { readText } from '../repository/files/source-files.ts';
import type { RunResult } from './create-report.ts';
import { describeOutsideLinks, type PathSearch } from './search-paths.ts';
import { findNearestFile, findSettingsFile, hasSection } from './settings.ts';
import { realPathOf } from './survey.ts';
import type { ValidateCounts, ValidateReport, Diagnostic } from './types.ts';
import { describeEmpty } from './unchecked-parts.ts';

export interface SettingsPart {
  readonly settingsFile: string | undefined;
  readonly paths: readonly string[];
  readonly kustomize: readonly string[];
  /**
   * The real paths of the files and directories that the user has named, including those of the
   * other parts. The CRDs in them apply to this part too.
   */
  readonly crdPaths: readonly string[];
}

/** A run is `whole` if all its files have the settings of its first path. */
type RunPlan =
  | { readonly type: 'whole' }
  | { readonly type: 'split'; readonly parts: SettingsPart[] };

export function planBySettings(
  searches: readonly PathSearch[],
  { paths, kustomize }: Pick<SettingsPart, 'paths' | 'kustomize'>,
): RunPlan {
  if (!mayHaveDifferentSettings(searches)) return { type: 'whole' };
  const firstSettings = keepIfForValidate(findSettingsFile([...paths, ...kustomize]));
  const filesBySettings = groupBySettings(searches);
  if ([...filesBySettings.keys()].every((file) => file === firstSettings)) return { type: 'whole' };

  // Standard input and the arguments of -k go to the part for `firstSettings`. This creates that
  // part if no file has those settings.
  const stdin = paths.filter((path) => path === '-');
  if (stdin.length + kustomize.length > 0)
    getOrCompute(filesBySettings, firstSettings, () => []).push(...stdin);
  const crdPaths = searches.flatMap(({ directory, files }) => directory ?? files).map(realPathOf);
  const parts = [...filesBySettings].map(([settingsFile, files]) => ({
    settingsFile,
    paths: files,
    kustomize: settingsFile === firstSettings ? kustomize : [],
    crdPaths,
  }));
  return { type: 'split', parts };
}

/**
 * Spares most runs the search for each directory's settings file. All files have the same settings
 * in two cases: a settings file is at or above the working directory, or the only named path has no
 * settings file below it.
 */
const mayHaveDifferentSettings = (searches: readonly PathSearch[]): boolean =>
  findNearestFile(resolve()) === undefined &&
  (searches.length > 1 ||
    searches.some(({ files }) => files.some((file) => basename(file) === settingsFileName)));

/** Groups the files by their settings file. The files without one have the key undefined. */
function groupBySettings(searches: readonly PathSearch[]): Map<string | undefined, string[]> {
  const settingsByDirectory = new Map<string, string | undefined>();
  const filesBySettings = new Map<string | undefined, string[]>();
  for (const { files, directory: namedDirectory } of searches)
    for (const file of files) {
      const directory = resolve(dirname(file));
      const settingsFile = getOrCompute(settingsByDirectory, directory, () =>
        keepIfForValidate(findSettingsAround(directory, namedDirectory)),
      );
      getOrCompute(filesBySettings, settingsFile, () => []).push(file);
    }
  return filesBySettings;
}

/** A settings file without the key `validate` is only for other commands, and counts as none. */
const keepIfForValidate = (file: string | undefined): string | undefined =>
  file !== undefined && hasSection(readText(file)) ? file : undefined;

/** Searches upward as far as the repository root, or without git as far as the named directory. */
const findSettingsAround = (directory: string, named: string | undefined): string | undefined =>
  findNearestFile(directory, findRepositoryRoot(directory) ?? resolve(named ?? directory));

/**
 * Combines the reports of the parts. A part is given single files, so it cannot see the problems of
 * the original search, such as an empty directory. Those are added here.
 */
export function mergeReports(
  results: readonly RunResult[],
  searches: readonly PathSearch[],
): ValidateReport {
  const reports = results.map(({ report }) => report);
  const leftOutFiles = results.flatMap((it) => it.leftOutFiles);
  const skippedFiles = new Set(results.flatMap((it) => it.skippedFiles));
  const uncheckedFiles = reports.flatMap((it) => it.uncheckedFiles ?? []);
  const files = new Set(reports.flatMap((it) => it.files));
  const excused = new Set([...uncheckedFiles.map(({ file }) => file), ...leftOutFiles]);
  // A named directory without content is an error. A kustomization counts as content, because all
  // its objects may be in a base elsewhere. So does a file that the user has marked as
  // preprocessed, or whose objects the user has left out.
  const hasContent = (file: string): boolean =>
    files.has(file) || isKustomizationFile(file) || excused.has(file);
  const notRendered = reports.flatMap((it) => it.notRendered ?? []);
  const hasSkippedObjects = (search: PathSearch): boolean =>
    search.files.some((file) => skippedFiles.has(file));
  const errors = [
    ...[...searches, ...reports].flatMap((it) => it.errors),
    ...searches
      .filter((it) => it.directory !== undefined && !it.files.some(hasContent))
      .map((it) => describeEmpty(it.path, notRendered, hasSkippedObjects(it))),
  ];
  const warnings = [
    ...searches.flatMap(describeOutsideLinks),
    ...reports.flatMap((it) => it.warnings ?? []),
  ];
  const accepted = withoutRepeats(reports.flatMap((it) => it.accepted ?? []));
  const newlyAccepted = withoutRepeats(reports.flatMap((it) => it.newlyAccepted ?? []));
  const unusedValuesFiles = reports.flatMap((it) => it.unusedValuesFiles ?? []);
  const unrenderedTemplates = reports.flatMap((it) => it.unrenderedTemplates ?? []);
  const partialSchemas = reports.flatMap((it) => it.partialSchemas ?? []);
  const excusedFiles = reports.flatMap((it) => it.excusedFiles ?? []);
  const unlistedFiles = reports.flatMap((it) => it.unlistedFiles ?? []);
  return {
    ok: errors.length === 0 && reports.every(({ ok }) => ok),
    kubernetesVersion: [...new Set(reports.map((it) => it.kubernetesVersion))].join(', '),
    diagnostics: withoutRepeats(reports.flatMap((it) => it.diagnostics)),
    ...(accepted.length > 0 && { accepted }),
    ...(newlyAccepted.length > 0 && { newlyAccepted }),
    errors,
    ...(warnings.length > 0 && { warnings: [...new Set(warnings)] }),
    files: [...files],
    counts: {
      ...reports.map(({ counts }) => counts).reduce(addCounts),
      // This replaces the sum, which counts a diagnostic twice if two parts have it.
      ...(accepted.length > 0 && { acceptedDiagnostics: accepted.length }),
    },
    ...(notRendered.length > 0 && { notRendered }),
    ...(unrenderedTemplates.length > 0 && { unrenderedTemplates }),
    ...(excusedFiles.length > 0 && { excusedFiles }),
    ...(unlistedFiles.length > 0 && { unlistedFiles }),
    ...(unusedValuesFiles.length > 0 && { unusedValuesFiles }),
    ...(partialSchemas.length > 0 && { partialSchemas }),
    ...(uncheckedFiles.length > 0 && { uncheckedFiles }),
  };
}

/** Removes the duplicates that arise if two parts build the same kustomization. */
const withoutRepeats = (diagnostics: readonly Diagnostic[]): Diagnostic[] =>
  uniqueBy(diagnostics, (it) => JSON.stringify([it.file, it.range, it.message]));

function addCounts(a: ValidateCounts, b: ValidateCounts): ValidateCounts {
  const sums = new Map<string, number>(Object.entries(a));
  for (const [name, count] of Object.entries<number>({ ...b }))
    sums.set(name, (sums.get(name) ?? 0) + count);
  return { ...a, ...Object.fromEntries(sums) };
}
