// A finding may look as if it had moved, although it is in a copy or in an unrelated file. This file
// gathers the evidence against such moves. A run without moves does none of this work.
import { basename } from 'node:path';
import { readText } from '../../repository/files/source-files.js';
import type { Inputs } from '../collect-inputs.js';
import type { Finding } from '../findings/finding.js';
import { realPathOf } from '../survey.js';
import type { Baseline } from './baseline-file.js';
import { hasObjectName, type Entry } from './entry.js';
import { identifyObject } from './written-objects.js';

/** A finding that has taken the entry of another file. */
export interface Move {
  readonly entry: Entry;
  readonly finding: Finding;
}

export interface MoveEvidence {
  /**
   * The findings of similar files that the run has not selected. If one commit moves a file and the
   * next one copies it, a hook names only the copy, but the entry belongs to the moved file.
   */
  readonly unselectedFindings: readonly Finding[];
  /** The real paths of the files that existed when the baseline was last committed. */
  readonly earlierFiles: ReadonlySet<string>;
}

/** Checks further files without the baseline, and resolves to their findings. */
export type FileChecker = (files: readonly string[]) => Promise<readonly Finding[]>;

export async function gatherMoveEvidence(
  moves: readonly Move[],
  baseline: Baseline,
  inputs: Inputs,
  checkFiles: FileChecker | undefined,
): Promise<MoveEvidence> {
  const needsHistory = inputs.host.mayRunGit && moves.some(({ entry }) => !hasObjectName(entry));
  const { listFilesAtLastChange } = await import('../../repository/programs/git.js');
  const earlierFiles = new Set(
    needsHistory ? await listFilesAtLastChange(baseline.directory, basename(baseline.file)) : [],
  );
  if (checkFiles === undefined) return { earlierFiles, unselectedFindings: [] };
  const similar = findSimilarFiles(moves, inputs);
  return { earlierFiles, unselectedFindings: similar.length > 0 ? await checkFiles(similar) : [] };
}

/** Returns the unselected files that may have the same mistake as one of the moves. */
function findSimilarFiles(moves: readonly Move[], inputs: Inputs): string[] {
  const unselected = inputs.repositories.flatMap(({ files, selectedFiles, isSearched }) => {
    if (isSearched) return [];
    const selected = new Set(selectedFiles.map(realPathOf));
    return files.filter((it) => !selected.has(realPathOf(it)));
  });
  if (unselected.length === 0) return [];
  const tests = moves.map((it) => createSimilarityTest(it, inputs));
  return unselected.filter((file) => {
    const text = readText(file);
    return tests.some((isSimilar) => isSimilar(file, text));
  });
}

/** A file is similar if it has the entry's object, or else the same file name and faulty line. */
function createSimilarityTest(
  { entry, finding: { diagnostic } }: Move,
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
