// A `Host` gives a run its view of the repository's files. The command reads them from the disk. An
// editor (workspace/) overlays its unsaved text, and reuses the host for many checks.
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
  /** The kustomizations, or undefined if the repository has none. */
  readonly index: KustomizationIndex | undefined;
  /** The real directories of the charts, including subcharts. */
  readonly charts: readonly string[];
  readonly gitOps: GitOpsFiles;
}

export interface Host {
  readonly sources: SourceFiles;
  readonly roles: FileRoles;
  /** A cache of the surveys, which survey.ts fills. */
  readonly surveys: Map<string, Survey>;
  /**
   * Whether git may run. Without it, a search also skips tracked files that `.gitignore` matches.
   */
  readonly mayRunGit: boolean;
}

export const createDiskHost = (): Host => ({
  sources: new SourceFiles(),
  roles: new FileRoles(),
  surveys: new Map(),
  mayRunGit: true,
});
