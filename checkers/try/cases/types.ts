// The options and the report of `tryRepository`, which runs `frontdesk try` for several cases. A case
// is one project, such as a chart, with one values file. These types are public, and the report is
// also the shape of the JSON output.
import type { TryOptions, TryReport } from '../types.ts';

/**
 * The options of {@link tryRepository}. Each has the meaning of the flag of `frontdesk try`, applies
 * to every project, and replaces the same setting of the configuration file.
 */
export interface TryRepositoryOptions extends Omit<TryOptions, 'path' | 'kustomize' | 'command'> {
  /** The projects, or globs such as `charts/*`. Default: those of the configuration file. */
  readonly paths?: string | readonly string[] | undefined;
  /** Globs of values files, relative to each chart. Each file is a case of its own. */
  readonly eachValues?: string | readonly string[] | undefined;
  /** The configuration file. Default: `.frontdesk.yaml`, of which only `cluster` applies to `paths` or `filename`. */
  readonly config?: string | undefined;
  /**
   * Judges only the change since this git commit, branch or tag. It takes the place of `upgradeFromRef`,
   * `changedSince`, `onlyChanged` and `onlyNewFindings`, and reports each changed file that no project reads.
   */
  readonly base?: string | undefined;
  /** The git commit, branch or tag that has the old version of each project. */
  readonly upgradeFromRef?: string | undefined;
  /** Skips the projects that have not changed since this git commit, branch or tag. */
  readonly changedSince?: string | undefined;
  /** With `changedSince`, installs only the HelmReleases that the change concerns. Default: false. */
  readonly onlyChanged?: boolean | undefined;
  /** How many cases run at a time. Default: the number of cores, but at most 8. */
  readonly parallel?: number | undefined;
}

/** One project with one values file, which ran in a cluster of its own. */
export interface TryCase {
  /** Unique within the report, such as `charts/web (ci/ha-values.yaml)`. */
  readonly name: string;
  readonly path: string | undefined;
  /** The file that `eachValues` has matched. */
  readonly valuesFile: string | undefined;
  readonly report: TryReport;
}

export interface SkippedProject {
  readonly path: string;
  /** A phrase, such as `unchanged since origin/main`. */
  readonly reason: string;
}

export interface TryRepositoryReport {
  /** Whether every case has passed. It is also true if every project was skipped. */
  readonly ok: boolean;
  readonly cases: readonly TryCase[];
  readonly skipped: readonly SkippedProject[];
  /** Why the cases could not run. Only the JSON output has any, because `tryRepository` rejects. */
  readonly errors: readonly string[];
}
