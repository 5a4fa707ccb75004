// If the working directory has no settings, a file has those of the nearest directory above it. A run
// whose files have different settings is then one run for each, so that no verdict depends on the
// other files that a hook names.
import { basename, dirname, resolve } from 'node:path';
import { append, uniqueBy } from '../append.js';
import { isKustomizationFile } from '../repository/kustomize/program.js';
import { findRepositoryRoot } from '../repository/files/root.js';
import { settingsFileName } from '../repository/files/settings-file.js';
import { readText } from '../repository/files/source-files.js';
import { describeOutsideLinks, type PathSearch } from './search-paths.js';
import { findNearestFile, findSettingsFile, hasSection } from './settings.js';
import { realPathOf } from './survey.js';
import type { ValidateCounts, ValidateOptions, ValidateReport } from './types.js';

export interface SettingsPart {
  readonly settingsFile: string | undefined;
  readonly paths: readonly string[];
  readonly kustomize: readonly string[];
  /** The files and directories that the user has named. Their CRDs apply to each part. */
  readonly roots: readonly string[];
}

const noSettings = '';

/** Returns undefined if all the files have the settings of the first path. */
export function splitBySettings(
  searches: readonly PathSearch[],
  given: ValidateOptions,
): SettingsPart[] | undefined {
  const [paths, kustomize] = [[given.paths ?? []].flat(), [given.kustomize ?? []].flat()];
  if (findNearestFile(resolve()) !== undefined) return undefined;
  // The search of one directory lists the settings below it, so most runs end here.
  const mayDiffer =
    searches.length > 1 ||
    searches.some(({ files }) => files.some((file) => basename(file) === settingsFileName));
  if (!mayDiffer) return undefined;

  const forValidate = (file: string | undefined): string =>
    file !== undefined && hasSection(readText(file)) ? file : noSettings;
  const first = forValidate(findSettingsFile([...paths, ...kustomize]));
  const byDirectory = new Map<string, string>();
  const groups = new Map<string, string[]>();
  for (const { files, directory: named } of searches)
    for (const file of files) {
      const directory = resolve(dirname(file));
      if (!byDirectory.has(directory))
        byDirectory.set(directory, forValidate(findSettingsAround(directory, named)));
      append(groups, byDirectory.get(directory), file);
    }
  if ([...groups.keys()].every((file) => file === first)) return undefined;
  if (paths.includes('-')) append(groups, first, '-');
  if (kustomize.length > 0 && !groups.has(first)) groups.set(first, []);
  const roots = searches.flatMap(({ directory, files }) => directory ?? files).map(realPathOf);
  return [...groups].map(([settingsFile, files]) => ({
    settingsFile: settingsFile === noSettings ? undefined : settingsFile,
    paths: files,
    kustomize: settingsFile === first ? kustomize : [],
    roots,
  }));
}

/** Without git, the search goes up as far as the directory that the user has named. */
const findSettingsAround = (directory: string, named: string | undefined): string | undefined =>
  findNearestFile(directory, findRepositoryRoot(directory) ?? resolve(named ?? directory));

export function mergeReports(
  all: readonly ValidateReport[],
  searches: readonly PathSearch[],
): ValidateReport {
  const files = new Set(all.flatMap((it) => it.files));
  // The objects of a kustomization may all be in a base elsewhere.
  const hasContent = (file: string): boolean => files.has(file) || isKustomizationFile(file);
  const errors = [
    ...[...searches, ...all].flatMap((it) => it.errors),
    ...searches
      .filter((it) => it.directory !== undefined && !it.files.some(hasContent))
      .map(({ path }) => `no Kubernetes objects in ${path}`),
  ];
  const warnings = [
    ...searches.flatMap(describeOutsideLinks),
    ...all.flatMap((it) => it.warnings ?? []),
  ];
  const notRendered = all.flatMap((it) => it.notRendered ?? []);
  const unusedValuesFiles = all.flatMap((it) => it.unusedValuesFiles ?? []);
  const unlistedFiles = all.flatMap((it) => it.unlistedFiles ?? []);
  return {
    ok: errors.length === 0 && all.every(({ ok }) => ok),
    kubernetesVersion: [...new Set(all.map((it) => it.kubernetesVersion))].join(', '),
    // A root may reach files of two parts.
    diagnostics: uniqueBy(
      all.flatMap((it) => it.diagnostics),
      (it) => JSON.stringify([it.file, it.range, it.message]),
    ),
    errors,
    ...(warnings.length > 0 && { warnings: [...new Set(warnings)] }),
    files: [...files],
    counts: all.map(({ counts }) => counts).reduce(addCounts),
    ...(notRendered.length > 0 && { notRendered }),
    ...(unlistedFiles.length > 0 && { unlistedFiles }),
    ...(unusedValuesFiles.length > 0 && { unusedValuesFiles }),
  };
}

function addCounts(a: ValidateCounts, b: ValidateCounts): ValidateCounts {
  const sums = new Map<string, number>(Object.entries(a));
  for (const [name, count] of Object.entries<number>({ ...b }))
    sums.set(name, (sums.get(name) ?? 0) + count);
  return { ...a, ...Object.fromEntries(sums) };
}
