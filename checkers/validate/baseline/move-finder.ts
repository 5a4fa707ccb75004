// Lets a baseline entry follow its object to another file, as after `git mv` or after a file was
// split. `findMoves` pairs the findings that have no entry with the entries that have no finding.
//
// For example, the baseline accepts a typo of the Service `web` in both `k8s/dev/web.yaml` and
// `k8s/prod/web.yaml`, and the user renames `k8s` to `deploy`:
//
// 1. Findings and entries are grouped by mistake: the code, the object and the field, but not the file.
// 2. An entry is a candidate if its file no longer has the object. Here, both files are gone.
// 3. Similar paths are paired first, so `deploy/dev/web.yaml` gets the entry of `k8s/dev/web.yaml`.
// 4. Each pairing uses up the entry's count, so a third copy of the Service gets no entry, and fails.
//
// A "nameless" entry has no object name, so it fits many files and has stricter rules. Examples are
// the entries for a chart's output, which record only a kind, and those for a failed build.
import { dirname, resolve } from 'node:path';
import { groupBy } from '../../../runtime/collections.js';
import { isInWorkTree } from '../../repository/files/root.js';
import { readText } from '../../repository/files/source-files.js';
import type { Inputs } from '../collect-inputs.js';
import { listChartsAround } from '../file-roles.js';
import { stdinName } from '../input.js';
import {
  hasObjectName,
  isGone,
  keyOf,
  kindOf,
  type Entry,
  type EntryId,
  type FindingGroup,
} from './entry.js';
import { identifyObject } from './written-objects.js';

export interface MoveContext {
  /** The directory to which the files of entries are relative. */
  readonly baselineDirectory: string;
  readonly inputs: Inputs;
  /** The real paths of the files that existed when the baseline was last committed. */
  readonly earlierFiles: ReadonlySet<string>;
}

/** An entry whose object has left its file. */
interface Candidate {
  readonly entry: Entry;
  /** The part of the entry's count that no findings have used yet. */
  remainingCount: number;
}

/** One way in which an object can move. A finding fits an entry if both have the same `keptPart`. */
interface MoveType {
  /** Returns what this type of move leaves unchanged, such as the name of the file. */
  readonly keptPart: (id: EntryId, context: MoveContext) => string | undefined;
  readonly allowsNamelessEntry: boolean;
}

/** The types of moves, in the order in which they are tried. */
const moveTypes: readonly MoveType[] = [
  // A directory has moved, which keeps the last segments of each path, such as `dev/web.yaml`. The
  // more segments are equal, the better the fit.
  ...[6, 5, 4, 3, 2, 1].map((segmentCount): MoveType => ({
    keptPart: ({ file = '' }) => file.split('/').slice(-segmentCount).join('/'),
    allowsNamelessEntry: true,
  })),
  // A file was renamed or split within its chart or directory.
  { keptPart: chartOrDirectoryOf, allowsNamelessEntry: true },
  // The object has moved to any other file, so only its kind and name identify it.
  { keptPart: ({ object }) => object, allowsNamelessEntry: false },
];

/**
 * Returns the entry of each group of findings that has moved.
 * @param groups The findings without an entry. If two groups fit equally well, the first one wins.
 * @param unusedEntries The entries without a finding.
 */
export function findMoves(
  groups: readonly FindingGroup[],
  unusedEntries: readonly Entry[],
  context: MoveContext,
): Map<FindingGroup, Entry> {
  const entriesByMistake = groupBy(unusedEntries.filter(isInFile), mistakeKeyOf);
  const groupsByMistake = groupBy(
    groups.filter(({ id }) => isInFile(id)),
    ({ id }) => mistakeKeyOf(id),
  );
  const moves = new Map<FindingGroup, Entry>();
  for (const [mistake, groupsOfMistake] of groupsByMistake) {
    const candidates = (entriesByMistake.get(mistake) ?? [])
      .filter((entry) => hasObjectLeftFile(entry, context))
      .map((entry) => ({ entry, remainingCount: entry.count }));
    for (const [group, entry] of pairBySimilarPath(groupsOfMistake, candidates, context))
      moves.set(group, entry);
  }
  return moves;
}

/** Neither standard input nor a kind without a schema has a file that could move. */
const isInFile = ({ file }: EntryId): boolean => file !== undefined && file !== stdinName;

/** Returns a key that is equal for the same mistake in any file, as an error or as a warning. */
const mistakeKeyOf = (id: EntryId): string => keyOf({ ...id, file: undefined, severity: 'error' });

