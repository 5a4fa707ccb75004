// Finds a run's .frontdesk.yaml, and combines the settings under its key `validate` with the
// options that the caller has given. For example:
//
//   validate:
//     kubernetesVersion: "1.32"
//     crds: [vendor/crds]
//
// A flag such as --crds replaces the setting of that name. Paths in the file are relative to the
// file. They must stay inside the repository, because a pull request can change them.
import { existsSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { findMisspelled } from '../../client/diagnostics/wording.ts';
import { fallBackOnError } from '../fall-back-on-error.ts';
import type { Option } from '../option-table.ts';
import { downloadOptionTable } from '../repository/downloads/download-options.ts';
import { findRepositoryRoot, isInside, leadsOut } from '../repository/files/root.ts';
import { SettingsFile, settingsFileName } from '../repository/files/settings-file.ts';
import { readText } from '../repository/files/source-files.ts';
import { pathNameOf, workingDirectory } from '../repository/files/working-directory.ts';
import { validateOptionTable } from './option-table.ts';
import type { ValidateOptions } from './types.ts';

const baselineOptions = ['writeBaseline', 'pruneBaseline', 'noBaseline'] as const;

/**
 * The options that the file may set. A pull request can change the file, so it cannot choose the
 * inputs of a run, make it write a file, or permit a download.
 */
type Settings = Omit<
  ValidateOptions,
  | 'paths'
  | 'kustomize'
  | 'signal'
  | (typeof baselineOptions)[number]
  | keyof typeof downloadOptionTable
>;

export interface CombinedOptions {
  /** The given options, completed by the settings. */
  readonly options: ValidateOptions;
  /** The file that the settings come from, if any. */
  readonly settingsFile?: string;
  /**
   * The directory to which each option's patterns are relative. An option has an entry only if it
   * comes from the settings file.
   */
  readonly directories: {
    readonly exclude?: string;
    readonly ignore?: string;
    readonly preprocessed?: string;
  };
  /**
   * The repository root that each option's paths must stay inside. An option has an entry only if
   * it comes from the settings file, because a flag is trusted.
   */
  readonly bounds?: {
    readonly crds?: string;
    readonly schemaLocation?: string;
    readonly eachValues?: string;
  };
  /** The settings that would have no effect. They stop a command, and an editor shows them. */
  readonly misplacedSettings: readonly string[];
}

/**
 * Completes the given options with the settings file that applies to their paths.
 * @throws UsageError with the line of a mistake in the file.
 */
export function applySettings(given: ValidateOptions): Promise<CombinedOptions> {
  return applySettingsOf(
    findSettingsFile([given.paths ?? [], given.kustomize ?? []].flat()),
    given,
  );
}

/**
 * Whether a settings file has `validate:`, or a form such as `{ "validate":`, at any depth. The
 * text is not parsed, so that a syntax error in a file only for `try` does not stop `validate`.
 */
export const hasSection = (text: string): boolean =>
  /(?:^|[{,])[ \t"']*validate["']?[ \t]*:/m.test(text);

/** Like `applySettings`, for a file that the caller has found. */
export async function applySettingsOf(
  file: string | undefined,
  given: ValidateOptions,
): Promise<CombinedOptions> {
  const text = file === undefined ? '' : readText(file);
  if (file === undefined || !hasSection(text))
    return {
      options: given,
      directories: {},
      misplacedSettings: findMisplacedSettings(file, text),
    };
  const settingsFile = new SettingsFile(file);
  const isNotGiven = ([name]: [string, unknown]): boolean => Reflect.get(given, name) === undefined;
  const settings: Settings = Object.fromEntries(
    Object.entries(await readSettings(settingsFile)).filter(isNotGiven),
  );
  const directories = {
    ...('exclude' in settings && { exclude: dirname(file) }),
    ...('preprocessed' in settings && { preprocessed: dirname(file) }),
    ...('ignore' in settings && { ignore: dirname(file) }),
  };
  const bounds = {
    ...('eachValues' in settings && { eachValues: settingsFile.repositoryRoot }),
    ...('crds' in settings && { crds: settingsFile.repositoryRoot }),
    ...('schemaLocation' in settings && { schemaLocation: settingsFile.repositoryRoot }),
  };
  return {
    options: { ...given, ...settings },
    settingsFile: file,
    directories,
    bounds,
    misplacedSettings: [],
  };
}

/**
 * Returns the settings file of a run. The nearest file at or above the working directory wins, so
 * that a run on a few files has the same settings as `validate .`. The search starts at the first
 * path instead if there is no such file, or if that path is outside the working repository.
 */
export function findSettingsFile(paths: readonly string[]): string | undefined {
  const firstDirectory = findFirstDirectory(paths);
  const workingRoot = findRepositoryRoot('.');
  const isInWorkingRepository =
    findRepositoryRoot(firstDirectory) === workingRoot &&
    isInside(workingRoot ?? '.', firstDirectory);
  const workingSettings = isInWorkingRepository ? findNearestFile(resolve()) : undefined;
  return workingSettings ?? findNearestFile(firstDirectory);
}

/** Returns the first path, or its directory if it is a file, as an absolute path. */
export function findFirstDirectory(paths: readonly string[]): string {
  const path = paths.find((it) => it !== '-') ?? '.';
  const isDirectory = fallBackOnError(false, () => statSync(path).isDirectory());
  return resolve(isDirectory ? path : dirname(path));
}

/**
 * Searches for .frontdesk.yaml from `start` up to `top`, which is by default the repository root.
 */
export function findNearestFile(
  start: string,
  top = findRepositoryRoot(start) ?? start,
): string | undefined {
  for (let directory = start; ; directory = dirname(directory)) {
    const file = join(directory, settingsFileName);
    if (existsSync(file)) return pathNameOf(file);
    if (directory === top) return undefined;
  }
}

/** These keys are valid at the top level too, where they are settings of the command `try`. */
const sharedKeys = ['ignore', 'failOnWarning'];

/**
 * Describes the settings that seem to be for `validate` but have no effect: a file named `.yml`, a
 * typo such as `valdate:`, or a key such as `exclude:` at the top level.
 */
function findMisplacedSettings(file: string | undefined, text: string): string[] {
  if (file === undefined)
    return existsSync(join(workingDirectory(), '.frontdesk.yml'))
      ? [`rename .frontdesk.yml to ${settingsFileName}`]
      : [];
  const topLevelKeys = Array.from(text.matchAll(/^\w+(?=:)/gm), ([key]) => key);
  return topLevelKeys.flatMap((key) => {
    if (findMisspelled(key, ['validate']) !== undefined)
      return `${file} has "${key}"; did you mean "validate"?`;
    // The options for downloads and the baseline work only as flags, so they are not settings.
    const isSetting =
      Object.hasOwn(validateOptionTable, key) &&
      !Object.hasOwn(downloadOptionTable, key) &&
      ![...sharedKeys, ...baselineOptions].includes(key);
    return isSetting ? `${file} has "${key}", which belongs under "validate"` : [];
  });
}

/**
 * Returns the settings under `validate`, with the paths of `crds` and `schemaLocation` resolved.
 */
async function readSettings(file: SettingsFile): Promise<Settings> {
  const { validate: settings = {} } = file.read<{ validate?: Settings }>();
  // Each value is parsed here only so that a mistake is reported with its line in the file.
  for (const [name, { parse, parseEach }] of Object.entries<Option>(validateOptionTable)) {
    const value: unknown = Reflect.get(settings, name);
    const texts = [value].flat().filter((it) => typeof it === 'string');
    await file.parseEach(['validate', name], texts, (text) => (parseEach ?? parse)?.(text));
  }
  const toPath = (pattern: string): string => {
    // `requirePath` rejects a URL and a path such as `../../etc`. The test below also follows
    // symbolic links.
    file.requirePath(pattern);
    const path = file.resolvePath(pattern);
    if (existsSync(path) && leadsOut(file.repositoryRoot, path))
      throw new Error('it leaves the repository');
    return path;
  };
  // `ecosystem` and `default` are keywords of --schema-location, and not paths.
  const toLocation = (text: string): string =>
    text === 'ecosystem' || text === 'default' ? text : toPath(text);
  return {
    ...settings,
    crds: await file.parseEach(['validate', 'crds'], settings.crds, toPath),
    schemaLocation: await file.parseEach(
      ['validate', 'schemaLocation'],
      settings.schemaLocation,
      toLocation,
    ),
  };
}
