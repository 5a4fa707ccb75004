// Finds, reads and writes .frontdesk-baseline.yaml, the file of the findings that a repository has
// accepted. Each line of its list is an `Entry`:
//
//   accepted:
//     - {file: "web.yaml", code: "unknown-field", severity: "error", object: "Pod/web", count: 1}
import { existsSync, lstatSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.ts';
import { diagnosticCodes } from '../../../client/diagnostics/codes.ts';
import { compareAscending } from '../../../runtime/collections/compare.ts';
import { didYouMean } from '../../../runtime/text/suggest.ts';
import { writeOutput } from '../../../runtime/files/write-output.ts';
import { baselineFileName } from '../../repository/files/find-files.ts';
import {
  findRepositoryRoot,
  isInside,
  resolveLinks,
  withParents,
} from '../../repository/files/root.ts';
import { SettingsError, SettingsFile } from '../../repository/files/settings-file.ts';
import { readText } from '../../repository/files/source-files.ts';
import { pathNameOf, workingDirectory } from '../../repository/files/working-directory.ts';
import { indexEntries, keyOf, type Entry } from './entry.ts';
import { toUnicodeEscape } from '../../../runtime/text/sanitize.ts';

export interface Baseline {
  readonly file: string;
  /** The real path of the file's directory, to which the entries' files are relative. */
  readonly directory: string;
  /** Each entry is stored under its `keyOf`. */
  readonly entries: ReadonlyMap<string, Entry>;
}

/** A change to a baseline. An entry that is both removed and added stays, with the added counts. */
export interface BaselineUpdate {
  readonly baseline: Baseline;
  readonly removed: readonly Entry[];
  readonly added: readonly Entry[];
}

export const createBaseline = (file: string, entries: readonly Entry[] = []): Baseline => ({
  file,
  directory: resolveLinks(dirname(file)),
  entries: indexEntries(entries),
});

/**
 * Returns the path at which a baseline is written: beside the settings file, or else at the root of
 * the repository. The file need not exist.
 * @param checkedDirectory The absolute directory of the first checked path.
 */
export function locateBaseline(settingsFile: string | undefined, checkedDirectory: string): string {
  const directory =
    settingsFile === undefined
      ? (findRepositoryRoot(checkedDirectory) ?? findRootWithoutGit(checkedDirectory))
      : dirname(settingsFile);
  return pathNameOf(resolve(directory, baselineFileName));
}

/**
 * Outside a git repository, the root is the nearest directory with a baseline. If there is none, it
 * is the working directory, or `checkedDirectory` if that lies outside the working directory.
 */
const findRootWithoutGit = (checkedDirectory: string): string =>
  withParents(checkedDirectory).find((it) => existsSync(join(it, baselineFileName))) ??
  (isInside(workingDirectory(), checkedDirectory) ? workingDirectory() : checkedDirectory);

/**
 * Returns the path of the baseline to read. A subdirectory may have its own settings but no baseline,
 * and then uses the nearest one above it in the repository.
 * @param file The result of `locateBaseline`, which is returned if no baseline exists.
 */
export function findNearestBaseline(file: string): string {
  const directory = resolve(dirname(file));
  const root = findRepositoryRoot(directory) ?? directory;
  const candidates = withParents(directory)
    .filter((it) => isInside(root, it))
    .map((it) => pathNameOf(join(it, baselineFileName)));
  return candidates.find((it) => existsSync(it)) ?? file;
}

interface EntryField {
  /** Completes the error message `"count" must be …`. */
  readonly expected: string;
  readonly isValid: (value: Json | undefined) => boolean;
}

const isCount = (value: Json | undefined): boolean => Number.isInteger(value) && Number(value) > 0;

const optionalString: EntryField = {
  expected: 'a string',
  isValid: (it) => it === undefined || typeof it === 'string',
};

/** The fields of an entry, in the order in which they are written. */
const entryFields = new Map<keyof Entry, EntryField>([
  ['file', optionalString],
  [
    'code',
    {
      expected: 'the code of a diagnostic',
      isValid: (it) => typeof it === 'string' && Object.hasOwn(diagnosticCodes, it),
    },
  ],
  [
    'severity',
    { expected: 'error or warning', isValid: (it) => it === 'error' || it === 'warning' },
  ],
  ['object', optionalString],
  ['field', optionalString],
  ['fingerprint', optionalString],
  ['allTemplates', { expected: 'true', isValid: (it) => it === undefined || it === true }],
  ['count', { expected: 'a positive integer', isValid: isCount }],
  ['builds', { expected: 'a positive integer', isValid: (it) => it === undefined || isCount(it) }],
]);
const fieldNames: readonly string[] = [...entryFields.keys()];

/**
 * Reads and validates a baseline. A file that does not exist has no entries.
 * @throws UsageError with the line of the first mistake.
 */
export function readBaseline(file: string): Baseline {
  if (!existsSync(file)) return createBaseline(file);
  const source = openBaseline(file);
  const value = source.readValue();
  const { keys } = source;
  if (!isJsonObject(value) || keys.join() !== 'accepted') {
    const firstUnknownKey = keys.filter((it) => it !== 'accepted').slice(0, 1);
    throw source.errorAt(firstUnknownKey, 'expected a map with only the key "accepted"');
  }
  const items = value['accepted'] ?? [];
  if (!Array.isArray(items)) throw source.errorAt(['accepted'], '"accepted" must be a list');
  return createBaseline(
    file,
    items.map((it, index) => toEntry(it, index, source)),
  );
}

/** Parses the file. If a merge conflict is why that fails, the error says how to resolve it. */
function openBaseline(file: string): SettingsFile {
  try {
    return new SettingsFile(file);
  } catch (error) {
    if (!(error instanceof SettingsError)) throw error;
    const markerIndex = readText(file)
      .split('\n')
      .findIndex((it) => it.startsWith('<<<<<<<'));
    if (markerIndex === -1) throw error;
    const line = markerIndex + 1;
    const remedy =
      'remove the markers, keep the entries of both sides, and run validate with --prune-baseline';
    throw new SettingsError(`${file}, line ${line}: unresolved merge conflict; ${remedy}`, line);
  }
}

function toEntry(item: Json, index: number, source: SettingsFile): Entry {
  const path = ['accepted', index];
  if (!isJsonObject(item)) throw source.errorAt(path, 'an entry must be a map');
  const unknown = Object.keys(item).find((key) => !fieldNames.includes(key));
  if (unknown !== undefined)
    throw source.errorAt(
      [...path, unknown],
      `unknown field "${unknown}"${didYouMean(unknown, fieldNames)}`,
    );
  for (const [name, { expected, isValid }] of entryFields)
    if (!isValid(item[name]))
      throw source.errorAt([...path, name], `"${name}" must be ${expected}`);
  // A `missing-schema` entry accepts a kind in all files, so it names only that kind, in `object`.
  const required = item['code'] === 'missing-schema' ? 'object' : 'file';
  if (item[required] === undefined) throw source.errorAt(path, `the entry has no "${required}"`);
  // Safe because each field has been checked.
  return item as unknown as Entry;
}

const header = `# The findings that frontdesk validate accepts. Drop outdated ones with --prune-baseline.
accepted:
`;

/** JSON leaves these characters as they are, but YAML forbids them or reads them as line breaks. */
const unsafeCharacter = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g;

const formatValue = (value: string | number | boolean): string =>
  JSON.stringify(value).replaceAll(unsafeCharacter, toUnicodeEscape);

/** Writes an entry on one line, so that a git merge cannot mix the fields of two entries. */
function formatEntry(entry: Entry): string {
  const fields = [...entryFields.keys()].flatMap((name) => {
    const value = entry[name];
    return value === undefined ? [] : `${name}: ${formatValue(value)}`;
  });
  return `  - {${fields.join(', ')}}\n`;
}

/**
 * Returns the new content of each updated baseline. Directories with different settings are checked
 * separately, and may share a baseline, so one file may get several updates.
 */
export function applyUpdates(allUpdates: readonly BaselineUpdate[]): Baseline[] {
  return Array.from(
    Map.groupBy(allUpdates, ({ baseline }) => baseline.file),
    ([file, updates]) => {
      const removedKeys = new Set(updates.flatMap(({ removed }) => removed.map(keyOf)));
      const kept = updates
        .flatMap(({ baseline }) => [...baseline.entries.values()])
        .filter((it) => !removedKeys.has(keyOf(it)));
      return createBaseline(file, [...kept, ...updates.flatMap(({ added }) => added)]);
    },
  );
}

/** @throws Error if a file cannot be written. That file is then unchanged. */
export async function writeBaselines(baselines: readonly Baseline[]): Promise<void> {
  for (const { file, entries } of baselines) {
    if (lstatSync(file, { throwIfNoEntry: false })?.isSymbolicLink() === true)
      checkLinkTarget(file);
    const lines = [...entries]
      .sort(([a], [b]) => compareAscending(a, b))
      .map(([, it]) => formatEntry(it));
    await writeOutput(file, header + lines.join(''), { holdsSecrets: false });
  }
}

/** A pull request can add a link to any file of the machine, so its target must be a baseline. */
function checkLinkTarget(file: string): void {
  if (!existsSync(file))
    throw new Error(`cannot write ${file}: it is a link to a missing file; delete it`);
  readBaseline(file);
}
