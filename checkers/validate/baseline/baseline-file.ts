// Finds, reads and writes .frontdesk-baseline.yaml.
import { existsSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.js';
import { diagnosticCodes } from '../../../client/diagnostics/codes.js';
import { groupBy } from '../../../runtime/collections.js';
import { compareAscending } from '../../../runtime/compare.js';
import { didYouMean } from '../../../runtime/suggest.js';
import { syncPath } from '../../../runtime/sync-path.js';
import { baselineFileName } from '../../repository/files/find-files.js';
import {
  findRepositoryRoot,
  isInside,
  resolveLinks,
  withParents,
} from '../../repository/files/root.js';
import { SettingsError, SettingsFile } from '../../repository/files/settings-file.js';
import { readText } from '../../repository/files/source-files.js';
import { pathNameOf, workingDirectory } from '../../repository/files/working-directory.js';
import { indexEntries, keyOf, type Entry } from './entry.js';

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
 * Returns the place of the baseline, which need not exist.
 * @param checked The absolute directory of the first checked path.
 */
export function locateBaseline(settingsFile: string | undefined, checked: string): string {
  const directory =
    settingsFile === undefined
      ? (findRepositoryRoot(checked) ?? findRootWithoutGit(checked))
      : dirname(settingsFile);
  return pathNameOf(resolve(directory, baselineFileName));
}

/** If a directory with settings has no baseline, the nearest one above it in the repository is read. */
export function findNearestBaseline(file: string): string {
  const directory = resolve(dirname(file));
  const root = findRepositoryRoot(directory) ?? directory;
  const candidates = withParents(directory)
    .filter((it) => isInside(root, it))
    .map((it) => pathNameOf(join(it, baselineFileName)));
  return candidates.find((it) => existsSync(it)) ?? file;
}

const findRootWithoutGit = (checked: string): string =>
  withParents(checked).find((it) => existsSync(join(it, baselineFileName))) ??
  (isInside(workingDirectory(), checked) ? workingDirectory() : checked);

interface EntryField {
  readonly expected: string;
  readonly isValid: (value: Json | undefined) => boolean;
}

const isCount = (value: Json | undefined): boolean => Number.isInteger(value) && Number(value) > 0;

const optionalString: EntryField = {
  expected: 'a string',
  isValid: (it) => it === undefined || typeof it === 'string',
};

/** The fields are written in this order. */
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
  ['allTemplates', { expected: 'true', isValid: (it) => it === undefined || it === true }],
  ['count', { expected: 'a positive integer', isValid: isCount }],
  ['builds', { expected: 'a positive integer', isValid: (it) => it === undefined || isCount(it) }],
]);
const fieldNames: readonly string[] = [...entryFields.keys()];

/**
 * A file that does not exist has no entries.
 * @throws UsageError with the line of the first mistake.
 */
export function readBaseline(file: string): Baseline {
  if (!existsSync(file)) return createBaseline(file);
  const source = openBaseline(file);
  const value = source.readValue();
  const { keys } = source;
  if (!isJsonObject(value) || keys.join() !== 'accepted')
    throw source.errorAt(
      keys.filter((it) => it !== 'accepted').slice(0, 1),
      'expected a map with only the key "accepted"',
    );
  const items = value['accepted'] ?? [];
  if (!Array.isArray(items)) throw source.errorAt(['accepted'], '"accepted" must be a list');
  return createBaseline(
    file,
    items.map((it, index) => toEntry(it, index, source)),
  );
}

function openBaseline(file: string): SettingsFile {
  try {
    return new SettingsFile(file);
  } catch (error) {
    if (!(error instanceof SettingsError)) throw error;
    const line =
      readText(file)
        .split('\n')
        .findIndex((it) => it.startsWith('<<<<<<<')) + 1;
    if (line === 0) throw error;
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
  JSON.stringify(value).replaceAll(
    unsafeCharacter,
    (it) => `\\u${it.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

/** An entry has one line, so that a merge cannot mix the fields of two. */
function formatEntry(entry: Entry): string {
  const fields = [...entryFields.keys()].flatMap((name) => {
    const value = entry[name];
    return value === undefined ? [] : `${name}: ${formatValue(value)}`;
  });
  return `  - {${fields.join(', ')}}\n`;
}

/** Directories with different settings are checked separately, so one file may get several updates. */
export function applyUpdates(all: readonly BaselineUpdate[]): Baseline[] {
  return Array.from(
    groupBy(all, ({ baseline }) => baseline.file),
    ([file, updates]) => {
      const removedKeys = new Set(updates.flatMap(({ removed }) => removed.map(keyOf)));
      const kept = updates
        .flatMap(({ baseline }) => [...baseline.entries.values()])
        .filter((it) => !removedKeys.has(keyOf(it)));
      return createBaseline(file, [...kept, ...updates.flatMap(({ added }) => added)]);
    },
  );
}

/** Writes temporary files and then renames them, so that a failed write changes no baseline. @throws Error */
export function writeBaselines(baselines: readonly Baseline[]): void {
  const temporaryOf = (file: string): string => `${file}.${process.pid}.tmp`;
  try {
    for (const { file, entries } of baselines) {
      const lines = [...entries]
        .sort(([a], [b]) => compareAscending(a, b))
        .map(([, it]) => formatEntry(it));
      writeFileSync(temporaryOf(file), header + lines.join(''), { flag: 'wx' });
      syncPath(temporaryOf(file));
    }
    for (const { file } of baselines) renameSync(temporaryOf(file), file);
  } finally {
    for (const { file } of baselines) rmSync(temporaryOf(file), { force: true });
  }
}
