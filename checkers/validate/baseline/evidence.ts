// Checks further files and git's history when a run's own findings do not show whether a baseline
// entry applies. That is common in a run on only the changed files, as in a pre-commit hook.
//
// For example, one commit moves a faulty `a.yaml` to `b.yaml`, and the next copies it to `c.yaml`.
// The hook checks only `c.yaml`, which looks like the new place of the entry of `a.yaml`. That match
// is only tentative, so `gatherEvidence` finds `b.yaml` and checks it too. The run then matches
// again: `b.yaml` gets the entry, and `c.yaml` fails.
import { basename, resolve } from 'node:path';
import { decodeText } from '../../../apiserver/apimachinery/text-encoding.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { listYamlFiles } from '../../repository/files/find-files.ts';
import { readText } from '../../repository/files/source-files.ts';
import { pathNameOf } from '../../repository/files/working-directory.ts';
import type { Inputs } from '../collect-inputs.ts';
import type { Finding } from '../findings/finding.ts';
import { realPathOf } from '../survey.ts';
import type { Baseline } from './baseline-file.ts';
import { hasObjectName, type Entry } from './entry.ts';
import { identifyObject, readLineOf } from './written-objects.ts';

/** A finding that has an entry, but may lose it to the findings of other files. */
export interface TentativeMatch {
  /**
   * - `moved`: the entry names another file, so the finding may be in a copy or an unrelated file.
   * - `shared`: the error is in an unselected file, such as the base of a selected overlay. Each
   *   overlay that inherits the mistake counts as one build, and the entry accepts only as many as
   *   its field `builds` says. The unselected overlays may already reach that number.
   */
  readonly reason: 'moved' | 'shared';
  readonly entry: Entry;
  readonly finding: Finding;
}

/**
 * The files of entries and findings as they were when the baseline was last committed, by their real
 * paths. A file that did not exist is absent. The text is undefined if git cannot read it.
 */
export type EarlierFiles = ReadonlyMap<string, string | undefined>;

export interface Evidence {
  /** The findings of the unselected files that may have the same mistakes as the matches. */
  readonly unselectedFindings: readonly Finding[];
  readonly earlierFiles: EarlierFiles;
  /** The advice for each moved finding whose history git cannot read, by `placeOf`. */
  readonly historyAdvice: ReadonlyMap<string, string>;
}

/** Identifies a finding across the reports of one run. */
export const placeOf = ({ diagnostic: { file, range, code } }: Finding): string =>
  JSON.stringify([file, range?.line, code]);

/** The result of matching without evidence. */
interface FirstResult {
  readonly tentativeMatches: readonly TentativeMatch[];
  /** The findings that the baseline does not accept. */
  readonly findings: readonly Finding[];
}

/** Checks further files without the baseline, and resolves to their findings. */
export type FileChecker = (files: readonly string[]) => Promise<readonly Finding[]>;

export async function gatherEvidence(
  { tentativeMatches: matches, findings }: FirstResult,
  baseline: Baseline,
  inputs: Inputs,
  checkFiles: FileChecker,
): Promise<Evidence> {
  const moves = matches.filter(({ reason }) => reason === 'moved');
  // Each named path adds its repository to `repositories`, but -k (--kustomize) does not.
  const hasOnlyKustomizeFlag = inputs.repositories.length === 0;
  const unselectedFindings = hasOnlyKustomizeFlag
    ? await checkUnbuiltFiles(moves, baseline, inputs, checkFiles)
    : await checkRelatedFiles(matches, listUnselectedFiles(inputs), inputs, checkFiles);
  // If history rules out one move, its entry is offered to the findings that have none so far.
  const contenders = [...moves.map(({ finding }) => finding), ...findings, ...unselectedFindings];
  const needsHistory = inputs.host.mayRunGit && moves.length > 0;
  if (!needsHistory)
    return { unselectedFindings, earlierFiles: new Map(), historyAdvice: new Map() };
  const earlierFiles = await readEarlierFiles(baseline, contenders);
  const historyAdvice = await adviseOnHistory(moves, baseline, earlierFiles);
  return { unselectedFindings, earlierFiles, historyAdvice };
}

