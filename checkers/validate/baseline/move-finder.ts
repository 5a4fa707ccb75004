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
// Deleting `demo/web.yaml` and breaking the same object in `prod/web.yaml` looks like a move too.
// Only git's history tells them apart (see `mayFollow`).
//
// A "nameless" entry has no object name, so it fits many files and has stricter rules. Examples are
// the entries for a chart's output, which record only a kind, and those for a failed build.
import { dirname, resolve } from 'node:path';
import { isRecord } from '../../../runtime/options/fields.ts';
import { isInWorkTree } from '../../repository/files/root.ts';
import { readText, SourceFiles, type SourceField } from '../../repository/files/source-files.ts';
import type { Inputs } from '../collect-inputs.ts';
import { listChartsAround } from '../file-roles.ts';
import type { Finding } from '../findings/finding.ts';
import { stdinName } from '../input.ts';
import {
  hasObjectName,
  isGone,
  keyOf,
  kindOf,
  type Entry,
  type EntryId,
  type FindingGroup,
} from './entry.ts';
import type { EarlierFiles } from './evidence.ts';
import { identifyObject, readLineOf } from './written-objects.ts';

export interface MoveContext {
  /** The directory to which the files of entries are relative. */
  readonly baselineDirectory: string;
  readonly inputs: Inputs;
  readonly earlierFiles: EarlierFiles;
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
  const entriesByMistake = Map.groupBy(unusedEntries.filter(isInFile), mistakeKeyOf);
  const groupsByMistake = Map.groupBy(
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

/** Returns a key that is equal for similar mistakes in any file, as errors or as warnings. */
const mistakeKeyOf = (id: EntryId): string =>
  keyOf({ ...id, file: undefined, severity: 'error', fingerprint: undefined });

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
  return hasOnlyOtherObjects(host.sources.objectsOf(path), entry);
}

/** A document without a name, such as a JSON patch, may still cause the mistake in the object. */
const hasOnlyOtherObjects = (objects: readonly SourceField[], { object }: Entry): boolean =>
  objects.map(identifyObject).every((it) => it !== undefined && it !== object);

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
    const candidatesByKeptPart = Map.groupBy(candidates, ({ entry }) => keptPart(entry, context));
    for (const group of groups.filter((it) => !pairs.has(it))) {
      const fitting = (candidatesByKeptPart.get(keptPart(group.id, context)) ?? []).filter(
        ({ entry }) => mayFollow(entry, group, context),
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
function mayFollow(entry: Entry, group: FindingGroup, context: MoveContext): boolean {
  const findingId = group.id;
  // An accepted warning that has become an error is a new finding.
  if (entry.severity === 'warning' && findingId.severity === 'error') return false;
  // Without a name or a fingerprint, nothing shows that the finding is about the entry's object.
  const isSameMistake =
    entry.fingerprint === undefined
      ? hasObjectName(entry)
      : entry.fingerprint === findingId.fingerprint;
  if (!isSameMistake) return false;
  // A file that existed at the baseline's last commit may belong to another environment, so a move
  // to it needs more evidence than a move to a new file.
  if (!context.earlierFiles.has(pathOf(findingId, context))) return true;
  if (hasObjectArrived(entry, findingId, context)) return true;
  return wasOutdated(entry, context)
    ? mayHaveMovedEarlier(entry, group, context)
    : mayHaveMerged(entry, group, context);
}

/**
 * Whether the finding's file has gained the entry's object since the baseline was last committed. It
 * may have had another object of that name before, in another namespace.
 */
function hasObjectArrived(entry: Entry, findingId: EntryId, context: MoveContext): boolean {
  const target = pathOf(findingId, context);
  const earlier = hasObjectName(entry) ? listEarlierObjects(target, context) : undefined;
  if (earlier === undefined) return false;
  const current = context.inputs.host.sources.objectsOf(target);
  return selectObjectsOf(entry, current).length > selectObjectsOf(entry, earlier).length;
}

const selectObjectsOf = ({ object }: Entry, objects: readonly SourceField[]): SourceField[] =>
  objects.filter((it) => identifyObject(it) === object);

/** Whether the entry's object had already left its file when the baseline was last committed. */
function wasOutdated(entry: Entry, context: MoveContext): boolean {
  const source = pathOf(entry, context);
  if (!context.earlierFiles.has(source)) return true;
  const earlier = hasObjectName(entry) ? listEarlierObjects(source, context) : undefined;
  return earlier !== undefined && hasOnlyOtherObjects(earlier, entry);
}

/** After a move before the baseline's last commit, the finding's file had the mistake by then. */
function mayHaveMovedEarlier(
  entry: Entry,
  { id, findings }: FindingGroup,
  context: MoveContext,
): boolean {
  const target = pathOf(id, context);
  const objects = selectObjectsOf(entry, listEarlierObjects(target, context) ?? []);
  // A missing field has no line of its own, and its parent's line was there in any case.
  if (entry.code === 'missing-field' && objects.length > 0)
    return objects.some(({ value }) => lacksField(value, entry.field?.split('.') ?? []));
  // A values file or a kustomization with an inline patch has no document for the object.
  const texts = objects.map(({ document }) => document.text);
  const text = texts.length > 0 ? texts.join('\n') : context.earlierFiles.get(target);
  const lines = new Set(text?.split('\n').map((line) => line.trim()));
  return findings.some(({ diagnostic }) => lines.has(readLineOf(diagnostic)));
}

/** In a path such as `spec`, `containers[]`, `image`, it is enough that one item lacks the field. */
function lacksField(value: unknown, [segment, ...rest]: readonly string[]): boolean {
  if (segment === undefined) return (value ?? '') === '';
  const child = isRecord(value) ? value[segment.replace('[]', '')] : undefined;
  if (!Array.isArray(child)) return lacksField(child, rest);
  return child.length === 0 || child.some((it) => lacksField(it, rest));
}

/** Returns undefined if git cannot read the earlier file. */
function listEarlierObjects(path: string, context: MoveContext): SourceField[] | undefined {
  const text = context.earlierFiles.get(path);
  return text === undefined ? undefined : new SourceFiles(new Map([[path, text]])).objectsOf(path);
}

/** Whether the entry's file may have been merged into another one of its chart or directory. */
function mayHaveMerged(
  entry: Entry,
  { id, findings }: FindingGroup,
  context: MoveContext,
): boolean {
  if (chartOrDirectoryOf(entry, context) !== chartOrDirectoryOf(id, context)) return false;
  const earlierText = context.earlierFiles.get(pathOf(entry, context)) ?? '';
  const hadLine = ({ diagnostic }: Finding): boolean =>
    earlierText.includes(readLineOf(diagnostic));
  // Two files describe the same object only in a kustomize build, as two of its patches do.
  if (hasObjectName(entry))
    return findings.some((it) => it.input.root !== undefined && hadLine(it));
  return findings.some(hadLine);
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
