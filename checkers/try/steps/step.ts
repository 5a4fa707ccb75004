// A step installs, upgrades or removes a project with its tool.
import type { Trial } from '../trial.js';

export type StepResult =
  | { readonly ok: true }
  | {
      readonly ok: false;
      /** The tool's messages. They are reported unless findings explain the failure better. */
      readonly errors: readonly string[];
    };

export type ProjectStep = (trial: Trial) => Promise<StepResult>;

/** One version of a project. */
export interface Project {
  readonly install: ProjectStep;
  /** Upgrades an older version to this one. */
  readonly upgrade: ProjectStep;
  /** Upgrades this version when there is no older one. */
  readonly upgradeSelf?: ProjectStep;
  readonly uninstall?: ProjectStep;
  /** Whether running the upgrade twice is known to be harmless. */
  readonly isRepeatable: boolean;
  /** The Helm release, if the project is a chart. */
  readonly releaseName?: string;
}
