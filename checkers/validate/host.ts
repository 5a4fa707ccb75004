// The access of a check to the repository. A command reads the disk once. An editor's workspace
// (workspace/) adds unsaved text, and keeps its searches between checks.
import type { GitOpsFiles } from '../repository/clusters/gitops-files.js';
import type { KustomizationIndex } from '../repository/kustomize/kustomization-index.js';
import type { Repository } from '../repository/files/root.js';
import { SourceFiles } from '../repository/files/source-files.js';
import { FileRoles } from './file-roles.js';

/** The result of a search of a repository. An editor keeps it between checks. */
export interface Survey {
  readonly repository: Repository;
  /** The YAML and JSON files, as the search names them. */
  readonly files: readonly string[];
  /** It is undefined if the repository has no kustomization. */
  readonly index: KustomizationIndex | undefined;
  /** The real directories of the charts, including subcharts. */
  readonly charts: readonly string[];
  readonly gitOps: GitOpsFiles;
}

export interface Host {
  readonly sources: SourceFiles;
  readonly roles: FileRoles;
  /** The searches of repositories that are done. */
  readonly surveys: Map<string, Survey>;
  /** Without git, a search leaves out all that `.gitignore` matches, even a tracked file. */
  readonly mayRunGit: boolean;
}

export const createDiskHost = (): Host => ({
  sources: new SourceFiles(),
  roles: new FileRoles(),
  surveys: new Map(),
  mayRunGit: true,
});