/** Whether the entry's file certainly no longer has the object. The run need not have checked it. */
function hasObjectLeftFile(entry: Entry, context: MoveContext): boolean {
  const path = pathOf(entry, context);
  if (isGone(path)) return true;
  const { host, repositories } = context.inputs;
  // A pull request can put any path into the baseline, so no file outside the repository is read.
  // The baseline's directory is a root too, because a run with only -k has no `repositories`.
  const roots = [context.baselineDirectory, ...repositories.map((it) => it.repository.root)];
  const mayRead = roots.some((root) => isInWorkTree(root, path));
  // An entry without an object, as for a failed build, stays with its file while that exists.
  if (entry.object === undefined || !mayRead) return false;
  if (host.roles.of(path) === 'chart-template')
    return hasOnlyOtherKinds(readText(path), kindOf(entry));
  // A nameless entry outside a template is about values, whose text does not show what they render.
  if (!hasObjectName(entry)) return false;
  // A document without a name, such as a JSON patch, may still cause the mistake in the object.
  const objects = host.sources.objectsOf(path).map(identifyObject);
  return objects.every((object) => object !== undefined && object !== entry.object);
}

/** Whether a template has `kind:` lines, and each of them spells out another kind than `kind`. */
function hasOnlyOtherKinds(template: string, kind: string): boolean {
  // `kind: Service` gives `Service`, and `kind: {{ .Values.kind }}` gives an empty string.
  const literalKinds = Array.from(template.matchAll(/^kind: *["']?(\w*)/gm), ([, word]) => word);
  return literalKinds.length > 0 && literalKinds.every((it) => it !== '' && it !== kind);
}

/** Pairs the groups and the candidates of one mistake, with one pass for each type of move. */
function pairBySimilarPath(
  groups: readonly FindingGroup[],
  candidates: readonly Candidate[],
  context: MoveContext,
): Map<FindingGroup, Entry> {
  const pairs = new Map<FindingGroup, Entry>();
  // All candidates have the same `object`, so either all or none are nameless.
  const isNameless = candidates.some(({ entry }) => !hasObjectName(entry));
  for (const { keptPart, allowsNamelessEntry } of moveTypes) {
    if (candidates.length === 0 || pairs.size === groups.length) break;
    if (isNameless && !allowsNamelessEntry) continue;
    const candidatesByKeptPart = groupBy(candidates, ({ entry }) => keptPart(entry, context));
    for (const group of groups.filter((it) => !pairs.has(it))) {
      const fitting = (candidatesByKeptPart.get(keptPart(group.id, context)) ?? []).filter(
        ({ entry }) => mayFollow(entry, group.id, context),
      );
      const chosen = chooseByCount(fitting, group.counts.count);
      if (chosen === undefined) continue;
      chosen.remainingCount -= group.counts.count;
      pairs.set(group, chosen.entry);
    }
  }
  return pairs;
}

/** Whether an entry may go to a finding of the same mistake in another file. */
function mayFollow(entry: Entry, findingId: EntryId, context: MoveContext): boolean {
  // An accepted warning that has become an error is a new finding.
  if (entry.severity === 'warning' && findingId.severity === 'error') return false;
  if (hasObjectName(entry)) return true;
  // A nameless entry does not move between files that git shows to have existed side by side.
  // Otherwise, deleting `old/kustomization.yaml` and breaking `web/kustomization.yaml` would pass as
  // a move. Files of one chart or directory are exempt, because they may have been merged.
  const haveCoexisted =
    context.earlierFiles.has(pathOf(entry, context)) &&
    context.earlierFiles.has(pathOf(findingId, context));
  return (
    !haveCoexisted || chartOrDirectoryOf(entry, context) === chartOrDirectoryOf(findingId, context)
  );
}

/**
 * Prefers the candidate that the findings use up exactly, then one with a count to spare, and last
 * an unused one whose count is too low.
 */
const chooseByCount = (
  candidates: readonly Candidate[],
  findingCount: number,
): Candidate | undefined =>
  candidates.find(({ remainingCount }) => remainingCount === findingCount) ??
  candidates.find(({ remainingCount }) => remainingCount > findingCount) ??
  // The object may have moved and gained a mistake. Its entry then accepts nothing, but the pairing
  // keeps --prune-baseline from dropping the entry before the new mistake is fixed.
  candidates.find(({ entry, remainingCount }) => remainingCount === entry.count);

/** Returns the nearest chart around a file, or else the file's directory. */
function chartOrDirectoryOf(id: EntryId, context: MoveContext): string {
  const directory = dirname(pathOf(id, context));
  return listChartsAround(directory)[0] ?? directory;
}

const pathOf = ({ file = '' }: EntryId, { baselineDirectory }: MoveContext): string =>
  resolve(baselineDirectory, file);
