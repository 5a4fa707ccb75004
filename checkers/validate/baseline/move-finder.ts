// Lets an entry follow its object to another file, as after `git mv` or after a file was split.
// Findings may take an entry with the same code, object and field if the entry's file no longer has
// the object. They use up the entry's count, so a second copy of the object is still new.
import { dirname, resolve } from 'node:path';
import { groupBy } from '../../../runtime/collections.js';
import { isInWorkTree } from '../../repository/files/root.js';
import { readText } from '../../repository/files/source-files.js';
import type { Inputs } from '../collect-inputs.js';
import { listChartsAround } from '../file-roles.js';
import { stdinName } from '../input.js';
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
import { identifyObject } from './written-objects.js';

/** Returns the part of a name that stays the same in one type of move, such as the file's name. */
type PartOfName = (name: EntryName) => string | undefined;

/** Paths are compared by at most this many of their last segments. */
const maxSegments = 6;

/** Identifies a mistake regardless of its file and its severity. */
const mistakeKeyOf = (name: EntryName): string =>
  keyOf({ ...name, file: undefined, severity: 'error' });

const lastSegmentsOf = ({ file = '' }: EntryName, count: number): string =>
  file.split('/').slice(-count).join('/');

const isInFile = ({ file }: EntryName): boolean => file !== undefined && file !== stdinName;

/** An instance serves one call of `pair`. */
export class MoveFinder {
  readonly #baseline: Baseline;
  readonly #inputs: Inputs;
  /** How much of each entry's count has been given to findings. */
  readonly #usedCounts = new Map<Entry, number>();
  readonly #earlierFiles: ReadonlySet<string>;

  /** @param earlierFiles The files that existed when the baseline was last committed. */
  constructor(baseline: Baseline, inputs: Inputs, earlierFiles: ReadonlySet<string> = new Set()) {
    this.#earlierFiles = earlierFiles;
    this.#baseline = baseline;
    this.#inputs = inputs;
  }

  /** Pairs findings that have no entry with entries that have no findings. Earlier groups win a tie. */
  pair(groups: readonly FindingGroup[], unused: readonly Entry[]): Map<FindingGroup, Entry> {
    const moves = new Map<FindingGroup, Entry>();
    const entriesByMistake = groupBy(unused.filter(isInFile), mistakeKeyOf);
    const movable = groups.filter(({ name }) => isInFile(name));
    for (const [key, same] of groupBy(movable, ({ name }) => mistakeKeyOf(name))) {
      const entries = (entriesByMistake.get(key) ?? []).filter((it) => this.#hasLostObject(it));
      if (entries.length === 0) continue;
      for (const [group, entry] of this.#pairByPath(same, entries)) moves.set(group, entry);
    }
    return moves;
  }

  /** Several files may have the same mistake in a Service `web`, so the most similar paths pair first. */
  #pairByPath(
    groups: readonly FindingGroup[],
    entries: readonly Entry[],
  ): Map<FindingGroup, Entry> {
    const pairs = new Map<FindingGroup, Entry>();
    for (const keptPartOf of this.#listKeptParts(entries.every(hasObjectName))) {
      if (pairs.size === groups.length) break;
      const entriesByPart = groupBy(entries, keptPartOf);
      for (const group of groups.filter((it) => !pairs.has(it))) {
        const entry = this.#take(group, entriesByPart.get(keptPartOf(group.name)) ?? []);
        if (entry !== undefined) pairs.set(group, entry);
      }
    }
    return pairs;
  }

  /** Lists what an entry and a finding must have in common, from the most to the least. */
  #listKeptParts(isNamedObject: boolean): PartOfName[] {
    const parts: PartOfName[] = [];
    // Moving `k8s/shop` to `deploy/shop` keeps the last two segments of `k8s/shop/web.yaml`.
    for (let count = maxSegments; count > 0; count--) parts.push((it) => lastSegmentsOf(it, count));
    parts.push((it) => this.#chartOrDirectoryOf(it));
    // A named object may move to any file. The entry of a failed build would fit unrelated ones.
    if (isNamedObject) parts.push(({ object }) => object);
    return parts;
  }

  /** Chooses one of the entries for a group, and deducts the group's count from it. */
  #take({ name, counts: { count } }: FindingGroup, entries: readonly Entry[]): Entry | undefined {
    const usedCountOf = (it: Entry): number => this.#usedCounts.get(it) ?? 0;
    const eligible = entries
      .filter((it) => it.severity === 'error' || name.severity === 'warning')
      .filter((it) => !this.#areUnrelated(it, name));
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
   * Many files are called `values.yaml` or `kustomization.yaml`. If two of them have existed at the
   * same time, the entry of the deleted one does not go to the other, unless it names an object.
   */
  #areUnrelated(entry: Entry, name: EntryName): boolean {
    return (
      !hasObjectName(entry) &&
      [entry, name].every((it) => this.#earlierFiles.has(this.#pathOf(it))) &&
      this.#chartOrDirectoryOf(entry) !== this.#chartOrDirectoryOf(name)
    );
  }

  #chartOrDirectoryOf(name: EntryName): string {
    const directory = dirname(this.#pathOf(name));
    return listChartsAround(directory)[0] ?? directory;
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
