// The access of a check to the repository. A command reads the disk once. An editor's workspace
// (workspace/) adds unsaved text, and keeps its searches between checks.
import { SourceFiles } from '../repository/source-files.js';
import type { Survey } from './survey.js';

export interface Host {
  readonly sources: SourceFiles;
  /** The searches of repositories that are done. */
  readonly surveys: Map<string, Survey>;
  /** Without git, a search leaves out all that `.gitignore` matches, even a tracked file. */
  readonly mayRunGit: boolean;
}

export const createDiskHost = (): Host => ({
  sources: new SourceFiles(),
  surveys: new Map(),
  mayRunGit: true,
});
