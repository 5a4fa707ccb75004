// Splits a run whose files have different settings, and merges the reports of the parts. If the
// working directory has no .frontdesk.yaml, each file uses the nearest one above it. For example,
// `validate shop/a.yaml wiki/b.yaml` may become two parts. A file's verdict then does not depend on
// which other files are named with it.
import { basename, dirname, resolve } from 'node:path';
import { getOrCompute, uniqueBy } from '../../runtime/collections.js';
import { isKustomizationFile } from '../repository/kustomize/program.js';
import { findRepositoryRoot } from '../repository/files/root.js';
import { settingsFileName } from '../repository/files/settings-file.js';
import { readText } from '../repository/files/source-files.js';
import { describeOutsideLinks, type PathSearch } from './search-paths.js';
import { findNearestFile, findSettingsFile, hasSection } from './settings.js';
import { realPathOf } from './survey.js';
import type { ValidateCounts, ValidateReport, Diagnostic } from './types.js';
import { describeEmpty } from './unchecked-parts.js';

export interface SettingsPart {
  readonly settingsFile: string | undefined;
  readonly paths: readonly string[];
  readonly kustomize: readonly string[];
  /** The files and directories that the user has named. Their CRDs apply to each part. */
  readonly roots: readonly string[];
}

/** Groups the files by their settings file. The files without one have the key undefined. */
function groupBySettings(searches: readonly PathSearch[]): Map<string | undefined, string[]> {
  const byDirectory = new Map<string, string | undefined>();
  const groups = new Map<string | undefined, string[]>();
  for (const { files, directory: named } of searches)
    for (const file of files) {
      const directory = resolve(dirname(file));
      const find = (): string | undefined => ifForValidate(findSettingsAround(directory, named));
      getOrCompute(groups, getOrCompute(byDirectory, directory, find), () => []).push(file);
    }
  return groups;
}

const ifForValidate = (file: string | undefined): string | undefined =>
  file !== undefined && hasSection(readText(file)) ? file : undefined;

/**
 * A quick test of whether the files can have different settings. They cannot if the working
 * directory has settings, or if the only named path contains no settings file.
 */
const mayDiffer = (searches: readonly PathSearch[]): boolean =>
  findNearestFile(resolve()) === undefined &&
  (searches.length > 1 ||
    searches.some(({ files }) => files.some((file) => basename(file) === settingsFileName)));

/** A run is `whole` if all its files have the settings of its first path. */
type RunPlan =
  | { readonly type: 'whole' }
  | { readonly type: 'split'; readonly parts: SettingsPart[] };

export function planBySettings(
  searches: readonly PathSearch[],
  { paths, kustomize }: Pick<SettingsPart, 'paths' | 'kustomize'>,
): RunPlan {
  if (!mayDiffer(searches)) return { type: 'whole' };
  const main = ifForValidate(findSettingsFile([...paths, ...kustomize]));
  const groups = groupBySettings(searches);
  if ([...groups.keys()].every((file) => file === main)) return { type: 'whole' };

  // Standard input and the arguments of -k have the settings of the first path.
  const stdin = paths.filter((path) => path === '-');
  if (stdin.length + kustomize.length > 0) getOrCompute(groups, main, () => []).push(...stdin);
  const roots = searches.flatMap(({ directory, files }) => directory ?? files).map(realPathOf);
  const parts = [...groups].map(([settingsFile, files]) => ({
    settingsFile,
    paths: files,
    kustomize: settingsFile === main ? kustomize : [],
    roots,
  }));
  return { type: 'split', parts };
}

/** Searches upward as far as the repository root, or without git as far as the named directory. */
const findSettingsAround = (directory: string, named: string | undefined): string | undefined =>
  findNearestFile(directory, findRepositoryRoot(directory) ?? resolve(named ?? directory));

export function mergeReports(
  all: readonly ValidateReport[],
  searches: readonly PathSearch[],
): ValidateReport {
  const uncheckedFiles = all.flatMap((it) => it.uncheckedFiles ?? []);
  const files = new Set(all.flatMap((it) => it.files));
  // A named directory is an error if it has no content. A kustomization counts as content, because
  // all its objects may be in a base elsewhere.
  const hasContent = (file: string): boolean =>
    files.has(file) || isKustomizationFile(file) || uncheckedFiles.some((it) => it.file === file);
  const notRendered = all.flatMap((it) => it.notRendered ?? []);
  const errors = [
    ...[...searches, ...all].flatMap((it) => it.errors),
    ...searches
      .filter((it) => it.directory !== undefined && !it.files.some(hasContent))
      .map(({ path }) => describeEmpty(path, notRendered)),
  ];
  const warnings = [
    ...searches.flatMap(describeOutsideLinks),
    ...all.flatMap((it) => it.warnings ?? []),
  ];
  const accepted = withoutRepeats(all.flatMap((it) => it.accepted ?? []));
  const newlyAccepted = withoutRepeats(all.flatMap((it) => it.newlyAccepted ?? []));
  const unusedValuesFiles = all.flatMap((it) => it.unusedValuesFiles ?? []);
  const unrenderedTemplates = all.flatMap((it) => it.unrenderedTemplates ?? []);
  const excusedFiles = all.flatMap((it) => it.excusedFiles ?? []);
  const unlistedFiles = all.flatMap((it) => it.unlistedFiles ?? []);
  return {
    ok: errors.length === 0 && all.every(({ ok }) => ok),
    kubernetesVersion: [...new Set(all.map((it) => it.kubernetesVersion))].join(', '),
    diagnostics: withoutRepeats(all.flatMap((it) => it.diagnostics)),
    ...(accepted.length > 0 && { accepted }),
    ...(newlyAccepted.length > 0 && { newlyAccepted }),
    errors,
    ...(warnings.length > 0 && { warnings: [...new Set(warnings)] }),
    files: [...files],
    counts: {
      ...all.map(({ counts }) => counts).reduce(addCounts),
      ...(accepted.length > 0 && { acceptedDiagnostics: accepted.length }),
    },
    ...(notRendered.length > 0 && { notRendered }),
    ...(unrenderedTemplates.length > 0 && { unrenderedTemplates }),
    ...(excusedFiles.length > 0 && { excusedFiles }),
    ...(unlistedFiles.length > 0 && { unlistedFiles }),
    ...(unusedValuesFiles.length > 0 && { unusedValuesFiles }),
    ...(uncheckedFiles.length > 0 && { uncheckedFiles }),
  };
}

/** Removes the duplicates that arise if two parts build the same root. */
const withoutRepeats = (diagnostics: readonly Diagnostic[]): Diagnostic[] =>
  uniqueBy(diagnostics, (it) => JSON.stringify([it.file, it.range, it.message]));

function addCounts(a: ValidateCounts, b: ValidateCounts): ValidateCounts {
  const sums = new Map<string, number>(Object.entries(a));
  for (const [name, count] of Object.entries<number>({ ...b }))
    sums.set(name, (sums.get(name) ?? 0) + count);
  return { ...a, ...Object.fromEntries(sums) };
}