async function adviseOnHistory(
  moves: readonly TentativeMatch[],
  { directory }: Baseline,
  earlierFiles: EarlierFiles,
): Promise<Map<string, string>> {
  const { partialCloneAdvice } = await import('../../repository/programs/git.ts');
  const isUnreadable = (path: string): boolean =>
    earlierFiles.has(path) && earlierFiles.get(path) === undefined;
  const advice = new Map<string, string>();
  for (const {
    entry: { file = '' },
    finding,
  } of moves)
    if ([resolve(directory, file), realPathOf(finding.diagnostic.file)].some(isUnreadable))
      advice.set(
        placeOf(finding),
        `the baseline entry of ${file} may have moved here, but git cannot read the earlier files; ${partialCloneAdvice}`,
      );
  return advice;
}

async function readEarlierFiles(
  { directory, file, entries }: Baseline,
  findings: readonly Finding[],
): Promise<EarlierFiles> {
  const { readAtLastChange } = await import('../../repository/programs/git.ts');
  const paths = new Set([
    ...Array.from(entries.values(), (entry) => resolve(directory, entry.file ?? '')),
    ...findings.map(({ diagnostic }) => realPathOf(diagnostic.file)),
  ]);
  const contents = await readAtLastChange(resolve(directory, basename(file)), paths);
  return new Map(
    Array.from(contents, ([path, content]) => [
      path,
      fallBackOnError(undefined, () => content && decodeText(content)),
    ]),
  );
}

const listUnselectedFiles = ({ repositories }: Inputs): string[] =>
  repositories.flatMap(({ files, selectedFiles, isRootNamed }) => {
    if (isRootNamed) return [];
    const selected = new Set(selectedFiles.map(realPathOf));
    return files.filter((it) => !selected.has(realPathOf(it)));
  });

/**
 * Looks for copies of moved objects in the files that a run with -k has not built.
 *
 * Findings in the built files are left out. Suppose that a base has two overlays, so that its entry
 * has `builds: 2`. `-k base` builds the base itself. Adding the findings of the overlays
 * would make three builds, and the run would fail.
 */
async function checkUnbuiltFiles(
  moves: readonly TentativeMatch[],
  baseline: Baseline,
  inputs: Inputs,
  checkFiles: FileChecker,
): Promise<readonly Finding[]> {
  if (moves.length === 0) return [];
  const builtFiles = new Set(inputs.selectedNames.map(realPathOf));
  const isUnbuilt = (file: string): boolean => !builtFiles.has(realPathOf(file));
  const start = pathNameOf(baseline.directory) || '.';
  const files = await listYamlFiles(start, inputs.isExcluded, inputs.host.mayRunGit);
  const findings = await checkRelatedFiles(moves, files.filter(isUnbuilt), inputs, checkFiles);
  return findings.filter(({ diagnostic }) => isUnbuilt(diagnostic.file));
}

/** Checks those unselected files that may have the same mistake as one of the matches. */
async function checkRelatedFiles(
  matches: readonly TentativeMatch[],
  unselected: readonly string[],
  inputs: Inputs,
  checkFiles: FileChecker,
): Promise<readonly Finding[]> {
  if (unselected.length === 0) return [];
  const filesOfMatches = new Set(matches.map(({ finding }) => realPathOf(finding.diagnostic.file)));
  const similarityTests = matches
    .filter(({ reason }) => reason === 'moved')
    .map((it) => createSimilarityTest(it, inputs));
  const related = unselected.filter((file) => {
    // The file of a `shared` match is in a base. Checking it builds all overlays of that base.
    if (filesOfMatches.has(realPathOf(file))) return true;
    if (similarityTests.length === 0) return false;
    const text = readText(file);
    return similarityTests.some((isSimilar) => isSimilar(file, text));
  });
  return related.length > 0 ? checkFiles(related) : [];
}

/**
 * Returns a cheap test of whether a file may be another copy of a moved one. If the entry has an
 * object name, the file must define that object. Otherwise the file must contain the faulty line, and
 * have the base name of the entry's file or of the finding's file.
 */
function createSimilarityTest(
  { entry, finding: { diagnostic } }: TentativeMatch,
  { host: { sources } }: Inputs,
): (file: string, text: string) => boolean {
  if (hasObjectName(entry)) {
    // `basename` takes `web` from `Service/web`.
    const objectName = basename(entry.object ?? '');
    return (file, text) =>
      text.includes(objectName) &&
      sources.objectsOf(realPathOf(file)).some((it) => identifyObject(it) === entry.object);
  }
  const fileNames = new Set([basename(diagnostic.file), basename(entry.file ?? '')]);
  const faultyLine = readLineOf(diagnostic);
  return (file, text) => fileNames.has(basename(file)) && text.includes(faultyLine);
}
