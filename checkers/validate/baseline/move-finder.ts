// Lets an entry follow its object to another file, as after `git mv` or after a file was split.
// Findings may take an entry with the same code, object and field if the entry's file no longer has
// the object. They use up the entry's count, so a second copy of the object is still new.
import { dirname, resolve } from 'node:path';
import { groupBy } from '../../../runtime/collections.js';
import { isInWorkTree, portablePath } from '../../repository/files/root.js';
import { readText } from '../../repository/files/source-files.js';
import type { Inputs } from '../collect-inputs.js';
import { listChartsAround } from '../file-roles.js';
import { stdinName } from '../input.js';
import { realPathOf } from '../survey.js';
import type { Baseline } from './baseline-file.js';
import {
  hasObjectName,
  isGone,
  keyOf,
  kindOf,
  type Entry,
  type EntryName,
  type FindingGroup,
} from './entry.js';
import { findDocumentOf, identifyObject } from './written-objects.js';

/** Returns the part of a name that one type of move keeps, or nothing if that move does not apply. */
type MoveType = (name: EntryName) => string | undefined;

/** Paths are compared by at most this many of their last segments. */
const maxSegments = 6;

/** Identifies a mistake regardless of its file and its severity. */
const mistakeKeyOf = (name: EntryName): string =>
  keyOf({ ...name, file: undefined, severity: 'error' });

const isInFile = ({ file }: EntryName): boolean => file !== undefined && file !== stdinName;

/** An instance serves one call of `pair`. */
export class MoveFinder {
  readonly #baseline: Baseline;
  readonly #inputs: Inputs;
  /** How much of each entry's count has been given to findings. */
  readonly #usedCounts = new Map<Entry, number>();
  #unselectedFiles: { file: string; text: string }[] | undefined;

  constructor(baseline: Baseline, inputs: Inputs) {
    this.#baseline = baseline;
    this.#inputs = inputs;
  }

  /** Pairs findings that have no entry with entries that have no findings. */
  pair(groups: readonly FindingGroup[], unused: readonly Entry[]): Map<FindingGroup, Entry> {
    const moves = new Map<FindingGroup, Entry>();
    const entriesByMistake = groupBy(unused.filter(isInFile), mistakeKeyOf);
    const movable = groups.filter(({ name }) => isInFile(name));
    for (const [key, same] of groupBy(movable, ({ name }) => mistakeKeyOf(name))) {
      const entries = (entriesByMistake.get(key) ?? []).filter((it) => this.#hasLostObject(it));
      if (entries.length === 0) continue;
      // If two files fit an entry equally well, the one that was not named is the older copy.
      const pairs = this.#pairByPath([...this.#listUnselectedCopies(same), ...same], entries);
      for (const [group, entry] of pairs) if (group.findings.length > 0) moves.set(group, entry);
    }
    return moves;
  }

  /** Several files may have the same mistake in a Service `web`, so the most similar paths pair first. */
  #pairByPath(
    groups: readonly FindingGroup[],
    entries: readonly Entry[],
  ): Map<FindingGroup, Entry> {
    const pairs = new Map<FindingGroup, Entry>();
    for (const keptPartOf of this.#listMoveTypes()) {
      if (pairs.size === groups.length) break;
      const entriesByPart = groupBy(entries, keptPartOf);
      for (const group of groups.filter((it) => !pairs.has(it))) {
        const entry = this.#take(group, entriesByPart.get(keptPartOf(group.name)) ?? []);
        if (entry !== undefined) pairs.set(group, entry);
      }
    }
    return pairs;
  }

  #listMoveTypes(): MoveType[] {
    // Moving `k8s/shop` to `deploy/shop` keeps the last two segments of `k8s/shop/web.yaml`.
    const toOtherDirectory = Array.from(
      { length: maxSegments },
      (_, index): MoveType =>
        ({ file }) =>
          file
            ?.split('/')
            .slice(index - maxSegments)
            .join('/'),
    );
    const withinChartOrDirectory: MoveType = (name) => {
      const directory = dirname(this.#pathOf(name));
      return listChartsAround(directory)[0] ?? directory;
    };
    // Without an object's name, an entry such as that of a failed build would fit unrelated files.
    const toAnyFile: MoveType = ({ object }) => (hasObjectName({ object }) ? object : undefined);
    return [...toOtherDirectory, withinChartOrDirectory, toAnyFile];
  }

