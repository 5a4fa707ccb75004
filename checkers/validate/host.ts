// A `Host` gives a run its view of the repository's files. The command reads them from the disk. An
// editor (workspace/) overlays its unsaved text, and reuses the host for many checks.
import type { GitOpsFiles } from '../repository/clusters/gitops-files.ts';
import type { KustomizationIndex } from '../repository/kustomize/kustomization-index.ts';
import type { Repository } from '../repository/files/root.ts';
import { SourceFiles } from '../repository/files/source-files.ts';
import { FileRoles } from './file-roles.ts';

/** The contents of a repository, as survey.ts finds them. An editor keeps them between checks. */
export interface Survey {
  readonly repository: Repository;
  /** The YAML and JSON files, each by the path at which the search found it. */
  readonly files: readonly string[];
  /** The kustomizations, or undefined if the repository has none. */
  readonly index: KustomizationIndex | undefined;
  /** The directories of the charts, including subcharts, with symbolic links resolved. */
  readonly charts: readonly string[];
  /** The files that have Flux or Argo CD objects. */
  readonly gitOps: GitOpsFiles;
}

export interface Host {
  /** Reads and parses files, and has an editor's unsaved text. */
  readonly sources: SourceFiles;
  /** Tells manifests from other files, such as a chart's templates and values. */
  readonly roles: FileRoles;
  /** A cache of the surveys, which survey.ts fills. */
  readonly surveys: Map<string, Survey>;
  /**
   * Whether git may run, which an editor forbids in an untrusted workspace. A search skips the
   * files that `.gitignore` matches, unless git says that they are tracked.
   */
  readonly mayRunGit: boolean;
}

export const createDiskHost = (): Host => ({
  sources: new SourceFiles(),
  roles: new FileRoles(),
  surveys: new Map(),
  mayRunGit: true,
});
