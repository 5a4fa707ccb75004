// A run's own findings do not always show whether an entry applies. This file gathers the evidence
// from other files and from git. A run without a tentative match does none of this work.
import { basename } from 'node:path';
import { readText } from '../../repository/files/source-files.js';
import type { Inputs } from '../collect-inputs.js';
import type { Finding } from '../findings/finding.js';
import { realPathOf } from '../survey.js';
import type { Baseline } from './baseline-file.js';
import { hasObjectName, type Entry } from './entry.js';
import { identifyObject } from './written-objects.js';

export interface TentativeMatch {
  /**
   * - `moved`: the entry names another file, so the finding may be in a copy or an unrelated file.
   * - `shared`: the error is in an unselected file, so other builds may have used up the entry.
   */
  readonly reason: 'moved' | 'shared';
  readonly entry: Entry;
  readonly finding: Finding;
}

export interface Evidence {
  /**
   * The findings of related files that the run has not selected. If one commit moves a file and the
   * next one copies it, a hook names only the copy, but the entry belongs to the moved file.
   */
  readonly unselectedFindings: readonly Finding[];
  /** The real paths of the files that existed when the baseline was last committed. */
  readonly earlierFiles: ReadonlySet<string>;
}

/** Checks further files without the baseline, and resolves to their findings. */
export type FileChecker = (files: readonly string[]) => Promise<readonly Finding[]>;

export async function gatherEvidence(
  matches: readonly TentativeMatch[],
  baseline: Baseline,
  inputs: Inputs,
  checkFiles: FileChecker | undefined,
): Promise<Evidence> {
  const moves = matches.filter(({ reason }) => reason === 'moved');
  const needsHistory = inputs.host.mayRunGit && moves.some(({ entry }) => !hasObjectName(entry));
  const { listFilesAtLastChange } = await import('../../repository/programs/git.js');
  const earlierFiles = new Set(
    needsHistory ? await listFilesAtLastChange(baseline.directory, basename(baseline.file)) : [],
  );
  if (checkFiles === undefined) return { earlierFiles, unselectedFindings: [] };
  const related = findRelatedFiles(matches, inputs);
  return { earlierFiles, unselectedFindings: related.length > 0 ? await checkFiles(related) : [] };
}

/** Returns the unselected files that may have the same mistake as one of the matches. */
function findRelatedFiles(matches: readonly TentativeMatch[], inputs: Inputs): string[] {
  const unselected = inputs.repositories.flatMap(({ files, selectedFiles, isSearched }) => {
    if (isSearched) return [];
    const selected = new Set(selectedFiles.map(realPathOf));
    return files.filter((it) => !selected.has(realPathOf(it)));
  });
  if (unselected.length === 0) return [];
  const ownFiles = new Set(matches.map(({ finding }) => realPathOf(finding.diagnostic.file)));
  const tests = matches
    .filter(({ reason }) => reason === 'moved')
    .map((it) => createSimilarityTest(it, inputs));
  return unselected.filter((file) => {
    if (ownFiles.has(realPathOf(file))) return true;
    if (tests.length === 0) return false;
    const text = readText(file);
    return tests.some((isSimilar) => isSimilar(file, text));
  });
}

/** A file is similar if it has the entry's object, or else the same file name and faulty line. */
function createSimilarityTest(
  { entry, finding: { diagnostic } }: TentativeMatch,
  { host: { sources } }: Inputs,
): (file: string, text: string) => boolean {
  if (hasObjectName(entry)) {
    const name = basename(entry.object ?? '');
    return (file, text) =>
      text.includes(name) &&
      sources.objectsOf(realPathOf(file)).some((it) => identifyObject(it) === entry.object);
  }
  const fileNames = new Set([basename(diagnostic.file), basename(entry.file ?? '')]);
  const line = readText(diagnostic.file).split('\n')[(diagnostic.range?.line ?? 0) - 1] ?? '';
  return (file, text) => fileNames.has(basename(file)) && text.includes(line.trim());
}