  /** Chooses one of the entries for a group, and deducts the group's count from it. */
  #take({ name, counts: { count } }: FindingGroup, entries: readonly Entry[]): Entry | undefined {
    const usedCountOf = (it: Entry): number => this.#usedCounts.get(it) ?? 0;
    const eligible = entries.filter((it) => it.severity === 'error' || name.severity === 'warning');
    const entry =
      eligible.find((it) => usedCountOf(it) + count === it.count) ??
      eligible.find((it) => usedCountOf(it) + count < it.count) ??
      // The object has moved and gained a mistake. Its entry accepts nothing, but is not outdated.
      eligible.find((it) => usedCountOf(it) === 0);
    if (entry !== undefined) this.#usedCounts.set(entry, usedCountOf(entry) + count);
    return entry;
  }

  /** Whether the entry's file certainly no longer has the object. The run need not have checked it. */
  #hasLostObject(entry: Entry): boolean {
    const path = this.#pathOf(entry);
    if (isGone(path)) return true;
    const { host, repositories } = this.#inputs;
    // A pull request can put any path into the baseline.
    const mayRead = repositories.some(({ repository }) => isInWorkTree(repository.root, path));
    if (entry.object === undefined || !mayRead) return false;
    if (host.roles.of(path) === 'chart-template')
      return hasOnlyOtherKinds(readText(path), kindOf(entry));
    if (!hasObjectName(entry)) return false;
    // A document without a name, such as a JSON patch, may still cause the mistake in the object.
    const objects = host.sources.objectsOf(path).map(identifyObject);
    return objects.every((it) => it !== undefined && it !== entry.object);
  }

  /**
   * A hook names only the changed files. If an earlier commit has moved an object, and this one
   * copies it, the entry belongs to the file that is not named. This returns a group without
   * findings for each such file, which competes for the entry as it would in a whole run.
   */
  #listUnselectedCopies(groups: readonly FindingGroup[]): FindingGroup[] {
    const { directory, entries } = this.#baseline;
    const copies = new Map<string, FindingGroup>();
    for (const group of groups.filter(({ name }) => hasObjectName(name)))
      for (const path of this.#findFilesWithSameDocument(group)) {
        const name = { ...group.name, file: portablePath(directory, path) };
        const key = keyOf(name);
        if (!entries.has(key)) copies.set(key, { ...group, key, name, findings: [] });
      }
    // A build also reports errors in files that are not named.
    for (const { name } of groups) copies.delete(keyOf(name));
    return [...copies.values()];
  }

  /** Returns the unselected files that have the very document which contains a group's findings. */
  #findFilesWithSameDocument({ findings: [first] }: FindingGroup): string[] {
    const files = (this.#unselectedFiles ??= readUnselectedFiles(this.#inputs));
    if (first === undefined || files.length === 0) return [];
    const { sources } = this.#inputs.host;
    const wanted = findDocumentOf(first.diagnostic, sources)?.document.text.trim();
    if (wanted === undefined) return [];
    return files
      .filter(({ text }) => text.includes(wanted))
      .map(({ file }) => file)
      .filter((file) => sources.documentsOf(file).some((it) => it.document.text.trim() === wanted));
  }

  #pathOf({ file = '' }: EntryName): string {
    return resolve(this.#baseline.directory, file);
  }
}

/** Whether a template spells out the kind of each of its objects, and none is the given one. */
function hasOnlyOtherKinds(template: string, kind: string): boolean {
  const kinds = Array.from(template.matchAll(/^kind: *["']?(\w*)/gm), ([, it]) => it);
  return kinds.length > 0 && kinds.every((it) => it !== '' && it !== kind);
}

function readUnselectedFiles({ repositories }: Inputs): { file: string; text: string }[] {
  return repositories.flatMap(({ files, selectedFiles, isSearched }) => {
    if (isSearched) return [];
    const selected = new Set(selectedFiles.map(realPathOf));
    return files
      .map(realPathOf)
      .filter((file) => !selected.has(file))
      .map((file) => ({ file, text: readText(file).replaceAll('\r\n', '\n') }));
  });
}
